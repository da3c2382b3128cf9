// @ts-check
// Finds the drafts whose structured output or tool calls state a ground truth, as a node does.
//
// A reply is a list of calls. Structured output is one call without a name, and text has none. An omitted field equals
// null and an empty list, because a strict schema makes a model write out the fields that a data set omits.

import { parsedExactly, sortedJSON } from "./canonical.js";
import { decision, isEmpty, isObject, namesDeclaredFor, omittedLabels, selectedFields } from "./closed-fields.js";
import { isData, outputSchema, parametersOf, pointersOf } from "./draft-keys.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** The compared forms of one call. `label` tells the calls of one tool apart, if the selected fields do not.
 * `selection` has the fields at the pointers, if there are any, and `whole` all fields under each rule for
 * explanations. `hasEmptyField` is whether a field other than an explanation is written out as empty.
 * @typedef {{tool: string, label: string, selection?: string, whole: Fields, hasEmptyField: boolean}} Part */
/** @typedef {import("./closed-fields.js").Omission} Omission */

/** @type {Omission[]} */
const omissions = ["unlessAlone", "unlessOthersAreEmpty", "always"];

/** @param {any} data @returns {Fields[]} */
export function callsOfOutput(data) {
  return isData(data) ? [{ name: "", arguments: data }] : [];
}

/** Returns the indices of the right replies, the first of which is the winner. `stated` is the truth as a reply.
 * @param {string} truth @param {Fields[]} stated @param {Fields[][]} replies @param {Fields} prompt */
export function matches(truth, stated, replies, prompt) {
  const drafts = replies.map((calls) => partsOf(calls, prompt));
  const data = stated[0]?.arguments ?? parsedExactly(truth);
  const readings = stated[0]?.name ? [stated] : readingsOf(truth, data, replies, drafts, prompt);
  const found = readings.flatMap((reading) => {
    const expected = partsOf(reading, prompt);
    const right = [...drafts.keys()].filter((index) => agree(expected, drafts[index]));
    return right.map((index) => ({ tool: reading[0].name, index }));
  });
  // Calls of different tools are different answers, even with the same arguments.
  return [...new Set(found.filter(({ tool }) => tool === found[0].tool).map(({ index }) => index))];
}

/** Returns the calls for which a truth without a tool's name may stand, in the order of the drafts.
 * @param {string} truth @param {any} data @param {Fields[][]} replies @param {Part[][]} drafts @param {Fields} prompt
 * @returns {Fields[][]} */
function readingsOf(truth, data, replies, drafts, prompt) {
  // Beside a reply in words, "Paris" is a short answer and not the argument of a search.
  const winnerCallsTool = Boolean(replies[0]?.[0]?.name);
  const selecting = toolsWithSelection(drafts.flat());
  const fields = replies.map((calls) => onlyField(calls, prompt));
  const literals = literalsOf(data, fields.map((field) => field?.[1]));
  const readings = replies.flatMap(([call], index) => {
    if (!call) return [];
    const isWhole = mayBeArguments(data, call, prompt);
    const stated = isWhole ? [data] : [];
    const field = fields[index];
    const omitsCompared = selecting.includes(call.name) && !drafts[index][0].selection;
    if (field && !omitsCompared && (winnerCallsTool || !call.name)) {
      const [name, value] = field;
      if (!isWhole || mayAlsoBeValue(data, name, call, prompt)) stated.push({ [name]: valueLike(value, truth) });
      stated.push(...literals.map((literal) => ({ [name]: literal })));
    }
    return stated.map((given) => [{ ...call, arguments: given }]);
  });
  // A data set may have further fields, which do not matter if others are compared.
  if (replies.some(([call]) => call && mayBeArguments(data, call, prompt))) return readings;
  const winning = replies[0]?.[0];
  const hasCompared = winning && selectionOf(data, schemaOf(winning.name, prompt), pointersOf(prompt), false);
  return hasCompared ? [...readings, [{ ...winning, arguments: data }]] : readings;
}

/** Returns the compared field of a single call, if it has just one.
 * @param {Fields[]} calls @param {Fields} prompt @returns {[string, any] | undefined} */
function onlyField(calls, prompt) {
  if (calls.length !== 1) return undefined;
  const decided = compared(calls[0].arguments, schemaOf(calls[0].name, prompt), pointersOf(prompt));
  const fields = isObject(decided) ? Object.entries(decided) : [];
  return fields.length === 1 ? fields[0] : undefined;
}

/** Returns what a truth stands for whatever the type of a draft's value: null, or a boolean that a data set has
 * written as 0 or 1 if no draft has a number.
 * @param {any} data @param {any[]} values @returns {(boolean | null)[]} */
