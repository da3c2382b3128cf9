// @ts-check
// The receipts of decisions, which are verified offline against a swarm's genesis.json. receipt.d.ts documents them.

import { builtin } from "./signing/crypto.js";
import { provenDecision } from "./signing/decisions.js";
import { trustOf } from "./signing/genesis.js";

/** @typedef {import("./signing/wire.js").Fields} Fields */

const fileBytesMax = 64 << 20;

export class InvalidReceipt extends Error {
  name = "InvalidReceipt";
  kind = "invalid-receipt";
}

export class DecisionReceipt {
  /** @type {() => Promise<Fields>} */
  #fetch;
  /** @type {Promise<Fields> | undefined} */
  #document;

  /** @param {Fields} document */
  constructor(document) {
    this.#fetch = () => Promise.resolve(document);
  }

  /** @param {() => Promise<Fields>} fetch */
  static lazy(fetch) {
    const receipt = new DecisionReceipt({});
    receipt.#fetch = fetch;
    return receipt;
  }

  /** @param {string | URL} path */
  static async load(path) {
    const bytes = await readBounded(path);
    try {
      return new DecisionReceipt(parseObject(bytes));
    } catch (cause) {
      throw new InvalidReceipt(`${path} is not a receipt: ${messageOf(cause)}`, { cause });
    }
  }

  async document() {
    try {
      return await (this.#document ??= this.#fetch());
    } catch (error) {
      this.#document = undefined;
      throw error;
    }
  }

  /** @param {string | URL} path */
  async save(path) {
    await replace(path, `${JSON.stringify(await this.document())}\n`);
  }

  /** @param {string | URL | Fields} genesis */
  async verify(genesis) {
    const isPath = typeof genesis === "string" || genesis instanceof URL;
    const bytes = isPath ? await readBounded(genesis) : null;
    let trust;
    try {
      trust = trustOf(bytes ? parseObject(bytes) : Object(genesis));
    } catch (cause) {
      throw new TypeError(`the genesis is not a valid genesis.json: ${messageOf(cause)}`, { cause });
    }
    const document = await this.document();
    try {
      // The copy cannot change between the check of its certificate and that of its rows.
      return await provenDecision(structuredClone(document), trust);
    } catch (cause) {
      throw new InvalidReceipt(`the receipt is invalid: ${messageOf(cause)}`, { cause });
    }
  }
}

/** @param {unknown} error */
function messageOf(error) {
  return error instanceof Error ? error.message : String(error);
}

/** Reads a file, up to one byte beyond the limit.
 * @param {string | URL} path @returns {Promise<Uint8Array>} */
async function readBounded(path) {
  const [{ createReadStream }, { buffer }] = await Promise.all([builtin("fs"), builtin("stream/consumers")]);
  return buffer(createReadStream(path, { end: fileBytesMax }));
}

/** @param {Uint8Array} bytes @returns {Fields} */
function parseObject(bytes) {
  if (bytes.length > fileBytesMax) throw new RangeError(`it is larger than ${fileBytesMax >> 20} MiB`);
  const value = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes));
  if (value !== Object(value) || Array.isArray(value)) throw new TypeError("it is not a JSON object");
  return value;
}

/** @param {string | URL} target @param {string} text */
async function replace(target, text) {
  const [files, paths, urls, crypto] = await Promise.all(["fs/promises", "path", "url", "crypto"].map(builtin));
  const path = target instanceof URL ? urls.fileURLToPath(target) : target;
  const directory = paths.dirname(path);
  const temporary = paths.join(directory, `.${crypto.randomUUID()}.receipt`);
  try {
    await writeAndSync(await files.open(temporary, "wx"), text);
    await files.rename(temporary, path);
  } finally {
    await files.rm(temporary, { force: true });
  }
  // Windows cannot open a directory.
  if (paths.sep === "/") await writeAndSync(await files.open(directory, "r"), "");
}

/** Closes the handle.
 * @param {any} handle @param {string} text */
async function writeAndSync(handle, text) {
  try {
    if (text) await handle.writeFile(text);
    await handle.sync();
  } finally {
    await handle.close();
  }
}
