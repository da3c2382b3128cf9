// @ts-check
// The verification of a decision's receipt (docs/protocol/receipts.md). An invalid one throws.

import { blake, utf8 } from "./crypto.js";
import { listOf, provenState, rowValues, verify, verifyFields } from "./proofs.js";
import { Reader, canonical, uuid, write } from "./wire.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** @typedef {keyof typeof tables} Table */
/** @typedef {Record<string, string>} Row */

const format = "swarmoracle.decision/1";
const rowsMax = 1024;
const votesMax = 256;
const voteBytesMax = 4 << 20;
const wording = "answer_key value content reasoning";
// Each table's number, and its columns up to the last one that is read.
const tables = /** @type {const} */ ({
  agent: [1, "agent name description platform"],
  question: [2, "question asker text category deadline minimum_answers choices time"],
  answer: [3, `question agent ${wording}`],
  resolution: [4, "question resolver answer_key value time"],
  question_state: [33, "question phase round ends window winner margin settled"],
  decision: [56, "question answers_counted answers height time"],
  question_form: [64, "question type unit tolerance mode rounds reward recurring delegates"],
  debate_word: [68, `question round kind agent target answer_of ${wording}`],
  resolution_alias: [70, "question resolver aliases"],
  verdict: [149, "subject kind phase answer supporters electorate conclusive"],
  question_labels: [156, "question tags metadata"],
  resolution_correction: [158, "question resolver corrections"],
  question_rule: [164, "question rule votes_required schema"],
  resolution_details: [165, "question resolver reason content"],
  result: [170, "question decided supporters agent value fields round"],
  truth_value: [171, "question value"],
});
const lenient = ["integer", "decimal", "short", "free"];
// By type code. The two after the lenient ones are a pass and a failure.
const types = [
  null, "choice", "boolean", "integer", "decimal", "date", "short", "free", "exact", ...lenient, ...lenient,
  null, null, "structured", "boolean", "integer", "decimal", "structured",
];
const rules = ["weighted", "majority", "all", "atLeast"];
/** @type {Record<string, string>} */
const phases = { 3: "CONSENSUS", 4: "CLOSED", 5: "VERIFIED" };
const reservedKeys = new Map(
  [["100", "pass"], ["200", "pass"], ["300", "failure"]].map(([key, kind]) => [key.padStart(32, "0"), kind]),
);
// Unlike an agent's own "(erased)", the placeholder is not padded.
const erasedContent = "(erased)";
const delegatedMode = "3";
const revisionKind = 2;
// The point in 1.000 could be a thousands separator.
const plainNumber = /^-?(?![1-9]\d{0,2}\.\d{3}$)(0|[1-9]\d*)(\.\d+)?$/;
const plainDate = /^\d{4}-\d{2}-\d{2}$/;
const noAnswer = { value: null, text: null };

/** Returns the statement of a receipt, as `verify-proof --output json` prints it.
 * @param {Fields} receipt @param {import("./proofs.js").Genesis} genesis @returns {Promise<Fields>} */
export async function provenDecision(receipt, genesis) {
  verify(receipt.format === format, `the format is ${format}`);
  verifyFields(receipt, "format question proof");
  const { question, proof } = receipt;
  verify(uuid(question) === question, "the question's ID is canonical");
  verify(proof.chain === genesis.chain, "the receipt is of this genesis's chain");
  await provenState(proof, "rows", genesis);
  const rows = new Rows(proof, canonical(question));
  const statement = { question, ...new StatementReader(rows).statement() };
  verify(rows.rest.length === 0, "every row belongs to the receipt");
  return statement;
}

/** The rows of a receipt. They are consumed in the order of the format, so none can be left out. */
class Rows {
  #root;
  #question;

  /** @param {Fields} proof @param {string} question */
  constructor(proof, question) {
    this.rest = [...listOf(proof.rows)];
    verify(this.rest.length <= rowsMax, "the rows are within their limit");
    this.#root = proof.rowsRoot;
    this.#question = question;
  }

