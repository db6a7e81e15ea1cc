// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The frame, and when a view changes.

const POLL_MS = 10_000;
const BYTES_PER_POLL = 1 << 20;
const MOST_POLLS_APART = 6;
// Set once the gateway has answered this browser.
const HAS_CONNECTED = `renclave connected ${GATEWAY}`;

const [area, title, refresh, news, tabs, back, freezeLink] =
  ["view", "title", "refresh", "news", "tabs", "back", "freeze"].map((id) => document.getElementById(id));
let view = VIEWS.inbox;
// What follows "=" in the fragment.
let subject = "";
// The content of the view; null while it shows no answer.
let shown = null;
// Only the answer to the last question is used.
let turn = 0;
let isAsking = false;
// Those of the last answer. They appear together with its view, because they move it.
let banners = [];
let isSigningFrozen = false;

const contentOf = (answer) => (view.content ?? JSON.stringify)(answer) + JSON.stringify(banners);

// Without a label, the button is only its icon.
function offer(label = "", tone = "") {
  refresh.className = `small ${tone}`;
  redraw(refresh, icon("refresh"), label || el("span.spoken", "Refresh"));
  if (news.textContent !== label) fill(news, label);
}

// How many requests and proposals wait for this person.
function showCount(count) {
  fill(tabs.querySelector(".count"), count > 0 && String(count));
  showTitle();
}

function showTitle() {
  const count = tabs.querySelector(".count").textContent;
  document.title = `${count && `(${count}) `}${view.title} · renclave`;
}

// It stays for as long as one instance can sign.
function offerFreeze() {
  freezeLink.hidden = !view.load || view === VIEWS.freeze || isSigningFrozen;
}

function presentBanners() {
  showBanners(banners);
  offerFreeze();
}

function present(answer) {
  const hadFocus = area.contains(document.activeElement);
  presentBanners();
  redraw(area, view.show(answer, subject));
  shown = contentOf(answer);
  offer();
  if (hadFocus) title.focus();
}

// A gateway answers a hosted page only once the rules have a passkey from it, so silence is normal at first.
function failureOf(error) {
  if (hasStopped(error)) return stoppedScreen();
  if (needsToken(error)) return tokenForm(() => update("asked"));
  if (!GATEWAY && !recall(TOKEN)) {
    return empty("Welcome", "To sign in, open the full URL that `renclave console` printed.", "key");
  }
  if (GATEWAY && error.status === 0 && !recall(HAS_CONNECTED)) {
    return empty("Welcome", "Approve payments here with a passkey. To get started, open the link a member sent you.",
      "key", el("a.button", { href: "#passkey" }, "I don’t have a link"),
      el("details.details", el("summary", "I’m already set up"), el("p", sentence(error))));
  }
  return el("div.card.empty", { role: "alert" }, avatar("warning", "wait"), el("h2", "This view is not available"),
    el("p", sentence(error)));
}

function presentFailure(error) {
  shown = null;
  offer();
  presentBanners();
  redraw(area, failureOf(error));
  if (hasStopped(error)) {
    freezeLink.hidden = true;
    showCount(0);
  }
  area.querySelector("input")?.focus();
}

// Unless the person has asked, nothing changes that they may be reading or about to sign. After their own decision,
// the view shows its result already.
function presentUnasked(answer, cause) {
  if (cause === "decided") {
    presentBanners();
    shown = contentOf(answer);
  }
  if (contentOf(answer) === shown) return offer();
  const isInUse = area.querySelector(".entry, .pay-run:not(.settled), .freeze, details[open]")
    || (area.contains(document.activeElement) && !document.activeElement.matches(".settled .outcome"));
  return isInUse ? offer("Update", "primary") : present(answer);
}

// `cause` is "asked" if the person wants the view as it is now.
async function update(cause) {
  if (!view.load || (cause === "timer" && (isAsking || document.hidden || area.querySelector("#token")))) return;
  const own = ++turn;
  isAsking = true;
  if (cause === "asked") area.setAttribute("aria-busy", "true");
  try {
    const overview = call("/overview");
    overview.then(() => remember(HAS_CONNECTED, "yes", true), () => {});
    const noted = overview.catch(() => ({})).then((found) => {
      if (own !== turn) return;
      banners = bannersOf(found);
      isSigningFrozen = isAllFrozen(asObjects(found.instances, 256));
    });
    const answer = await view.load(overview, subject, cause).finally(() => noted.then(fingerLifted));
    if (own !== turn) return;
    if (cause === "asked") present(answer);
    else presentUnasked(answer, cause);
  } catch (error) {
    if (own !== turn) return;
    if (cause === "asked" || (hasStopped(error) && !area.querySelector(".stopped"))) presentFailure(error);
    else if (shown !== null) offer("No response", "danger");
  } finally {
    if (own === turn) finish();
  }
}

// A long list makes the inbox several megabytes, so it's loaded less often.
function poll() {
  recentBytes = Math.max(0, Math.min(recentBytes, MOST_POLLS_APART * BYTES_PER_POLL) - BYTES_PER_POLL);
  if (recentBytes === 0) update("timer");
}

function finish() {
  isAsking = false;
  area.removeAttribute("aria-busy");
}

function navigate() {
  acceptInvitation();
  // The secret leaves the address bar, so that it is not shared by mistake.
  const secret = !GATEWAY && /^#secret=([0-9a-f]+)$/.exec(location.hash);
  if (secret) {
    remember(TOKEN, secret[1]);
    history.replaceState(null, "", "#inbox");
  }
  const [, word, rest = ""] = /^#?([^=]*)(?:=(.*))?$/s.exec(location.hash);
  const name = lookUp(VIEWS, word) ? word : "inbox";
  [view, subject, shown] = [VIEWS[name], rest, null];
  turn += 1;
  for (const link of tabs.children) link.setAttribute("aria-current", link.hash === `#${view.below ?? name}`);
  back.hidden = !view.below;
  back.href = `#${view.below}`;
  fill(title, view.title);
  showTitle();
  document.body.classList.toggle("below", Boolean(view.below));
  document.body.classList.toggle("roomy", Boolean(view.isWide));
  refresh.hidden = !view.load;
  offerFreeze();
  offer();
  fill(area, view.load ? el("p.muted", "Loading…") : view.show(null, subject));
  finish();
  update("asked");
}

function start() {
  fill(tabs, Object.entries(VIEWS).map(([name, each]) =>
    each.icon && el("a", { href: `#${name}` }, icon(each.icon), each.title, name === "inbox" && el("span.count"))));
  fill(back, icon("back"));
  fill(freezeLink, icon("freeze"), "Freeze");
  addEventListener("hashchange", () => {
    navigate();
    scrollTo(0, 0);
    title.focus();
  });
  refresh.addEventListener("click", () => Card.isBusy || update("asked"));
  document.addEventListener("click", ({ target }) => {
    const menu = area.querySelector(".export[open]");
    if (menu && !menu.contains(target)) menu.open = false;
  });
  area.addEventListener("decided", () => update("decided"));
  document.addEventListener("visibilitychange", () => update("timer"));
  setInterval(poll, POLL_MS);
  navigate();
}

// A page around this one could cover what a person approves. A file cannot forbid frames by its policy.
if (window.top !== window.self) {
  fill(document.body, el("main", el("p.notice.bad", "The console can’t be embedded in another page.")));
} else if (!isSecureContext) {
  fill(document.body, el("main", el("p.notice.bad", "Open the console over HTTPS or at http://localhost.")));
} else {
  start();
}
