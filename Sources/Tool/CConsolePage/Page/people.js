// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The views Recipients and People: whom the rules name.

// A shorter list needs no search field.
const MOST_UNSEARCHED_RECIPIENTS = 8;

// Only EVM addresses have several spellings.
const addressKey = (network, address) => `${network} ${network === "ethereum" ? address.toLowerCase() : address}`;
const ruleBadges = (names) => el("p.used", names.map((name) => [badge("plain", foreign(name)), " "]));

// The named addresses in alphabetical order, then those that a rule lists without a name.
function readRecipients(fields) {
  const named = asObjects(fields.addresses, 1024).map((entry) =>
    ({ name: asText(entry.name), network: asText(entry.chain), address: asText(entry.address), rules: [] }))
    .sort((one, other) => one.name.localeCompare(other.name));
  const byName = new Map(named.map((each) => [`${each.network} ${each.name}`, each]));
  const byAddress = new Map(named.map((each) => [addressKey(each.network, each.address), each]));
  const unnamed = [];
  for (const rule of asObjects(fields.rules)) {
    const network = asText(rule.chain);
    for (const text of asList(rule.to).map(asText)) {
      let recipient = byName.get(`${network} ${text}`) ?? byAddress.get(addressKey(network, text));
      if (!recipient) {
        recipient = { name: "", network, address: text, rules: [] };
        byAddress.set(addressKey(network, text), recipient);
        unnamed.push(recipient);
      }
      recipient.rules.push(asText(rule.name));
    }
  }
  return [...named, ...unnamed];
}

const recipientRow = ({ name, network, address, rules }) => item({
  first: [name ? foreign(name) : "No name", el("span.muted", " · ", foreign(chainTitle(network)))],
  second: el("code.recipient", address),
  opened: el("dl.facts", row("Listed in", rules.length ? ruleBadges(rules) : "no allowlists")),
});

function showRecipients(answer) {
  if (missingRules(answer)) return missingRules(answer);
  const [all, results] = [readRecipients(answer.fields), el("div")];
  const open = readRules(answer).rules.filter((rule) => isAutomatic(rule) && (paysAnyone(rule) || isWideOpen(rule)));
  const draw = (text) => {
    const found = all.filter(({ name, address }) => `${name} ${address}`.toLowerCase().includes(text.toLowerCase()));
    fill(results, found.length ? list(found.map(recipientRow)) : empty("Nothing matches", "Try a name or an address."));
  };
  draw("");
  return [
    open.length > 0 && el("p.notice.wait", "These rules don’t require approval and may allow unlisted recipients: ",
      open.map(({ name }, place) => [place > 0 && ", ", "“", foreign(name), "”"]), "."),
    all.length > MOST_UNSEARCHED_RECIPIENTS && searchField("Search recipients", "", (text) => draw(text.trim())),
    all.length ? results : empty("No recipients yet",
      "Members add recipients to the rules. To learn how, run `renclave rules add recipient --help`.", "out"),
  ];
}

function personRow(person, fields) {
  const [name, isMember] = [asText(person.name), Boolean(person.member)];
  const entry = asObjects(fields.approvers, 512).find((each) => each.name === name);
  const counts = (rule) => rule.approvals > 0
    && (Array.isArray(rule.approvers) ? rule.approvers.includes(name) : isMember);
  const rules = asObjects(fields.rules).filter(counts).map((rule) => asText(rule.name));
  const means = [(isMember || !person.passkey_id) && "a key", person.passkey_id && "a passkey"].filter(Boolean);
  const abilities = [rules.length ? `Approves with ${means.join(" or ")}` : "Can’t approve payments",
    (isMember || entry?.may_freeze === true) && "can freeze"];
  return item({
    lead: avatar("person", isMember ? "accent" : "plain"), first: foreign(name),
    second: abilities.filter(Boolean).join(" · "),
    opened: el("dl.facts", row("Approves for", rules.length ? ruleBadges(rules) : "no rules"),
      asText(person.origin) && row("Passkey for", foreign(asText(person.origin))),
      isMember && row("Key fingerprint", el("code", asText(person.member)))),
  });
}

function callerRow(caller, fields) {
  const rules = asObjects(fields.rules).filter((rule) => asList(rule.callers).includes(caller.name));
  return item({
    lead: avatar("server"), first: foreign(asText(caller.name)), second: counted(rules.length, "rule"),
    opened: el("dl.facts", rules.length > 0 && row("Rules", ruleBadges(rules.map((rule) => asText(rule.name)))),
      row("Public key", el("code", asText(caller.public_key)))),
  });
}

function showPeople(answer) {
  if (missingRules(answer)) return missingRules(answer);
  const { people, fields } = answer;
  const group = (heading, words, rows) => rows.length > 0 && section(heading, el("p.muted.lead", words), list(rows));
  const rowsOf = (some) => some.map((person) => personRow(person, fields));
  return [
    group("Members", "They unlock the enclave and approve the rules.", rowsOf(people.filter(({ member }) => member))),
    group("Approvers", "They approve payments, but not rules.",
      rowsOf(people.filter(({ member }) => !member))),
    group("Callers", "These programs request signatures.",
      asObjects(fields.callers, 1024).map((caller) => callerRow(caller, fields))),
  ];
}
