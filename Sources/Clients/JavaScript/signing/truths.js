// @ts-check
// The keys of a ground truth. Members may normalize their answers, so they are those of the drafts that state it.

import { sortedJSON } from "./canonical.js";
import { closedFields, decision } from "./closed-fields.js";
import { requestKind, requestKinds } from "./statements.js";

/** @typedef {import("./wire.js").Fields} Fields */

const aliasesMax = 64;
const stringOrNumber = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;
// Random, so that no string of a draft is taken for an integer.
const integerPrefix = `${Math.random()}#`;

/** Returns each right key with its truth. The record keeps the first, which is the first draft's if that is right.
 * @param {string[]} truths @param {Fields} prompt @param {Fields[]} drafts @returns {[string, string][]} */
export function acceptedKeys(truths, prompt, drafts) {
  /** @type {Map<string, string>} */
  const accepted = new Map();
  /** @type {Map<string, string>} */
  const spellings = new Map();
  for (const truth of truths) {
    const [key = truth, ...others] = truthKeys(truth, prompt, drafts);
    if (!accepted.has(key)) accepted.set(key, truth);
    for (const other of others) spellings.set(other, truth);
  }
  // Only a swarm that votes on fields is known to accept aliases.
  const aliases = prompt.swarm?.fieldVote ? [...spellings].filter(([key]) => !accepted.has(key)) : [];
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
  return [...new Set(drafts.filter((draft) => compared(draft, prompt) === expected).map(keyOf))];
}

/** Parses a JSON text, and returns anything else as it is. Integers that could be rounded become BigInts.
 * @param {any} value @returns {any} */
export function parsedExactly(value) {
  if (typeof value !== "string") return value;
  const isLarge = (/** @type {string} */ token) => /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
  const text = value.replace(stringOrNumber, (token) => (isLarge(token) ? `"${integerPrefix}${token}"` : token));
  try {
    return JSON.parse(text, (_, item) => {
      const isInteger = typeof item === "string" && item.startsWith(integerPrefix);
      return isInteger ? BigInt(item.slice(integerPrefix.length)) : item;
    });
  } catch {
    return value;
  }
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
  if (calls) return `calls ${decisions(calls, prompt)}`;
  const output = outputOf(draft, prompt);
  if (!output) return `key ${keyOf(draft)}`;
  return `output ${sortedJSON(decision(output, outputSchema(prompt), pointersOf(prompt)))}`;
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
    return isData(data) && sortedJSON(decision(data, schema, pointersOf(prompt))) === sortedJSON(decided);
  }
  if (Object.keys(decided).length !== 1) return false;
  const [value] = Object.values(decided);
  return value === truth || sortedJSON(value) === (typeof value === "boolean" ? truth.toLowerCase() : sortedJSON(data));
}

/** Returns the JSON object or list in a draft's text, if any. A typed answer is compared as a whole.
 * @param {Fields} draft @param {Fields} prompt */
function outputOf(draft, prompt) {
  if (requestKind(prompt) === requestKinds.typed) return undefined;
  return [draft.content, draft.value].map(parsedExactly).find(isData);
}

/** @param {any} value */
function isData(value) {
  return typeof value === "object" && value !== null;
}

/** @param {Fields} prompt */
function outputSchema(prompt) {
  return prompt.response_format?.json_schema?.schema;
}

/** @param {Fields} prompt @returns {string[]} */
function pointersOf(prompt) {
  return prompt.swarm?.compare ?? [];
}

/** @param {Fields} call @param {Fields} prompt */
function parametersOf(call, prompt) {
  const functions = Array.from(prompt.tools ?? [], (tool) => tool.function);
  return functions.find((offered) => offered?.name === call.name)?.parameters;
}

/** @param {Fields[]} toolCalls @param {Fields} prompt */
function decisions(toolCalls, prompt) {
  const pointers = pointersOf(prompt);
  const calls = toolCalls.map((call) => [call.name, decision(call.arguments, parametersOf(call, prompt), pointers)]);
  // Approving A and rejecting B differs from the reverse, even if only the verdicts are compared.
  const isLabelled = toolCalls.length > 1 && pointers.length > 0;
  return JSON.stringify([calls.map(sortedJSON).sort(), isLabelled && closedFields(prompt, { toolCalls })]);
}

/** Returns the calls in a draft's form or OpenAI's, unless it is other data.
 * @param {any} data @returns {Fields[] | undefined} */
function callsIn(data) {
  const calls = [data?.tool_calls ?? data].flat().map((item) => item?.function ?? item);
  const areCalls = calls.length > 0 && calls.every((call) => typeof call?.name === "string" && "arguments" in call);
  if (!areCalls) return undefined;
  // Some servers leave the arguments of a tool without parameters empty.
  return calls.map(({ name, arguments: given }) => ({ name, arguments: given === "" ? {} : parsedExactly(given) }));
}
