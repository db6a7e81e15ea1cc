// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// One touch for many decisions: a passkey signs the root of a Merkle tree (docs/internals/formats.md).

// The limit of `POST /inbox/decisions`.
const DECISIONS_AT_ONCE = 100;

/**
 * @typedef {{name: string, member: string, passkey: string}} Person
 * @typedef {{approval: any, isOfList?: boolean,
 *   body: {request: string, name: string, list_path?: string, reason?: string}}} Decision
 * @typedef {Decision & {problem: string}} FailedDecision
 */

/** @param {string[]} messages at least one. Each gets its path to the root, in hexadecimal. */
async function merkleTree(messages) {
  let level = await Promise.all(messages.map((message) => hashOfBytes([0], utf8(message))));
  let paths = messages.map(() => "");
  for (let height = 0; level.length > 1; height += 1) {
    const digits = level.map(hex);
    paths = paths.map((path, leaf) => path + (digits[(leaf >> height) ^ 1] ?? ""));
    // A node without a sibling moves up as it is.
    level = await Promise.all(inBatches(level, 2)
      .map((pair) => (pair.length === 1 ? pair[0] : hashOfBytes([1], ...pair.sort(compareHashes)))));
  }
  return { root: level[0], paths };
}

/** @type {<T>(all: T[], size: number) => T[][]} */
const inBatches = (all, size) =>
  Array.from({ length: Math.ceil(all.length / size) }, (_, batch) => all.slice(batch * size, (batch + 1) * size));

/**
 * The tree has one leaf for each row, so it has no approval of a rejected one.
 * @param {{approved: ListRow[], rejected: ListRow[]}} choice
 * @param {string} reason
 * @param {Person[]} signers
 * @returns {Promise<Decision[]>}
 */
async function signDecisions({ approved, rejected }, reason, signers) {
  const leaves = [
    ...rejected.map(({ approval }) => ({ approval, message: rejectionMessage(approval, reason), fields: { reason } })),
    ...approved.map(({ approval }) => ({ approval, message: approvalMessage(approval), fields: {} })),
  ];
  const { root, paths } = await merkleTree(leaves.map(({ message }) => message));
  const signed = await signWithPasskey(Uint8Array.of(...utf8("renclave/list/v1\0"), ...root), signers);
  return leaves.map(({ approval, fields }, leaf) =>
    ({ approval, body: { request: approval.id, ...fields, ...signed, list_path: paths[leaf] } }));
}

/** @param {Decision} decision */
const isRejection = ({ body }) => body.reason !== undefined;

/** @type {(decision: Decision, result: any) => string} Empty if the gateway says that the decision took effect. */
function problemWith(decision, result) {
  const error = asText(result?.error).slice(0, 400);
  if (error) return `The gateway reports: “${error}”`;
  if (result?.request !== decision.body.request || !lookUp(STATES, result.state)) {
    return "The gateway didn’t confirm it.";
  }
  if (result.state === "stale") return "The request is stale. Decide on it after the caller sends it again.";
  return isRejection(decision) && result.state !== "rejected" ? `The request is ${result.state}.` : "";
}

/**
 * Rejections go first, in calls of their own. If a whole call fails, nothing more is sent.
 * @param {Decision[]} decisions
 * @param {(count: number) => void} showProgress gets the number sent so far
 */
async function sendDecisions(decisions, showProgress) {
  const batches = [decisions.filter(isRejection), decisions.filter((each) => !isRejection(each))]
    .flatMap((kind) => inBatches(kind, DECISIONS_AT_ONCE));
  /** @type {FailedDecision[]} */
  const failed = [];
  let [sent, missesPeers] = [0, false];
  try {
    for (const batch of batches) {
      showProgress(sent);
      const answer = await call("/inbox/decisions",
        { decisions: batch.map(({ body }) => body), whole_list: batch[0].isOfList });
      const results = asObjects(answer.results);
      failed.push(...batch.map((each, place) => ({ ...each, problem: problemWith(each, results[place]) }))
        .filter(({ problem }) => problem));
      missesPeers ||= asNumber(answer.stored_by_peers) < asNumber(answer.peers);
      sent += batch.length;
    }
  } catch (error) {
    failed.push(...batches.flat().slice(sent).map((each) => ({ ...each, problem: sentence(error) })));
  }
  return { failed, missesPeers };
}
