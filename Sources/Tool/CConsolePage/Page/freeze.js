// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Freezing with a passkey.

const LIFTING = "Only members can lift the freeze, by running `renclave unfreeze`.";

async function sendFreeze({ instances, people }) {
  const [id, time, key] = [hex(randomBytes(16)), Date.now(), asText(instances[0]?.quorum_key_fingerprint)];
  const signed = await signWithPasskey(`renclave/approver-freeze/v2\0${key}\0${id}\0${time}`, people);
  return call("/freeze/approver", { freeze: id, since_ms: time, ...signed });
}

async function loadFreeze(comingOverview) {
  const [overview, rules] = await Promise.all([comingOverview, rulesDocument().catch(() => null)]);
  const names = asObjects(rules?.fields.approvers, 512).filter((entry) => entry.may_freeze === true)
    .map((entry) => asText(entry.name));
  return {
    hash: rules?.hash, names, instances: asObjects(overview.instances, 256), reports: await reportsIfFrozen(overview),
    people: readPeople(overview).filter(({ name, passkey }) => passkey && names.includes(name)),
  };
}

function isFrozenRun(run) {
  try {
    return JSON.parse(run.text).frozen === true;
  } catch {
    return false;
  }
}

// An instance that is locked or down has no run, and so confirms nothing.
function freezeResults(instances, runs) {
  const results = runs.map((run) => ({ peer: asText(run.peer), isFrozen: isFrozenRun(run), hasAnswered: true }));
  const silent = instances.filter(({ peer }) => !results.some((result) => result.peer === asText(peer)));
  return [...results, ...silent.map(({ peer }) => ({ peer: asText(peer), isFrozen: false, hasAnswered: false }))];
}

const byMembers = () => [el("p.muted", "Any member can freeze signing from their own machine:"),
  command("renclave freeze")];

function showFrozen(results) {
  const frozen = results.filter((result) => result.isFrozen).length;
  const isWhole = frozen > 0 && frozen === results.length;
  const resultRow = ({ peer, isFrozen, hasAnswered }) => item({
    lead: avatar("server"), first: instanceName(peer),
    second: !isFrozen && (hasAnswered ? "It can still sign." : "It’s locked or didn’t confirm."),
    end: isFrozen ? badge("plain", "Frozen") : badge("bad", hasAnswered ? "Not frozen" : "Not confirmed"),
  });
  return [
    el("div.card.stack.freeze", avatar(isWhole ? "freeze" : "warning", "bad"),
      el("h2.outcome", { tabindex: -1 },
        isWhole ? "Signing is frozen" : `Only ${frozen} of ${counted(results.length, "instance")} confirmed`),
      el("p", isWhole ? prose(`Tell the members now. ${LIFTING}`)
        : "Tell the members now, and get the other machines shut down."), !isWhole && byMembers()),
    list(results.map(resultRow)),
    el("p.source", prose("Reported by the gateway. Members should verify this with `renclave status`, and shut down "
      + "any machine they’re unsure about.")),
  ];
}

// Why no passkey can freeze here.
function freezeObstacle({ hash, names }) {
  if (!hash) return "Can’t freeze with a passkey: the enclave is locked, has no active rules, or isn’t responding.";
  if (!names.length) return prose("No approver is allowed to freeze. That requires `may_freeze` in their rules entry.");
  return ["The rules allow ", listed(names), " to freeze signing, but not with a passkey for this page."];
}

function showFreeze(state) {
  const { instances, people } = state;
  if (isAllFrozen(instances)) {
    return [showFrozen(instances.map(({ peer }) => ({ peer, isFrozen: true }))), resumingSection(state.reports)];
  }
  const problem = el("div", { role: "alert" });
  const freeze = async () => {
    if (Card.isBusy) return;
    Card.isBusy = true;
    page.setAttribute("aria-busy", "true");
    try {
      const { runs } = await sendFreeze(state);
      fill(page, showFrozen(freezeResults(instances, asObjects(runs, 256)))).querySelector("h2").focus();
      page.dispatchEvent(new Event("decided", { bubbles: true }));
    } catch (error) {
      fill(problem, el("div.stack", el("p.notice.bad", el("strong", "The freeze wasn’t confirmed. "), sentence(error)),
        byMembers()));
    } finally {
      Card.isBusy = false;
      page.removeAttribute("aria-busy");
    }
  };
  const page = el("div.stack", el("div.card.stack.freeze", avatar("freeze", "bad"), el("h2", "Stop all signing?"),
    el("ul.points", el("li", "Signing stops for every wallet and caller, even for requests that are approved."),
      el("li", "Transactions that are already signed can still be sent."),
      el("li", prose(`You can’t undo this here. ${LIFTING}`))),
    people.length === 0 ? [el("p.notice.wait", freezeObstacle(state)), byMembers()] : [
      el("p.muted", "Who can freeze here: ", listed(people.map(({ name }) => name)), "."),
      el("div.buttons", el("a.button", { href: "#inbox" }, "Cancel"), button(".danger", "Freeze now", freeze))],
    problem));
  return page;
}
