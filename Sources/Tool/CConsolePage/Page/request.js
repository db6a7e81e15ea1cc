// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// One request. Its card keeps its text for as long as it is on the page, and its buttons sign that text.

const MOST_REASON_BYTES = 256;
const BAD_REASON = `Enter a reason of at most ${MOST_REASON_BYTES} bytes, without invisible characters.`;
const isReason = (text) => text !== "" && utf8(text).length <= MOST_REASON_BYTES && !/[\p{C}\p{Zl}\p{Zp}]/u.test(text);
// Headings for a budget's reason, and for the condition in a text that an earlier release has stored.
const CAUSES = {
  over_budget: "Over budget", no_grant: "Budgets are paused", max_value: "Over the limit", max_amount: "Over the limit",
  max_fee: "Fee over the limit", to: "Recipient not listed",
};

// An amount in a sentence of the enclave or the tool. The word before it tells it from a chain id or a version.
const BEFORE_AMOUNT = "to|from|with|within|and|most|moves|pays|sends|spend|reach|covers|the|is|has|needs";
const AMOUNT = new RegExp(
  String.raw`(?<=^|(?:"|limit): |\b(?:${BEFORE_AMOUNT}) )\d+(?:,\d{3})*(?:\.\d+)?(?= [A-Za-z])`);
// A name in quotation marks stays as it is.
const withGroupedAmounts = (text) => withoutRepeats(text).replace(new RegExp(`"[^"]*"|${AMOUNT.source}`, "g"), grouped);

// The signed text has the whole addresses.
const withShortAddresses = (text) => text.replace(/(\w{25,})(?: \("?([^")]+)"?\))?/g,
  (whole, address, name) => (/\D/.test(address) ? name ?? shortAddress(address) : whole));

// The first sentence names the limit or the list. The rule's field is of use only to those who edit the rules.
const FIRST_SENTENCE = /^((?:"[^"]*"|[^"])*?\.(?= |$))(.*)$/s;
const FIELD_POINTER = pattern` ${RULE_PHRASE.fieldPointer} "\w+"(?: and "\w+")? fields?\.`;
const EARLIER_FORMAT = /^The nearest rule "([^"]*)" fails: [\w ]+\. (.*)$/;

function causeOf({ approval, because }) {
  if (!because.text) return ["The rule “", foreign(approval.rule), "” requires approvals for this request."];
  const readable = (text) => foreign(withShortAddresses(withGroupedAmounts(text)));
  const earlier = EARLIER_FORMAT.exec(because.text);
  if (earlier) {
    const [cause, rule] = [lookUp(CAUSES, because.condition), ["“", foreign(earlier[1]), "”"]];
    return cause ? [el("strong", cause), " in the rule ", rule, ". ", readable(earlier[2])]
      : [el("strong", "The rule ", rule, " doesn't permit this request. "), readable(earlier[2])];
  }
  const cause = lookUp(CAUSES, because.reason);
  if (cause) return [el("strong", `${cause}. `), readable(because.text)];
  const parts = FIRST_SENTENCE.exec(because.text.replace(FIELD_POINTER, ""));
  return parts ? [el("strong", readable(parts[1])), readable(parts[2])] : [readable(because.text)];
}

function progressOf(entry, isFrozen) {
  const { state, approvers, approvals, rejection, transaction, warning } = entry;
  const [tone, word] = state === "signed" && rejection ? ["bad", "Signed despite a rejection"] : STATES[state];
  const names = approvals.map((each) => each.name);
  const others = approvers.filter((name) => !names.includes(name));
  return [
    el("div.head", badge(tone, state === "rejected" ? word : `${word} · ${tally(entry)}`),
      el("p.source", "Reported by the gateway")),
    state === "waiting" && el("p.because", causeOf(entry)),
    highlightsOf(entry).map(highlightNotice),
    state === "approved" && el("p", isFrozen ? "The caller won't get a signature while signing is frozen."
      : "The caller can now go ahead, unless a budget has run out or signing is frozen."),
    state === "stale" && el("p", "Approve this once the caller asks again, which a running signer does by itself."),
    rejection && el("p", foreign(rejection.name), " rejected it: “", foreign(rejection.reason), "”"),
    transaction && el("p", "Transaction ", el("code", transaction)),
    el("p.muted.people", names.length > 0 && ["Approved by ", listed(names), ". "],
      state === "waiting" && others.length > 0 && ["Can approve: ", listed(others), "."]),
    warning && el("p.notice.bad.alarm.warning", icon("warning"), foreign(warning)),
  ];
}

// Those whose passkey would add an approval. Without any, `why` tells the person what to do.
function whoCanApprove({ approval, approvers, approvals }, people) {
  const no = (why) => ({ signers: [], why });
  if (approval.members_only || approval.passkeys === 0) return no("Passkeys do not count for this request.");
  if (approvals.filter((each) => each.isByPasskey).length >= approval.passkeys) {
    return no(`This rule accepts at most ${counted(approval.passkeys, "passkey")}, and that limit has been reached.`);
  }
  if (!people) return no("Can't load the list of passkeys from the gateway. Its enclave may be locked.");
  const signers = people.filter(({ name }) => approvers.includes(name) && !approvals.some((by) => by.name === name));
  return signers.length ? { signers } : no("None of the remaining approvers has a passkey for this console.");
}

