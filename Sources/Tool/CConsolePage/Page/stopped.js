// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The last screen, after `renclave console` has stopped. The demo stops it seconds after the visitor's decision.

const STOPPED = "console_stopped";
// A gateway can send that reason too, but not the status 0.
const hasStopped = (error) => error.status === 0 && error.reason === STOPPED;

// What the last screen recalls: the person's last decision on this page.
const lastSeen = { decision: null };

function stoppedScreen() {
  const { decision } = lastSeen;
  const symbol = !decision ? avatar("server") : decision.isApproval ? avatar("check", "good") : avatar("cross", "bad");
  return el("div.card.empty.stopped", { role: "status" }, symbol,
    decision && [el("h2", decision.isApproval ? "You approved" : "You rejected"),
      el("p.headline", headlineOf(decision.approval))],
    el(decision ? "p" : "h2", "The console has stopped", decision && ". You can close this tab."),
    el("p", prose(IS_SANDBOX
      ? "The sandbox or demo is over. To start a new one, run `renclave sandbox`."
      : "To continue, run `renclave console` again, and open the new URL.")));
}
