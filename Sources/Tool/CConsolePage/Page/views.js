// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The views. The fragment `#NAME` or `#NAME=SUBJECT` opens one.
//
// - `icon` gives it a tab. Otherwise `below` names the view that Back leads to.
// - `isWide` gives it room for a table.
// - `load(overview, subject, cause)` gets the promise of the overview, which the banners need in every view.
// - `show(answer, subject)` returns its elements. Without `load`, it has no answer and is never refreshed.
// - `content(answer)` tells whether an answer has changed, if its JSON does not.
const VIEWS = {
  inbox: {
    title: "Inbox", icon: "inbox", isWide: true, load: loadInboxWithOutcomes, show: showInbox, content: inboxContent,
  },
  list: { title: "List", below: "inbox", isWide: true, load: loadList, show: showList, content: inboxContent },
  request: { title: "Request", below: "inbox", load: loadRequest, show: showRequest, content: inboxContent },
  proposal: { title: "Proposal", below: "inbox", load: loadProposal, show: showProposal },

  payments: {
    title: "Payments", icon: "payments", isWide: true, load: loadPayments, show: showPayments, content: monthContent,
  },
  wallets: {
    title: "Wallets", icon: "wallet", load: () => Promise.all([loadWallets(), loadReports()]),
    show: ([wallets, reports]) => [balancesSection(reports), section("Addresses", showWallets(wallets))],
  },

  // Each answer about budgets has other milliseconds, so only its words tell whether it has changed.
  rules: {
    title: "Rules", icon: "rules", load: loadRules, show: showRules,
    content: (answer) => el("div", showRules(answer)).textContent,
  },
  recipients: { title: "Recipients", below: "rules", load: loadRulesInForce, show: showRecipients },
  people: { title: "People", below: "rules", load: loadRulesInForce, show: showPeople },

  settings: { title: "Settings", icon: "settings", load: loadSettings, show: showSettings },
  freeze: { title: "Freeze", below: "settings", load: loadFreeze, show: showFreeze },

  passkey: { title: "Passkey", below: "settings", show: showRegistration },
};
