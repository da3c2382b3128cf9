// @ts-check
// The keys of a ground truth. Members may normalize their answers, so they are those of the drafts that state it.

import { parsedExactly, sortedJSON } from "./canonical.js";
import { decision, gradedDecision, withoutEmptyFields } from "./closed-fields.js";
import { callsIn, callsKey, isData, outputSchema, parametersOf, pointersOf } from "./draft-keys.js";
import { requestKind, requestKinds } from "./statements.js";

/** @typedef {import("./wire.js").Fields} Fields */

const aliasesMax = 64;

/** Returns each right key with its truth. The record keeps the first, which is the first draft's if that is right.
 * @param {string[]} truths @param {Fields} prompt @param {Fields[]} drafts @param {boolean} hasAliases
 * @returns {[string, string][]} */
export function acceptedKeys(truths, prompt, drafts, hasAliases) {
  /** @type {Map<string, string>} */
  const accepted = new Map();
  /** @type {Map<string, string>} */
  const spellings = new Map();
  for (const truth of truths) {
    const [key = truth, ...others] = truthKeys(truth, prompt, drafts);
    if (!accepted.has(key)) accepted.set(key, truth);
    for (const other of others) spellings.set(other, truth);
  }
  const aliases = hasAliases ? [...spellings].filter(([key]) => !accepted.has(key)) : [];
  const entries = [...accepted, ...aliases];
  const first = keyOf(drafts[0] ?? {});
  const ordered = [...entries.filter(([key]) => key === first), ...entries.filter(([key]) => key !== first)];
  return ordered.slice(0, 1 + aliasesMax);
}

/** Returns the distinct keys of the drafts that state a truth, in their order.
 * @param {string} truth @param {Fields} prompt @param {Fields[]} texts @returns {string[]} */
export function truthKeys(truth, prompt, texts) {
  const drafts = texts.filter((text) => typeof text.content === "string" || callsIn(text.toolCalls));
  const namesNoCall = ["[]", '{"tool_calls":[]}'].includes(sortedJSON(parsedExactly(truth)));
  if (namesNoCall && requestKind(prompt) === requestKinds.tools) {
    return [...new Set(drafts.filter((draft) => !callsIn(draft.toolCalls)).map(keyOf))];
  }
  const stating = statingDraft(truth, prompt, drafts);
  if (!stating) return [];
  const expected = compared(stating, prompt);
  const mayBeText = !stating.toolCalls;
  const right = drafts.filter((draft) => compared(draft, prompt) === expected || (mayBeText && isText(draft, truth)));
  return [...new Set(right.map(keyOf))];
}

/** A node gives a short text a value, and an SDK does not.
 * @param {Fields} draft @param {string} truth */
function isText(draft, truth) {
  return draft.content === truth && !("value" in draft) && !("toolCalls" in draft);
}

/** @param {Fields} draft @returns {string} */
function keyOf(draft) {
  return draft.comparedAs ?? draft.content;
}

/** @param {string} truth @param {Fields} prompt @param {Fields[]} drafts */
function statingDraft(truth, prompt, drafts) {
  const data = parsedExactly(truth);
  const toolCalls = requestKind(prompt) === requestKinds.tools && callsIn(data);
  if (toolCalls) return drafts.find((draft) => compared(draft, prompt) === compared({ toolCalls }, prompt));
  const named = drafts.find((draft) => draft.value === truth);
  return named ?? drafts.find((draft) => draft.content === truth || hasDecision(draft, truth, prompt));
}

/** Returns what makes two drafts the same answer.
 * @param {Fields} draft @param {Fields} prompt */
function compared(draft, prompt) {
  const calls = callsIn(draft.toolCalls);
  if (calls) return `calls ${callsKey(calls, prompt, gradedDecision)}`;
  const output = outputOf(draft, prompt);
  if (!output) return `key ${keyOf(draft)}`;
  return `output ${sortedJSON(gradedDecision(output, outputSchema(prompt), pointersOf(prompt)))}`;
}

/** Returns whether a truth is a draft's output or arguments, or the value of their only compared field.
 * @param {Fields} draft @param {string} truth @param {Fields} prompt */
function hasDecision(draft, truth, prompt) {
  const calls = callsIn(draft.toolCalls) ?? [];
  const output = calls.length === 1 ? calls[0].arguments : outputOf(draft, prompt);
  if (!isData(output) || calls.length > 1) return false;
  const schema = calls.length === 1 ? parametersOf(calls[0], prompt) : outputSchema(prompt);
  const decided = decision(output, schema, pointersOf(prompt));
  const data = parsedExactly(truth);
  if ((isData(data) && !Array.isArray(data)) || Array.isArray(decided)) {
    const graded = (/** @type {any} */ given) => sortedJSON(gradedDecision(given, schema, pointersOf(prompt)));
    return isData(data) && graded(data) === graded(output);
  }
  if (Object.keys(decided).length !== 1) return false;
  const [value] = Object.values(decided);
  if (typeof value === "boolean") return sortedJSON(value) === truth.toLowerCase();
  return value === truth || sortedJSON(withoutEmptyFields(value)) === sortedJSON(withoutEmptyFields(data));
}

/** Returns the JSON object or list in a draft's text, if any. A typed answer is compared as a whole.
 * @param {Fields} draft @param {Fields} prompt */
function outputOf(draft, prompt) {
  if (requestKind(prompt) === requestKinds.typed) return undefined;
  return [draft.content, draft.value].map(parsedExactly).find(isData);
}
