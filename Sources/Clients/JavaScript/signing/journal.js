// @ts-check
// A durable record of what a key has signed, which its processes share.

import { builtin } from "./crypto.js";
import { SwarmOracleError } from "./error.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** An encoded operation, and the body of its request.
 * @typedef {{ operation: string, body: Fields }} Entry */

// Longer than any question stays open.
const retentionMilliseconds = 400 * 86_400_000;
const ownFiles = /^[0-9a-f]{64}-[0-9a-f]{32}-/;
// The entries of `swarmoracle agent run`.
const foreignFiles = /^[0-9a-f]{8}-(answer|truth|critiques|revisions|votes|step)-/;
const sharingAdvice = "all processes of a key must use the same SDK and journal";

/** @param {string} question */
export function answerSlot(question) {
  return `answer-${question}`;
}

/** @param {string} action @param {string} question @param {number} round */
export function debateSlot(action, question, round) {
  return `${action}-${question}-${round}`;
}

/** A directory with the first answer, revision or vote for each slot. Its errors have the kind "journal-failed".
 *
 * Node cannot lock a file. So an entry is a file `CHAIN-AGENT-SLOT.GENERATION` that gets its name by a hard link,
 * which only one process can create, and only after its content is synced. An entry is never replaced, since two
 * processes might both do that: the empty file `ENTRY.malformed` opens the next generation. */
export class Journal {
  #files;
  #directory;
  #prefix;
  #canSyncDirectory;

  /** @param {any} files @param {string} directory @param {string} prefix @param {boolean} canSyncDirectory */
  constructor(files, directory, prefix, canSyncDirectory) {
    this.#files = files;
    this.#directory = directory;
    this.#prefix = prefix;
    this.#canSyncDirectory = canSyncDirectory;
  }

  /** Creates the directory if it is missing, but not its parent.
   * @param {string} path @param {{ chain: string, id: string }} key */
  static async open(path, key) {
    const [files, paths, system] = await Promise.all(["fs/promises", "path", "os"].map(builtin));
    const directory = paths.resolve(path.replace(/^~(?=\/)/, () => system.homedir()));
    // A restored swarm has another chain, and needs new signatures.
    const prefix = `${directory}/${key.chain}-${key.id}-`;
    const journal = new Journal(files, directory, prefix, system.platform() !== "win32");
    await journal.#guarded(async () => {
      // The journal of `agent run` is empty most of the time, so only its name identifies it.
      if (directory.endsWith(".pending")) throw new Error(`the suffix is reserved for agent run; ${sharingAdvice}`);
      // It holds answers that are not revealed yet.
      await ignoring("EEXIST", files.mkdir(directory, 0o700));
      const isDirectory = (await files.stat(directory)).isDirectory();
      if (!isDirectory) throw new Error(`it is a file, like the Python SDK's journal; ${sharingAdvice}`);
      for await (const { name } of await files.opendir(directory)) {
        if (foreignFiles.test(name)) throw new Error(`it has statements of agent run; ${sharingAdvice}`);
      }
      await journal.#syncDirectory(paths.dirname(directory));
    });
    return journal;
  }

  /** Returns the request of the answer, in round 0, or of the revision that was signed.
   * @param {string} question @param {number} round */
  async body(question, round) {
    const slot = round > 0 ? debateSlot("revisions", question, round) : answerSlot(question);
    return (await this.#guarded(() => this.#current(slot))).entry?.body;
  }

  /** @param {string} question @param {number} round */
  async hasVoted(question, round) {
    return (await this.#guarded(() => this.#current(debateSlot("votes", question, round)))).entry !== undefined;
  }

  /** Returns the first entry for a slot, once it is on disk.
   * @param {string} slot @param {string} operation @param {Fields} body @returns {Promise<Entry>} */
  claim(slot, operation, body) {
    return this.#guarded(async () => {
      const { path, entry } = await this.#current(slot);
      if (!entry) await this.#create(path, JSON.stringify({ operation, body }));
      // Also for another process's entry: that process may have died before it synced the name.
      await this.#syncDirectory(this.#directory);
      return entry ?? parse(await this.#files.readFile(path, "utf8"));
    });
  }

  /** Frees the slot of a statement that provably can never count.
   * @param {string} slot @param {string} operation */
  release(slot, operation) {
    return this.#guarded(async () => {
      const { path, entry } = await this.#current(slot);
      // The claim of the next generation syncs this name too.
      if (entry?.operation === operation) await this.#create(`${path}.malformed`, "");
    });
  }

  /** Deletes the expired entries, and the temporary files that crashes have left.
   * @param {AbortSignal} signal Ends it early. */
  sweep(signal) {
    return this.#guarded(async () => {
      for await (const { name } of await this.#files.opendir(this.#directory)) {
        if (signal.aborted) return;
        if (!ownFiles.test(name)) continue;
        const path = `${this.#directory}/${name}`;
        const status = await ignoring("ENOENT", this.#files.stat(path));
        if (status && status.mtimeMs < Date.now() - retentionMilliseconds) await this.#files.rm(path, { force: true });
      }
    });
  }

  /** Returns the first generation of a slot that was not released.
   * @param {string} slot @returns {Promise<{ path: string, entry?: Entry }>} */
  async #current(slot) {
    for (let generation = 0; ; generation++) {
      const path = `${this.#prefix}${slot}.${generation}`;
      if (await ignoring("ENOENT", this.#files.stat(`${path}.malformed`))) continue;
      const text = await ignoring("ENOENT", this.#files.readFile(path, "utf8"));
      return text === undefined ? { path } : { path, entry: parse(text) };
    }
  }

  /** Creates a file atomically, unless it exists.
   * @param {string} path @param {string} text */
  async #create(path, text) {
    const temporary = `${path}.${(await builtin("crypto")).randomUUID()}.tmp`;
    const file = await this.#files.open(temporary, "wx", 0o600);
    try {
      await file.writeFile(text);
      await file.sync();
      await ignoring("EEXIST", this.#files.link(temporary, path));
    } finally {
      await file.close();
      await this.#files.unlink(temporary);
    }
  }

  /** @param {string} path */
  async #syncDirectory(path) {
    if (!this.#canSyncDirectory) return;
    const directory = await this.#files.open(path, "r");
    await directory.sync().finally(() => directory.close());
  }

  /** Keeps a failure of the disk from being mistaken for an invalid answer.
   * @template T
   * @param {() => Promise<T>} action */
  async #guarded(action) {
    try {
      return await action();
    } catch (cause) {
      throw new SwarmOracleError("journal-failed", `cannot use the journal ${this.#directory}: ${cause}`, { cause });
    }
  }
}

/** A damaged entry throws, and so keeps its slot closed.
 * @param {string} text @returns {Entry} */
function parse(text) {
  const { operation, body } = JSON.parse(text);
  if (typeof operation !== "string" || !(body instanceof Object)) throw new Error("an entry is damaged");
  return { operation, body };
}

/** Returns undefined if a system call fails with an error code.
 * @param {string} code @param {Promise<any>} call */
function ignoring(code, call) {
  return call.catch((error) => {
    if (error.code !== code) throw error;
  });
}
