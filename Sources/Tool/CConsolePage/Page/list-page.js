// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A list's page. Each card keeps its rows for as long as it is on the page, and its button signs those that it totals.

const LIST_ROWS = 25;
const LARGEST_RECIPIENTS = 3;
const SIGNED_BEFORE = "These payments may already have been signed, so approving them could pay twice. Check each one "
  + "on the chain first.";

/** @type {Set<string>} By `paymentKey`. A refresh, or a look at one row, must not turn a rejection into an approval. */
const markedForRejection = new Set();

/** @param {PlainPayment} payment A thief can match both ends of an address, so it's never shortened. */
const recipientOf = ({ name, address }) => (name ? foreign(name) : el("code", address));
/** @param {Money[]} moneys */
const moneyLines = (moneys) => moneys.map((money) => el("p", moneyOnChain(money)));

/** @param {ListRow[]} rows It shows only what their signed texts say. */
function listSummary(rows) {
  if (!rows.length) return el("h3.muted", "No payments to approve");
  const unnamed = toUnnamed(rows);
  /** @param {(entry: ListRow) => string} read */
  const distinct = (read) => {
    const all = [...new Set(rows.map(read))];
    return [listed(all.slice(0, 4)), all.length > 4 && ` and ${counted(all.length - 4, "other")}`];
  };
  return [
    el("h3.muted", `${counted(rows.length, "payment")} to ${counted(byRecipient(rows).length, "recipient")}`),
    el("ul.sums", listTotals(rows).map((total) => el("li", el("p", el("strong.amount", moneyWords(total))),
      el("p.muted", `on ${total.chain} · ${counted(total.count, "payment")}`)))),
    el("dl.facts.terms", row("Max. fees", moneyLines(listTotals(rows, "fee"))),
      row("From", distinct(({ approval, payment }) => payingWallet(approval) || payment.sender)),
      row("Rule", distinct(({ approval }) => approval.rule))),
    unnamed.length > 0 && el("div.notice.wait.alarm", icon("warning"),
      el("div", el("strong", counted(byRecipient(unnamed).length, "unnamed recipient")),
        moneyLines(listTotals(unnamed)))),
    highlightsIn(rows).map(({ highlight, rows: found, words }) =>
      el(`div.notice.highlight.${HIGHLIGHTS[highlight.kind].tone}`, el("strong", words),
        highlight.kind === "askedAgain" ? el("p", highlight.words) : moneyLines(listTotals(found)))),
  ];
}

/** @param {ListRow[]} rows */
const largestCard = (rows) => rows.length > LARGEST_RECIPIENTS && el("div.card.largest",
  el("h3.muted", "Largest recipients, before rejections"),
  el("ul", largestRecipients(rows, LARGEST_RECIPIENTS).map((payment) =>
    el("li.head", el("span", recipientOf(payment)), el("span", moneyOnChain(payment.money))))));

/** @type {(entry: ListRow, people: Person[] | null) => {signers: Person[], why?: string}} */
function whoCanApproveTogether(entry, people) {
  if (entry.acceptsPasskeyLists) return whoCanApprove(entry, people);
  return { signers: [], why: "This rule doesn’t let a passkey approve a whole list. Members can allow that with "
    + '`"passkey_lists": true`, if the rule accepts passkeys, and has a budget or requires an approval by key.' };
}

/** @param {ListRow} entry Its details have the owner of a new token account. */
const searchedIn = ({ approval, payment }) => searchable([
  payment.name, payment.address, moneyOnChain(payment.money), approval.payment_id, approval.flexible?.id, approval.note,
  textOf(approval.details, DETAIL.create)].join(" "));

