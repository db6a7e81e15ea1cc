// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Shows how far the decisions from one touch are, and sends those that failed again.

const MOST_NAMED_FAILURES = 5;

/** @param {Decision[]} decisions Such as "3 rejections and 997 approvals". */
function decisionsInWords(decisions) {
  const kinds = groupsBy(decisions, (each) => (isRejection(each) ? "rejection" : "approval"));
  return [...kinds].map(([noun, all]) => counted(all.length, noun)).join(" and ");
}

/** @param {FailedDecision[]} failed all with the same problem */
function failureLine(failed) {
  const ids = failed.slice(0, MOST_NAMED_FAILURES).map(({ approval }) => approval.payment_id ?? approval.id);
  return el("li", listed(ids), failed.length > ids.length && ` and ${counted(failed.length - ids.length, "other")}`,
    ": ", foreign(failed[0].problem));
}

class Delivery {
  /** @type {Set<Delivery>} Those with decisions left. They outlive a refresh, so that no one has to sign again. */
  static unfinished = new Set();

  /**
   * @param {string} listID
   * @param {Decision[]} decisions
   */
  constructor(listID, decisions) {
    this.listID = listID;
    this.decisions = decisions;
    this.left = decisions;
    this.missesPeers = false;
    this.element = el("div.stack.outcome", { tabindex: -1 });
  }

  async send() {
    Delivery.unfinished.add(this);
    const { failed, missesPeers } = await sendDecisions(this.left, (count) => fill(this.element,
      el("p.notice", `Sent ${count.toLocaleString("en")} of ${counted(this.left.length, "decision")}. `,
        "Keep this page open.")));
    this.left = failed;
    this.missesPeers ||= missesPeers;
    if (!failed.length) Delivery.unfinished.delete(this);
    // A warning about peers must stay until the person has read it.
    if (!failed.length && !this.missesPeers) this.element.closest(".pay-run")?.classList.add("settled");
    this.show(failed);
    this.element.dispatchEvent(new Event("decided", { bubbles: true }));
  }

  /** @param {FailedDecision[]} failed */
  show(failed) {
    const missing = new Set(failed.map(({ body }) => body));
    const saved = this.decisions.filter(({ body }) => !missing.has(body));
    const problems = [...groupsBy(failed, ({ problem }) => problem).values()].slice(0, MOST_NAMED_FAILURES);
    const dismiss = () => {
      Delivery.unfinished.delete(this);
      update("asked");
    };
    fill(this.element,
      saved.length > 0 && el("p.notice.good",
        saved[0].isOfList ? "Rejected the whole list as " : `Saved ${decisionsInWords(saved)} as `,
        foreign(saved[0].body.name), "."),
      this.missesPeers && el("p.notice.bad", "Not all other gateways saved your decisions. ",
        "They can still sign a rejected payment until they catch up."),
      failed.length === 0 ? el("a.button.primary", { href: "#inbox" }, "Back to the inbox") : [
        el("div.notice.bad", el("strong", `Not confirmed: ${decisionsInWords(failed)}.`),
          el("ul.points", problems.map(failureLine))),
        el("div.buttons", button("", "Dismiss", dismiss), button(".primary.resend", "Send again", () => this.send())),
        el("p.muted", "Sending again doesn’t need your passkey.")]).focus();
  }
}
