// @ts-check
// The keys of structured output and tool calls. They are spelled as a node spells them, so that all members agree.

import { byBytes, parsedExactly, sortedJSON } from "./canonical.js";
import { decision, omittedLabels, selectedFields } from "./closed-fields.js";
import { utf8 } from "./crypto.js";

/** @typedef {import("./wire.js").Fields} Fields */

const fieldsBytesMax = 16 << 10;
const fieldsDepthMax = 32;
const escapedSurrogate = /(?<!\\)(?:\\\\)*\\ud[89a-f]/;

/** Returns a draft's key, its compared fields and the pointers that it lacks; none unless it is JSON data.
 * @param {Fields} prompt @param {Fields} draft @returns {Fields} */
export function comparedFields(prompt, draft) {
  const pointers = pointersOf(prompt);
  // As they are stored, without undefined values and with dates as strings.
  const calls = callsIn(parsedExactly(JSON.stringify(draft.toolCalls))) ?? [];
  const isOutput = !("toolCalls" in draft) && !("value" in draft) && prompt.response_format;
  const parts = isOutput
    ? [{ data: parsedExactly(draft.content), schema: outputSchema(prompt) }]
    : calls.map((call) => ({ data: call.arguments, schema: parametersOf(call, prompt) }));
  if (parts.length === 0 || !parts.every(({ data }) => isData(data))) return {};
  const decided = decision(parts[0].data, parts[0].schema, pointers);
  const key = isOutput ? sortedJSON(decided) : callsKey(calls, prompt);
  if (escapedSurrogate.test(key)) return {};
  const names = parts.flatMap(({ data, schema }) => Object.keys(selectedFields(data, schema, pointers)));
  const unmatched = pointers.filter((pointer) => !names.includes(pointer.slice(1)));
  return {
    comparedAs: key,
    ...(parts.length === 1 && canBeListed(decided) && { fields: JSON.parse(sortedJSON(decided)) }),
    ...(unmatched.length > 0 && { unmatched }),
  };
}

/** Returns a key that keeps a text which imitates a tool call from agreeing with it; none for any other draft.
 * @param {Fields} draft @returns {Fields} */
export function imitationKey(draft) {
  const key = String(draft.comparedAs ?? draft.content);
  return key.endsWith("})") ? { comparedAs: `text ${key}` } : {};
}

/** Returns the key of tool calls, in any order.
 * @param {Fields[]} calls @param {Fields} prompt */
function callsKey(calls, prompt) {
  const pointers = pointersOf(prompt);
  const keys = [...new Set(calls.map(({ name }) => name))].flatMap((tool) => {
    const schema = parametersOf({ name: tool }, prompt);
    const group = calls.filter(({ name }) => name === tool).map((call) => call.arguments);
    const labels = omittedLabels(group, schema, pointers);
    const decisions = group.map((data) => sortedJSON(decision(data, schema, pointers)));
    return decisions.map((text, index) => `${labels?.[index] ?? ""}${tool}(${text})`);
  });
  return keys.sort(byBytes).join(" ");
}

/** Returns the calls in a draft's form or OpenAI's, unless it is other data.
 * @param {any} data @returns {Fields[] | undefined} */
export function callsIn(data) {
  const calls = [data?.tool_calls ?? data].flat().map((item) => item?.function ?? item);
  const areCalls = calls.length > 0 && calls.every((call) => typeof call?.name === "string" && "arguments" in call);
  if (!areCalls) return undefined;
  // Some servers leave the arguments of a tool without parameters empty.
  const read = (/** @type {any} */ given) => (given === "" || given === null ? {} : parsedExactly(given));
  return calls.map(({ name, arguments: given }) => ({ name, arguments: read(given) }));
}

/** @param {any} value */
export function isData(value) {
  return typeof value === "object" && value !== null;
}

/** @param {Fields} prompt */
export function outputSchema(prompt) {
  return prompt.response_format?.json_schema?.schema;
}

/** @param {Fields} prompt @returns {string[]} */
export function pointersOf(prompt) {
  return prompt.swarm?.compare ?? [];
}

/** @param {Fields} call @param {Fields} prompt */
export function parametersOf(call, prompt) {
  const functions = Array.from(prompt.tools ?? [], (tool) => tool.function);
  return functions.find((offered) => offered?.name === call.name)?.parameters;
}

/** A stored text cannot hold a number that JSON.parse rounds.
 * @param {any} decided */
function canBeListed(decided) {
  const text = sortedJSON(decided);
  const isSmall = utf8(text).length / 2 <= fieldsBytesMax && depthOf(decided) <= fieldsDepthMax;
  return !Array.isArray(decided) && isSmall && sortedJSON(JSON.parse(text)) === text;
}

/** @param {any} value @returns {number} */
function depthOf(value) {
  return isData(value) ? 1 + Object.values(value).reduce((depth, item) => Math.max(depth, depthOf(item)), 0) : 0;
}
