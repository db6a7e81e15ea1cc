// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The views, and when they change.

const POLL_MS = 10_000;
// `load` gets the promise of the overview, which the banners need in every view.
const VIEWS = {
  inbox: { title: "Inbox", load: loadInbox, show: showInbox },
  activity: { title: "Activity", load: () => call("/activity"), show: showActivity },
  // Each answer has other milliseconds, so only its words tell whether it has changed.
  budgets: {
    title: "Budgets", load: () => call("/budgets"), show: showBudgets,
    content: (answer) => el("div", showBudgets(answer)).textContent,
  },
  instances: { title: "Instances", load: (overview) => overview, show: showInstances },
  rules: { title: "Rules", load: (overview) => overview, show: showRules },
  passkey: { title: "Passkey", show: showRegistration },
};

const [area, title, refresh, news, footer] =
  ["view", "title", "refresh", "news", "footer"].map((id) => document.getElementById(id));
let view = VIEWS.inbox;
// The content of the view; null while it shows no answer.
let shown = null;
// Only the answer to the last question is used.
let turn = 0;
let isAsking = false;
// Those of the last answer. They appear together with its view, because they move it.
let banners = [];
// The request that a notice links to, until the inbox has shown it.
let linked = null;

const contentOf = (answer) => (view.content ?? JSON.stringify)(answer) + JSON.stringify(banners);

// The button has a fixed size, so that its words move nothing.
function offer(label, tone = "", spoken = "") {
  refresh.className = tone;
  fill(refresh, label);
  if (news.textContent !== spoken) fill(news, spoken);
}

function present(answer) {
  const hadFocus = area.contains(document.activeElement);
  showBanners(banners);
  fill(area, view.show(answer));
  shown = contentOf(answer);
  offer("Refresh");
  if (hadFocus) title.focus();
  if (linked) showLinked(linked, answer);
  linked = null;
}

// If the request does not wait, the page says so. Otherwise a person could take another one for it.
function showLinked(request, inbox) {
  let target = area.querySelector(`.entry[data-request="${request}"]`);
  if (!target) {
    const entry = inbox.entries.find((each) => each.approval.id === request);
    target = el("p.notice.wait.linked", entry
      ? `The request of this link does not wait. Its state: ${STATES[entry.state][1]}.`
      : "The request of this link is not in the inbox. It may have ended.");
    area.prepend(target);
  }
  target.tabIndex = -1;
  target.focus({ preventScroll: true });
  target.scrollIntoView();
}

function presentFailure(error) {
  shown = null;
  offer("Refresh");
  showBanners(banners);
  fill(area, needsToken(error) ? tokenForm(() => update("asked"))
    : el("div.card.empty", { role: "alert" }, el("h2", "This view is not available"), el("p", sentence(error))));
  area.querySelector("input")?.focus();
}

// Unless the person has asked, nothing changes that they may be reading or about to touch.
function presentUnasked(answer, cause) {
  if (contentOf(answer) === shown) return offer("Refresh");
  const isInUse = area.querySelector(".entry, .decided, details[open]") || area.contains(document.activeElement);
  if (!isInUse) return present(answer);
  if (view !== VIEWS.inbox) return offer("Show changes", "primary");
  const cards = [...area.querySelectorAll(".entry")].map((card) => card.dataset.request);
  const count = waitingIn(answer).filter((entry) => !cards.includes(entry.approval.id)).length;
  if (count) return offer(`Show ${count} new`, "primary", `${counted(count, "new request")}. Refresh to see the list.`);
  return offer("Show changes", cause === "decided" ? "" : "primary");
}

// `cause` is "asked" if the person wants the view as it is now.
async function update(cause) {
  if (!view.load || (cause === "timer" && (isAsking || document.hidden || area.querySelector("#token")))) return;
  const own = ++turn;
  isAsking = true;
  if (cause === "asked") area.setAttribute("aria-busy", "true");
  try {
    const overview = call("/overview");
    const noted = overview.then(bannersOf, () => []).then((found) => {
      if (own === turn) banners = found;
    });
    const answer = await view.load(overview).finally(() => noted);
    if (own !== turn) return;
    if (cause === "asked") present(answer);
    else presentUnasked(answer, cause);
    const waiting = view === VIEWS.inbox ? waitingIn(answer).length : 0;
    document.title = `${waiting ? `(${waiting}) ` : ""}${view.title} · renclave`;
  } catch (error) {
    if (own !== turn) return;
    if (cause === "asked") presentFailure(error);
    else if (shown !== null) offer("No answer · Retry", "danger", "The gateway does not answer.");
  } finally {
    if (own === turn) finish();
  }
}

function finish() {
  isAsking = false;
  area.removeAttribute("aria-busy");
  const forget = () => {
    remember(TOKEN, "");
    navigate();
    title.focus();
  };
  const canForget = Boolean(GATEWAY && recall(TOKEN));
  if (footer.firstChild && canForget === Boolean(footer.querySelector("button"))) return;
  fill(footer, el("p", GATEWAY ? `Gateway: ${GATEWAY}` : "Served by renclave console on this machine"),
    canForget && button(".link", "Forget the token", forget));
}

function navigate() {
  // The secret leaves the address bar, so that it is not shared by mistake.
  const secret = !GATEWAY && /^#secret=([0-9a-f]+)$/.exec(location.hash);
  if (secret) {
    remember(TOKEN, secret[1]);
    history.replaceState(null, "", "#inbox");
  }
  linked = /^#request=([0-9a-f]{32})$/.exec(location.hash)?.[1];
  const name = lookUp(VIEWS, location.hash.slice(1)) ? location.hash.slice(1) : "inbox";
  [view, shown] = [VIEWS[name], null];
  turn += 1;
  for (const link of document.querySelectorAll("nav a")) link.setAttribute("aria-current", link.hash === `#${name}`);
  fill(title, view.title);
  document.title = `${view.title} · renclave`;
  refresh.hidden = !view.load;
  offer("Refresh");
  fill(area, view.load ? el("p.muted", "Loading…") : view.show());
  finish();
  update("asked");
}

function start() {
  addEventListener("hashchange", () => {
    navigate();
    title.focus();
  });
  refresh.addEventListener("click", () => Card.isBusy || update("asked"));
  area.addEventListener("decided", () => update("decided"));
  document.addEventListener("visibilitychange", () => update("timer"));
  setInterval(() => update("timer"), POLL_MS);
  navigate();
}

// A page around this one could cover what a person approves. A file cannot forbid frames by its policy.
if (window.top !== window.self) {
  fill(document.body, el("main", el("p.notice.bad", "The console does not work inside another page.")));
} else if (!isSecureContext) {
  fill(document.body, el("main", el("p.notice.bad", "The console needs https, or http://localhost.")));
} else {
  start();
}
