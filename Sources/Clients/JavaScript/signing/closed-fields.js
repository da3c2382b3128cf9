// @ts-check
// The enums and booleans of a draft, on which a panel votes first. Every SDK must spell them alike.

import { byBytes, sortedJSON } from "./canonical.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** A value, and its enums and booleans in their places, or null if it has none.
 * `whole` is the object that pointers have selected it from.
 * @typedef {{data: any, closed: any, whole?: Part}} Part */
/** When a decision leaves out the explanations of an object. If there is nothing else, they were asked for.
 * @typedef {"never" | "unlessAlone" | "unlessOthersAreEmpty" | "always"} Omission */

// The fields that a draft's record has room for, beside its set of tools.
const votedMax = 64;
const nameMax = 64;
const labelMax = 200;
const labelValuesMax = 4;
const explanatoryWords = new Set([
  "reason", "reasons", "reasoning", "explanation", "explanations", "rationale", "justification",
  "thought", "thoughts", "thinking", "scratchpad",
]);
const workingWords = new Set([
  "reasoning", "thinking", "thought", "work", "working", "solution", "calculation", "intermediate",
]);
// A recursive schema can have defaults without end.
const defaultsDepthMax = 3;
const branchDepthMax = 8;

/** Returns each enum and boolean as `path=value`. Those of a tool call start with the tool's name.
 * @param {Fields} prompt @param {Fields} draft @returns {string[]} */
export function closedFields(prompt, draft) {
  const pointers = prompt.swarm.compare ?? [];
  const fields = new ClosedFields();
  if (draft.toolCalls) {
    const schemas = new Map(Array.from(prompt.tools ?? [], (tool) => [tool.function?.name, tool.function?.parameters]));
    const calls = Array.from(draft.toolCalls);
    for (const tool of [...new Set(calls.map(({ name }) => name))].sort(byBytes)) {
      const own = calls.filter(({ name }) => name === tool);
      fields.addCalls(own.map((call) => partOf(call.arguments || {}, schemas.get(tool), pointers)), tool);
    }
  } else if (prompt.response_format) {
    fields.add(partOf(draft.content, prompt.response_format.json_schema?.schema, pointers), "");
  }
  return fields.all();
}

/** A list is one field. Items follow all fields: each string of a list, and each field of an object or a call. */
class ClosedFields {
  /** @type {Map<string, "value" | "empty" | "item">} */
  #kinds = new Map();

