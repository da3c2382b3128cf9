// @ts-check
// The key of a ground truth. Members may normalize their answers, so it is that of a draft that states the truth.

import { sortedJSON } from "./canonical.js";
import { closedFields, decision } from "./closed-fields.js";

/** @typedef {import("./wire.js").Fields} Fields */

const stringOrNumber = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;

/** Returns the distinct keys of the drafts that state a truth, in their order, or else the truth itself.
 * @param {string} truth @param {Fields} prompt @param {Fields[]} drafts @returns {string[]} */
export function truthKeys(truth, prompt, drafts) {
  const named = drafts.filter((draft) => draft.value === truth);
  const stating = named.length > 0
    ? named
    : drafts.filter((draft) => draft.content === truth || hasDecision(draft, truth, prompt));
  if (stating.length === 0) return [truth];
  return [...new Set(stating.map((draft) => draft.comparedAs || draft.content || truth))];
}

/** Parses a JSON text, and returns anything else as it is. Integers that would be rounded become strings.
 * @param {any} value @returns {any} */
export function parsedExactly(value) {
  if (typeof value !== "string") return value;
  try {
    return JSON.parse(value.replace(stringOrNumber, (token) => (/^-?\d{16,}$/.test(token) ? `"#${token}"` : token)));
  } catch {
    return value;
  }
}

/** Returns whether a truth is JSON that equals a draft's output or tool calls in all compared fields.
 * @param {Fields} draft @param {string} truth @param {Fields} prompt */
function hasDecision(draft, truth, prompt) {
  const data = parsedExactly(truth);
  if (typeof data !== "object" || data === null) return false;
  const pointers = prompt.swarm?.compare ?? [];
  const calls = callsIn(draft.toolCalls);
  if (calls) {
    const stated = callsIn(data) ?? [{ ...calls[0], arguments: data }];
    return decisions(stated, prompt, pointers) === decisions(calls, prompt, pointers);
  }
  const schema = prompt.response_format?.json_schema?.schema;
  const output = parsedExactly(draft.content);
  return sortedJSON(decision(data, schema, pointers)) === sortedJSON(decision(output, schema, pointers));
}

/** @param {Fields[]} toolCalls @param {Fields} prompt @param {string[]} pointers */
function decisions(toolCalls, prompt, pointers) {
  const schemas = new Map(Array.from(prompt.tools ?? [], (tool) => [tool.function?.name, tool.function?.parameters]));
  const calls = toolCalls.map((call) => [call.name, decision(call.arguments, schemas.get(call.name), pointers)]);
  // Approving A and rejecting B differs from the reverse, even if only the verdicts are compared.
  const isLabelled = toolCalls.length > 1 && pointers.length > 0;
  return JSON.stringify([calls.map(sortedJSON).sort(), isLabelled && closedFields(prompt, { toolCalls })]);
}

/** Returns the calls in a draft's form or OpenAI's, unless it is other data.
 * @param {any} data @returns {Fields[] | undefined} */
function callsIn(data) {
  const calls = [data?.tool_calls ?? data].flat().map((item) => item?.function ?? item);
  const areCalls = calls.length > 0 && calls.every((call) => typeof call?.name === "string" && "arguments" in call);
  return areCalls ? calls.map((call) => ({ name: call.name, arguments: parsedExactly(call.arguments) })) : undefined;
}
