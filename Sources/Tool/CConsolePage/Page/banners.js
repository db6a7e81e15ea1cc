// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What a person must know in every view. A banner has a tone, one line, and what to do.

const NITRO_ROOT = document.querySelector("meta[name=renclave-nitro-root]").content;
// The tool marks a sandbox in the page itself, so that no gateway can claim to be one.
const IS_SANDBOX = document.querySelector("#sandbox") !== null;
const RULES_WARNING_MS = 14 * 86_400_000;
const LOCKED_PHASES = ["WaitingForBootInstruction", "WaitingForQuorumShards"];

const isAllFrozen = (instances) => instances.length > 0 && instances.every(({ frozen }) => frozen === true);

// A server's stored state gives no budgets back once it is an hour old (docs/operating/server-state.md).
function lockBanner(instances, isServer) {
  if (!LOCKED_PHASES.includes(instances[0]?.state)) return null;
  const deadline = !isServer ? "" : " Do this within one hour of the server stopping. After that, members may also "
    + "have to approve the budgets again.";
  return instances.some(({ state }) => state === "ApplicationReady")
    ? ["wait", `This instance is locked. If no peer sends it the key, members must run \`renclave unlock\`.${deadline}`]
    : ["bad", `The enclave is locked and can’t sign anything. Members must run \`renclave unlock\`.${deadline}`];
}

// Each author's first freeze. A name must not open a span of code.
function whoFroze(instances) {
  const open = instances.flatMap((instance) => asObjects(instance.freezes, 256))
    .sort((one, other) => asNumber(one.since_ms) - asNumber(other.since_ms));
  return open.filter((freeze, place) => open.findIndex(({ by }) => by === freeze.by) === place)
    .map(({ by, since_ms: time }) => ` by ${visible(asText(by)).replaceAll("`", "'")} since ${moment(asNumber(time))}`)
    .join(", and");
}

function freezeBanner(instances) {
  const frozen = instances.filter((instance) => instance.frozen === true).length;
  if (frozen === 0) return null;
  const words = isAllFrozen(instances) ? "Signing is frozen" : `${frozen} of ${instances.length} instances `
    + `${frozen === 1 ? "is" : "are"} frozen`;
  return ["bad", `${words}${whoFroze(instances)}.`, LIFTING];
}

function rulesBanner(end) {
  if (end === null || end - Date.now() > RULES_WARNING_MS) return null;
  const renew = "To renew them, ask a member to run `renclave rules renew --propose`.";
  return end > Date.now()
    ? ["wait", `The rules expire on ${moment(end)}.`, `After that, nothing can be signed. ${renew}`]
    : ["bad", `The rules expired on ${moment(end)}, so nothing can be signed.`, renew];
}

// Every root but a server's and AWS's is that of a trial, also a private one.
const isTrial = ({ attestation, attestation_root: root }) =>
  Boolean(root) && root !== NITRO_ROOT && attestation !== "server";

function bannersOf(overview) {
  const instances = asObjects(overview.instances, 256);
  return [
    lockBanner(instances, overview.attestation === "server"), freezeBanner(instances),
    rulesBanner(asNumber(overview.rules_valid_until_ms)),
    isTrial(overview) && !IS_SANDBOX && ["wait", "This is a trial. Do not use it for real money."],
  ].filter(Boolean);
}

// What to do is folded, so that banners leave a phone's screen to the view.
function showBanners(banners) {
  redraw(document.getElementById("banners"), banners.map(([tone, words, advice]) => (advice
    ? el(`details.notice.${tone}`, el("summary", prose(words)), el("p", prose(advice)))
    : el(`p.notice.${tone}`, prose(words)))));
}
