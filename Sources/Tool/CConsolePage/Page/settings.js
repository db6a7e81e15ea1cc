// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// Settings: this device, and the instances.

const PHASES = {
  ApplicationReady: ["good", "Ready"],
  WaitingForBootInstruction: ["wait", "Locked", "It needs the key from a peer, or from members via `renclave unlock`."],
  GenesisBooted: ["wait", "In a ceremony", "It has created a quorum key and is returning the shares."],
  WaitingForQuorumShards: ["wait", "Waiting for shares", "More members must run `renclave unlock`."],
  WaitingForForwardedKey: ["wait", "Waiting for a peer", "It’s waiting for another enclave to send it the key."],
  QuorumKeyProvisioned: ["wait", "Starting"],
  UnrecoverableError: ["bad", "Failed", "It has erased its secrets. Restart the enclave."],
};

const instanceName = (peer) => foreign(asText(peer) || "This instance");

// The version of the rules matters only if it is older than `newest`.
function instanceRow(instance, newest) {
  const [tone, word, help] = instance.frozen === true ? ["bad", "Frozen", "It can’t sign until members unfreeze it."]
    : lookUp(PHASES, instance.state) ?? ["bad", "No response", "Its gateway or enclave isn’t responding."];
  const [key, version] = [asText(instance.quorum_key_fingerprint), asNumber(instance.rules_version)];
  const flaw = version === null ? "No rules" : version < newest && `Outdated rules: version ${version} of ${newest}`;
  return item({
    lead: avatar("server"), first: instanceName(instance.peer), second: help ? prose(help) : flaw,
    end: badge(tone, word),
    opened: key && el("dl.facts", row("Quorum key", el("code", key)),
      version !== null && row("Rules", `version ${version}`),
      instance.holds_grant === true && row("Budgets", "This instance holds the grant and tracks spending.")),
  });
}

function instanceList(instances) {
  const newest = Math.max(0, ...instances.map((instance) => asNumber(instance.rules_version) ?? 0));
  return list(instances.map((instance) => instanceRow(instance, newest)));
}

// A person must reach their passkey and their token also while the gateway is down.
const loadSettings = (overview) => overview.then(({ instances }) => ({ instances }), (error) => {
  if (needsToken(error) || hasStopped(error)) throw error;
  return { problem: sentence(error) };
});

function showSettings({ instances, problem }) {
  const forget = () => {
    remember(TOKEN, "");
    remember(SIGN_IN, "");
    navigate();
  };
  return [
    list([
      item({ href: "#passkey", lead: avatar("key", "accent"), first: "Passkey", second: "Approve with a touch" }),
      item({ href: "#freeze", lead: avatar("freeze", "bad"), first: "Freeze", second: "Stop all signing immediately" }),
      item({
        lead: avatar("lock"), first: "Gateway", second: GATEWAY || "Through renclave console on this machine",
        end: GATEWAY && recall(TOKEN) && button(".small.forget", "Forget the token", forget),
      }),
    ]),
    section("Instances", problem ? el("p.notice.wait", problem) : instanceList(asObjects(instances, 256))),
    section("What you can rely on", el("p.card.trust", prose("The enclave checks your approval against the exact "
      + "request that you saw. Everything else here is reported by the gateway, and isn’t verified. Members "
      + "can verify it with `renclave status`, `renclave rules show` and `renclave audit show`."))),
  ];
}