class Card {
  // One prompt at a time, on the whole page.
  static isBusy = false;

  constructor(entry, people, isFrozen) {
    const { approval } = entry;
    const { context, decision, details } = showSigned(approval);
    this.approval = approval;
    this.people = people;
    this.isFrozen = isFrozen;
    this.progress = el("div.progress");
    this.actions = el("div.actions");
    this.outcome = el("p.outcome", { tabindex: -1 });
    this.element = el("article.entry", { "data-request": approval.id, "aria-label": headline(approval) },
      context, this.progress, el("div.card.decision", decision, this.outcome, this.actions), details);
    this.show(entry);
  }

  show(entry) {
    this.entry = entry;
    this.element.dataset.state = entry.state;
    fill(this.progress, progressOf(entry, this.isFrozen));
    const { signers, why } = entry.state === "waiting" ? whoCanApprove(entry, this.people) : { signers: [] };
    const isDone = isApprovedHere(entry);
    const canReject = this.people?.length > 0 && (entry.state === "waiting" || entry.state === "approved");
    const approve = signers.length > 0 && (isDone
      ? button(".again", "Approve as someone else…", () => this.approve(signers))
      : button(".primary.approve", "Approve", () => this.approve(signers)));
    const leave = !approve && (isDone || entry.state !== "waiting")
      && el("a.button.primary", { href: "#inbox" }, "Back to the inbox");
    this.rejectButton = canReject && button(".reject", "Reject…", () => this.askForReason());
    for (const each of [approve, this.rejectButton]) {
      if (each) each.setAttribute("aria-describedby", "summary");
    }
    if (isDone) fill(this.outcome, el("span.notice.good", "You approved as ", foreign(recall(OWN_NAME)), "."));
    fill(this.actions,
      why && [el("p.muted", why, isDone ? " Others can approve with a key:" : " Approve with a key:"),
        command(`renclave inbox approve ${this.approval.id}`)],
      (approve || leave || canReject) && el("div.buttons", this.rejectButton, approve, leave));
  }

  approve(signers) {
    return this.decide("/inbox/approve", approvalMessage(this.approval), signers, {}, "You approved as ");
  }

  askForReason() {
    const [input, reason] = field("reason", "Why are you rejecting this request?",
      "The caller and the other approvers will see this.", { required: "", autocapitalize: "sentences" });
    const cancel = () => {
      this.show(this.entry);
      this.rejectButton.focus();
    };
    input.addEventListener("keydown", (event) => event.key === "Escape" && cancel());
    fill(this.outcome);
    fill(this.actions, form(() => this.reject(input.value.trim()), reason,
      el("p.muted", "A rejected payment ID won't be paid without new approvals. A request without an ID can still " +
        "be signed if a budget or a rule later permits it."),
      el("div.buttons", button("", "Cancel", cancel), el("button.danger", "Reject"))));
    input.focus();
  }

  reject(reason) {
    if (!isReason(reason)) return this.tell("bad", BAD_REASON);
    const message = rejectionMessage(this.approval, reason);
    return this.decide("/inbox/reject", message, this.people, { reason }, "You rejected it as ");
  }

  async decide(path, message, signers, fields, done) {
    if (Card.isBusy) return;
    Card.isBusy = true;
    this.element.setAttribute("aria-busy", "true");
    try {
      const signed = await signWithPasskey(message, signers);
      const answer = await call(path, { request: this.approval.id, ...fields, ...signed });
      remember(OWN_NAME, signed.name, true);
      lastSeen.decision = { approval: this.approval, isApproval: path === "/inbox/approve" };
      this.show({ approval: this.approval, ...readProgress(answer) });
      const [peers, stored] = [asNumber(answer.peers) ?? 0, asNumber(answer.stored_by_peers) ?? 0];
      this.tell(stored < peers ? "bad" : "good", done, foreign(signed.name), stored < peers
        ? `, but only ${stored} of ${peers} other gateways saved it. The rest can still sign until they catch up.`
        : ".");
      this.element.dispatchEvent(new Event("decided", { bubbles: true }));
    } catch (error) {
      this.tell("bad", sentence(error));
    } finally {
      Card.isBusy = false;
      this.element.removeAttribute("aria-busy");
    }
  }

  // The focus lets a screen reader read it, and a second press of Enter does nothing.
  tell(tone, ...words) {
    fill(this.outcome, el(`span.notice.${tone}`, words)).focus();
  }
}

async function loadRequest(comingOverview, id) {
  const { entries, people, isFrozen } = await loadInbox(comingOverview);
  return { entry: entries.find(({ approval }) => approval.id === id), people, isFrozen };
}

const showRequest = ({ entry, people, isFrozen }) => (entry ? new Card(entry, people, isFrozen).element
  : empty("This request is not in the inbox", "It may have expired.", "inbox",
    el("a.button", { href: "#inbox" }, "Open the inbox")));