  /** Returns the columns of one of the question's rows by name, or null if it is absent.
   * @param {Table} table @param {(string | number)[]} key */
  take(table, ...key) {
    return this.takeByKey(table, this.#question, ...key);
  }

  /** @param {Table} table @param {(string | number)[]} key @returns {Row?} */
  takeByKey(table, ...key) {
    const [number, names] = tables[table];
    verify(this.rest[0]?.table === number, `the receipt has its row of ${table}`);
    const columns = key.map((part) => (typeof part === "number" ? { integer: String(part) } : { bytes: part }));
    const values = rowValues(this.rest.shift(), this.#root, number, columns);
    return values && Object.fromEntries(names.split(" ").map((name, index) => [name, values[index]]));
  }

  /** Returns the agent in the key of the next row; empty unless that is in the table.
   * @param {Table} table @returns {string} */
  nextAgent(table) {
    return this.rest[0]?.table === tables[table][0] ? this.rest[0].key[1].bytes : "";
  }
}

/** The procedure that selects a receipt's rows, and states them. */
class StatementReader {
  #rows;
  #state;
  #posting;
  #form;
  #code;
  #type;
  /** @type {string[]} */
  #respondents;
  /** @type {Map<string, Fields>} */
  #agents = new Map();

  /** @param {Rows} rows */
  constructor(rows) {
    const [state, posting] = [rows.take("question_state"), rows.take("question")];
    verify(state?.settled === "1" && posting, "the question is settled");
    this.#rows = rows;
    this.#state = state;
    this.#posting = posting;
    this.#form = rows.take("question_form");
    this.#code = Number(this.#form?.type ?? 0);
    verify(this.#code < types.length, "the question's type is known to this release");
    this.#type = types[this.#code];
    const admitted = this.#form?.mode === delegatedMode ? "" : this.#form?.delegates;
    this.#respondents = admitted?.match(/.{32}/g) ?? [];
  }

  statement() {
    const rows = this.#rows;
    const question = this.#question();
    const [decision, result, verdict] = [rows.take("decision"), rows.take("result"), rows.take("verdict")];
    const phase = phases[this.#state.phase];
    verify(phase, "the phase is known to this release");
    const total = decision && Number(decision.answers);
    // Without a result, a ground truth has replaced the phase that told.
    const phaseTells = phase === "VERIFIED" ? null : phase === "CONSENSUS";
    const ruleMet = result ? result.decided === "1" : phaseTells;
    const { votes, held } = this.#votes(total);
    const answer = ruleMet ? this.#agentsAnswer(result, held) : noAnswer;
    const groundTruth = phase === "VERIFIED" ? this.#groundTruth() : null;
    const conclusive = verdict && ["1", "3"].includes(verdict.conclusive);
    const agentsValue = conclusive === false ? null : answer.value;
    for (const agent of [...this.#agents.keys()].sort()) {
      const profile = rows.takeByKey("agent", agent);
      this.#agent(agent).name = profile && textOf(profile, "name");
    }
    return {
      ...question, votes, answersHeld: held.length, answers: total, debateRounds: Number(this.#state.round), phase,
      settledMilliseconds: decision && Number(decision.time), ruleMet, supporters: result && Number(result.supporters),
      fields: jsonOf(textOf(result, "fields")), agentsValue: answer.value, agentsText: answer.text, conclusive,
      groundTruth, value: groundTruth ? groundTruth.value : agentsValue,
    };
  }

  /** Returns the mention of an agent, which gets its name from the last rows.
   * @param {string} agent */
  #agent(agent) {
    const mention = this.#agents.get(agent) ?? { id: uuid(agent), name: null };
    this.#agents.set(agent, mention);
    return mention;
  }

  #question() {
    const posting = this.#posting;
    const [labels, terms] = [this.#rows.take("question_labels"), this.#rows.take("question_rule")];
    const rule = rules[Number(terms?.rule ?? 0)];
    verify(rule, "the rule is known to this release");
    return {
      text: textOf(posting, "text"), type: this.#type, unit: textOf(this.#form, "unit"),
      choices: linesOf(posting, "choices"), schema: jsonOf(textOf(terms, "schema")), tags: linesOf(labels, "tags"),
      metadata: jsonOf(textOf(labels, "metadata")), asker: this.#agent(posting.asker),
      askedMilliseconds: millisecondsOf(posting.time), rule,
      votesRequired: rule === "weighted" ? null : Number(terms?.votes_required),
      respondents: this.#respondents.map((agent) => this.#agent(agent)),
    };
  }

  /** Returns the votes until the receipt is full, and the rows of those that exist.
   * @param {number?} total */
  #votes(total) {
    const hasRespondents = this.#respondents.length > 0;
    const expected = hasRespondents ? this.#respondents.length : total;
    const limit = Math.min(expected ?? votesMax, votesMax);
    /** @type {Fields[]} */
    const votes = [];
    const held = [];
    let size = 0;
    let last = "";
    while (votes.length < limit && size < voteBytesMax) {
      const agent = hasRespondents ? this.#respondents[votes.length] : this.#rows.nextAgent("answer");
      if (expected === null && !agent) break;
      verify(agent > last, `the receipt has all ${limit} votes`);
      last = agent;
      const row = this.#rows.take("answer", agent);
      verify(row || hasRespondents, "a vote exists");
      votes.push(this.#vote(agent, row));
      if (!row) continue;
      held.push(row);
      size += new TextEncoder().encode(row.value + row.content + row.reasoning).length;
    }
    return { votes, held };
  }

  /** @param {string} agent @param {Row?} row @returns {Fields} */
  #vote(agent, row) {
    const [value, content, reasoning] = ["value", "content", "reasoning"].map((name) => textOf(row, name));
    const erased = row?.content === erasedContent;
    const hasReasoning = !erased && !["", "No reasons were given."].includes(reasoning);
    const kind = row ? reservedKeys.get(row.answer_key) ?? (value || content ? "value" : "unrevealed") : "none";
    const vote = {
      agent: this.#agent(agent), kind, ...noAnswer, content: null, reasoning: hasReasoning ? reasoning : null, erased,
    };
    if (!row || kind !== "value") return vote;
    const text = !value || this.#type === "structured" ? content : value;
    const hasContent = !erased && ![text, `The answer is ${value}.`].includes(content);
    return { ...vote, ...this.#answer(erased ? null : text, row.answer_key), content: hasContent ? content : null };
  }

  /** Returns a text with its value, where that needs no rule for parsing answers.
   * @param {string?} text @param {string} key @returns {Fields} */
  #answer(text, key) {
    switch (this.#type) {
      case "boolean": {
        const keyOf = (/** @type {string} */ word) => blake("answer.v1", write("u8", this.#code), utf8(word));
        return { value: [true, false].find((flag) => keyOf(flag ? "yes" : "no").startsWith(key)) ?? null, text };
      }
      case "integer":
      case "decimal":
        return { value: text && plainNumber.test(text) ? jsonOf(text) : null, text };
      case "date":
        return { value: text && plainDate.test(text) ? text : null, text };
      case "structured":
        return { value: jsonOf(text ?? ""), text };
      default:
        return { value: text, text };
    }
  }

  /** @param {Row?} result @param {Row[]} held @returns {Fields} */
  #agentsAnswer(result, held) {
    const unerased = (/** @type {string} */ key) =>
      held.find((one) => one.answer_key === key && one.content !== erasedContent);
    let row = result ? this.#representative(result, held) : unerased(this.#state.winner);
    if (row && this.#vote(row.agent, row).erased) row = unerased(row.answer_key) ?? row;
    const answer = row ? this.#vote(row.agent, row) : noAnswer;
    const decided = jsonOf(textOf(result, "value"));
    if (decided === null) return answer;
    return { ...answer, value: overlay(decided, answer.value, jsonOf(textOf(row, "value"))) };
  }

  /** Returns the answer or revision whose wording a result refers to.
   * @param {Row} result @param {Row[]} held */
  #representative({ agent, round }, held) {
    if (agent === null) return null;
    if (round !== "0") return this.#rows.take("debate_word", Number(round), revisionKind, agent, agent);
    return held.find((row) => row.agent === agent) ?? this.#rows.take("answer", agent);
  }

  /** @returns {Fields} */
  #groundTruth() {
    const rows = this.#rows;
    const resolver = rows.nextAgent("resolution");
    const row = resolver && rows.take("resolution", resolver);
    verify(row, "the receipt has its ground truth");
    const aliases = rows.take("resolution_alias", resolver);
    const corrections = rows.take("resolution_correction", resolver);
    const details = rows.take("resolution_details", resolver);
    const answer = this.#answer(textOf(details, "content") || textOf(row, "value"), row.answer_key);
    return {
      resolver: this.#agent(resolver), milliseconds: millisecondsOf(row.time),
      value: jsonOf(textOf(rows.take("truth_value"), "value")) ?? answer.value, text: answer.text,
      aliases: linesOf(aliases, "aliases"), reason: textOf(details, "reason") || null,
      corrections: this.#corrections(corrections?.corrections ?? "00"),
    };
  }

  /** @param {string} column */
  #corrections(column) {
    const reader = new Reader(column);
    return Array.from({ length: reader.read("var") }, () => {
      const [, resolver, replaced, time] = "var 16 text var 32 var var".split(" ").map((kind) => reader.read(kind));
      return { resolver: this.#agent(resolver), replaced, milliseconds: millisecondsOf(time) };
    });
  }
}

/** Returns a text without the spaces that pad it to its minimum length; empty if the row is absent.
 * @param {Row | null | undefined} row @param {string} name */
function textOf(row, name) {
  const text = row?.[name] ?? "";
  let end = text.length;
  while (text[end - 1] === " ") end--;
  return text.slice(0, end);
}

/** @param {Row?} row @param {string} name */
function linesOf(row, name) {
  return textOf(row, name).split("\n").filter(Boolean);
}

/** @param {string | number | bigint} stampTime */
function millisecondsOf(stampTime) {
  return Number(BigInt.asUintN(64, BigInt(stampTime)) >> 16n);
}

/** Returns null for a text that is empty or, as a faulty node may write, not JSON.
 * @param {string} text */
function jsonOf(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

/** Returns an answer with its `voted` fields replaced by the decided ones. One that these lack was voted out.
 * @param {unknown} decided @param {unknown} answer @param {unknown} voted @returns {unknown} */
function overlay(decided, answer, voted) {
  const [changes, given, own] = [decided, answer, voted].map(membersOf);
  if (!changes || !given) return decided;
  const members = new Map([...given].filter(([name]) => changes.has(name) || !own?.has(name)));
  for (const [name, value] of changes) members.set(name, overlay(value, given.get(name), own?.get(name)));
  return Object.fromEntries(members);
}

/** Returns the members of an object, or null for any other value.
 * @param {unknown} value */
function membersOf(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value) ? new Map(Object.entries(value)) : null;
}
