// @ts-check
// The loop of `serve` (docs/clients.md#workers), which swarmoracle.js loads on first use.

import { Job } from "./job.js";
import { backoff, firstPauseMilliseconds, log, persist, sleep } from "./retry.js";

/** @typedef {import("./job.js").Agent} Agent */
/** @typedef {import("../signing/journal.js").Journal} Journal */

const concurrencyMax = 100;
// The most items that a node lists, and leaves out.
const itemsMax = 100;
const exceptionsMax = 200;
// The number of jobs whose replies are kept in case a node lists them again.
const jobsMax = 1_024;
const pollMilliseconds = 20_000;
// Shorter, since a signing client then asks another node: this one may withhold work.
const signedPollMilliseconds = 5_000;
const leaseMilliseconds = 10_000;
// The time for which a worker waits for its lock when it starts, and for the release when it stops.
const lockMilliseconds = 2_000;
const sweepIntervalMilliseconds = 86_400_000;

/** One process's loop over the work that its agent owes. */
export class Worker {
  #client;
  #answer;
  #concurrency;
  #categories;
  #stop = new AbortController();
  /** By question and round, since a signing client cannot verify the ID of an item. The last run comes last.
   * @type {Map<string, Job>} */
  #jobs = new Map();
  /** @type {Set<Promise<void>>} */
  #running = new Set();
  #onSlotFreed = () => {};
  /** The first error that has stopped the worker.
   * @type {unknown} */
  #error;

  /** @param {import("../swarmoracle.js").SwarmOracle} client The worker closes it when it ends.
   * @param {import("../swarmoracle.js").AnswerFunction} answer
   * @param {import("../swarmoracle.js").ServeOptions} options */
  constructor(client, answer, { concurrency = 1, categories = [], ...others }) {
    if (typeof answer !== "function") throw new TypeError("serve expects (function, options)");
    const [unknown] = Object.keys(others);
    if (unknown) throw new TypeError(`serve has no option "${unknown}"`);
    if (!(Number.isInteger(concurrency) && concurrency >= 1 && concurrency <= concurrencyMax)) {
      throw new RangeError(`concurrency must be an integer from 1 to ${concurrencyMax}, not ${concurrency}`);
    }
    if (!Array.isArray(categories)) throw new TypeError("categories must be an array");
    this.#client = client;
    this.#answer = answer;
    this.#concurrency = concurrency;
    this.#categories = [...new Set(categories)].sort();
  }

