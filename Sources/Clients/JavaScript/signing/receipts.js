// @ts-check
// The verification of receipts, which callers keep and show to others. An invalid one throws.

import { blake, isSignedBy, sha, utf8 } from "./crypto.js";
import { exact, fixed, listOf, provenState, rowValues, verify, verifyFields, verifyOperation } from "./proofs.js";
import { uuid, write } from "./wire.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** @typedef {import("./key.js").Key} Key */
/** @typedef {keyof typeof tables} Table */

const tables = {
  answer: 3, resolution: 4, question_state: 33, delegates: 48, debate_word: 68, panel: 136,
  open_consultation: 137, panel_outcome: 138, signer: 148, verdict: 149, panel_comparison: 155,
};
const levels = ["local", "quorum", "final"];

/** @param {Fields} text */
export function digest(text) {
  return blake("text.v1", write("16", text.salt), utf8(text.text));
}

/** Like `indexOf`, but only at whole bytes.
 * @param {string} data @param {string} part */
export function find(data, part) {
  let index = data.indexOf(part);
  while (index % 2 === 1) index = data.indexOf(part, index + 1);
  return index;
}

/** Returns the columns of the row with a key as strings, or null if it is absent.
 * @param {Fields} proof @param {Key} key @param {Table} table @param {Fields[]} columns */
export async function provenRow(proof, key, table, columns) {
  const state = await provenState(proof, "row", key);
  const values = rowValues(proof.row, proof.rowsRoot, tables[table], columns);
  if (state.height > key.latest.height) key.latest = state;
  return values;
}

/** Returns a verdict, and whether its receipt shows what was asked or, for a panel, the answer.
 * @param {Fields} receipt @param {Key} key @param {string} kind @param {string} subject */
export async function verdictRow(receipt, key, kind, subject) {
  verifyFields(receipt, "format proof", ["statement", "texts"]);
  const row = await provenRow(receipt.proof, key, "verdict", [{ bytes: subject }]);
  verify(receipt.format === "swarmoracle.verdict/1" && row && row[1] === kind, "there is a verdict");
  const statement = "statement" in receipt ? exact(receipt.statement, null) : "";
  if ("statement" in receipt) {
    const hash = await sha(statement.slice(0, 2) + statement.slice(34), "subject");
    verify(hash.slice(0, 32) === subject && statement.slice(2, 34) === subject, "the verdict is about its statement");
  }
  const names = textDigests("texts" in receipt ? receipt.texts : []);
  const isKnown = names.every((name) => name === row[3] || find(statement, name) >= 0);
  verify(isKnown && (kind === "consultation" || names.length === 0), "each text is the prompt or the answer");
  return { row, isWhole: kind === "question" ? statement !== "" : row[3] === "" || names.includes(row[3]) };
}

/** Verifies the receipt of a consultation's whole record.
 * @param {Fields} receipt @param {Key} key @param {string} subject */
export async function verifyRecordReceipt(receipt, key, subject) {
  verifyFields(receipt, "format proof texts");
  const row = await provenRow(receipt.proof, key, "panel_outcome", [{ bytes: subject }]);
  verify(receipt.format === "swarmoracle.consultation/1" && row, "the consultation has ended");
  verify(textDigests(receipt.texts).every((name) => find(row[1], name) >= 0), "the texts are in the record");
}

/** Verifies a node's statement of an operation's result, and its proof if it has one.
 * @param {Fields} receipt @param {Key} key @param {string} operation */
export async function verifyOperationReceipt(receipt, key, operation) {
  verifyFields(receipt, "format chain operation height block code level node signature", ["proof"]);
  const [lane, number, index] = operation.toLowerCase().split("-");
  const name = `${lane}-${Number(number)}-${Number(index)}`;
  const isWanted = receipt.format === "swarmoracle.receipt/1" && receipt.chain === key.chain && receipt.operation === name;
  verify(isWanted && levels.includes(receipt.level), "the receipt is of this operation");
  const place = exact(lane) + fixed(Number(number)) + fixed(Number(index), 2);
  const result = fixed(receipt.height) + exact(receipt.block) + fixed(receipt.code, 4);
  const hash = blake("receipt.v1", key.chain, place, result, fixed(levels.indexOf(receipt.level) + 1, 1), exact(receipt.node));
  verify(await isSignedByNode(receipt, hash), "its node has signed");
  if (receipt.proof == null) return;
  verify((await provenState(receipt.proof, "operation", key)).height >= receipt.height, "it is final");
  await verifyOperation(receipt.proof.operation, receipt.proof.lanesRoot, name);
}

/** Whether the `signature` of a receipt or a problem is by its `node`.
 * @param {Fields} fields @param {string} hash */
export async function isSignedByNode({ node, signature }, hash) {
  return await isSignedBy(exact(node), utf8("swarmoracle.receipt.v1\0") + hash, exact(signature, 64));
}

/** @param {unknown} texts */
function textDigests(texts) {
  return listOf(texts).map((text) => {
    verifyFields(text, "salt text");
    verify(uuid(text.salt) === text.salt && typeof text.text === "string", "a text is canonical");
    return digest(text);
  });
}
