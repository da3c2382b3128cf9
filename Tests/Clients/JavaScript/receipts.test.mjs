// The offline verification of decisions' receipts, on the vectors that all three verifiers share.

import assert from "node:assert/strict";
import { mkdir, mkdtemp, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { DecisionReceipt, InvalidReceipt } from "../../../Sources/Clients/JavaScript/receipt.js";

const folder = new URL("../../Vectors/receipts/", import.meta.url);
const vectors = {};
for (const name of await readdir(folder)) {
  vectors[name.replace(".json", "")] = JSON.parse(await readFile(new URL(name, folder)));
}
const { corrected, erased, signed, undecided } = vectors;

function refuses(receipt, genesis) {
  return assert.rejects(new DecisionReceipt(receipt).verify(genesis), InvalidReceipt);
}

/** Yields copies of a document with one value changed, or with one field more. Of hashes in a list, only the first. */
function* altered(value) {
  if (typeof value === "string") return yield value.slice(0, -1) + (value.endsWith("0") ? "1" : "0");
  if (value !== Object(value)) return yield value + 1;
  if (!Array.isArray(value)) yield { ...value, approved: true };
  for (const name of typeof value[0] === "string" ? [0] : Object.keys(value)) {
    for (const changed of altered(value[name])) {
      yield Object.assign(Array.isArray(value) ? [] : {}, value, { [name]: changed });
    }
  }
}

async function home(t) {
  const directory = await mkdtemp(join(tmpdir(), "receipts-"));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
}

test("each vector has its statement", async () => {
  for (const { receipt, genesis, statement } of Object.values(vectors)) {
    assert.deepEqual(await new DecisionReceipt(receipt).verify(genesis), statement);
  }
});

test("no row can be dropped, repeated, moved or denied", async () => {
  for (const { receipt, genesis } of [corrected, erased]) {
    const { rows } = receipt.proof;
    for (const [index, row] of rows.entries()) {
      const [before, after] = [rows.slice(0, index), rows.slice(index + 1)];
      const changes = [before, [...before, ...after], [...before, row, row, ...after]];
      if (after.length > 0) changes.push([...before, after[0], row, ...after.slice(1)]);
      if (row.values) changes.push([...before, { ...row, values: null, ending: { kind: "empty" } }, ...after]);
      for (const changed of changes) await refuses({ ...receipt, proof: { ...receipt.proof, rows: changed } }, genesis);
    }
  }
});

test("a proven row of another question is refused", async () => {
  const { receipt, genesis } = undecided;
  const { rows, rowsRoot } = vectors["undecided-neighbor"].receipt.proof;
  assert.equal(rowsRoot, receipt.proof.rowsRoot);
  for (const [index, row] of rows.entries()) {
    if (row.key[0].bytes === receipt.proof.rows[index].key[0].bytes) continue;
    const mixed = Object.assign([], receipt.proof.rows, { [index]: row });
    await refuses({ ...receipt, proof: { ...receipt.proof, rows: mixed } }, genesis);
  }
});

test("every changed value is noticed", async () => {
  for (const changed of altered(undecided.receipt)) await refuses(changed, undecided.genesis);
});

test("another genesis is named as the cause", async () => {
  const receipt = new DecisionReceipt(corrected.receipt);
  await assert.rejects(receipt.verify(signed.genesis), /this genesis's chain/);
  await assert.rejects(receipt.verify(corrected.receipt), /not a valid genesis.json/);
});

test("a lazy receipt is fetched once, and again after a failure", async (t) => {
  const path = join(await home(t), "receipt.json");
  let calls = 0;
  const fetch = () => (++calls === 1 ? Promise.reject(new Error("down")) : Promise.resolve(corrected.receipt));
  const receipt = DecisionReceipt.lazy(fetch);
  assert.equal(calls, 0);
  await assert.rejects(receipt.save(path), /down/);
  await Promise.all([receipt.save(path), receipt.verify(corrected.genesis)]);
  assert.deepEqual(await (await DecisionReceipt.load(path)).document(), corrected.receipt);
  assert.equal(calls, 2);
});

test("a failed save leaves no file", async (t) => {
  const directory = await home(t);
  await mkdir(join(directory, "taken"));
  await assert.rejects(new DecisionReceipt(corrected.receipt).save(join(directory, "taken")), { code: "EISDIR" });
  assert.deepEqual(await readdir(directory), ["taken"]);
});

test("files may have a byte order mark, and must hold an object", async (t) => {
  const directory = await home(t);
  const [path, genesis] = ["receipt", "genesis"].map((name) => join(directory, name));
  await writeFile(path, `\ufeff${JSON.stringify(corrected.receipt, null, 2)}`);
  await writeFile(genesis, `\ufeff${JSON.stringify(corrected.genesis)}`);
  assert.equal((await (await DecisionReceipt.load(path)).verify(genesis)).value, true);
  for (const text of ["", "[]", "{", "null"]) {
    await writeFile(path, text);
    await assert.rejects(DecisionReceipt.load(path), /is not a receipt/);
  }
});
