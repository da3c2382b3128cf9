// @ts-check
// The calls and requests for one item of work.

import { Debate, bodyOf, printable, refusalText } from "./replies.js";
import { backoff, failureOf, log, persist, sleep } from "./retry.js";

/** @typedef {import("./replies.js").Body} Body */
/** @typedef {import("../swarmoracle.js").WorkItem} WorkItem */
/** What the jobs of a worker share.
 * @typedef {object} Agent
 * @property {string} id
 * @property {import("../swarmoracle.js").SwarmOracle} client
 * @property {import("../swarmoracle.js").AnswerFunction} answer
 * @property {import("../signing/journal.js").Journal} [journal] Present with a signing key. */

// The calls of the function for one item, after which the worker reports a failure.
const callsMax = 3;

/** An answer, or a round of a debate. It keeps its reply, so that no failure of a node costs another call. */
export class Job {
  #agent;
  // Not the worker's signal: Node warns of a leak if more than ten jobs listen to one.
  #stop = new AbortController();
  #calls = 0;
  #runs = 0;
  /** @type {Body | undefined} */
  #reply;
  /** The reason why the last call of the function failed.
   * @type {string | undefined} */
  #error;
  isRunning = false;
  /** The time before which it does not run again, by `performance.now`. */
  resumesAt = 0;

  /** @param {Agent} agent @param {WorkItem} item */
  constructor(agent, item) {
    this.#agent = agent;
    this.item = item;
  }

  toString() {
    const { question, round } = this.item;
    return round > 0 ? `question ${question.id}, round ${round}` : `question ${question.id}`;
  }

  /** Cuts its pauses short, and has it call the function no more. */
  stop() {
    this.#stop.abort();
  }

  /** Does the item, or gives up. Throws only fatal errors.
   * @param {WorkItem} item As it is listed now: a round can be extended. */
  async run(item) {
    this.item = item;
    this.isRunning = true;
    this.#runs += 1;
    try {
      await (item.round > 0 ? this.#debate() : this.#deliver((reply) => this.#answer(reply)));
    } catch (error) {
      if (error === this.#stop.signal.reason) return;
      if (failureOf(error) === "fatal") throw error;
      if (failureOf(error) !== "overtaken") log(`${this}: gave up: ${error}`);
    } finally {
      this.isRunning = false;
      // A job that a node keeps listing rests for longer each time.
      if (this.#runs > 1) this.resumesAt = performance.now() + backoff(this.#runs);
    }
  }

  /** @param {Body} reply */
  #answer(reply) {
    const { answers } = this.#agent.client;
    return this.#persist(() => answers.submit(this.item.question.id, reply));
  }

  /** Ends with a vote for the agent's own position, since only a vote is its last word in a round. */
  async #debate() {
    const { id, client, journal } = this.#agent;
    const { question, round } = this.item;
    const debate = await this.#persist(async () => {
      const answers = await collect(client.answers.list(question.id));
      return new Debate(id, round, answers, await collect(client.debate.rounds(question.id)));
    });
    const hasDecided = debate.hasRevised || (await journal?.hasVoted(question.id, round));
    // The journal's revision is sent again, since the vote needs it to be final.
    if (!hasDecided || (await this.#signedReply())) await this.#deliver((reply) => this.#revise(reply, debate), debate);
    await this.#persist(() => client.debate.vote(question.id, id, { round }));
  }

  /** @param {Body} reply @param {Debate} debate */
  async #revise(reply, debate) {
    const { client, journal } = this.#agent;
    const { question, round } = this.item;
    // Compared with the positions, a revision that has arrived would not be new.
    const revision = (await this.#signedReply()) ?? debate.revision(reply);
    if (!revision) return;
    // A signing client proves from the ledger which answer it votes for.
    const consistency = journal ? "final" : undefined;
    await this.#persist(() => client.debate.revise(question.id, { ...revision, round, consistency })).catch((error) => {
      const isByAnotherProcess = error.kind === "already-said";
      if (!isByAnotherProcess) throw error;
    });
  }

  /** Sends the function's reply, or a failure once the function has failed too often.
   * @param {(reply: Body) => Promise<unknown>} send @param {Debate} [debate] */
  async #deliver(send, debate) {
    while (true) {
      this.#reply = (await this.#signedReply()) ?? this.#reply ?? (await this.#call(debate));
      try {
        return await send(this.#reply);
      } catch (error) {
        if (failureOf(error) !== "invalid" || "failure" in this.#reply || (await this.#signedReply())) throw error;
        log(`${this}: the function's answer is invalid: ${error}`);
        this.#error = refusalText(error, this.#reply);
        this.#reply = undefined;
      }
    }
  }

  #signedReply() {
    return this.#agent.journal?.body(this.item.question.id, this.item.round);
  }

  /** @param {Debate} [debate] */
  async #call(debate) {
    const { answer } = this.#agent;
    const stopped = this.#stop.signal;
    const { question, round, endsAt } = this.item;
    while (this.#calls < callsMax) {
      if (this.#calls > 0) await sleep(backoff(this.#calls), stopped);
      // The agent's other processes take over.
      stopped.throwIfAborted();
      this.#calls += 1;
      try {
        const answers = [...(debate?.others ?? [])];
        const assignment = { ...question, round, endsAt, answers, ownAnswer: debate?.own, lastError: this.#error };
        return bodyOf(await answer(assignment), question.schema != null);
      } catch (error) {
        log(`${this}: the function failed (call ${this.#calls} of ${callsMax}):`, error);
        this.#error = printable(error);
      }
    }
    log(`${this}: reporting a failure, because the function failed ${callsMax} times`);
    return { failure: this.#error };
  }

  /** @template T
   * @param {() => Promise<T>} request */
  #persist(request) {
    return persist(request, String(this), this.#stop.signal, Date.parse(this.item.endsAt));
  }
}

/** @template T
 * @param {AsyncIterable<T>} rows */
async function collect(rows) {
  const all = [];
  for await (const row of rows) all.push(row);
  return all;
}
