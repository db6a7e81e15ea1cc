// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The inbox. A card keeps its text for as long as it is on the page, and its buttons sign that text.

const STATES = {
  waiting: ["wait", "Waiting"], approved: ["good", "Approved"], signed: ["good", "Signed"],
  rejected: ["bad", "Rejected"], stale: ["plain", "Stale"],
};
const MOST_REASON_BYTES = 256;
const MOST_WARNING_CHARACTERS = 512;

// All that the gateway says about an entry, beside its text.
function readProgress(entry) {
  const rejection = asObject(entry.rejection);
  return {
    state: lookUp(STATES, entry.state) ? entry.state : "stale",
    approvers: asList(entry.approvers, 512).map(asText),
    approvals: asObjects(entry.approvals, 512).filter((each) => !each.void)
      .map((each) => ({ name: asText(each.name), isByPasskey: "authenticator_data" in each })),
    rejection: entry.rejection ? { name: asText(rejection.name), reason: asText(rejection.reason) } : null,
    transaction: asText(entry.transaction_id),
    // A longer one could push the summary away from the button.
    warning: visible(asText(entry.warning)).slice(0, MOST_WARNING_CHARACTERS),
    because: visible(asText(asObject(entry.because).text)).slice(0, MOST_WARNING_CHARACTERS),
    isOverBudget: asObject(entry.because).reason === "over_budget",
  };
}

async function loadInbox(comingOverview) {
  const [inbox, overview] = await Promise.all([call("/inbox"), comingOverview.catch(() => null)]);
  if (!Array.isArray(inbox.requests)) throw new Failure("The console cannot read the gateway’s inbox.");
  const [entries, all] = [new Map(), asObjects(inbox.requests)];
  for (const entry of all) {
    const approval = await readApproval(entry.text);
    if (approval && approval.id === entry.request) entries.set(approval.id, { approval, ...readProgress(entry) });
  }
  return {
    entries: [...entries.values()], unread: all.length - entries.size,
    people: overview?.rules ? readPeople(overview).filter((person) => person.passkey) : null,
  };
}

const waitingIn = (inbox) => inbox.entries.filter((entry) => entry.state === "waiting");

function progressOf({ approval, state, approvers, approvals, rejection, transaction }) {
  const names = approvals.map((each) => each.name);
  const others = approvers.filter((name) => !names.includes(name));
  return [
    el("p.source", "The gateway says, unchecked"),
    el("dl.facts",
      row("State", badge(...STATES[state]), ` needs ${counted(approval.approvals_needed, "approval")}`),
      row("Approved by", names.length ? listed(names) : "no one"),
      state === "waiting" && others.length > 0 && row("Can approve", listed(others)),
      rejection && row("Rejected by", foreign(rejection.name), ": “", foreign(rejection.reason), "”"),
      transaction && row("Transaction", el("code", transaction))),
    state === "approved" && el("p.muted", "The caller gets its signature when it asks again."),
    state === "stale" && el("p.muted", "The caller must ask again. Then approve the request that waits."),
  ];
}

// Those whose passkey would add an approval. Without any, `why` tells the person what to do.
function whoCanApprove({ approval, approvers, approvals }, people) {
  const byKey = [" Approve with a key: ", el("code", `renclave inbox approve ${approval.id}`)];
  const no = (...why) => ({ signers: [], why });
  if (approval.members_only || approval.passkeys === 0) return no("Passkeys do not count for this request.", byKey);
  if (approvals.filter((each) => each.isByPasskey).length >= approval.passkeys) {
    return no(`This rule counts only ${counted(approval.passkeys, "passkey")}, so no further one counts.`, byKey);
  }
  if (!people) return no("The gateway does not tell who has a passkey. Its enclave may be locked.");
  const signers = people.filter(({ name }) => approvers.includes(name) && !approvals.some((by) => by.name === name));
  return signers.length ? { signers } : no("No one who can still approve has a passkey for this page.", byKey);
}

class Card {
  // One prompt at a time, on the whole page.
  static isBusy = false;

