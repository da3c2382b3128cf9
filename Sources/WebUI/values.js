// @ts-check
// Typed values: their text, and the controls in which a person gives one.
import { field, h } from './dom.js'

/**
 * @typedef {{ $ref?: string, type?: string | string[], enum?: unknown[], const?: unknown, description?: string,
 *   anyOf?: Schema[], oneOf?: Schema[], allOf?: Schema[], items?: Schema, properties?: Record<string, Schema>,
 *   required?: string[] }} Schema
 */
/** @typedef {{ type?: string, choices: string[], unit?: string, schema?: Schema }} Form The fields of a question that define an answer. */
/** @typedef {Record<string, string>} Values The values of an HTML form, by field name. */
/**
 * @typedef {object} Input
 * @property {unknown} controls
 * @property {(values: Values) => unknown} read Returns undefined for a field that is left out.
 */

/** The digits that a JavaScript number always keeps. */
const exactDigits = 15

/**
 * Returns the text of a typed value.
 * @param {unknown} value
 * @param {string} [spelling] The same value as text, for a number that parsing may have rounded.
 */
export function valueText(value, spelling) {
  if (typeof value === 'string') return value
  if (typeof value === 'boolean') return value ? 'Yes' : 'No'
  const text = JSON.stringify(value)
  const isRounded = typeof value === 'number' && text.replace(/\D/g, '').length > exactDigits
  return isRounded && spelling ? spelling : text
}

/**
 * Shows a typed value; a structured one as indented JSON.
 * @param {unknown} value
 * @param {string} [spelling]
 */
export const shownValue = (value, spelling) => typeof value === 'object' && value !== null
  ? h('pre.json', JSON.stringify(value, null, 2)) : h('p.value', h('bdi', valueText(value, spelling)))

/**
 * Returns the controls for a value of a question. None has a default, so that no value is sent by accident.
 * @param {string} label
 * @param {Form} question
 * @param {number} lengthMax
 * @returns {Input}
 */
export function valueInput(label, { type, choices, unit, schema }, lengthMax) {
  if (schema) return schemaInput(schema, schema, [], true)
  const options = choices.length ? choices.map(choice => [choice, choice])
    : type === 'boolean' ? [['true', 'Yes'], ['false', 'No']] : null
  const control = options ? select('value', options, true)
    : h('input', { name: 'value', required: true, maxlength: lengthMax, placeholder: unit && `in ${unit}` })
  return { controls: field(label, control), read: ({ value }) => value }
}

/**
 * @param {string} name
 * @param {string[][]} options Pairs of a value and its label.
 * @param {boolean} required
 */
const select = (name, options, required) => h('select', { name, required },
  h('option', { value: '' }, required ? 'Choose…' : 'None'), options.map(([value, text]) => h('option', { value }, text)))

/**
 * Follows references, and separates `null` from the one other kind that a schema may allow.
 * @param {Schema} schema
 * @param {Schema} root
 * @returns {Schema & { isNullable: boolean }}
 */
function plain(schema, root) {
  const { $ref, anyOf, oneOf, allOf, ...own } = schema
  const keys = $ref?.split('/').slice(1).map(key => decodeURIComponent(key).replaceAll('~1', '/').replaceAll('~0', '~'))
  const target = keys?.reduce((/** @type {any} */ part, key) => part?.[key], root)
  const parts = (target ? [target] : anyOf ?? oneOf ?? allOf ?? []).map(part => plain(part, root))
  const types = [own.type ?? []].flat()
  const others = parts.filter(part => part.type !== 'null')
  const listed = 'const' in own ? [own.const] : own.enum ?? (others.every(part => part.enum) ? others.flatMap(part => part.enum) : [])
  return {
    ...others[0], ...own,
    type: types.find(type => type !== 'null') ?? types[0] ?? others[0]?.type,
    enum: listed.length ? listed : undefined,
    isNullable: types.includes('null') || parts.some(part => part.isNullable)
  }
}

/**
 * @param {Schema} given
 * @param {Schema} root
 * @param {string[]} path
 * @param {boolean} isRequired
 * @returns {Input}
 */
function schemaInput(given, root, path, isRequired) {
  const schema = plain(given, root)
  const needsValue = isRequired && !schema.isNullable
  // An object that may be absent is typed as JSON, since empty fields could not tell which is meant.
  if (schema.properties && needsValue) return objectInput(schema, root, path)
  const name = ['value', ...path.map(key => key.replace(/[%.]/g, escape))].join('.')
  const label = path.join('.') || 'Values'
  const members = schema.type === 'array' && schema.items && plain(schema.items, root).enum
  if (members) return setInput(name, label, members)
  const { control, parse } = leaf(name, schema, needsValue)
  const read = (/** @type {Values} */ values) => {
    if (values[name] === '' && !needsValue) return isRequired ? null : undefined
    try {
      return parse(values[name])
    } catch {
      throw new Error(`${label} must be JSON.`)
    }
  }
  return { controls: field(label, control, schema.description), read }
}

const escape = (/** @type {string} */ character) => `%${character.charCodeAt(0).toString(16)}`

/**
 * @param {Schema} schema
 * @param {Schema} root
 * @param {string[]} path
 * @returns {Input}
 */
function objectInput({ properties = {}, required = [] }, root, path) {
  const inputs = Object.entries(properties).map(([key, property]) =>
    ({ key, ...schemaInput(property, root, [...path, key], required.includes(key)) }))
  return {
    controls: inputs.flatMap(({ controls }) => controls),
    read: values => Object.fromEntries(inputs.map(({ key, read }) => [key, read(values)]))
  }
}

/**
 * @param {string} name
 * @param {string} label
 * @param {unknown[]} members
 * @returns {Input}
 */
const setInput = (name, label, members) => ({
  controls: h('fieldset', h('legend', label), members.map((member, index) =>
    h('label.check', h('input', { type: 'checkbox', name: `${name}.${index}` }), h('bdi', valueText(member))))),
  read: values => members.filter((_, index) => values[`${name}.${index}`])
})

/**
 * Returns the control for a value that is not made of fields, and the function that converts its text.
 * @param {string} name
 * @param {Schema} schema
 * @param {boolean} required
 * @returns {{ control: Element, parse: (text: string) => unknown }}
 */
function leaf(name, { type, enum: listed }, required) {
  const options = listed ?? (type === 'boolean' ? [true, false] : null)
  if (options) {
    return { control: select(name, options.map(option => [JSON.stringify(option), valueText(option)]), required), parse: JSON.parse }
  }
  if (type === 'integer' || type === 'number') {
    return { control: h('input', { name, required, type: 'number', step: type === 'integer' ? 1 : 'any' }), parse: Number }
  }
  if (type === 'string') return { control: h('textarea', { name, rows: 2 }), parse: String }
  return { control: h('textarea', { name, required, rows: 2, placeholder: type === 'array' ? 'A JSON list' : 'JSON' }), parse: JSON.parse }
}
