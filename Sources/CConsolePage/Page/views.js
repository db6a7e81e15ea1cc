// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The views. The fragment `#NAME` or `#NAME=SUBJECT` opens one.
//
// - `icon` gives it a tab. Otherwise `below` names the view that Back leads to.
// - `load(overview, subject)` gets the promise of the overview, which the banners need in every view.
// - `show(answer, subject)` returns its elements. Without `load`, it has no answer and is never refreshed.
// - `content(answer)` tells whether an answer has changed, if its JSON does not.
const VIEWS = {
  inbox: { title: "Inbox", icon: "inbox", load: loadInbox, show: showInbox },

  payments: { title: "Payments", icon: "payments", load: () => call("/activity"), show: showActivity },

  rules: { title: "Rules", icon: "rules", load: (overview) => overview, show: showRules },
  settings: { title: "Settings", icon: "settings", load: (overview) => overview, show: showInstances },

  passkey: { title: "Passkey", below: "settings", show: showRegistration },
};

// Fragments that bookmarks may have.
const ALIASES = { activity: "payments", budgets: "rules", instances: "settings" };
