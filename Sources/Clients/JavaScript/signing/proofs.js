// @ts-check
// The verification of proofs (docs/protocol/proofs.md). An invalid one throws. It is as strict as
// `verify-proof`, which must accept every receipt that the client hands out.

import { blake, bytesOf, hex, isSignedBy, utf8 } from "./crypto.js";
import { Reader, canonical, littleEndian, write } from "./wire.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** @typedef {{ chain: string, validators: string[] }} Genesis */

const formats = ["swarmoracle.proof/1", "swarmoracle.proof/2"];

/** @param {unknown} condition @param {string} claim @returns {asserts condition} */
export function verify(condition, claim) {
  if (!condition) throw new Error(`cannot verify that ${claim}`);
}

/** A reader would mistake other fields for verified ones.
 * @param {Fields} value @param {string} names @param {string[]} optional */
export function verifyFields(value, names, optional = []) {
  const given = Object.keys(value).filter((name) => !optional.includes(name));
  verify(given.sort().join(" ") === names.split(" ").sort().join(" "), `the fields are ${names}`);
}

/** Returns hexadecimal bytes that are in their one form.
 * @param {string} text @param {number | null} size */
export function exact(text, size = 32) {
  verify(canonical(text) === text && (size === null || text.length === 2 * size), "bytes are canonical");
  return text;
}

/** Encodes an unsigned JSON number in little-endian order.
 * @param {number} number */
export function fixed(number, size = 8) {
  verify(Number.isSafeInteger(number) && number >= 0 && number < 2 ** (8 * size), "a number is in range");
  return littleEndian(number).slice(0, 2 * size);
}

/** @param {unknown} value @returns {any[]} */
export function listOf(value) {
  verify(Array.isArray(value), "a list is one");
  return value;
}

/** Verifies the roots of a proof, and returns its height and the validators of that time.
 * @param {Fields} proof @param {"row" | "rows" | "operation"} subject @param {Genesis} genesis */
export async function provenState(proof, subject, genesis) {
  verify(proof.chain === genesis.chain, "this is the pinned chain; after a restore, run signing-key update");
  verifyFields(proof, `format chain height rowsRoot lanesRoot handovers headers certificate ${subject}`);
  const { header, validators } = await certifiedHeader(proof, genesis);
  const height = fixed(proof.height);
  const root = blake("exec.v1", height, exact(proof.rowsRoot), exact(proof.lanesRoot));
  verify(proof.height > 0 && field(header, 148, 40) === height + root, "the state is final");
  return { height: Number(proof.height), validators };
}

/** Returns the columns of the row with a key as strings, or null if it is absent.
 * @param {Fields} row @param {string} root @param {number} table @param {Fields[]} key
 * @returns {string[] | null} */
export function rowValues(row, root, table, key) {
  verifyFields(row, "table key values siblings ending");
  const { values, ending, siblings } = row;
  verifyFields(ending, ending.kind === "other" ? "kind key value" : "kind");
  const columns = key.map(encodeColumn);
  const isWanted = row.table === table && listOf(row.key).map(encodeColumn).join() === columns.join();
  verify(isWanted, "this is the row that was asked for");
  const prefix = fixed(table, 2);
  const place = blake("trie.key.v1", prefix, ...columns);
  let node = "00".repeat(32);
  if (values !== null) {
    verify(ending.kind === "leaf", "the path ends at the row");
    node = blake("trie.leaf.v1", place, blake("row.v1", prefix, ...listOf(values).map(encodeColumn)));
  } else if (ending.kind === "other") {
    verify(exact(ending.key) !== place, "the row is absent");
    node = blake("trie.leaf.v1", ending.key, exact(ending.value));
  } else {
    verify(ending.kind === "empty", "the row is absent");
  }
  verify(listOf(siblings).length <= 256, "the path fits the key");
  const path = bytesOf(place);
  for (const [index, sibling] of siblings.entries()) {
    const depth = siblings.length - 1 - index;
    const pair = [node, exact(sibling)];
    node = blake("trie.node.v1", ...((path[depth >> 3] << (depth % 8)) & 128 ? pair.reverse() : pair));
  }
  verify(node === root, "the row is final");
  return values && values.map((/** @type {Fields?} */ column) => column && Object.values(column)[0]);
}

/** Verifies that an operation is under the root of all lanes.
 * @param {Fields} path @param {string} root @param {string} name */
