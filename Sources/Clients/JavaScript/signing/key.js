// @ts-check
// Key files, and the state that all clients of a key in a process share.

import { blake, builtin, sha, signerOf, utf8 } from "./crypto.js";
import { SwarmOracleError } from "./error.js";
import { verify } from "./proofs.js";
import { Reader, canonical, write } from "./wire.js";

const entriesMax = 65_536;
const clockStepMilliseconds = 60_000;
/** @type {Map<string, Key>} */
const keys = new Map();

/** Returns the key and the token of a key file, given its path or its text.
 * @param {string} source */
export async function load(source) {
  const text = /^\s*\{|swarmoracle\.key\\?\/|"seed"/.test(source) ? source : await readFile(source);
  let key;
  try {
    key = new Key(JSON.parse(text.trim()));
  } catch {
    // The cause may quote the seed.
    throw new TypeError("the key file is damaged, or not for a signed swarm");
  }
  await key.importSeed();
  const name = `${key.chain} ${key.document.seed}`;
  if (!keys.has(name)) keys.set(name, key);
  return { key: keys.get(name), token: key.document.token };
}

/** @param {string} path @returns {Promise<string>} */
async function readFile(path) {
  const [files, system] = await Promise.all(["fs/promises", "os"].map(builtin));
  try {
    const bytes = await files.readFile(path.replace(/^~(?=\/)/, () => system.homedir()));
    // Windows PowerShell redirects output as UTF-16.
    return bytes.toString(bytes[0] === 0xff ? "utf16le" : "utf8");
  } catch (error) {
    // An encoded key is mistaken for a path, which the error would show.
    if (!/[0-9A-Za-z]{64}/.test(path)) throw error;
    throw new TypeError("cannot read the key file: pass its path or its JSON text");
  }
}

/** A pinned swarm, and the signing key unless it is a reader's. */
export class Key {
  #seed;
  /** @type {import("./crypto.js").Signer | undefined} */
  #signer;
  #memory = new Map();
  #milliseconds = 0;
  #clock = 0;

  /** @param {import("./wire.js").Fields} document */
  constructor(document) {
    const genesis = canonical(document.genesis);
    const reader = new Reader(genesis);
    const [cluster, swarm, nonce, , validators] = ["32", "text", "16", "2", "*32"].map((kind) => reader.read(kind));
    this.document = document;
    this.swarm = swarm;
    this.nonce = nonce;
    this.validators = validators;
    /** The latest state that a proof has shown.
     * @type {{ height: number, validators: string[] }} */
    this.latest = { height: 0, validators };
    this.chain = blake("chain.v1", cluster, blake("swarm.v2", genesis).slice(0, 32));
    verify(document.format === "swarmoracle.key/1" && "token" in document, "this is a key file");
    verify(document.swarm === swarm && document.chain === this.chain, "the file is intact");
    verify(nonce.startsWith("ed255190"), "the swarm is signed");
    this.#seed = document.seed == null ? "" : write("32", document.seed);
  }

  async importSeed() {
    if (this.#seed) this.#signer = await signerOf(this.#seed);
  }

  get signer() {
    if (!this.#signer) throw readOnly();
    return this.#signer;
  }

  get id() {
    return this.signer.id;
  }

  /** Derives a secret, so that a retry signs the same bytes.
   * @param {string} purpose */
  secret(purpose) {
    if (!this.#seed) throw readOnly();
    return sha(this.#seed + utf8(purpose), "secret");
  }

  /** Returns the first value that was given for a name.
   * @template T
   * @param {string} name @param {T} value @returns {T} */
  remember(name, value) {
    if (this.#memory.size > entriesMax) this.#memory.delete(this.#memory.keys().next().value);
    if (!this.#memory.has(name)) this.#memory.set(name, value);
    return this.#memory.get(name);
  }

  /** Frees a name that still has a value.
   * @param {string} name @param {unknown} value */
  forget(name, value) {
    if (this.#memory.get(name) === value) this.#memory.delete(name);
  }

  /** Returns Unix milliseconds that are the same for each retry, and otherwise rise unless the clock is reset.
   * @param {string} request */
  timeOf(request) {
    const now = Date.now();
    if (now < this.#clock - clockStepMilliseconds) this.#milliseconds = 0;
    [this.#milliseconds, this.#clock] = [Math.max(this.#milliseconds + 1, now), now];
    return this.remember(`time ${request}`, this.#milliseconds);
  }
}

function readOnly() {
  return new SwarmOracleError("signature-required", "the key file has no seed, so it can only read");
}
