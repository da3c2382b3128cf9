// @ts-check
// The key-value store: browse by prefix, create, edit and delete.
import { bytes, choice, confirmed, decoded, heading, openForm, Pager, pathSegment } from './controls.js'
import { button, empty, field, h, table } from './dom.js'
import { signInTo } from './sign.js'
import { ask, me } from './wire.js'

/** @typedef {{ key: string, value?: string, valueBase64?: string, version: number, lease?: number }} Entry */
/** @typedef {{ folder: string }} Folder */

export const title = 'Keys'
export const rooms = () => []
export const pollMilliseconds = 3000

const pager = new Pager()
let pagedPrefix = ''

/** @param {string} key */
const path = key => `/v1/kv/${pathSegment(key)}`
/** @param {string} prefix */
const address = prefix => `#keys/${encodeURIComponent(prefix)}`

/** @param {string} id */
export async function load(id) {
  if (!me.token) return null
  const prefix = decoded(id)
  if (prefix !== pagedPrefix) pager.cursors = []
  pagedPrefix = prefix
  return await ask(`/v1/kv?limit=100&prefix=${encodeURIComponent(prefix)}${pager.parameter('after')}`)
}

/**
 * Collapses the keys that have another slash after the prefix into folders.
 * @param {Entry[]} entries
 * @param {string} prefix
 */
function collapse(entries, prefix) {
  /** @type {Map<string, Entry | Folder>} */
  const rows = new Map()
  for (const entry of entries) {
    const folder = entry.key.slice(0, entry.key.indexOf('/', prefix.length) + 1)
    rows.set(folder || entry.key, folder ? { folder } : entry)
  }
  return [...rows.values()]
}

/**
 * @param {{ entries: Entry[], more: boolean } | null} data
 * @param {string} id
 */
export function draw(data, id) {
  const description = 'The linearizable key-value store, replicated by Raft.'
  if (!data) return h('section', heading(title, description), signInTo('browse and edit keys'))
  const prefix = decoded(id)
  const rows = collapse(data.entries, prefix)
  const last = rows.at(-1)
  // The highest code point sorts after the remaining keys of a folder.
  const next = data.more && last && ('folder' in last ? `${last.folder}\u{10ffff}` : last.key)
  const start = prefix.lastIndexOf('/') + 1
  /** @type {(cell: (entry: Entry) => unknown) => (row: Entry | Folder) => unknown} */
  const ofKey = cell => row => 'folder' in row ? null : cell(row)
  return h('section', heading(title, description, button('New key', () => create(prefix), { class: 'main' })),
    h('div.toolbar', breadcrumbs(prefix), prefixBox(prefix)),
    rows.length ? table('Keys', [
      ['Key', (/** @type {Entry | Folder} */ row) => 'folder' in row
        ? h('a', { href: address(row.folder) }, h('code', { dir: 'auto' }, row.folder.slice(start)))
        : h('code', { dir: 'auto' }, row.key.slice(start) || row.key), 'text'],
      ['Value', ofKey(preview), 'text full'],
      ['Version', ofKey(entry => entry.version), 'number'],
      ['Lease', ofKey(entry => entry.lease ?? '–'), 'number'],
      ['Actions', ofKey(actions), 'actions']
    ], rows) : empty(prefix ? 'No keys with this prefix' : 'No keys yet', 'Create one with New key.'),
    pager.draw(next))
}

/** @param {string} prefix */
function breadcrumbs(prefix) {
  const names = prefix.match(/[^/]*\/|[^/]+/g) ?? []
  return h('nav.crumbs', { 'aria-label': 'Prefix' }, h('a', { href: '#keys' }, 'All keys'), names.map((name, index) =>
    h('a', { href: address(names.slice(0, index + 1).join('')) }, h('code', { dir: 'auto' }, name))))
}

/** @param {string} prefix */
const prefixBox = prefix => h('input.search', {
  key: prefix, type: 'search', value: prefix, placeholder: 'Go to a prefix', 'aria-label': 'Go to a prefix',
  spellcheck: 'false', autocapitalize: 'off', enterkeyhint: 'go',
  onkeydown: (/** @type {{ key: string, target: HTMLInputElement }} */ event) => {
    if (event.key === 'Enter') location.hash = address(event.target.value)
  }
})

/** @param {Entry} entry */
function preview({ value, valueBase64 }) {
  if (value !== undefined) return h('code.clamp', { dir: 'auto' }, value.slice(0, 300))
  return h('small', valueBase64 === undefined ? 'Owned by another agent' : `Binary, ${bytes(atob(valueBase64).length)}`)
}

/** @param {Entry} entry */
const actions = entry => [
  (entry.value ?? entry.valueBase64) !== undefined
    && button('Edit', () => edit(entry), { 'aria-label': `Edit ${entry.key}` }),
  confirmed('Delete', entry.key, 'The key is deleted on every node. This cannot be undone.',
    () => ask(`${path(entry.key)}?ifVersion=${entry.version}`, { method: 'DELETE' }))
]

/** @type {(value: string, encoding: string) => unknown[]} */
const valueFields = (value, encoding) => [
  field('Value', h('textarea.mono', { name: 'value', rows: 8, spellcheck: 'false' }, value)),
  choice('Encoding', 'encoding', { value: 'Text', valueBase64: 'Base64' }, encoding)
]

/** @param {string} prefix */
const create = prefix => openForm({ title: 'New key', label: 'Create' },
  ({ key, value, encoding }) => ask(path(key), { method: 'PUT', body: { [encoding]: value, ifVersion: 0 } }),
  field('Key', h('input.mono', { name: 'key', value: prefix, required: true, spellcheck: 'false' })),
  valueFields('', 'value'))

/** @param {Entry} entry */
function edit({ key, value = '', valueBase64, version, lease }) {
  // A text area would drop carriage returns.
  const encoded = valueBase64 ?? (value.includes('\r')
    && btoa(Array.from(new TextEncoder().encode(value), byte => String.fromCharCode(byte)).join('')))
  openForm({ title: ['Edit ', h('bdi', key)], label: 'Save' },
    values => ask(path(key), { method: 'PUT', body: { [values.encoding]: values.value, ifVersion: version, lease } }),
    encoded ? valueFields(encoded, 'valueBase64') : valueFields(value, 'value'),
    h('p.note', `Saving fails if the key has changed since version ${version}.`))
}