export async function verifyOperation(path, root, name) {
  verifyFields(path, "id bytes index operationPath header signature laneCount lastSequence lanePath lanesPath");
  const header = exact(path.header, null);
  const reader = new Reader(header.slice(2 * 65));
  const [number, , size] = ["var", "var", "2"].map((kind) => reader.read(kind));
  const lane = blake("lane.v1", field(header, 1, 64));
  const bundle = blake("bundle.v1", header);
  verify(name === path.id && name === `${lane}-${number}-${path.index}`, "this is the operation");
  const message = utf8("swarmoracle.bundle.v1\0") + bundle;
  verify(await isSignedBy(field(header, 1, 32), message, exact(path.signature, 64)), "its node has signed");
  const count = new DataView(bytesOf(size).buffer).getUint16(0, true);
  const leaf = blake("op.leaf.v1", exact(path.bytes, null));
  const bundleRoot = treeRoot("op.node.v1", leaf, path.index, count, path.operationPath);
  verify(bundleRoot === header.slice(-2 * 68, -2 * 36), "the operation is in its bundle");
  const laneCount = fixed(path.laneCount);
  const tree = treeRoot("mmr.node.v1", bundle, Number(number) - 1, path.laneCount, path.lanePath);
  let node = blake("head.leaf.v1", lane, laneCount, fixed(path.lastSequence), blake("mmr.root.v1", laneCount, tree));
  for (const step of listOf(path.lanesPath)) {
    verifyFields(step, "left" in step ? "left" : "right");
    node = blake("head.node.v1", ...("left" in step ? [exact(step.left), node] : [node, exact(step.right)]));
  }
  verify(node === root, "the operation is final");
}

/** RFC 9162, section 2.1.3.2.
 * @param {string} tag @param {string} node @param {number} index @param {number} count @param {unknown} siblings */
function treeRoot(tag, node, index, count, siblings) {
  verify(Number.isSafeInteger(index) && index >= 0 && index < count, "the tree has that leaf");
  let last = count - 1;
  const ascend = () => {
    index = Math.floor(index / 2);
    last = Math.floor(last / 2);
  };
  for (const sibling of listOf(siblings)) {
    verify(last > 0, "the path fits the tree");
    const isRight = index % 2 === 1 || index === last;
    node = isRight ? blake(tag, exact(sibling), node) : blake(tag, node, exact(sibling));
    while (isRight && index > 0 && index % 2 === 0) ascend();
    ascend();
  }
  verify(last === 0, "the path reaches the root");
  return node;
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
  /** @param {Fields} certificate @param {string} kind @param {number[]} round @param {string} target */
  async function check(certificate, kind, round, target) {
    verifyFields(certificate, "kind epoch view hash signers signatures");
    const claims = [certificate.kind, certificate.epoch, certificate.view, certificate.hash];
    verify(JSON.stringify(claims) === JSON.stringify([kind, ...round, target]), "the certificate is of this block");
    const signers = listOf(certificate.signers);
    const isAscending = signers.every((signer, index) => Number.isInteger(signer) && signer > (signers[index - 1] ?? -1));
    const quorum = validators.length - Math.floor((validators.length - 1) / 3);
    const isQuorum = signers.length === quorum && listOf(certificate.signatures).length === quorum;
    verify(isAscending && isQuorum, "a quorum has signed");
    const numbers = round.map((number) => hex(bytesOf(fixed(number)).reverse()));
    const message = utf8(`cons/${kind}/1`.padEnd(16, "\0")) + chain + numbers.join("") + target;
    for (const [index, signer] of signers.entries()) {
      const signature = exact(certificate.signatures[index], 64);
      verify(await isSignedBy(exact(validators[signer]), message, signature), "a validator has signed");
    }
  }

  verify(formats.includes(proof.format), "the format is known");
  const maySkipEpochs = proof.format !== formats[0];
  let reached = 1;
  let boundary = "";
  for (const handover of listOf(proof.handovers)) {
    verifyFields(handover, "boundary validators certificate");
    const epoch = maySkipEpochs ? Math.max(reached, handover.certificate.epoch) : reached;
    const successors = listOf(handover.validators).map((key) => exact(key));
    boundary = exact(handover.boundary);
    const target = blake("handover.v1", boundary, blake("validators.v1", write("*32", successors)));
    await check(handover.certificate, "handover", [epoch, 0], target);
    validators = successors;
    reached = epoch + 1;
  }
  const headers = listOf(proof.headers).map((header) => exact(header, 220));
  const hashes = headers.map((header) => blake("block.v1", header));
  verify(headers.slice(1).every((next, index) => field(next, 66, 32) === hashes[index]), "the headers form a chain");
  const [last, hash] = [headers[headers.length - 1], hashes[hashes.length - 1]];
  const [epoch, view] = [34, 50].map((offset) => Number(new DataView(bytesOf(last).buffer).getBigUint64(offset, true)));
  if (proof.certificate === null) {
    verify(boundary === hash, "the last header ends its epoch");
  } else {
    const members = blake("validators.v1", write("*32", validators));
    const isReached = epoch === reached || (maySkipEpochs && epoch > reached);
    verify(isReached && field(last, 188, 32) === members, "these are the epoch's validators");
    await check(proof.certificate, "finalize", [epoch, view], hash);
  }
  return { header: headers[0], validators };
}
