// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Setting up a passkey: the link, the button, the words, and whether it counts. Creating one needs no gateway.

// A device never tells a public key a second time.
const LAST_ENTRY = "renclave entry";
// The id of the passkey that this device has seen in the rules.
const SEEN_IN_FORCE = "renclave in force";
const INVITED = "renclave invited";
const MOST_NAME_BYTES = 64;

// Puts back the token that a link has replaced, if there was one.
let restoreToken = null;

const isName = (name) => name !== "" && utf8(name).length <= MOST_NAME_BYTES && visible(name) === name;
const wasInForce = (entry) => recall(SEEN_IN_FORCE) === entry.passkey.id;
const shellWord = (text) => (/^[\w.][\w.-]*$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

// A name that begins with a dash must not be taken for an option.
const addingCommand = (name, options, file) => ["renclave rules add approver",
  ...(name.startsWith("-") ? [options, "--", shellWord(name), file] : [shellWord(name), file, options])]
  .filter(Boolean).join(" ");

function isKept(key) {
  try {
    return localStorage.getItem(key) !== null;
  } catch {
    return false;
  }
}

// Takes the name and the token of a link, and removes them from the address bar and the tab's history.
function acceptInvitation() {
  if (!location.hash.startsWith("#invite=")) return;
  const fields = new URLSearchParams(location.hash.slice(1));
  history.replaceState(null, "", "#passkey");
  const [name, token] = [fields.get("invite"), fields.get("token") ?? ""];
  remember(INVITED, isName(name) ? name : "");
  if (!GATEWAY || !/^[!-~]{1,256}$/.test(token)) return;
  const [before, wasLasting] = [recall(TOKEN), isKept(TOKEN)];
  restoreToken = before && before !== token ? () => remember(TOKEN, before, wasLasting) : null;
  remember(TOKEN, token, true);
}

// An old or forged link must not lock a person out.
async function askOverview() {
  const restore = restoreToken;
  restoreToken = null;
  try {
    return await call("/overview");
  } catch (error) {
    if (!restore || !needsToken(error)) throw error;
    restore();
    return call("/overview");
  }
}

const whyNoAnswer = (error) => (needsToken(error)
  ? "This device doesn’t have access to the gateway. Open your latest link, or ask for a new one." : sentence(error));

function ownEntry() {
  try {
    const { name, passkey: { origin, id, public_key: key } } = JSON.parse(recall(LAST_ENTRY));
    return { name, passkey: { origin, id, public_key: key } };
  } catch {
    return null;
  }
}

// What an entry of `approvers` in these rules may do with its passkey.
function rightsOf(approver, fields) {
  const counts = (rule) => asNumber(rule.passkeys) > 0
    && (Array.isArray(rule.approvers) ? rule.approvers.includes(approver.name) : Boolean(approver.member));
  const rules = asObjects(fields.rules).filter(counts)
    .map((rule) => ({ name: asText(rule.name), approvals: asNumber(rule.approvals) ?? 0 }));
  return { rules, mayFreeze: approver.may_freeze === true };
}

// Where a passkey stands, as reported by the gateway. Until it is in the rules, the gateway gets it each time, because
// a restart erases it there.
async function standingOf(entry, overview) {
  const isLocked = !overview.rules;
  const fields = isLocked ? null : (await rulesDocument())?.fields;
  const known = readPeople(overview).find((person) => person.name === entry.name);
  const approver = asObjects(fields?.approvers, 512).find((each) => each.name === entry.name);
  const isSame = Object.entries(entry.passkey).every(([key, value]) => asObject(approver?.passkey)[key] === value);
  if (isSame && known?.passkey) {
    remember(SEEN_IN_FORCE, entry.passkey.id, true);
    return { state: "inForce", ...rightsOf(approver, fields) };
  }
  if (wasInForce(entry)) return { state: fields ? "removed" : "locked" };
  await call("/passkeys", entry);
  return { state: isLocked ? "locked" : "waiting", isKnown: Boolean(known), hasOther: Boolean(approver?.passkey) };
}

const setupHead = (symbol, tone, heading, ...words) =>
  el("div.setup-head", avatar(symbol, tone), el("h2", { tabindex: -1 }, heading), el("p", words));

function wordList(entry) {
  const all = el("ol.eight", { "aria-label": "The eight words" });
  passkeyWords(entry).then((words) => fill(all, words.map((word) => el("li", word))));
  return all;
}

const folded = (label, isOpen, ...content) =>
  el("details.details", isOpen ? { open: "" } : {}, el("summary", label), el("div.stack", content));

// The way without a gateway.
function entryToCopy(entry, isOpen) {
  const text = JSON.stringify(entry, null, 2);
  const block = el("pre.passkey-entry", { id: "entry" });
  // Its line breaks must stay, and the page has made it.
  block.textContent = text;
  return folded("Send it manually", isOpen, el("p.muted",
    "This entry is public. Ask a member to save it as passkey.json next to rules.json, and run ",
    el("code", addingCommand(entry.name, "", "passkey.json")), "."),
  copyButton(text, "Copy entry"), block);
}

function inForceParts(entry, { rules, mayFreeze }) {
  const approving = rules.map((rule) => item({
    lead: icon("check"), first: ["Approve under “", foreign(rule.name), "”"],
    second: rule.approvals > 1 ? `Requires ${rule.approvals} approvals in total.` : "Your approval is enough.",
  }));
  const freezing = mayFreeze && item({
    lead: icon("freeze"), first: "Freeze all signing", second: "Only members can lift a freeze.",
  });
  return [
    setupHead("check", "good", "Your passkey is active", "It’s listed in the rules under the name ",
      el("strong", foreign(entry.name)), "."),
    (rules.length > 0 || mayFreeze) && el("ul.rows.rights", approving, freezing),
    rules.length === 0 && el("p.notice.wait", "No rule accepts its approvals yet. Members can change that."),
    el("a.button.primary", { href: "#inbox" }, "Open the inbox"),
    folded("Show the eight words", false, wordList(entry)),
  ];
}

// The words always come from this device, and never from the gateway.
function waitingParts(entry, { state, problem, isKnown, hasOther }) {
  const head = state === "waiting" ? ["clock", "wait", "Waiting for members"] : ["key", "plain", "Your passkey"];
  const adding = ["renclave rules get --force", addingCommand(entry.name, isKnown && "--new-passkey"),
    "renclave rules propose"];
  return [
    setupHead(...head, "Members will add it as ", el("strong", foreign(entry.name)),
      ". Read these words to each of them, in person or by phone. They are not secret."),
    wordList(entry),
    state === "waiting" && el("p.muted", "Keep this page open until your passkey is active."),
    hasOther && el("p.notice.wait",
      "The rules already have a different passkey in your name. If it isn’t yours, tell the members."),
    state === "locked" && el("p.notice.wait", "Can’t check your passkey’s status while the enclave is locked."),
    problem && el("p.notice.bad", { role: "alert" }, `Can’t check whether the members have received it. ${problem}`),
    el("div", isKnown !== undefined && folded("Commands for members", false, adding.map(command)),
      entryToCopy(entry, state === "silent")),
  ];
}

function standingParts(entry, standing) {
  const name = el("strong", foreign(entry.name));
  if (standing.state === "inForce") return inForceParts(entry, standing);
  if (standing.state === "removed") {
    return setupHead("cross", "bad", "Your passkey is no longer active", "Members have removed or replaced it. ",
      "To approve as ", name, " again, create a new one.");
  }
  if (!wasInForce(entry)) return waitingParts(entry, standing);
  const cause = standing.state === "locked" ? "The enclave is locked, or has no rules." : standing.problem;
  return [setupHead("key", "plain", "Your passkey", "It was active for ", name, " at the last check."),
    cause && el("p.notice.wait", { role: "alert" }, cause)];
}

// It follows the gateway for as long as it is on the page.
function passkeyCard(entry) {
  const card = el("div.card.setup", { "aria-live": "polite" });
  let [last, isBusy] = ["", false];
  const draw = (standing) => {
    if (JSON.stringify(standing) === last) return;
    last = JSON.stringify(standing);
    const hadFocus = card.contains(document.activeElement);
    card.dataset.state = standing.state;
    redraw(card, standingParts(entry, standing));
    if (hadFocus) card.querySelector("h2").focus();
  };
  const ask = async () => {
    isBusy = true;
    try {
      const overview = await askOverview();
      draw(await standingOf(entry, overview).finally(fingerLifted));
      if (card.isConnected) showBanners(bannersOf(overview));
    } catch (error) {
      await fingerLifted();
      draw({ state: "silent", problem: whyNoAnswer(error) });
    }
    isBusy = false;
  };
  const follow = () => {
    if (card.isConnected) return isBusy || document.hidden || ask();
    clearInterval(timer);
    return document.removeEventListener("visibilitychange", follow);
  };
  const timer = setInterval(follow, POLL_MS);
  document.addEventListener("visibilitychange", follow);
  draw({ state: "asking" });
  ask();
  return card;
}

// `invited` is the name in a link; without one, the person types it.
function creationCard(invited, created) {
  const [input, nameField] = field("name", "Your name", "This is how you’ll appear in the rules.", { required: "" });
  const [note, problem] = [el("div", { role: "status" }), el("div", { role: "alert" })];
  askOverview().then((overview) => {
    if (note.isConnected) showBanners(bannersOf(overview));
    if (!readPeople(overview).some((person) => person.name === invited && person.passkey)) return;
    fill(note, el("p.notice.accent", "You already have a passkey in the rules. If this device has it, ",
      el("a", { href: "#inbox" }, "open the inbox"), "."));
  }, (error) => invited && fill(note, el("p.notice.wait", whyNoAnswer(error))));
  const create = async () => {
    const name = invited || input.value.trim();
    fill(problem);
    try {
      if (!isName(name)) {
        throw new Failure(`Enter a name of up to ${MOST_NAME_BYTES} bytes, with no invisible characters.`);
      }
      const entry = { name, passkey: await createPasskey(name) };
      remember(LAST_ENTRY, JSON.stringify(entry), true);
      remember(INVITED, "");
      created(entry);
    } catch (error) {
      const words = error instanceof Failure ? error.message : "The console couldn’t read this device’s passkey.";
      fill(problem, el("p.notice.bad", words));
    }
  };
  return el("div.card.setup",
    setupHead("key", "accent", invited ? ["Welcome, ", foreign(invited)] : "Set up a passkey",
      "A passkey lets you approve payments with your fingerprint, face or PIN."),
    el("ol.setup-steps", el("li", "Create the passkey on this device."), el("li", "Read eight words to the members."),
      el("li", "They add it to the rules.")), note, problem,
    passkeyObstacle() ? el("p.notice.bad", passkeyObstacle())
      : form(create, !invited && nameField, el("button.primary", { id: "create" }, "Create passkey")),
    el("p.muted", "The passkey only works on ", el("strong", location.host), "."));
}

function showRegistration() {
  const place = el("div.stack.setup-place");
  const show = (...parts) => fill(place, parts).querySelector("h2").focus();
  const offer = (name) => creationCard(name, (entry) => show(standing(entry)));
  const standing = (entry) => [
    passkeyCard(entry), button(".link.another", "Create another passkey", () => show(offer(recall(INVITED) ?? ""))),
  ];
  const [entry, invited] = [ownEntry(), recall(INVITED) ?? ""];
  return fill(place, entry && (!invited || invited === entry.name) ? standing(entry) : offer(invited));
}
