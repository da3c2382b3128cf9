// @ts-check
// The root of trust that a genesis.json defines (docs/protocol/proofs.md).

import { blake, utf8 } from "./crypto.js";
import { exact, fixed, listOf, verify, verifyFields } from "./proofs.js";
import { write } from "./wire.js";

/** @typedef {import("./wire.js").Fields} Fields */

/** Returns the chain of the genesis's swarm, and its first validators. An invalid one throws.
 * @param {Fields} genesis @returns {import("./proofs.js").Genesis} */
export function trustOf(genesis) {
  verifyFields(genesis, "version cluster createdMilliseconds voters", ["rules", "base", "swarm"]);
  verify(genesis.version === 1, "the genesis has version 1");
  const voters = [...listOf(genesis.voters)].sort((one, other) => (one.node < other.node ? -1 : 1));
  const cluster = blake("cluster.v1", encodedCluster(genesis, voters));
  const chainOf = (/** @type {string} */ swarmHash) => blake("chain.v1", cluster, swarmHash.slice(0, 32));
  const { swarm } = genesis;
  if (swarm === undefined) {
    const validators = voters.filter(validates).map((voter) => voter.node);
    return { chain: chainOf(blake("swarm.v1", cluster, utf8("main"))), validators };
  }
  verifyFields(swarm, "name nonce rules validators validatorChanges", ["base"]);
  const validators = listOf(swarm.validators).map((key) => exact(key)).sort();
  const mode = ["manual", "auto"].indexOf(swarm.validatorChanges);
  verify(mode >= 0, "validatorChanges is manual or auto");
  const head = write("text", swarm.name) + write("16", swarm.nonce) + fixed(swarm.rules, 2);
  const tail = write("*32", validators) + write("u8", mode + (swarm.base ? 2 : 0)) + encodedBase(swarm.base);
  return { chain: chainOf(blake("swarm.v2", cluster, head, tail)), validators };
}

/** @param {Fields} voter @returns {boolean} */
function validates(voter) {
  return voter.validates ?? true;
}

/** The first byte selects the earliest form that can hold the genesis.
 * @param {Fields} genesis @param {Fields[]} voters */
function encodedCluster({ cluster, createdMilliseconds, rules, base }, voters) {
  let form = voters.every(validates) ? 1 : 2;
  if (rules !== undefined) form = base ? 5 : 4;
  else if (base) form = 3;
  const entries = voters.map((voter) => {
    verifyFields(voter, "node transport api", ["validates"]);
    const flag = form > 1 ? write("u8", validates(voter)) : "";
    return exact(voter.node) + write("text", voter.transport) + write("text", voter.api) + flag;
  });
  const head = write("u8", form) + write("text", cluster) + fixed(createdMilliseconds) + write("var", voters.length);
  return head + entries.join("") + (rules === undefined ? "" : fixed(rules, 2)) + encodedBase(base);
}

/** @param {Fields | undefined} base */
function encodedBase(base) {
  if (!base) return "";
  verifyFields(base, "chain height root");
  return exact(base.chain) + fixed(base.height) + exact(base.root);
}
