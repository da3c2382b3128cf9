// @ts-check
// The enums and booleans of a draft, on which a panel votes first. Every SDK must spell them alike.

import { byBytes, sortedJSON } from "./canonical.js";

/** @typedef {import("./wire.js").Fields} Fields */
/** A value, and its enums and booleans in their places, or null if it has none.
 * @typedef {{data: any, closed: any}} Part */

// The fields that a draft's record has room for, beside its set of tools.
const votedMax = 8;
const nameMax = 64;
const labelMax = 200;
const labelValuesMax = 4;
const explanatoryWords = new Set([
  "reason", "reasons", "reasoning", "explanation", "explanations", "rationale", "justification",
  "thought", "thoughts", "thinking", "scratchpad",
]);
// A recursive schema can have defaults without end.
const defaultsDepthMax = 3;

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

/** A list is one field. Before it, each of its objects is an item, and so is each of several calls of a tool. */
class ClosedFields {
  /** @type {Map<string, "value" | "empty" | "item">} */
  #kinds = new Map();

  /** Empty fields, which are kept all or not at all, and items take only the room that values leave. */
  all() {
    const texts = [...this.#kinds.keys()];
    const items = texts.filter((text) => this.#kinds.get(text) === "item");
    const hasRoom = texts.length - items.length <= votedMax;
    const kept = texts.filter((text) => hasRoom || this.#kinds.get(text) !== "empty");
    const room = votedMax - (kept.length - items.length);
    const excess = new Set(items.slice(Math.max(room, 0)));
    return kept.filter((text) => !excess.has(text));
  }

  /** @param {Part} part @param {string} path */
  add({ data, closed }, path) {
    if (isObject(closed)) {
      for (const name of Object.keys(closed)) {
        this.add({ data: member(data, name), closed: closed[name] }, `${path}/${truncated(name, nameMax)}`);
      }
    } else if (closed !== null) {
      const items = Array.isArray(closed) ? closed.map((item, index) => ({ data: data[index], closed: item })) : [];
      this.#addItems(items, labelsOf(items) ?? [], path);
      this.#kinds.set(`${path}=${sortedJSON(closed)}`, isEmpty(closed) ? "empty" : "value");
    }
  }

  /** @param {Part[]} calls @param {string} tool */
  addCalls(calls, tool) {
    this.#addItems(calls, labelsOf(calls) ?? calls.map(() => ""), tool);
    const lists = calls.map((call) => {
      const fields = new ClosedFields();
      fields.add(call, tool);
      return { key: [...fields.#kinds.keys()].join("\0"), kinds: fields.#kinds };
    });
    for (const { kinds } of lists.sort((left, right) => byBytes(left.key, right.key))) {
      for (const [text, kind] of kinds) this.#kinds.set(text, kind);
    }
  }

  /** @param {Part[]} items @param {string[]} labels @param {string} path */
  #addItems(items, labels, path) {
    if (labels.length < 2) return;
    const texts = items.flatMap(({ closed }, index) =>
      isObject(closed) && Object.keys(closed).length > 0 ? [`${path}${labels[index]}=${sortedJSON(closed)}`] : []);
    for (const text of texts.sort(byBytes)) this.#kinds.set(text, "item");
  }
}

/** @param {any} given @param {any} schema @param {string[]} pointers @returns {Part} */
function partOf(given, schema, pointers) {
  const root = isObject(schema) ? schema : {};
  const data = withDefaults(parsed(given), [root], root);
  const chosen = selected(data, pointers);
  const closed = selected(closedPart(data, [root], root, false), pointers).filter(([, value]) => value !== null);
  if (chosen.length + closed.length > 0) {
    return { data: Object.fromEntries(chosen), closed: Object.fromEntries(closed) };
  }
  return { data, closed: closedPart(data, [root], root, true) };
}

/** @param {any} data @param {string[]} pointers @returns {any[][]} */
function selected(data, pointers) {
  return pointers.map((pointer) => [pointer.slice(1), at(data, pointer)]).filter(([, value]) => value !== undefined);
}

/** Returns the fewest leading values that tell objects apart, if there are any.
 * @param {Part[]} parts @returns {string[] | undefined} */
function labelsOf(parts) {
  const values = parts.map(identifyingValues);
  if (values.some((own) => own.length === 0)) return undefined;
  for (let count = 1; count <= labelValuesMax; count += 1) {
    const labels = values.map((own) => truncated(sortedJSON(own.slice(0, count)), labelMax));
    if (new Set(labels).size === labels.length) return labels;
  }
  return undefined;
}

/** Returns an object's strings and integers, without its enums and explanations.
 * @param {Part} part @returns {any[]} */
function identifyingValues({ data, closed }) {
  if (!isObject(data)) return [];
  const names = Object.keys(data).filter((name) => member(closed, name) === undefined && !isExplanatory(name));
  return names.map((name) => data[name]).filter((value) => typeof value === "string" || Number.isInteger(value));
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
  const rules = [...schemas].reverse().flatMap((schema) => Object.entries(schema.properties ?? {}));
  const defaults = rules.filter(([, rule]) => rule?.default !== undefined).map(([name, rule]) => [name, rule.default]);
  const filled = { ...Object.fromEntries(defaults), ...value };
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

/** @param {any} value */
function isEmpty(value) {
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
  return Number.isInteger(value) ? ["integer", "number"] : [typeof value];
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
function isObject(value) {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
