# SPDX-License-Identifier: MIT
# Copyright (c) the renclave authors
"""People with invitations to a server, who share no folder, and reach it through a gateway that a test can corrupt."""

import hashlib
import json

from instances import ask, find_executables, wait_until
from invited import Invited, invitation
from json_servers import HostileGateway
from servers import ServerInstance

ROLES = {"root": "operator", "alice": "member", "bob": "member", "carol": "member", "dave": "member", "eve": "member",
         "payouts": "seed", "prometheus": "monitor"}
MEMBERS = "alice", "bob", "carol"


def words_option(*all_words):
    return [part for words in all_words for part in ("--words", words)]


class Team:
    """Each first token is its owner's name. `words` has what each person's own screen has shown.

    In a copy of another team's folder, the people continue with their keys and profiles.
    """

    def __init__(self, folder, stack):
        self.folder, self.words, self.tokens = folder, {}, folder / "tokens"
        self.renewed = {}
        folder.mkdir(exist_ok=True)
        self.admit(*ROLES)
        settings = {"API_TOKENS_FILE": str(self.tokens), "AUDIT_FILE": str(folder / "audit.jsonl")}
        self.instance = stack.enter_context(
            ServerInstance("vault", folder, find_executables(), settings, auto_unlock=True).running())
        self.gateway = stack.enter_context(HostileGateway(self.instance).running())
        self.people = {name: Invited(folder / name) for name in ROLES}
        known = [name for name, person in self.people.items() if person.profile.exists()]
        for name in known:
            self._update_profile(name)
        if not known:
            self.people["root"].take(self.invitation("root"))

    def _update_profile(self, name):
        """A copied profile names the other team's gateway and folder."""
        profile = json.loads(self.people[name].profile.read_text())
        profile["gateways"][0]["url"] = self.gateway.url
        if "quorum_file" in profile:
            profile["quorum_file"] = str(self.file(name))
        self.people[name].profile.write_text(json.dumps(profile))

    def admit(self, *names):
        self.tokens.write_text("".join(
            f"{name} {ROLES[name]} {hashlib.sha256(self.token(name).encode()).hexdigest()}\n" for name in names))

    def token(self, name):
        return self.renewed.get(name, name)

    def renew_revoked(self, name):
        """Wait until the gateway has revoked this caller's token, and replace it as the operator would."""
        wait_until("the token is revoked", lambda: self.call(name, "/uploads")[1].get("reason") == "bad_token")
        self.renewed[name] = f"{self.token(name)}-renewed"
        self.admit(*ROLES)
        wait_until("the new token works", lambda: self.call(name, "/uploads")[0] == 200)

    def invitation(self, name):
        return invitation(self.gateway.url, self.token(name), name=name, role=ROLES[name])

    def call(self, name, path, body=None):
        """Past the corrupt gateway."""
        status, _, answer = ask(self.instance.port, "POST" if body else "GET", path, body and json.dumps(body),
                                {"Authorization": f"Bearer {self.token(name)}"})
        return status, json.loads(answer)

    def uploads(self):
        return self.call("root", "/uploads")[1]["uploads"]

    def run(self, name, *arguments, code=0, **more):
        ran = self.people[name].run(*arguments, code=code, **more)
        return ran.stdout if "--json" in arguments and code == 0 else ran.stdout + ran.stderr

    def join(self, *names):
        for name in names:
            self.words[name] = json.loads(self.run(name, "join", "treasury", "--invitation", "-", "--no-passphrase",
                                                   "--json", given=json.dumps(self.invitation(name))))["words"]

    def start(self, *members, code=0):
        compared = words_option(*(f"{name}={self.words[name]}" for name in members))
        shown = self.run("root", "ceremony", "start", "treasury", *members, "--need", 2, "--json", "--machine",
                         self.instance.machine_file, *compared, code=code)
        return shown if code else json.loads(shown)["words"]

    def approve(self, words, *names, code=0):
        return "".join(self.run(name, "approve", "--words", words, code=code) for name in names)

    def create_key(self):
        self.join(*MEMBERS)
        self.approve(self.start(*MEMBERS), *MEMBERS)
        for name in MEMBERS[:2]:
            self.run(name, "unlock")
        return self

    def propose(self, name, *arguments):
        """Return the words of the change."""
        return json.loads(self.run(name, "ceremony", *arguments, "--yes", "--json"))["words"]

    def replace_carol(self):
        self.join("dave")
        return self.propose("alice", "members", "--add", "dave", "--remove", "carol", "--words", self.words["dave"])

    def add_machine(self, stack):
        """Alice and Bob approve a second server, which stays locked."""
        spare = ServerInstance("spare", self.folder, find_executables(), auto_unlock=True)
        self.approve(self.propose("alice", "machines", "--add", spare.machine_file), "bob")
        return stack.enter_context(spare.running())

    def quorum_words(self, name):
        return self.run(name, "status", "--words").strip()

    def file(self, name):
        return self.people[name].profile.with_name("treasury.quorum")

    def show(self, uploads):
        """From now on, the gateway lists these uploads; the true ones if None."""
        self.gateway.changes.pop("/uploads", None)
        if uploads is not None:
            self.gateway.changes["/uploads"] = lambda answer: answer | {"uploads": uploads}

    def swap(self, kind, name, content):
        self.show([each | {"content": content} if (each["kind"], each["name"]) == (kind, name) else each
                   for each in self.uploads()])

    def content(self, kind, name):
        return [each["content"] for each in self.uploads() if (each["kind"], each["name"]) == (kind, name)][-1]

    def show_file(self, quorum):
        """The gateway has only this quorum file."""
        text = quorum if isinstance(quorum, str) else json.dumps(quorum)
        others = [each for each in self.uploads() if each["kind"] not in ("quorum_file", "quorum_link")]
        self.show([*others, {"kind": "quorum_file", "name": "treasury", "content": text, "time_ms": 1}])
