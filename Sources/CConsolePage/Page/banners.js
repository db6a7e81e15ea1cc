// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// What a person must know in every view.

const NITRO_ROOT = document.querySelector("meta[name=renclave-nitro-root]").content;
const RULES_WARNING_MS = 14 * DAY_MS;
const LOCKED_PHASES = ["WaitingForBootInstruction", "WaitingForQuorumShards"];

function lockBanner(instances) {
  if (!LOCKED_PHASES.includes(instances[0]?.state)) return null;
  return instances.some(({ state }) => state === "ApplicationReady")
    ? ["wait", "This instance is locked. If no peer gives it the key, members must run `renclave unlock`."]
    : ["bad", "The enclave is locked, and signs nothing. Members must run `renclave unlock`."];
}

function rulesBanner(end) {
  if (end === null || end - Date.now() > RULES_WARNING_MS) return null;
  const renew = "Members raise `version` and `valid_until`, then run `renclave rules approve` and "
    + "`renclave rules load`.";
  return end > Date.now() ? ["wait", `The rules end on ${moment(end)}. After that, nothing is signed. ${renew}`]
    : ["bad", `The rules ended on ${moment(end)}, so nothing is signed. ${renew}`];
}

// Every root but a server's and AWS's is that of a trial, also a private one.
const isTrial = ({ attestation, attestation_root: root }) =>
  Boolean(root) && root !== NITRO_ROOT && attestation !== "server";

// Each banner is a tone and a sentence.
function bannersOf(overview) {
  return [
    lockBanner(asObjects(overview.instances, 256)), rulesBanner(asNumber(overview.rules_valid_until_ms)),
    isTrial(overview) && ["wait", "This is a trial. Do not use it for real money."],
  ].filter(Boolean);
}

const showBanners = (banners) =>
  fill(document.getElementById("banners"), banners.map(([tone, words]) => el(`p.notice.${tone}`, prose(words))));
