// @ts-check
// The enums and booleans of a draft, on which a panel votes first. Every SDK must spell them alike.

import { byBytes, sortedJSON } from "./canonical.js";

/** @typedef {import("./wire.js").Fields} Fields */

const nameMax = 64;
// A recursive schema can have defaults without end.
const defaultsDepthMax = 3;

/** Returns each enum and boolean as `path=value`. Those of a tool call start with the tool's name.
 * @param {Fields} prompt @param {Fields} draft @returns {string[]} */
export function closedFields(prompt, draft) {
  const pointers = prompt.swarm.compare ?? [];
  if (!draft.toolCalls) {
    return prompt.response_format ? fields(draft.content, prompt.response_format.json_schema?.schema, pointers) : [];
  }
  const schemas = new Map(Array.from(prompt.tools ?? [], (tool) => [tool.function?.name, tool.function?.parameters]));
  const calls = Array.from(draft.toolCalls, (call) =>
    fields(call.arguments || {}, schemas.get(call.name), pointers).map((field) => call.name + field));
  return calls.sort((left, right) => byBytes(left.join("\0"), right.join("\0"))).flat();
}

/** @param {any} given @param {any} schema @param {string[]} pointers @returns {string[]} */
function fields(given, schema, pointers) {
  const root = isObject(schema) ? schema : {};
  const data = withDefaults(parsed(given), [root], root);
  const isSelected = pointers.some((pointer) => at(data, pointer) !== undefined);
  const all = closedPart(isSelected ? data : withoutSteps(data), [root], root);
  const selected = pointers.map((pointer) => [pointer.slice(1), at(all, pointer)]);
  const closed = isSelected ? Object.fromEntries(selected.filter(([, value]) => value !== undefined)) : all;
  if (!isObject(closed)) return closed === null ? [] : leaves(closed, "");
  // If the majorities of the fields exclude each other, the schema's earlier field prevails.
  const names = new Set([...Object.keys(root.properties ?? {}), ...Object.keys(closed).sort(byBytes)]);
  return [...names].filter((name) => Object.hasOwn(closed, name)).flatMap((name) => leaves(closed[name], segment(name)));
}

/** @param {any} value */
function parsed(value) {
  try {
    return typeof value === "string" ? JSON.parse(value) : value;
  } catch {
    return null;
  }
}

/** A list is one leaf.
 * @param {any} value @param {string} path @returns {string[]} */
function leaves(value, path) {
  if (!isObject(value)) return [`${path}=${sortedJSON(value)}`];
  return Object.keys(value).sort(byBytes).flatMap((name) => leaves(value[name], path + segment(name)));
}

/** @param {string} name */
function segment(name) {
  return `/${[...name].slice(0, nameMax).join("")}`;
}

/** Drops the lists of steps that only explain an answer.
 * @param {any} value @returns {any} */
function withoutSteps(value) {
  if (Array.isArray(value)) return value.map(withoutSteps);
  if (!isObject(value)) return value;
  const hasAnswer = Object.keys(value).some((name) => words(name).at(-1) === "answer");
  const kept = Object.keys(value).filter((name) => {
    const isSteps = words(name).at(-1) === "steps" && Array.isArray(value[name]);
    return !isSteps || !(hasAnswer || words(name)[0] === "reasoning");
  });
  return kept.length > 0 ? Object.fromEntries(kept.map((name) => [name, withoutSteps(value[name])])) : value;
}

/** @param {string} name @returns {string[]} */
function words(name) {
  return name.replaceAll(/([a-z])([A-Z])/g, "$1 $2").toLowerCase().match(/\p{L}+/gu) ?? [];
}

/** @param {any} value @param {any[]} given @param {Fields} root @returns {any} */
function withDefaults(value, given, root, depth = 0) {
  const schemas = applicable(given, value, root);
  if (Array.isArray(value)) {
    return value.map((item, index) => withDefaults(item, itemSchemas(schemas, index), root, depth));
  }
  if (!isObject(value) || depth === defaultsDepthMax) return value;
  const rules = [...schemas].reverse().flatMap((schema) => Object.entries(schema.properties ?? {}));
  const defaults = rules.filter(([, rule]) => rule?.default !== undefined).map(([name, rule]) => [name, rule.default]);
  const members = Object.entries({ ...Object.fromEntries(defaults), ...value }).map(([name, item]) => {
    const itemDepth = Object.hasOwn(value, name) ? depth : depth + 1;
    return [name, withDefaults(item, fieldSchemas(schemas, name), root, itemDepth)];
  });
  return Object.fromEntries(members);
}

/** Returns the enums and booleans of a value in their places, or null if it has none.
 * @param {any} value @param {any[]} given @param {Fields} root @returns {any} */
function closedPart(value, given, root) {
  const schemas = applicable(given, value, root);
  if (Array.isArray(value)) {
    // The other items keep their positions, to which a pointer may refer.
    const items = value.map((item, index) => closedPart(item, itemSchemas(schemas, index), root));
    return items.some((item) => item !== null) ? items : null;
  }
  if (isObject(value)) {
    const parts = Object.keys(value).map((name) => [name, closedPart(value[name], fieldSchemas(schemas, name), root)]);
    const closed = parts.filter(([, part]) => part !== null);
    return closed.length > 0 ? Object.fromEntries(closed) : null;
  }
  const isClosed = typeof value === "boolean" || schemas.some((schema) => "enum" in schema || "const" in schema);
  return isClosed ? (value ?? null) : null;
}

/** Returns the schemas and those of their branches that fit the value, each once.
 * @param {any[]} schemas @param {any} value @param {Fields} root @returns {Fields[]} */
function applicable(schemas, value, root) {
  const found = new Set(schemas.filter(isObject));
  for (const schema of found) {
    const branches = ["allOf", "anyOf", "oneOf"].flatMap((keyword) => schema[keyword] ?? []);
    for (const branch of [referenced(schema, root), ...branches]) {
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
  return schemas.map((schema) => schema.prefixItems?.[index] ?? schema.items);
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