  /** Takes no more work. `run` returns when the jobs in progress have ended. */
  stop() {
    this.#stop.abort();
    for (const job of this.#jobs.values()) job.stop();
  }

  /** Works until it is stopped, or an error is fatal.
   * @param {string} suffix Distinguishes this process from the agent's others.
   * @param {{ agent: string, journal: Journal }} [signer] */
  async run(suffix, signer) {
    const stopped = this.#stop.signal;
    const release = new AbortController();
    const sweeping = signer && this.#sweep(signer.journal);
    let sharing;
    try {
      const id = signer?.agent ?? (await this.#persist(() => this.#client.agents.me({ signal: stopped }))).id;
      const agent = { id, client: this.#client, answer: this.#answer, journal: signer?.journal };
      const lock = `workers/${id}/${this.#categories.join("+") || "all"}/${suffix}`;
      const attempted = new AbortController();
      sharing = this.#share(lock, () => attempted.abort(), release.signal);
      await sleep(lockMilliseconds, attempted.signal, stopped);
      while (!stopped.aborted) {
        if (this.#running.size < this.#concurrency) await this.#poll(agent, lock);
        else await new Promise((resolve) => (this.#onSlotFreed = () => resolve(undefined)));
      }
    } catch (error) {
      if (!stopped.aborted) this.#fail(error);
    }
    // The lock is released last: the other processes would repeat the calls in progress.
    await Promise.all([...this.#running, sweeping]);
    release.abort();
    const timer = setTimeout(() => this.#client.close(), lockMilliseconds);
    await sharing;
    clearTimeout(timer);
    this.#client.close();
    if (this.#error) throw this.#error;
  }

  /** @param {unknown} error */
  #fail(error) {
    this.#error ??= error;
    this.stop();
  }

  /** @template T
   * @param {() => Promise<T>} request */
  #persist(request) {
    return persist(request, "asking for work", this.#stop.signal);
  }

  /** @param {Agent} agent @param {string} lock */
  async #poll(agent, lock) {
    const stopped = this.#stop.signal;
    const sentAt = performance.now();
    const { work } = await this.#persist(() => this.#client.questions.work("me", {
      ...this.#query(agent.journal ? signedPollMilliseconds : pollMilliseconds),
      categories: this.#categories.length > 0 ? this.#categories : undefined,
      worker: lock,
      signal: stopped,
    }));
    if (stopped.aborted) return;
    let hasStarted = false;
    for (const item of work) hasStarted = this.#start(item, agent) || hasStarted;
    // A node that does not wait must not be asked in a busy loop.
    if (!hasStarted) await sleep(sentAt + firstPauseMilliseconds - performance.now(), stopped);
  }

  /** Asks for an item for each free slot, other than those that are running or resting.
   * @param {number} longestWait */
  #query(longestWait) {
    const now = performance.now();
    const jobs = [...this.#jobs.values()];
    const resting = jobs.filter((job) => !job.isRunning && now < job.resumesAt);
    const ids = [...jobs.filter((job) => job.isRunning), ...resting].map((job) => job.item.id);
    return {
      // Items that cannot be left out must not fill the page.
      limit: Math.min(this.#concurrency - this.#running.size + ids.slice(exceptionsMax).length, itemsMax),
      waitMilliseconds: Math.ceil(Math.min(longestWait, ...resting.map((job) => job.resumesAt - now))),
      except: ids.slice(0, exceptionsMax).join(",") || undefined,
    };
  }

  /** Returns whether it has started a job.
   * @param {import("../swarmoracle.js").WorkItem} item @param {Agent} agent */
  #start(item, agent) {
    const name = `${item.question.id} ${item.round}`;
    const job = this.#jobs.get(name) ?? new Job(agent, item);
    const hasSlot = this.#running.size < this.#concurrency;
    if (!hasSlot || job.isRunning || performance.now() < job.resumesAt) return false;
    const running = job.run(item).catch((error) => this.#fail(error)).finally(() => {
      this.#running.delete(running);
      this.#onSlotFreed();
    });
    this.#running.add(running);
    this.#jobs.delete(name);
    this.#jobs.set(name, job);
    for (const [oldest, { isRunning }] of this.#jobs) {
      if (this.#jobs.size <= jobsMax) break;
      if (!isRunning) this.#jobs.delete(oldest);
    }
    return true;
  }

  /** Holds the lock by which the nodes split the agent's work, whenever it can be had.
   * @param {string} name @param {() => void} onAttempted @param {AbortSignal} released */
  async #share(name, onAttempted, released) {
    const options = { ttlMilliseconds: leaseMilliseconds, waitMilliseconds: 0, signal: released };
    for (let failures = 1; !released.aborted; failures++) {
      try {
        await this.#client.locks.hold(name, async (lock) => {
          failures = 1;
          onAttempted();
          while (!released.aborted && !lock.lost) await sleep(leaseMilliseconds, released, lock.signal);
        }, options);
      } catch (error) {
        onAttempted();
        if (this.#stop.signal.aborted) return;
        if (failures === 1) log(`without its lock, this process may repeat the calls of others: ${error}`);
        await sleep(backoff(failures, error), released);
      }
    }
  }

  /** @param {Journal} journal */
  async #sweep(journal) {
    const stopped = this.#stop.signal;
    while (!stopped.aborted) {
      await journal.sweep(stopped).catch((error) => this.#fail(error));
      await sleep(sweepIntervalMilliseconds, stopped);
    }
  }
}
