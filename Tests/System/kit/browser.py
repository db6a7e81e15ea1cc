# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""Chromium with a virtual authenticator, and the servers of the console's page."""

import contextlib
import functools
import http.server
import json
import os
import subprocess
import tempfile
import threading
import urllib.parse

from instances import PATIENCE, Failure, ask, free_port, wait_until
from needs import find_tool, lacks_tool
from selenium.webdriver import ActionChains, Chrome, ChromeOptions, ChromeService, Keys

# It resolves only localhost, and calls no service of its makers.
FLAGS = ["--headless", "--no-sandbox", "--disable-background-networking", "--disable-component-update",
         "--disable-sync", "--disable-quic", "--no-pings", "--no-proxy-server", "--disable-breakpad",
         "--disable-domain-reliability", "--host-resolver-rules=MAP localhost 127.0.0.1, MAP * ~NOTFOUND",
         "--disable-gpu", "--disable-dev-shm-usage", "--window-size=1280,900"]
# Without these, it starts a process for each page that it loads, and draws menus that no one opens.
FLAGS += ["--disable-site-isolation-trials", "--disable-features=BackForwardCache,SpareRendererForSitePerProcess,"
          "RenderDocument,InitialWebUI,PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup"]
# The page's timers run only in `poll`.
HOLD_TIMERS = "const heldTimers = []; setInterval = (run) => void heldTimers.push(run);"


class Browser:
    """One tab. `what` is a selector of CSS."""

    def __init__(self, driver):
        self.driver, self.script = driver, driver.execute_script
        self.command("WebAuthn.enable")
        self.device = self.add_device()
        self.command("Page.addScriptToEvaluateOnNewDocument", source=HOLD_TIMERS)

    def command(self, name, **parameters):
        return self.driver.execute_cdp_cmd(name, parameters)

    def add_device(self, **options):
        return self.command("WebAuthn.addVirtualAuthenticator", options={
            "protocol": "ctap2", "transport": "internal", "hasResidentKey": True, "hasUserVerification": True,
            "isUserVerified": True} | options)["authenticatorId"]

    @contextlib.contextmanager
    def other_device(self, **options):
        """The same passkeys, on an authenticator with other abilities."""
        def replace(**options):
            self.command("WebAuthn.removeVirtualAuthenticator", authenticatorId=self.device)
            self.device = self.add_device(**options)
            for passkey in passkeys:
                self.command("WebAuthn.addCredential", authenticatorId=self.device, credential=passkey)

        passkeys = self.command("WebAuthn.getCredentials", authenticatorId=self.device)["credentials"]
        replace(**options)
        try:
            yield
        finally:
            replace()

    def open(self, url):
        """Load the page again, also if only the fragment differs."""
        self.script("if (location.host) history.replaceState(null, '', '?left')")
        self.driver.get(url)
        self.settle()

    def settle(self):
        self.wait("the page has its answers", lambda: not self.texts("[aria-busy]"))

    def wait(self, what, condition):
        try:
            wait_until(what, condition, interval=0.02)
        except Failure as failure:
            raise Failure(f"{failure}; the page says: {self.texts('body')}") from None

    def texts(self, what):
        return self.script("return [...document.querySelectorAll(arguments[0])].map((each) => each.textContent)", what)

    def text(self, what, words=""):
        """Wait for an element with these words, and return its text."""
        def find():
            found.extend(text for text in self.texts(what) if text and words in text)
            return found

        found = []
        self.wait(f"{what} says {words!r}", find)
        return found[0]

    def find(self, what):
        self.wait(f"the page has {what}", lambda: self.texts(what))
        self.notice_changes()
        return self.driver.find_element("css selector", what)

    def notice_changes(self):
        """End the moment after a change in which the page ignores clicks on what has moved."""
        self.script("for (const each of document.getAnimations()) each.finish()")

    def click(self, what):
        self.find(what).click()

    def view(self, name, subject=""):
        """Follow a link to a view. It is loaded again if it is open."""
        self.driver.execute_async_script("""
            const [fragment, done] = arguments;
            history.replaceState(null, "", "#-");
            addEventListener("hashchange", () => done(), { once: true });
            location.hash = fragment;""", f"{name}={subject}" if subject else name)
        self.settle()

    def open_request(self, url, request):
        self.open(url)
        self.view("request", request)

    @contextlib.contextmanager
    def phone(self, height=844):
        self.command("Emulation.setDeviceMetricsOverride", width=390, height=height, deviceScaleFactor=1, mobile=False)
        try:
            yield
        finally:
            self.command("Emulation.clearDeviceMetricsOverride")

    def is_on_screen(self, what):
        """Whether all of it is in the window, with nothing over it."""
        return self.script("""
            const [element] = arguments, box = element.getBoundingClientRect();
            return box.left >= 0 && box.right <= innerWidth && [box.top + 1, box.bottom - 1].every(
              (y) => element.contains(document.elementFromPoint(box.left + box.width / 2, y)))""", self.find(what))

    def press(self, *keys):
        ActionChains(self.driver).send_keys(*keys).perform()

    def has_focus(self, what):
        return self.script("return document.activeElement.matches(arguments[0])", what)

    def tab_to(self, what):
        for _ in range(200):
            if self.has_focus(what):
                return
            self.press(Keys.TAB)
        raise Failure(f"the keyboard does not reach {what}")

    def poll(self):
        """Run the page's timers once."""
        self.script("for (const run of heldTimers) run()")

    def errors(self):
        """Uncaught exceptions and breaches of the policy, since the last call."""
        return [line["message"] for line in self.driver.get_log("browser")
                if line["level"] == "SEVERE" and line["source"] != "network" and "CORS" not in line["message"]]

    def create_passkey(self, name):
        self.script("location.hash = 'passkey'")
        self.find(".setup")
        if self.texts(".another"):
            self.click(".another")
        self.find("#name").send_keys(name, Keys.ENTER)

    def register(self, name):
        """Return the entry for the rules."""
        self.create_passkey(name)
        return json.loads(self.text("#entry", json.dumps(name)))