function literalsOf(data, values) {
  if (data === null) return [null];
  const types = values.map((value) => typeof value);
  const hasNumber = types.some((type) => ["number", "bigint", "symbol"].includes(type));
  const meansBoolean = types.includes("boolean") && !hasNumber;
  return meansBoolean && (data === 0 || data === 1) ? [data === 1] : [];
}

/** Returns whether data can be all the arguments of a call like this one.
 * @param {any} data @param {Fields} call @param {Fields} prompt */
function mayBeArguments(data, call, prompt) {
  if (!isObject(data)) return Array.isArray(data) && Array.isArray(call.arguments);
  if (!hasUnknownField(data, call, prompt)) return true;
  if (call.name) return false;
  const pointers = pointersOf(prompt);
  return pointers.length === 0 || Boolean(selectionOf(data, schemaOf(call.name, prompt), pointers, false));
}

/** A field that the schema does not declare may be a wrapper that the model has made up.
 * @param {any} data @param {string} name @param {Fields} call @param {Fields} prompt */
function mayAlsoBeValue(data, name, call, prompt) {
  const isDeclared = namesDeclaredFor(call.arguments, schemaOf(call.name, prompt)).includes(name);
  return isDeclared && isObject(data) && hasUnknownField(data, call, prompt);
}

/** @param {Fields} data @param {Fields} call @param {Fields} prompt */
function hasUnknownField(data, call, prompt) {
  const given = isObject(call.arguments) ? Object.keys(call.arguments) : [];
  const known = new Set([...given, ...namesDeclaredFor(call.arguments, schemaOf(call.name, prompt))]);
  return Object.keys(data).some((name) => !known.has(name));
}

/** @param {any} data @param {any} schema @param {string[]} pointers @returns {any} */
function compared(data, schema, pointers) {
  const given = selectionOf(data, schema, pointers, false);
  return given ?? selectionOf(data, schema, pointers, true) ?? decision(data, schema, []);
}

/** A call with no field at the pointers has omitted them if the other side has one. If neither has, the calls are
 * compared whole, or a misspelled pointer would make every draft right.
 * @param {Part[]} truth @param {Part[]} draft */
function agree(truth, draft) {
  const tools = toolsWithSelection([...truth, ...draft]);
  const key = (/** @type {Part[]} */ parts, /** @type {Omission} */ rule) => parts
    .map(({ tool, label, selection, whole }) => [tool, label, selection ?? (tools.includes(tool) ? "{}" : whole[rule])])
    .map((texts) => JSON.stringify(texts)).sort().join();
  // The truth decides whether explanations count: they do where it has nothing else.
  const omission = truth.some((part) => part.hasEmptyField) ? "always" : "unlessOthersAreEmpty";
  return [key(draft, "unlessAlone"), key(draft, omission)].includes(key(truth, "unlessAlone"));
}

/** @param {Part[]} parts */
function toolsWithSelection(parts) {
  return parts.filter(({ selection }) => selection).map(({ tool }) => tool);
}

/** @param {Fields[]} calls @param {Fields} prompt @returns {Part[]} */
function partsOf(calls, prompt) {
  const pointers = pointersOf(prompt);
  // A node compares strings by Unicode canonical equivalence.
  const textOf = (/** @type {any} */ data) => sortedJSON(withoutEmptyFields(data)).normalize();
  return [...new Set(calls.map(({ name }) => name))].flatMap((tool) => {
    const schema = schemaOf(tool, prompt);
    const group = calls.filter(({ name }) => name === tool).map((call) => call.arguments);
    const labels = omittedLabels(group, schema, pointers);
    return group.map((data, index) => {
      const fields = selectionOf(data, schema, pointers, true);
      const whole = Object.fromEntries(omissions.map((rule) => [rule, textOf(decision(data, schema, [], rule))]));
      const hasEmptyField = !fields && whole.always !== sortedJSON(decision(data, schema, [], "always")).normalize();
      return { tool, label: labels?.[index] ?? "", selection: fields && textOf(fields), whole, hasEmptyField };
    });
  });
}

/** Returns the fields at the pointers, if there are any. `fillsNulls` adds those that only the schema has.
 * @param {any} data @param {any} schema @param {string[]} pointers @param {boolean} fillsNulls
 * @returns {Fields | undefined} */
function selectionOf(data, schema, pointers, fillsNulls) {
  // A result lists a nested field under its pointer, and a truth may be copied from there.
  const paths = pointers.map((pointer) => pointer.slice(1)).filter((path) => /[/~]/.test(path));
  if (isObject(data) && paths.some((path) => Object.hasOwn(data, path))) return data;
  const fields = selectedFields(data, schema, pointers, fillsNulls);
  return Object.keys(fields).length > 0 ? fields : undefined;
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