  constructor(entry, people) {
    const { approval } = entry;
    this.approval = approval;
    this.people = people;
    this.progress = el("div.progress");
    this.actions = el("div.actions");
    this.outcome = el("p.outcome", { tabindex: -1 });
    const summary = summaryOf(approval);
    summary.id = `summary-${approval.id}`;
    const warning = entry.warning && el("p.notice.bad.warning", el("strong", "The gateway warns, unchecked: "),
      foreign(entry.warning));
    const because = entry.because && el(entry.isOverBudget ? "p.notice.wait.because" : "p.notice.because",
      el("strong", "Why it waits, unchecked: "), foreign(entry.because));
    this.element = el("article.card.entry", { "data-request": approval.id, "aria-labelledby": `by-${approval.id}` },
      el("div.context", el("h3", { id: `by-${approval.id}` }, foreign(approval.caller), " asks"), termsOf(approval),
        walletOf(approval), callersWords(approval), this.progress, detailsOf(approval)),
      el("div.decision", el("p.checked", "You sign this, and the enclave checks it"), summary,
        approval.flexible && el("p.muted", "This approval pays at most once. Only the order and the fee stay open."),
        because, warning, this.actions, this.outcome));
    this.show(entry);
  }

  show(entry) {
    this.entry = entry;
    this.element.dataset.state = entry.state;
    fill(this.progress, progressOf(entry));
    const { signers, why } = entry.state === "waiting" ? whoCanApprove(entry, this.people) : { signers: [] };
    const canReject = this.people?.length > 0 && (entry.state === "waiting" || entry.state === "approved");
    const approve = signers.length > 0 && button(".primary.approve", "Approve", () => this.approve(signers));
    this.rejectButton = canReject && button(".reject", "Reject…", () => this.askForReason());
    for (const each of [approve, this.rejectButton]) {
      if (each) each.setAttribute("aria-describedby", `summary-${this.approval.id}`);
    }
    fill(this.actions, why && el("p.notice", why), el("div.buttons", approve, this.rejectButton));
  }

  approve(signers) {
    return this.decide("/inbox/approve", approvalMessage(this.approval), signers, {}, "You approved as ");
  }

  askForReason() {
    const [input, reason] = field(`reason-${this.approval.id}`, "Why do you reject it?",
      "The caller and the other approvers read this.", { required: "", autocapitalize: "sentences" });
    const cancel = () => {
      this.show(this.entry);
      this.rejectButton.focus();
    };
    input.addEventListener("keydown", (event) => event.key === "Escape" && cancel());
    fill(this.outcome);
    fill(this.actions, form(() => this.reject(input.value.trim()), reason,
      el("div.buttons", el("button.danger", "Reject"), button("", "Cancel", cancel))));
    input.focus();
  }

  reject(reason) {
    if (!reason || utf8(reason).length > MOST_REASON_BYTES || /[\p{C}\p{Zl}\p{Zp}]/u.test(reason)) {
      return this.tell("bad", `Give a reason of at most ${MOST_REASON_BYTES} bytes, without invisible characters.`);
    }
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
      this.show({ approval: this.approval, ...readProgress(answer) });
      this.tell("good", done, foreign(signed.name), ".");
    } catch (error) {
      this.tell("bad", sentence(error));
    } finally {
      Card.isBusy = false;
      this.element.removeAttribute("aria-busy");
      this.element.dispatchEvent(new Event("decided", { bubbles: true }));
    }
  }

  // The focus lets a screen reader read it, and a second press of Enter does nothing.
  tell(tone, ...words) {
    fill(this.outcome, el(`span.notice.${tone}`, words)).focus();
  }
}

function decidedRow(entry, people) {
  const line = el("summary", badge(...STATES[entry.state]), el("span.line", headline(entry.approval)),
    el("span.muted", foreign(entry.approval.caller)), entry.warning && badge("bad", "Warning"));
  const toggle = () => details.children.length === 1 && details.append(new Card(entry, people).element);
  const details = el("details.decided", { toggle }, line);
  return details;
}

function showInbox(inbox) {
  const waiting = waitingIn(inbox);
  const decided = inbox.entries.filter((entry) => entry.state !== "waiting").reverse();
  return [
    waiting.length + decided.length === 0 && unchecked(),
    inbox.unread > 0 && el("p.notice.bad", `The gateway sent ${counted(inbox.unread, "request")} that this page `
      + "cannot read, or with a false id. Look at them with ", el("code", "renclave inbox"), "."),
    inbox.people?.length === 0 && el("p.notice", "The rules have no passkey for this page yet. ",
      el("a", { href: "#passkey" }, "Register one"), " to approve here."),
    waiting.length === 0
      ? empty("Nothing waits for approval", "A request appears here when a rule demands approvals for it.")
      : el("section", el("h2", `Waiting · ${waiting.length}`),
        waiting.map((entry) => new Card(entry, inbox.people).element)),
    decided.length > 0 && el("section", el("h2", `Decided · ${decided.length}`),
      unchecked(),
      el("div.card.rows", decided.map((entry) => decidedRow(entry, inbox.people)))),
  ];
}
