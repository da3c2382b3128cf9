// @ts-check
// Finds the drafts whose structured output or tool calls state a ground truth, as a node does.
//
// A reply is a list of calls. Structured output is one call without a name, and text has none. An omitted field equals
// null and an empty list, because a strict schema makes a model write out the fields that a data set omits.

import { parsedExactly, sortedJSON } from "./canonical.js";
import { decision, isEmpty, isObject, omittedLabels, selectedFields } from "./closed-fields.js";
import { isData, outputSchema, parametersOf, pointersOf } from "./draft-keys.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** The compared forms of one call. `label` tells the calls of one tool apart, if the selected fields do not.
 * `selection` has the fields at the pointers, if there are any. `verdict` has all fields but the explanations, and
 * `whole` also those that stand alone in their object. `hasEmptyField` is about the verdict as it was written.
 * @typedef {{tool: string, label: string, selection?: string, whole: string, verdict: string,
 *   hasEmptyField: boolean}} Part */

/** @param {any} data @returns {Fields[]} */
export function callsOfOutput(data) {
  return isData(data) ? [{ name: "", arguments: data }] : [];
}

/** Returns the indices of the right replies, the first of which is the winner. `stated` is the truth as a reply.
 * @param {string} truth @param {Fields[]} stated @param {Fields[][]} replies @param {Fields} prompt */
export function matches(truth, stated, replies, prompt) {
  const drafts = replies.map((calls) => partsOf(calls, prompt));
  for (const reading of stated[0]?.name ? [stated] : readingsOf(truth, replies, drafts, prompt)) {
    const expected = partsOf(reading, prompt);
    const isBareValue = sortedJSON(reading[0].arguments) !== sortedJSON(stated[0]?.arguments ?? null);
    const right = [...drafts.keys()].filter((index) => agree(expected, drafts[index], isBareValue));
    if (right.length > 0) return right;
  }
  return [];
}

/** Returns the calls for which a truth without a tool's name may stand, in the order of the drafts.
 * @param {string} truth @param {Fields[][]} replies @param {Part[][]} drafts @param {Fields} prompt
 * @returns {Fields[][]} */
function readingsOf(truth, replies, drafts, prompt) {
  const data = parsedExactly(truth);
  // Beside a reply in words, "Paris" is a short answer and not the argument of a search.
  const winnerCallsTool = Boolean(replies[0]?.[0]?.name);
  const selecting = toolsWithSelection(drafts.flat());
  return replies.flatMap(([call, ...others], index) => {
    if (!call) return [];
    if (isObject(data) || (Array.isArray(data) && Array.isArray(call.arguments))) {
      const names = call.name && isObject(data) ? Object.keys(data) : [];
      return names.every((name) => hasParameter(name, call, prompt)) ? [[{ ...call, arguments: data }]] : [];
    }
    const decided = decision(call.arguments, schemaOf(call.name, prompt), pointersOf(prompt));
    const fields = others.length === 0 && isObject(decided) ? Object.entries(decided) : [];
    const omitsCompared = selecting.includes(call.name) && !drafts[index][0].selection;
    if (fields.length !== 1 || omitsCompared || (call.name && !winnerCallsTool)) return [];
    const [[name, value]] = fields;
    return [[{ ...call, arguments: { [name]: valueLike(value, truth) } }]];
  });
}

/** @param {string} name @param {Fields} call @param {Fields} prompt */
function hasParameter(name, call, prompt) {
  const declared = parametersOf(call, prompt)?.properties;
  return [call.arguments, declared].some((names) => isObject(names) && Object.hasOwn(names, name));
}

/** A call with no field at the pointers has omitted them if the other side has one. If neither has, the calls are
 * compared whole, or a misspelled pointer would make every draft right.
 * @param {Part[]} truth @param {Part[]} draft @param {boolean} isBareValue */
function agree(truth, draft, isBareValue) {
  const tools = toolsWithSelection([...truth, ...draft]);
  const key = (/** @type {Part[]} */ parts, /** @type {"whole" | "verdict"} */ form) => parts
    .map((part) => [part.tool, part.label, part.selection ?? (tools.includes(part.tool) ? "{}" : part[form])])
    .map((texts) => JSON.stringify(texts)).sort().join();
  const expected = key(truth, "whole");
  const given = key(draft, "whole");
  // An explanation does not stand alone if the other side shows that an empty field was omitted.
  const mayOmitField = !isBareValue && draft.some((part) => part.hasEmptyField);
  return [given, key(draft, "verdict")].includes(expected) || (mayOmitField && key(truth, "verdict") === given);
}

/** @param {Part[]} parts */
function toolsWithSelection(parts) {
  return parts.filter(({ selection }) => selection).map(({ tool }) => tool);
}

/** @param {Fields[]} calls @param {Fields} prompt @returns {Part[]} */
function partsOf(calls, prompt) {
  const pointers = pointersOf(prompt);
  const textOf = (/** @type {any} */ data) => sortedJSON(withoutEmptyFields(data));
  return [...new Set(calls.map(({ name }) => name))].flatMap((tool) => {
    const schema = schemaOf(tool, prompt);
    const group = calls.filter(({ name }) => name === tool).map((call) => call.arguments);
    const labels = omittedLabels(group, schema, pointers);
    return group.map((data, index) => {
      const fields = selectionOf(data, schema, pointers);
      const selection = Object.keys(fields).length > 0 ? textOf(fields) : undefined;
      const whole = textOf(decision(data, schema, []));
      const written = decision(data, schema, [], "always");
      const verdict = textOf(written);
      const hasEmptyField = !selection && verdict !== sortedJSON(written);
      return { tool, label: labels?.[index] ?? "", selection, whole, verdict, hasEmptyField };
    });
  });
}

/** Returns the fields at the pointers, with null for those that only the schema has.
 * @param {any} data @param {any} schema @param {string[]} pointers @returns {Fields} */
function selectionOf(data, schema, pointers) {
  // A result lists a nested field under its pointer, and a truth may be copied from there.
  const paths = pointers.map((pointer) => pointer.slice(1)).filter((path) => /[/~]/.test(path));
  if (isObject(data) && paths.some((path) => Object.hasOwn(data, path))) return data;
  return selectedFields(data, schema, pointers, true);
}

/** @param {string} tool @param {Fields} prompt */
function schemaOf(tool, prompt) {
  return tool ? parametersOf({ name: tool }, prompt) : outputSchema(prompt);
}

/** Reads a text as a value of the same JSON type as another.
 * @param {any} other @param {string} text */
function valueLike(other, text) {
  const value = parsedExactly(typeof other === "boolean" ? text.toLowerCase() : text);
  return typeof other === "string" && typeof value !== "string" ? text : value;
}

/** @param {any} data @returns {any} */
function withoutEmptyFields(data) {
  if (Array.isArray(data)) return data.map(withoutEmptyFields);
  if (!isObject(data)) return data;
  const given = Object.entries(data).filter(([, value]) => !isEmpty(value));
  return Object.fromEntries(given.map(([name, value]) => [name, withoutEmptyFields(value)]));
}
