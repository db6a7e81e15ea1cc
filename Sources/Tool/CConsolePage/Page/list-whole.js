// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A list as a whole: what its signer reports of it, and its rejection. None of these figures is ever signed.

const LIST_PARTS = {
  waiting: "Waiting", over_budget: "Waiting for the ceiling", pending: "Not arrived yet", sent: "Not confirmed",
  paid: "Paid", rejected: "Rejected", failed: "Not paid",
};

/** @typedef {SignerReport["lists"][number]["parts"]} ListParts */

/** @type {(list: InboxList, reports: SignerReport[]) => ListParts | undefined} From the newest report that has it. */
const reportedParts = ({ caller, name }, reports) => reports.filter(({ source }) => source.caller === caller)
  .flatMap(({ lists }) => lists).find((each) => each.name === name)?.parts;

/** @param {InboxList} list Whether rows are signed, and the inbox has none that are still to be. */
const mayBePaid = ({ ordinary, warned, exceptions, decided }) =>
  ordinary.length + warned.length + exceptions.length === 0 && decided.some(({ state }) => state === "signed")
  && decided.every(({ state }) => state !== "approved");

/** @type {(list: InboxList, parts?: ListParts) => string} Such as "Paid: 299 of 300", once it has ended. */
function paidWords(list, parts = []) {
  const count = (/** @type {ListParts} */ some) => some.reduce((sum, part) => sum + part.count, 0);
  const paid = count(parts.filter(({ state }) => state === "paid"));
  const hasEnded = mayBePaid(list) && parts.every(({ state }) => ["paid", "rejected", "failed"].includes(state));
  return hasEnded && paid > 0 ? `Paid: ${paid.toLocaleString("en")} of ${count(parts).toLocaleString("en")}` : "";
}

/** @param {ListParts} parts */
const partsOfList = (parts) => el("ul.list-parts", parts.filter(({ state }) => lookUp(LIST_PARTS, state))
  .map(({ state, count, totals }) => el("li",
    el("p.muted", `${lookUp(LIST_PARTS, state)} · ${counted(count, "payment")}`),
    totals.map(({ amount, chain }) => el("p", foreign(`${grouped(amount)} on ${titleOfChainWord(chain)}`))))));

/**
 * The gateway extends one rejection to the whole list. The others are for the audit log, if one touch can sign them.
 * @type {(entries: InboxEntry[], reason: string, people: Person[]) => Promise<Decision[]>}
 */
async function signRejectionOfList(entries, reason, people) {
  const [{ approval }] = entries;
  const decisions = entries.every(({ acceptsPasskeyLists }) => acceptsPasskeyLists)
    ? await signDecisions({ approved: [], rejected: /** @type {ListRow[]} */ (entries) }, reason, people)
    : [{ approval, body:
      { request: approval.id, reason, ...await signWithPasskey(rejectionMessage(approval, reason), people) } }];
  return decisions.map((decision) => ({ ...decision, isOfList: true }));
}

/** @type {(listID: string, entries: InboxEntry[], people: Person[]) => Element} */
function listRejectionForm(listID, entries, people) {
  const [input, reason] = field("list-reason", "Why are you rejecting this list?",
    "The caller and the other approvers will see this.", { required: "", autocapitalize: "sentences" });
  const [problem, content] = [el("div", { role: "alert" }), el("div")];
  const reject = async () => {
    if (Card.isBusy) return;
    if (!isReason(input.value.trim())) {
      fill(problem, el("p.notice.bad", BAD_REASON));
      return;
    }
    Card.isBusy = true;
    try {
      const decisions = await signRejectionOfList(entries, input.value.trim(), people);
      remember(OWN_NAME, decisions[0].body.name, true);
      const delivery = new Delivery(listID, decisions);
      fill(content, delivery.element);
      delivery.send();
    } catch (error) {
      fill(problem, el("p.notice.bad", sentence(error)));
    } finally {
      Card.isBusy = false;
    }
  };
  fill(content, form(reject, reason,
    el("p.muted", "No row that isn’t paid yet will be paid without new approvals, even if it hasn’t arrived."),
    problem, el("div.buttons", el("button.danger", "Reject the whole list"))));
  return el("details.details.reject-list", el("summary", "Reject the whole list…"), content);
}

/** @type {(list: InboxList, parts: ListParts | undefined, people: Person[] | null) => Element | false} */
function wholeListCard(list, parts, people) {
  const [{ id, ordinary, warned, exceptions, decided }, paid] = [list, paidWords(list, parts)];
  const open = [...ordinary, ...warned, ...exceptions, ...decided.filter(({ state }) => state === "approved")];
  if (!parts && !open.length) return false;
  return el("section.card.stack.whole-list", el("div.head", el("h2", "The whole list"),
    parts && el("p.source", "Reported by its signer, not verified")),
  paid !== "" && el("p.notice.good.paid", el("strong", paid)),
  parts ? partsOfList(parts) : el("p.muted", "Its signer hasn’t reported it yet, so it may have more rows."),
  open.length > 0 && people !== null && people.length > 0 && listRejectionForm(id, open, people));
}