class GroupCard {
  /**
   * @param {ListRow[]} rows alike in whether they have a warning or this person's approval, and who can approve them
   * @param {{listID: string, commandID: string, people: Person[] | null, place: number}} context
   */
  constructor(rows, { listID, commandID, people, place }) {
    const { why } = whoCanApproveTogether(rows[0], people);
    this.rows = rows;
    this.listID = listID;
    this.signers = [...new Set(rows.flatMap((entry) => whoCanApproveTogether(entry, people).signers))];
    // The command covers marked rows too, so a card without a button totals them all.
    this.marked = new Set(rows.filter(({ approval }) => !why && markedForRejection.has(paymentKey(approval))));
    this.isLocked = false;
    this.isDone = isApprovedHere(rows[0]);
    /** @type {{approved: ListRow[], rejected: ListRow[]}} What the card shows, and what its button signs. */
    this.choice = { approved: [], rejected: [] };
    this.summary = el("div.summary");
    this.problem = el("div", { role: "alert" });
    this.found = el("div");
    const [input, reason] = field(`reason-${place}`, "Reason for rejecting",
      "The caller and approvers will see this.", { autocapitalize: "sentences" });
    this.reason = input;
    this.reasonField = reason;
    this.button = button(this.isDone ? ".again" : ".primary.approve", "", () => this.decide());
    this.actions = el("div.actions", why
      ? [el("p.muted", prose(why)), el("p.muted", prose("Approve with a key. To reject a row, add "
        + "`--reject PAYMENT_ID --reason TEXT`.")), command(`renclave inbox approve ${commandID}`)]
      : [reason, this.problem, el("div.buttons", this.button)]);
    this.badges = el("span.marks", tallyBadge(rows));
    this.heading = el("h2", rows[0].warning ? "May already be signed" : "Waiting for approval");
    this.element = el("section.pay-run", el("div.head", this.heading, this.badges),
      el("div.card.decision", this.summary,
        rows[0].warning && el("p.notice.bad.alarm.warning", icon("warning"), SIGNED_BEFORE), this.actions),
      el("div.stack.review", largestCard(rows), this.finder(place), this.found));
    this.showChoice();
  }

  /** @param {number} place A search narrows the rows that are shown, but never those that are signed. */
  finder(place) {
    const sorted = [...this.rows].sort((one, other) => prominence(other) - prominence(one)
      || Number(other.payment.isUnnamed) - Number(one.payment.isUnnamed) || largestFirst(one.payment, other.payment));
    const texts = sorted.map(searchedIn);
    let query = "";
    const draw = () => {
      const words = searchWords(query);
      const found = sorted.filter((entry, index) =>
        (!onlyMarked.checked || this.marked.has(entry)) && words.every((word) => texts[index].includes(word)));
      fill(this.found, found.length < sorted.length && el("p.muted.narrowed", { role: "status" },
        `Showing ${found.length.toLocaleString("en")} of ${counted(sorted.length, "payment")}. `,
        "The totals and your decision also cover the hidden ones."),
      paged(found, LIST_ROWS, (some) => list(some.map((entry) => this.line(entry)))));
    };
    const onlyMarked = el("input", { type: "checkbox", change: draw });
    const search = searchField("Search these payments", "", (/** @type {string} */ text) => {
      query = text;
      draw();
    }, `search-${place}`);
    draw();
    return sorted.length > LARGEST_RECIPIENTS
      && el("div.tools", search, this.signers.length > 0 && el("label.check", onlyMarked, "Only rejected"));
  }

  /** @param {ListRow} entry */
  line(entry) {
    const { approval, payment, warning } = entry;
    const [key, id] = [paymentKey(approval), approval.payment_id ?? approval.flexible?.id];
    const [{ marks, rest: note }, highlights] = [markedNote(approval.note), highlightsOf(entry)];
    const mark = (/** @type {Event} */ event) => {
      if (this.isLocked) return event.preventDefault();
      const change = box.checked ? "add" : "delete";
      this.marked[change](entry);
      markedForRejection[change](key);
      this.showChoice();
    };
    const box = el("input", { type: "checkbox", click: mark, "aria-label": `Reject ${id ?? headline(approval)}` });
    box.checked = this.marked.has(entry);
    return el("li.list-row",
      el("a", { href: `#request=${approval.id}` },
        el("span.first", recipientOf(payment), payment.isUnnamed && [" ", badge("wait", "Unnamed")],
          highlights.slice(marks.length).map((each) => [" ", highlightBadge(each)])),
        el("strong", moneyWords(payment.money)),
        el("span.muted.line", id && foreign(id), id && note && " · ", note && foreign(note)),
        el("span.muted", foreign(payment.money.chain))),
      this.signers.length > 0 && el("label.mark", box, "Reject"), marks.map(highlightNotice),
      warning && el("p.notice.bad", foreign(warning)));
  }

