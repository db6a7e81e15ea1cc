// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The frame, and when a view changes.

const POLL_MS = 10_000;

const [area, title, refresh, news, tabs, back] =
  ["view", "title", "refresh", "news", "tabs", "back"].map((id) => document.getElementById(id));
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
// The request that a notice links to, until the inbox has shown it.
let linked = null;

const contentOf = (answer) => (view.content ?? JSON.stringify)(answer) + JSON.stringify(banners);

// The button has a fixed size, so that its words move nothing.
function offer(label, tone = "", spoken = "") {
  refresh.className = `small ${tone}`;
  fill(refresh, label);
  if (news.textContent !== spoken) fill(news, spoken);
}

function present(answer) {
  const hadFocus = area.contains(document.activeElement);
  showBanners(banners);
  fill(area, view.show(answer, subject));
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
    const answer = await view.load(overview, subject).finally(() => noted);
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
}

function navigate() {
  // The secret leaves the address bar, so that it is not shared by mistake.
  const secret = !GATEWAY && /^#secret=([0-9a-f]+)$/.exec(location.hash);
  if (secret) {
    remember(TOKEN, secret[1]);
    history.replaceState(null, "", "#inbox");
  }
  linked = /^#request=([0-9a-f]{32})$/.exec(location.hash)?.[1];
  const [, word, rest = ""] = /^#?([^=]*)(?:=(.*))?$/s.exec(location.hash);
  const name = lookUp(VIEWS, word) ? word : lookUp(ALIASES, word) ?? "inbox";
  [view, subject, shown] = [VIEWS[name], rest, null];
  turn += 1;
  for (const link of tabs.children) link.setAttribute("aria-current", link.hash === `#${view.below ?? name}`);
  back.hidden = !view.below;
  back.href = `#${view.below}`;
  fill(title, view.title);
  document.title = `${view.title} · renclave`;
  refresh.hidden = !view.load;
  offer("Refresh");
  fill(area, view.load ? el("p.muted", "Loading…") : view.show(null, subject));
  finish();
  update("asked");
}

function start() {
  fill(tabs, Object.entries(VIEWS).map(([name, each]) =>
    each.icon && el("a", { href: `#${name}` }, icon(each.icon), each.title)));
  fill(back, icon("back"));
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
