// @ts-check
// Controls that several views share: dialogs, search boxes, paging and names.
import { button, field, form, h, reload, say, show } from './dom.js'
import { agentName, isAmbiguous, short } from './swarm.js'
import { ask } from './wire.js'

/** @typedef {Record<string, string>} Values The values of a form, by field name. */

let dialogs = 0

/**
 * Opens a modal form, which closes when `act` succeeds and otherwise shows the error.
 * @param {{ title: unknown, label: string, isDangerous?: boolean }} options
 * @param {(values: Values, key: string) => Promise<unknown>} act
 * @param {...unknown} fields
 */
export function openForm({ title, label, isDangerous }, act, ...fields) {
  const dialog = /** @type {HTMLDialogElement} */ (document.getElementById('modal'))
  const name = `dialog-${++dialogs}`
  /** @type {(values: Values, key: string) => Promise<void>} */
  const submit = async (values, key) => {
    await act(values, key)
    say(`${label}: done`)
    if (name === `dialog-${dialogs}`) dialog.close()
  }
  // The fields stay in place, so that they keep their input and focus; only the button row is redrawn.
  const make = () => {
    const element = form(name, label, submit)
    element.lastChild.firstChild.classList.toggle('danger', !!isDangerous)
    element.lastChild.firstChild.after(button('Cancel', () => dialog.close(), { autofocus: isDangerous }))
    return element
  }
  const element = make()
  const actions = element.lastChild
  element.prepend(...h('div', fields).childNodes)
  if (element.querySelector('input')) actions.querySelector('[autofocus]')?.removeAttribute('autofocus')
  const update = () => show(actions, [...make().lastChild.childNodes])
  dialog.replaceChildren(h('h2', { id: 'modal-title' }, title), element)
  document.addEventListener('redraw', update)
  dialog.addEventListener('close', () => document.removeEventListener('redraw', update), { once: true })
  dialog.showModal()
}

/**
 * A button for an action that cannot be undone; it asks for confirmation first.
 * @param {string} label
 * @param {string} subject
 * @param {string} consequence
 * @param {(values: Values, key: string) => Promise<unknown>} act
 * @param {...unknown} fields
 */
export const confirmed = (label, subject, consequence, act, ...fields) =>
  button(label, () => openForm({ title: [`${label} `, h('bdi', subject), '?'], label, isDangerous: true }, act,
    h('p', consequence), fields), { class: 'risky', 'aria-label': `${label} ${subject}` })

/**
 * A button that downloads a receipt.
 * @param {string} path
 * @param {string} id
 * @param {string} contents A sentence about what the file holds.
 */
export function receiptButton(path, id, contents) {
  const download = async () => {
    const href = URL.createObjectURL(await ask(path, { raw: true }))
    Object.assign(document.createElement('a'), { href, download: `receipt-${id}.json` }).click()
    setTimeout(() => URL.revokeObjectURL(href), 60000)
  }
  return button('Receipt', () => openForm({ title: 'Download the receipt', label: 'Download' }, download,
    h('p', contents, ' Check it offline with ', h('code', 'swarmoracle verify-proof'), '.')))
}

/** @type {ReturnType<typeof setTimeout> | undefined} */
let typing

/**
 * A search box that keeps its text, and searches on Enter or after a pause in typing.
 * @param {string} label
 * @param {string} value
 * @param {(text: string) => void} search
 */
export function searchBox(label, value, search) {
  /** @type {(input: HTMLInputElement, delay: number) => void} */
  const schedule = (input, delay) => {
    clearTimeout(typing)
    typing = setTimeout(() => input.isConnected && search(input.value), delay)
  }
  return h('input.search', {
    key: label, type: 'search', value, dir: 'auto', maxlength: 200, placeholder: label, 'aria-label': label,
    oninput: (/** @type {{ target: HTMLInputElement }} */ event) => schedule(event.target, 250),
    onkeydown: (/** @type {{ key: string, target: HTMLInputElement }} */ event) => {
      if (event.key === 'Enter') schedule(event.target, 0)
    }
  })
}

/** The position in a paginated list. */
export class Pager {
  /** @type {string[]} */
  cursors = []

  /**
   * Returns the query parameter that selects the current page.
   * @param {string} name
   */
  parameter(name) {
    const cursor = this.cursors.at(-1)
    return cursor === undefined ? '' : `&${name}=${encodeURIComponent(cursor)}`
  }

  /** @param {string[]} cursors */
  turnTo(cursors) {
    this.cursors = cursors
    reload()
  }

  /** @param {string | number | false | undefined} next The cursor of the next page, if there is one. */
  draw(next) {
    const { cursors } = this
    return (cursors.length > 0 || !!next) && h('div.act',
      cursors.length > 0 && button('Previous', () => this.turnTo(cursors.slice(0, -1)), { key: 'previous' }),
      !!next && button('Next', () => this.turnTo([...new Set([...cursors, `${next}`])]), { key: 'next' }))
  }
}

/**
 * The title of a view or section, with a description and its buttons.
 * @param {string} title
 * @param {unknown} description
 * @param {...unknown} actions
 */
export const heading = (title, description, ...actions) =>
  h('div.heading', h('h2', title), description && h('p.note', description), h('div.act', actions))

/**
 * A link to an agent, with its short id if another agent has the same name.
 * @param {string} id
 */
export const agentLink = id => h('span.agent',
  h('a', { href: `#agents/${id}`, dir: 'auto', title: `${agentName(id)} (${id})` }, agentName(id)),
  isAmbiguous(id) && h('code.id', short(id)))

/**
 * A labelled drop-down list.
 * @param {string} label
 * @param {string} name
 * @param {Record<string, string>} options The labels, by value.
 * @param {string} [chosen]
 */
export const choice = (label, name, options, chosen) => field(label, h('select', { name },
  Object.entries(options).map(([value, text]) => h('option', { value, selected: value === chosen }, text))))

/**
 * Encodes the name of a key or lock for a URL path. Browsers resolve `.` and `..` even when they are encoded.
 * @param {string} name
 */
export function pathSegment(name) {
  if (name === '.' || name === '..') throw new Error(`A browser cannot send the name "${name}". Use the command line.`)
  return encodeURIComponent(name)
}

/**
 * Decodes a part of the page's address, which may have been typed without escapes.
 * @param {string} text
 */
export function decoded(text) {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}

/**
 * Lists the fields of a question's metadata.
 * @param {Record<string, unknown> | undefined} metadata
 */
export const metadataList = metadata => metadata && h('p.meta.metadata', Object.entries(metadata).map(([name, value]) =>
  h('span', h('bdi', name), ': ', h('code', { dir: 'auto' }, typeof value === 'string' ? value : JSON.stringify(value)))))

/**
 * Splits a comma-separated list.
 * @param {string} text
 */
export const commaSeparated = text => text.split(',').map(item => item.trim()).filter(Boolean)

/** @param {number} count */
export function bytes(count) {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, count)) / 3))
  return `${(count / 1000 ** power).toFixed(power ? 1 : 0)} ${['B', 'kB', 'MB', 'GB', 'TB'][power]}`
}
