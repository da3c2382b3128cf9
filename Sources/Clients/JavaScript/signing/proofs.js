// @ts-check
// The verification of row proofs (docs/protocol/proofs.md). An invalid one throws.

import { blake, bytesOf, hex, isSignedBy, utf8 } from "./crypto.js";
import { canonical, littleEndian, write } from "./wire.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** @typedef {{ chain: string, validators: string[] }} Genesis */

/** @param {unknown} condition @param {string} claim @returns {asserts condition} */
export function verify(condition, claim) {
  if (!condition) throw new Error(`cannot verify that ${claim}`);
}

/** Returns the columns of the row with a key as strings, or null if it is absent.
 * @param {Fields} proof @param {Genesis} genesis @param {number} table @param {Fields[]} key
 * @returns {Promise<string[] | null>} */
export async function provenRow(proof, genesis, table, key) {
  const { values, ending, siblings } = proof.row;
  const prefix = littleEndian(table).slice(0, 4);
  const place = blake("trie.key.v1", prefix, ...key.map(encodeColumn));
  let node = "00".repeat(32);
  if (values !== null) {
    node = blake("trie.leaf.v1", place, blake("row.v1", prefix, ...values.map(encodeColumn)));
  } else if (ending.kind === "other") {
    const other = write("32", ending.key);
    verify(other !== place, "the row is absent");
    node = blake("trie.leaf.v1", other, write("32", ending.value));
  }
  verify(siblings.length <= 256, "the path fits the key");
  const path = bytesOf(place);
  for (const [index, sibling] of siblings.entries()) {
    const depth = siblings.length - 1 - index;
    const pair = [node, write("32", sibling)];
    node = blake("trie.node.v1", ...((path[depth >> 3] << (depth % 8)) & 128 ? pair.reverse() : pair));
  }
  const header = await certifiedHeader(proof, genesis);
  const root = blake("exec.v1", field(header, 148, 8), node, write("32", proof.lanesRoot));
  verify(root === field(header, 156, 32), "the row is final");
  return values && values.map((/** @type {Fields?} */ column) => column && Object.values(column)[0]);
}

/** @param {string} header @param {number} offset @param {number} size */
function field(header, offset, size) {
  return header.slice(2 * offset, 2 * (offset + size));
}

/** @param {Fields?} column */
function encodeColumn(column) {
  if (column === null) return "00";
  const [[kind, text], ...others] = Object.entries(column);
  verify(typeof text === "string" && others.length === 0, "a column has one value");
  if (kind === "integer") return `01${littleEndian(text)}`;
  verify(kind === "text" || (kind === "bytes" && canonical(text) === text), "a column is canonical");
  return (kind === "text" ? "02" : "03") + write(kind, text);
}

/** @param {Fields} proof @param {Genesis} genesis */
async function certifiedHeader(proof, { chain, validators }) {
  /** @param {Fields} certificate @param {string} kind @param {bigint[]} round @param {string} target */
  async function check({ signers, signatures }, kind, round, target) {
    const numbers = round.map((number) => hex(bytesOf(littleEndian(number)).reverse()));
    const message = utf8(`cons/${kind}/1`.padEnd(16, "\0")) + chain + numbers.join("") + target;
    const signed = new Map([...signers].map((signer, index) => [write("32", validators[signer]), signatures[index]]));
    verify(signed.size >= validators.length - Math.floor((validators.length - 1) / 3), "a quorum has signed");
    for (const [node, signature] of signed) {
      verify(await isSignedBy(node, message, write("64", signature)), "a validator has signed");
    }
  }

  let [reached, boundary] = [1n, ""];
  for (const handover of proof.handovers) {
    const epoch = BigInt(Math.max(Number(reached), handover.certificate.epoch));
    boundary = write("32", handover.boundary);
    const target = blake("handover.v1", boundary, blake("validators.v1", write("*32", handover.validators)));
    await check(handover.certificate, "handover", [epoch, 0n], target);
    [validators, reached] = [handover.validators, epoch + 1n];
  }
  const headers = [...proof.headers].map((header) => write("220", header));
  const hashes = headers.map((header) => blake("block.v1", header));
  verify(headers.slice(1).every((next, index) => field(next, 66, 32) === hashes[index]), "the headers form a chain");
  const [last, hash] = [headers[headers.length - 1], hashes[hashes.length - 1]];
  const [epoch, view] = [34, 50].map((offset) => new DataView(bytesOf(last).buffer).getBigUint64(offset, true));
  if (proof.certificate === null) {
    verify(boundary === hash, "the last header ends its epoch");
  } else {
    const members = blake("validators.v1", write("*32", validators));
    verify(epoch >= reached && field(last, 188, 32) === members, "these are the epoch's validators");
    await check(proof.certificate, "finalize", [epoch, view], hash);
  }
  return headers[0];
}