@contextlib.contextmanager
def running_browser():
    browser, driver = find_tool("chromium"), find_tool("chromedriver")
    if not browser or not driver:
        lacks_tool("chromium or chromedriver is not installed")
    os.environ.update(SE_OFFLINE="true", SE_AVOID_STATS="true")
    options = ChromeOptions()
    options.binary_location = browser
    options.set_capability("goog:loggingPrefs", {"browser": "SEVERE"})
    for flag in FLAGS:
        options.add_argument(flag)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as home:
        environment = {"PATH": os.environ["PATH"], "HOME": home, "TMPDIR": home}
        with Chrome(options, ChromeService(driver, port=free_port(), env=environment)) as running:
            yield Browser(running)


class Console:
    """A running `renclave console`."""

    def __init__(self, process, url):
        parts = urllib.parse.urlsplit(url)
        self.process, self.url, self.port, self.origin = process, url, parts.port, f"http://{parts.netloc}"
        self.secret = parts.fragment.removeprefix("secret=")

    def ask(self, method, path, body=None, **fields):
        own = {"Host": f"localhost:{self.port}", "Authorization": f"Bearer {self.secret}"}
        return ask(self.port, method, path, body, {name: value for name, value in (own | fields).items() if value})


@contextlib.contextmanager
def running_console(trial, gateway, port=None, **settings):
    with (trial.folder / "console.log").open("ab") as log, subprocess.Popen(
            ["renclave", "console", "--port", str(port or free_port())], cwd=trial.folder, stdout=subprocess.PIPE,
            stderr=log, stdin=subprocess.DEVNULL, env=trial.environment(gateway) | settings, text=True) as process:
        try:
            if not (url := process.stdout.readline().strip()):
                raise Failure(f"the console did not start: {(trial.folder / 'console.log').read_text()}")
            yield Console(process, url)
        finally:
            process.terminate()
            try:
                process.wait(PATIENCE)
            except subprocess.TimeoutExpired:
                process.kill()


@contextlib.contextmanager
def hosting(folder):
    """A plain web server for the files of a folder. It gives its origin."""
    class Files(http.server.SimpleHTTPRequestHandler):
        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Files, directory=folder)) as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        try:
            yield f"http://localhost:{server.server_port}"
        finally:
            server.shutdown()
