// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The last screen, after `renclave console` has stopped. The demo stops it seconds after the visitor's decision.

const STOPPED = "console_stopped";
// A gateway can send that reason too, but not the status 0.
const hasStopped = (error) => error.status === 0 && error.reason === STOPPED;

// What the last screen recalls: whether the key was a trial's, and the person's last decision on this page.
const lastSeen = { isTrial: false, decision: null };

function stoppedScreen() {
  const { isTrial: mayBeDemo, decision } = lastSeen;
  const symbol = !decision ? avatar("server") : decision.isApproval ? avatar("check", "good") : avatar("cross", "bad");
  return el("div.card.empty.stopped", { role: "status" }, symbol,
    decision && [el("h2", decision.isApproval ? "You approved" : "You rejected"),
      el("p.headline", headlineOf(decision.approval))],
    el(decision ? "p" : "h2", "The console has stopped", decision && ". You can close this tab."),
    el("p", prose(mayBeDemo
      ? "If this was `renclave demo`, the demo is over. Check your terminal. Otherwise, run `renclave console` again."
      : "To continue, run `renclave console` again, and open the new URL.")));
}