  showChoice() {
    const [approved, rejected] = [this.rows.filter((entry) => !this.marked.has(entry)), [...this.marked]];
    this.choice = { approved, rejected };
    fill(this.summary, listSummary(approved), rejected.length > 0 && el("div.notice.excluded",
      el("strong", `Excludes ${counted(rejected.length, "rejected payment")}`),
      moneyLines(listTotals(rejected))));
    this.reasonField.hidden = rejected.length === 0;
    const [yes, no] = [approved, rejected].map(({ length }) => length.toLocaleString("en"));
    if (!rejected.length) fill(this.button, `Approve ${counted(approved.length, "payment")}`);
    else fill(this.button, approved.length ? `Approve ${yes}, reject ${no}` : `Reject ${no}`);
    if (this.isDone && !rejected.length) fill(this.button, "Approve as someone else…");
  }

  async decide() {
    // A refresh that is under way would replace the totals behind the passkey's prompt.
    if (Card.isBusy || this.element.closest("[aria-busy]")) return;
    const [choice, reason] = [this.choice, this.reason.value.trim()];
    if (choice.rejected.length > 0 && !isReason(reason)) {
      fill(this.problem, el("p.notice.bad", BAD_REASON));
      return this.reason.focus();
    }
    Card.isBusy = true;
    this.isLocked = true;
    this.element.setAttribute("aria-busy", "true");
    try {
      const decisions = await signDecisions(choice, reason, this.signers);
      remember(OWN_NAME, decisions[0].body.name, true);
      const delivery = new Delivery(this.listID, decisions);
      fill(this.badges);
      fill(this.heading, "Your decision");
      fill(this.actions, delivery.element);
      // Not awaited, so that a slow gateway can't keep the person from freezing.
      delivery.send();
    } catch (error) {
      this.isLocked = false;
      fill(this.problem, el("p.notice.bad", sentence(error)));
    } finally {
      Card.isBusy = false;
      this.element.removeAttribute("aria-busy");
    }
  }
}

/**
 * Divides a group into cards, so that each button counts for all rows in its totals.
 * @type {(rows: ListRow[], people: Person[] | null) => ListRow[][]}
 */
function cardsOf(rows, people) {
  const cards = groupsBy(rows, (entry) => {
    const { signers, why } = whoCanApproveTogether(entry, people);
    // A colleague's approval of some rows must not cost a second touch.
    return JSON.stringify([isApprovedHere(entry), why, signers.length > 0 && entry.approvers]);
  });
  return [...cards.values()].sort(([one], [other]) => Number(isApprovedHere(one)) - Number(isApprovedHere(other)));
}

/**
 * @param {Promise<any>} comingOverview
 * @param {string} id
 */
async function loadList(comingOverview, id) {
  const [{ lists, people, unread }, { reports }] = await Promise.all([loadInbox(comingOverview), loadReports()]);
  const found = lists.find((each) => each.id === id);
  const parts = found && reportedParts(found, reports);
  return { found, people, unread, parts, warnedID: await groupID(found?.warned ?? []) };
}

/** @param {Awaited<ReturnType<typeof loadList>>} answer */
function showList({ found, people, unread, parts, warnedID }) {
  if (!found) {
    return empty("This list is not in the inbox", "It may have expired.", "inbox",
      el("a.button", { href: "#inbox" }, "Open the inbox"));
  }
  const { id, name, caller, ordinary, warned, exceptions, decided } = found;
  const cards = [...cardsOf(ordinary, people), ...cardsOf(warned, people)].map((rows, place) =>
    new GroupCard(rows, { listID: id, commandID: rows[0].warning ? warnedID : id, people, place }).element);
  const rejectedFirst = [...decided].sort((one, other) => Number(!one.rejection) - Number(!other.rejection));
  return [
    el("p.list-name", el("strong", "“", foreign(name), "”"), " from ", foreign(caller)), unreadNotice(unread),
    wholeListCard(found, parts, people),
    [...Delivery.unfinished].filter(({ listID }) => listID === id).map(({ element }) => el("div.card", element)),
    cards.length > 0 && cards.length + exceptions.length > 1 && el("p.notice.wait",
      `${counted(ordinary.length + warned.length + exceptions.length, "payment")} are waiting. `,
      "Some need a separate decision, further down."),
    cards, exceptions.length > 0 && section("Review one at a time", inboxTable(exceptions.map(requestRow))),
    decided.length > 0 && section("No longer waiting", el("p.marks.wrapping", stateBadges(decided)),
      inboxTable(rejectedFirst.map(requestRow), LIST_ROWS)),
    el("p.source", "Totals come from the texts that you sign. The list’s name, its states and its warnings about "
      + "earlier signatures come from the gateway, which can also leave payments out."),
  ];
}
