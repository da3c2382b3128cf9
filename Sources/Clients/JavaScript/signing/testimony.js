// @ts-check
// The errors that nodes have given for one request. None has a proof, so no single node decides.

import { sha } from "./crypto.js";
import { isSignedByNode } from "./receipts.js";

/** @typedef {Error & { status?: number, problem?: import("./wire.js").Fields }} NodeError */

/** @param {NodeError} error */
function kindOf(error) {
  return `${error.status} ${error.problem?.type}`;
}

export class Testimony {
  #key;
  #givenCount;
  /** @type {Map<number, NodeError>} */
  #errors = new Map();

  /** @param {import("./key.js").Key} key
   * @param {number} givenCount A node can name any number of further addresses, and claim another ID at each. */
  constructor(key, givenCount) {
    this.#key = key;
    this.#givenCount = givenCount;
  }

  get faultsTolerated() {
    return Math.floor((this.#key.latest.validators.length - 1) / 3);
  }

  /** Whether some but too few nodes have said that a statement is malformed, so that more are worth asking. */
  get lacksSignatures() {
    const count = [...this.#errors.values()].filter((error) => error.problem?.signature).length;
    return count > 0 && count <= this.faultsTolerated;
  }

  /** Returns whether more than f validators have given this error.
   * @param {number} address @param {NodeError} error */
  add(address, error) {
    if (!this.#errors.has(address)) this.#errors.set(address, error);
    const alike = [...this.#errors].filter(([index, other]) => index < this.#givenCount && kindOf(other) === kindOf(error));
    return this.#outnumberFaults(alike.map(([, other]) => other.problem?.node));
  }

  /** Returns the error to report when too few agree. One with a problem document says more. */
  mostFrequent() {
    const errors = [...this.#errors.values()];
    const rank = (/** @type {NodeError} */ error) =>
      (error.problem ? errors.length : 0) + errors.filter((other) => kindOf(other) === kindOf(error)).length;
    return [...errors].sort((one, other) => rank(other) - rank(one))[0];
  }

  /** Whether more than f validators have signed that a statement can never count.
   * @param {string} envelope */
  async provesMalformed(envelope) {
    const hash = await sha(this.#key.chain + envelope, "malformed");
    const signers = [];
    for (const { problem } of this.#errors.values()) {
      if (problem && (await isSignedByNode(problem, hash).catch(() => false))) signers.push(problem.node);
    }
    return this.#outnumberFaults(signers);
  }

  /** @param {unknown[]} nodes */
  #outnumberFaults(nodes) {
    return this.#key.latest.validators.filter((validator) => nodes.includes(validator)).length > this.faultsTolerated;
  }
}
