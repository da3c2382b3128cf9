// The interface, read from its own description.
import { copyable, empty, field, h, redraw, table } from './dom.js'
import { capital } from './swarm.js'
import { ask } from './wire.js'

export const title = 'API'
export const rooms = () => []

let description
/** The description, which is the same as long as the node runs. */
export const load = async () => description ??= await ask('/openapi-3.1.json')

let wanted = ''
let entered

export function draw({ paths, components: { schemas } }, id) {
  if (id !== entered) requestAnimationFrame(() => enter(id))
  entered = id
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({ path, method: method.toUpperCase(), ...operation })))
  const fits = text => text.toLowerCase().includes(wanted.toLowerCase())
  const chosen = routes.filter(({ method, path, summary, operationId }) => fits(`${method} ${path} ${summary} ${operationId}`))
  const parts = Map.groupBy(chosen, ({ path }) => path.split('/')[path.startsWith('/v1/') ? 2 : 1])
  return [
    h('section', h('h2', 'HTTP API'),
      h('p', 'Every node serves this API. Writes require a bearer token.'),
      copyable(`curl -s ${location.origin}/v1/questions`),
      field('Search endpoints and schemas', h('input', { type: 'search', value: wanted, oninput: event => {
        wanted = event.currentTarget.value
        redraw()
      } }))),
    !chosen.length && empty('No matching endpoints', 'Try part of a path, such as answers.'),
    [...parts].map(([part, routes]) => h('section.entries', { key: part }, h('h3', capital(part)),
      routes.map(route => entry(route.operationId, [h('b', route.method), ' ', h('code', route.path), h('span', route.summary)],
        () => details(route))))),
    h('section.entries', { key: 'shapes' }, h('h3', 'Schemas'), Object.entries(schemas).filter(([name]) => fits(name))
      .map(([name, schema]) => entry(name, [h('code', name)], () => members(name, schema))))
  ]
}

/** What is open, so that the rest need not be drawn. */
const opened = new Set()

/** Opens what the address names. */
function enter(id) {
  const target = document.getElementById(`docs-${id}`)
  if (!target) return
  target.open = true
  target.scrollIntoView()
}

function entry(name, summary, content) {
  return h('details.entry', {
    key: name, id: `docs-${name}`, ontoggle: event => {
      if (event.currentTarget.open === opened.has(name)) return
      if (!opened.delete(name)) opened.add(name)
      redraw()
    }
  }, h('summary', summary), opened.has(name) && content())
}

function details({ path, method, parameters, requestBody, responses }) {
  const body = requestBody?.content['application/json'].schema
  const [status, answer] = Object.entries(responses)[0]
  const refusals = Object.entries(responses).filter(([code]) => code >= 400)
  return h('div',
    parameters.length > 0 && table(`Parameters of ${method} ${path}`, [
      ['Parameter', parameter => h('code', parameter.name)], ['In', parameter => parameter.in, 'wide'],
      ['Type', parameter => type(parameter.schema)],
      ['Description', parameter => [parameter.description, parameter.required && ' Required.'], 'prose']
    ], parameters),
    body && h('p', 'Request body (JSON): ', type(body)),
    h('p', `Response ${status}: `, Object.entries(answer.content ?? {}).map(([media, { schema }]) =>
      media === 'application/json' ? type(schema) : h('code', media))),
    refusals.length > 0 && h('ul.refusals', refusals.map(([code, { description: meaning, $ref }]) =>
      h('li', h('b', code), ` ${meaning ?? description.components.responses[$ref.split('/').pop()].description}`))))
}

const members = (name, { properties, required = [], ...schema }) => properties
  ? table(`Fields of ${name}`, [
    ['Field', ([member]) => h('code', member)], ['Type', ([, value]) => type(value)],
    ['Description', ([member, value]) => [value.description, !required.includes(member) && ' Optional.'], 'prose']
  ], Object.entries(properties))
  : h('p', type(schema))

/** What a value is, in words; objects with a name lead to it. */
function type(schema) {
  const { $ref, anyOf, items, format, contentEncoding, pattern } = schema
  const name = $ref?.split('/').pop()
  if (name) return h('a', { href: `#docs/${name}` }, name)
  if (anyOf) return anyOf.flatMap((one, place) => [place > 0 && ' or ', type(one)])
  if (schema.enum) return schema.enum.join(', ')
  if (items) return ['array of ', type(items)]
  if (format || contentEncoding) return format ?? contentEncoding
  if (pattern?.includes('0-9a-f')) return 'hexadecimal'
  return schema.type ?? 'any JSON'
}
