// Elements made from descriptions, and the least change that makes the page look like them.
// What people and programs wrote becomes text, never markup.

const drawn = new Set(['svg', 'path', 'rect', 'line', 'text', 'g', 'circle'])
const isShown = part => part != null && part !== false && part !== ''

/** Makes an element: `h('p.note', { title: 'x' }, 'text', child)`. */
export function h(tag, ...rest) {
  const [name, ...classes] = tag.split('.')
  const node = drawn.has(name)
    ? document.createElementNS('http://www.w3.org/2000/svg', name)
    : document.createElement(name)
  if (classes.length) node.setAttribute('class', classes.join(' '))
  const settings = rest[0]?.constructor === Object ? rest.shift() : {}
  for (const [key, value] of Object.entries(settings)) {
    if (value == null || value === false) continue
    if (key === 'key') node.key = value
    else if (key === 'css') for (const name in value) node.style.setProperty(name, value[name])
    else if (key.startsWith('on')) {
      node[key] = value
      node.handlers = [...(node.handlers ?? []), key]
    } else node.setAttribute(key, value === true ? '' : value)
  }
  node.append(...rest.flat(9).filter(isShown))
  return node
}

/** Makes an element hold these parts. What is there already stays, with its focus and its input. */
export function show(root, ...parts) {
  match(root, [...h('div', parts).childNodes])
}

function match(parent, wanted) {
  let next = parent.firstChild
  for (const node of wanted) {
    let old = next
    while (old && (old.nodeName !== node.nodeName || old.key !== node.key)) old = old.nextSibling
    if (!old) parent.insertBefore(node, next)
    else {
      if (old === next) next = next.nextSibling
      else parent.insertBefore(old, next)
      adopt(old, node)
    }
  }
  while (next) {
    const gone = next
    next = next.nextSibling
    gone.remove()
  }
}

function adopt(old, node) {
  if (old.nodeType === Node.TEXT_NODE) {
    if (old.data !== node.data) old.data = node.data
    return
  }
  // The policy of the page allows styles by script only; what the reader has opened stays open.
  const isOurs = ({ name }) => name !== 'style' && name !== 'open'
  for (const { name } of [...old.attributes].filter(isOurs)) {
    if (!node.hasAttribute(name)) old.removeAttribute(name)
  }
  for (const { name, value } of [...node.attributes].filter(isOurs)) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value)
  }
  if (old.style.cssText !== node.style.cssText) old.style.cssText = node.style.cssText
  for (const name of old.handlers ?? []) old[name] = null
  for (const name of node.handlers ?? []) old[name] = node[name]
  old.handlers = node.handlers
  match(old, [...node.childNodes])
}

/** Has the page drawn anew from what it knows. */
export const redraw = () => document.dispatchEvent(new Event('redraw'))
/** Has what is shown loaded anew. */
export const reload = () => document.dispatchEvent(new Event('reload'))

let spoken = -Infinity
let unspoken

/** Tells readers of screens, every five seconds at most; of several things the last. */
export function say(text) {
  if (unspoken === undefined) {
    setTimeout(() => {
      document.getElementById('news').textContent = unspoken
      unspoken = undefined
      spoken = performance.now()
    }, Math.max(0, spoken + 5000 - performance.now()))
  }
  unspoken = text
}

export const button = (label, onclick, settings) =>
  h('button', { type: 'button', onclick, ...settings }, label)

/** A table. Columns are `[title, row => cell, class]`; a text among the rows is a heading. */
export function table(caption, columns, rows) {
  const line = row => typeof row === 'string'
    ? h('tr.part', h('th', { colspan: columns.length, scope: 'colgroup' }, row))
    : h('tr', columns.map(([title, cell, kind], place) =>
      h(place ? 'td' : 'th', { class: kind, scope: place ? null : 'row', 'data-label': place ? title : null }, cell(row))))
  return h('div.scroll', { key: caption },
    h('table', { class: columns.length > 3 && 'stack' }, h('caption.unseen', caption),
      h('thead', h('tr', columns.map(([title, , kind]) => h('th', { scope: 'col', class: kind }, title)))),
      h('tbody', rows.map(line))))
}

/** Names with what they stand for. */
export const facts = pairs =>
  h('dl.facts', pairs.filter(Boolean).map(([name, value]) => h('div', h('dt', name), h('dd', value))))

/** A text to copy. */
export const copyable = text => h('div.copy', h('code', text), button('Copy', event => {
  // Works without TLS, too, where the clipboard has no other way.
  getSelection().selectAllChildren(event.currentTarget.previousSibling)
  document.execCommand('copy')
  say('Copied')
}, { 'aria-label': `Copy ${text}` }))

/** What there is when there is nothing, and what to do about it. */
export const empty = (title, ...advice) => h('div.empty', h('p', h('b', title)), h('p', advice))

// MARK: Forms

/** What came of each form, by its name. */
const forms = new Map()
document.addEventListener('identity', () => forms.clear())

/** A field with its name above and a word of advice below. */
export function field(label, control, advice = '') {
  control.setAttribute('dir', 'auto')
  return h('label', h('span', label), control, advice && h('small', advice))
}

/**
 * A form whose values go to `act(values, key)`, which returns what to say. The key names the
 * request: pressed again after a failure, the same values go out under the same key and count once.
 */
export function form(name, label, act, ...fields) {
  const state = forms.get(name) ?? {}
  const submit = async event => {
    event.preventDefault()
    const state = forms.get(name) ?? {}
    if (state.isBusy) return
    const element = event.currentTarget
    const values = Object.fromEntries(new FormData(element))
    const text = JSON.stringify(values)
    const key = state.sent === text ? state.key : freshKey()
    forms.set(name, { isBusy: true, sent: text, key })
    redraw()
    try {
      forms.set(name, { said: await act(values, key) })
      element.reset()
      reload()
    } catch (trouble) {
      forms.set(name, { said: trouble.message, isBad: true, sent: text, key })
    }
    if (forms.get(name).said) say(forms.get(name).said)
    redraw()
  }
  return h('form', { key: name, onsubmit: submit, 'aria-busy': `${!!state.isBusy}` }, fields,
    h('div.act', h('button.main', { 'aria-disabled': state.isBusy && 'true' }, state.isBusy ? 'Sending…' : label),
      state.said && h('p', { class: state.isBad ? 'bad' : 'good', role: state.isBad && 'alert' }, state.said)))
}

const freshKey = () =>
  [...crypto.getRandomValues(new Uint8Array(16))].map(byte => byte.toString(16).padStart(2, '0')).join('')