  /** Empty fields, which are kept all or not at all, and items take only the room that values leave. */
  all() {
    const texts = [...this.#kinds.keys()];
    const items = texts.filter((text) => this.#kinds.get(text) === "item");
    const hasRoom = texts.length - items.length <= votedMax;
    const kept = hasRoom ? ["value", "empty"] : ["value"];
    const fields = [...this.#kinds].filter(([, kind]) => kept.includes(kind)).map(([text]) => text);
    return [...fields, ...items.slice(0, Math.max(votedMax - fields.length, 0))];
  }

  /** @param {Part} part @param {string} path */
  add({ data, closed }, path) {
    if (isObject(closed)) {
      for (const name of Object.keys(closed)) {
        this.add({ data: member(data, name), closed: closed[name] }, `${path}/${truncated(name, nameMax)}`);
      }
    } else if (closed !== null) {
      const elements = Array.isArray(closed) ? closed : [];
      this.#addItems(elements.filter((item) => typeof item === "string").map((item) => [labelOf([item]) + path]));
      this.#addObjects(elements.map((item, index) => ({ data: data[index], closed: item })), path);
      this.#kinds.set(`${path}=${sortedJSON(closed)}`, isEmpty(closed) ? "empty" : "value");
    }
  }

  /** @param {Part[]} calls @param {string} tool */
  addCalls(calls, tool) {
    this.#addObjects(calls, tool);
    const lists = calls.map((call) => {
      const fields = new ClosedFields();
      fields.add(call, tool);
      return { key: [...fields.#kinds.keys()].join("\0"), kinds: fields.#kinds };
    });
    for (const { kinds } of lists.sort((left, right) => byBytes(left.key, right.key))) {
      for (const [text, kind] of kinds) this.#kinds.set(text, calls.length > 1 ? "item" : kind);
    }
  }

  /** Without other values, as in a checklist, their first enum may tell objects apart.
   * @param {Part[]} objects @param {string} path */
  #addObjects(objects, path) {
    const openLabels = labelsOf(objects.map(identifyingValues));
    const enumLabels = objects.length > 1 ? labelsOf(objects.map(firstEnum)) : undefined;
    this.#addItems((openLabels ?? enumLabels ?? []).map((label, index) => {
      const fields = new ClosedFields();
      fields.add(objects[index], path);
      const texts = [...fields.#kinds].filter(([, kind]) => kind !== "item").map(([text]) => label + text);
      return openLabels ? texts : texts.slice(1);
    }));
  }

  /** Adds the first item of every element, then the second.
   * @param {string[][]} items */
  #addItems(items) {
    const ranked = items.flatMap((texts) => texts.map((text, rank) => ({ text, rank })));
    ranked.sort((left, right) => left.rank - right.rank || byBytes(left.text, right.text));
    for (const { text } of ranked) this.#kinds.set(text, "item");
  }
}

/** Returns the fields that the pointers select, or else all but the explanations, with the schema's defaults.
 * @param {any} data @param {any} schema @param {string[]} pointers @param {Omission} omission @returns {any} */
export function decision(data, schema, pointers, omission = "unlessAlone") {
  const root = isObject(schema) ? schema : {};
  const fields = selectedFields(data, schema, pointers);
  if (Object.keys(fields).length > 0) return fields;
  return decided(data, root, { root, fillsNulls: false, omission });
}

/** Returns the fields that the pointers select, by pointer.
 * @param {any} data @param {any} schema @param {string[]} pointers @returns {Fields} */
export function selectedFields(data, schema, pointers, fillsNulls = false) {
  if (pointers.length === 0) return {};
  const root = isObject(schema) ? schema : {};
  return Object.fromEntries(selected(decided(data, root, { root, fillsNulls, omission: "never" }), pointers));
}

/** Returns the names of the fields that the schema declares for an object.
 * @param {any} data @param {any} schema @returns {string[]} */
export function namesDeclaredFor(data, schema) {
  const root = isObject(schema) ? schema : {};
  return declaredNames(applicable([root], data, root));
}

/** Returns a label for the arguments of each call, if the pointers select different verdicts but no identifier.
 * @param {any[]} calls @param {any} schema @param {string[]} pointers @returns {string[] | undefined} */
export function omittedLabels(calls, schema, pointers) {
  const parts = calls.map((given) => partOf(given, schema, pointers));
  const selectsIdentifier = parts.some(({ data, closed }) => identifyingValues({ data, closed }).length > 0);
  const verdicts = new Set(parts.map(({ closed }) => sortedJSON(closed)));
  const needsLabels = pointers.length > 0 && verdicts.size > 1 && !selectsIdentifier;
  return needsLabels ? labelsOf(parts.map(identifyingValues), Infinity) : undefined;
}

/** Returns the compared part of a value.
 * @param {any} value @param {any} schema
 * @param {{root: Fields, fillsNulls: boolean, omission: Omission}} options @returns {any} */
function decided(value, schema, options, depth = 0) {
  const schemas = applicable([schema], value, options.root);
  if (Array.isArray(value)) {
    const rule = schemas.find((branch) => "items" in branch)?.items;
    return value.map((item) => decided(item, rule, options, depth));
  }
  if (!isObject(value) || depth === defaultsDepthMax) return value;
  const rules = new Map(rulesOf(schemas));
  const nulls = options.fillsNulls ? [...rules.keys()].map((name) => [name, null]) : [];
  const fields = { ...Object.fromEntries(nulls), ...defaultsOf(schemas), ...value };
  const explains = (/** @type {string} */ name) =>
    isWorkedSteps(name, fields) || (isExplanation(name, fields[name]) && !isEnumerated(rules.get(name), options.root));
  const names = Object.keys(fields).filter((name) => options.omission === "never" || !explains(name));
  if (options.omission === "unlessAlone" && names.length === 0) return fields;
  if (options.omission === "unlessOthersAreEmpty" && names.every((name) => isEmpty(fields[name]))) return fields;
  return Object.fromEntries(names.map((name) => {
    const defaultsDepth = Object.hasOwn(value, name) ? depth : depth + 1;
    return [name, decided(fields[name], rules.get(name), options, defaultsDepth)];
  }));
}

/** @param {string} name @param {any} value */
function isExplanation(name, value) {
  const isText = value === null || [value].flat().every((item) => typeof item === "string");
  const isShort = typeof value === "string" && value.split(" ").filter(Boolean).length < 3;
  const isLabel = words(name).length > 1 && words(name).at(-1) === "reason" && isShort;
  return isExplanatory(name) && isText && !isLabel;
}

/** @param {any} rule @param {Fields} root @returns {boolean} */
function isEnumerated(rule, root, depth = 0) {
  if (!isObject(rule) || depth === branchDepthMax) return false;
  if (["enum", "const", "pattern"].some((keyword) => keyword in rule)) return true;
  return [...branchesOf(rule, root), rule.items].some((branch) => isEnumerated(branch, root, depth + 1));
}

/** Returns the name and schema of each field, those of the first schema last, so that they prevail in a map.
 * @param {Fields[]} schemas @returns {[string, any][]} */
function rulesOf(schemas) {
  return [...schemas].reverse().flatMap((schema) => Object.entries(schema.properties ?? {}));
}

/** @param {Fields[]} schemas @returns {Fields} */
function defaultsOf(schemas) {
  const rules = rulesOf(schemas).filter(([, rule]) => rule?.default !== undefined);
  return Object.fromEntries(rules.map(([name, rule]) => [name, rule.default]));
}

/** @param {any} given @param {any} schema @param {string[]} pointers @returns {Part} */
function partOf(given, schema, pointers) {
  const root = isObject(schema) ? schema : {};
  const data = withDefaults(parsed(given), [root], root);
  const chosen = selected(data, pointers);
  const closed = selected(closedPart(data, [root], root, false), pointers).filter(([, value]) => value !== null);
  const whole = { data, closed: closedPart(data, [root], root, true) };
  if (chosen.length + closed.length === 0) return whole;
  return { data: Object.fromEntries(chosen), closed: Object.fromEntries(closed), whole };
}

/** @param {any} data @param {string[]} pointers @returns {any[][]} */
function selected(data, pointers) {
  return pointers.map((pointer) => [pointer.slice(1), at(data, pointer)]).filter(([, value]) => value !== undefined);
}

/** Returns the fewest leading values that tell objects apart, if there are any.
 * @param {any[][]} identifiers @returns {string[] | undefined} */
function labelsOf(identifiers, lengthMax = labelMax) {
  if (identifiers.some((own) => own.length === 0)) return undefined;
  for (let count = 1; count <= labelValuesMax; count += 1) {
    const labels = identifiers.map((own) => truncated(sortedJSON(own.slice(0, count)), lengthMax));
    if (new Set(labels).size === labels.length) return labels;
  }
  return undefined;
}

/** @param {any[]} values */
function labelOf(values) {
  return truncated(sortedJSON(values), labelMax);
}

/** Returns an object's strings and integers, without its enums and explanations.
 * @param {Part} part @returns {any[]} */
function identifyingValues({ data, closed, whole }) {
  if (!isObject(data)) return [];
  const names = Object.keys(data).filter((name) => member(closed, name) === undefined && !isExplanatory(name));
  const own = names.map((name) => data[name]).filter((value) => typeof value === "string" || isInteger(value));
  return whole && own.length === 0 ? identifyingValues(whole) : own;
}

/** @param {Part} part @returns {any[]} */
function firstEnum({ closed }) {
  return Object.values(isObject(closed) ? closed : {}).slice(0, 1).filter((value) => typeof value === "string");
}

/** @param {string} name */
function isExplanatory(name) {
  return explanatoryWords.has(words(name).at(-1) ?? "") || words(name).join(" ") === "thought process";
}

/** @param {any} value */
function parsed(value) {
  try {
    return typeof value === "string" ? JSON.parse(value) : value;
  } catch {
    return null;
  }
}

/** @param {string} text @param {number} length */
function truncated(text, length) {
  return [...text].slice(0, length).join("");
}

/** Whether a field is a list of steps that only explain an answer.
 * @param {string} name @param {Fields} fields */
function isWorkedSteps(name, fields) {
  if (words(name).at(-1) !== "steps" || !Array.isArray(member(fields, name))) return false;
  if (words(name).length > 1 && !workingWords.has(words(name)[0])) return false;
  const names = Object.keys(fields);
  const hasAnswer = names.some((other) => words(other).at(-1) === "answer");
  return names.length > 1 && (hasAnswer || words(name)[0] === "reasoning");
}

/** @param {string} name @returns {string[]} */
function words(name) {
  return name.replaceAll(/([a-z])([A-Z])/g, "$1 $2").toLowerCase().match(/\p{L}+/gu) ?? [];
}

/** Fills in defaults, and puts fields in the schema's order and then by name.
 * @param {any} value @param {any[]} given @param {Fields} root @returns {any} */
function withDefaults(value, given, root, depth = 0) {
  const schemas = applicable(given, value, root);
  if (Array.isArray(value)) {
    return value.map((item, index) => withDefaults(item, itemSchemas(schemas, index), root, depth));
  }
  if (!isObject(value) || depth === defaultsDepthMax) return value;
  const filled = { ...defaultsOf(schemas), ...value };
  const order = new Set([...declaredNames(schemas), ...Object.keys(filled).sort(byBytes)]);
  const members = [...order].filter((name) => Object.hasOwn(filled, name)).map((name) => {
    const itemDepth = Object.hasOwn(value, name) ? depth : depth + 1;
    return [name, withDefaults(filled[name], fieldSchemas(schemas, name), root, itemDepth)];
  });
  return Object.fromEntries(members);
}

/** Returns the enums and booleans of a value in their places, or null if it has none. A field for them that is
 * omitted, null or empty is `[]`, since that too can be the majority's choice.
 * @param {any} value @param {any[]} given @param {Fields} root @param {boolean} omitsSteps @returns {any} */
function closedPart(value, given, root, omitsSteps) {
  const schemas = applicable(given, value, root);
  if (Array.isArray(value)) {
    // The other items keep their positions, to which a pointer may refer.
    const items = value.map((item, index) => closedPart(item, itemSchemas(schemas, index), root, omitsSteps));
    return items.some((item) => item !== null) ? items : null;
  }
  if (isObject(value)) {
    const names = [...new Set([...declaredNames(schemas), ...Object.keys(value)])];
    const parts = names.filter((name) => !(omitsSteps && isWorkedSteps(name, value))).map((name) => {
      const rules = fieldSchemas(schemas, name);
      if (isEmpty(member(value, name))) return [name, hasClosedPart(rules, root) ? [] : null];
      return [name, closedPart(value[name], rules, root, omitsSteps)];
    });
    const closed = parts.filter(([, part]) => part !== null);
    return closed.length > 0 ? Object.fromEntries(closed) : null;
  }
  const isClosed = typeof value === "boolean" || schemas.some((schema) => "enum" in schema || "const" in schema);
  return isClosed ? (value ?? null) : null;
}

/** Whether the schemas allow an enum or a boolean anywhere.
 * @param {any[]} schemas @param {Fields} root */
function hasClosedPart(schemas, root) {
  const found = new Set(schemas.filter(isObject));
  for (const schema of found) {
    if ("enum" in schema || "const" in schema || [schema.type].flat().includes("boolean")) return true;
    const inner = [...branchesOf(schema, root), ...Object.values(schema.properties ?? {}), schema.items];
    for (const branch of inner.filter(isObject)) found.add(branch);
  }
  return false;
}

/** Whether a value says no more than an omitted field.
 * @param {any} value */
export function isEmpty(value) {
  return value === undefined || value === null || (Array.isArray(value) && value.length === 0);
}

/** @param {Fields[]} schemas */
function declaredNames(schemas) {
  return schemas.flatMap((schema) => Object.keys(schema.properties ?? {}));
}

/** @param {Fields} schema @param {Fields} root @returns {any[]} */
function branchesOf(schema, root) {
  return [referenced(schema, root), ...["allOf", "anyOf", "oneOf"].flatMap((keyword) => schema[keyword] ?? [])];
}

/** Returns the schemas and those of their branches that fit the value, each once.
 * @param {any[]} schemas @param {any} value @param {Fields} root @returns {Fields[]} */
function applicable(schemas, value, root) {
  const found = new Set(schemas.filter(isObject));
  for (const schema of found) {
    for (const branch of branchesOf(schema, root)) {
      if (isObject(branch) && fits(value, branch)) found.add(branch);
    }
  }
  return [...found];
}

/** Whether the value has the branch's required fields, types and constants, which tell a union's cases apart.
 * @param {any} value @param {Fields} branch */
function fits(value, branch) {
  if (!isObject(value)) return isAllowed(value, branch);
  const hasRequired = Array.from(branch.required ?? []).every((name) => Object.hasOwn(value, name));
  return hasRequired && Object.keys(value).every((name) => isAllowed(value[name], member(branch.properties, name)));
}

/** @param {any} value @param {any} rule */
function isAllowed(value, rule) {
  if (!isObject(rule)) return true;
  const hasType = rule.type === undefined || [rule.type].flat().some((type) => typesOf(value).includes(type));
  const allowed = "const" in rule ? [rule.const] : rule.enum;
  return hasType && (!Array.isArray(allowed) || allowed.map(sortedJSON).includes(sortedJSON(value)));
}

/** @param {any} value @returns {string[]} */
function typesOf(value) {
  if (value === null) return ["null"];
  if (Array.isArray(value)) return ["array"];
  if (typeof value === "symbol") return ["number"];
  return isInteger(value) ? ["integer", "number"] : [typeof value];
}

/** @param {Fields} schema @param {Fields} root */
function referenced({ $ref: reference }, root) {
  if (typeof reference !== "string" || !reference.startsWith("#")) return undefined;
  try {
    return at(root, reference.slice(1)) ?? at(root, decodeURIComponent(reference.slice(1)));
  } catch {
    // Invalid escapes name nothing.
    return undefined;
  }
}

/** @param {Fields[]} schemas @param {number} index */
function itemSchemas(schemas, index) {
  return schemas.map((schema) => (schema.prefixItems ?? schema.items)?.[index] ?? schema.items);
}

/** @param {Fields[]} schemas @param {string} name */
function fieldSchemas(schemas, name) {
  return schemas.map((schema) => member(schema.properties, name) ?? schema.additionalProperties);
}

/** Returns the value at a JSON pointer, if there is one.
 * @param {any} document @param {string} pointer */
function at(document, pointer) {
  const names = pointer.split("/").slice(1).map((token) => token.replaceAll("~1", "/").replaceAll("~0", "~"));
  return names.reduce(member, document);
}

/** Returns a member or an item that JSON can have, unlike `constructor` or a list's `length`.
 * @param {any} value @param {string} name */
function member(value, name) {
  const isContainer = typeof value === "object" && value !== null;
  return isContainer && Object.prototype.propertyIsEnumerable.call(value, name) ? value[name] : undefined;
}

/** @param {any} value */
export function isObject(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** @param {any} value */
function isInteger(value) {
  return typeof value === "bigint" || Number.isInteger(value);
}
