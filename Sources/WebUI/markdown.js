// @ts-check
// Renders a subset of Markdown as DOM nodes. HTML stays text, images are not loaded, and only
// http(s) URLs become links. The work is linear in the input, with limits on length and nesting.
import { h } from './dom.js'

/** Longer input is shown as plain text. */
const maxLength = 32000
/** Deeper quotes, lists and emphasis are shown as plain text. */
const maxDepth = 4
const maxColumns = 12

/** @typedef {Node | string} Part */

// Each repetition stops at its own opening delimiter or at a fixed length, so a failed match is cheap.
const spans = new RegExp([
  /\\(?<escaped>[\\`*_~[\]()#>|!-])/,
  /``(?<ticked>(?:[^`\n]|`(?!`))+)``/,
  /`(?<code>[^`\n]+)`/,
  /(?<![\w*])\*{3}(?!\s)(?<both>[^*\n]+)\*{3}/,
  /(?<![\w*])\*\*(?!\s)(?<strong>(?:[^*\n]|\*(?!\*))+)\*\*/,
  /(?<![\w*])\*(?!\s)(?<stars>[^*\n]+)(?<!\s)\*(?![\w*])/,
  /(?<!\w)_(?!\s)(?<underscores>[^_\n]+)(?<!\s)_(?!\w)/,
  /~~(?<struck>[^~\n]+)~~/,
  /!?\[(?<label>[^[\]\n]+)\]\((?<target>(?:[^\s()[]|\([^\s()[]*\))+)(?: "[^"\n]{0,200}")?\)/,
  // A bare URL includes balanced parentheses, but not the punctuation after it.
  /\b(?<url>https?:\/\/(?:[^\s<>"`()[\]，。、；：！？（）]|\([^\s<>"`()]{0,200}\)){1,2000}(?<=[\p{L}\p{M}\p{N}_/#=)-]))/u
].map(pattern => pattern.source).join('|'), 'gu')

/**
 * Returns a link, or null unless the target is an absolute http(s) URL.
 * @param {string} target
 * @param {string} label
 */
function link(target, label) {
  if (!/^https?:\/\//i.test(target)) return null
  try {
    const { href } = new URL(target)
    return h('a', { href, title: href, target: '_blank', rel: 'noopener noreferrer nofollow' }, label)
  } catch {
    return null
  }
}

/**
 * @param {RegExpMatchArray} match
 * @param {number} depth
 * @returns {Part}
 */
function span(match, depth) {
  const { escaped, ticked, code, both, strong, stars, underscores, struck, label, target, url } = match.groups ?? {}
  if (escaped) return escaped
  if (code || ticked) return h('code', { dir: 'ltr' }, code ?? ticked.trim())
  if (both) return h('em', h('strong', inline(both, depth + 1)))
  if (strong) return h('strong', inline(strong, depth + 1))
  if (stars || underscores) return h('em', inline(stars || underscores, depth + 1))
  if (struck) return h('del', inline(struck, depth + 1))
  return link(target ?? url, label ?? url) ?? match[0]
}

/**
 * Renders emphasis, code spans and links.
 * @param {string} text
 * @returns {Part[]}
 */
export function inline(text, depth = 0) {
  if (depth >= maxDepth || text.length > maxLength) return [text]
  const parts = []
  let end = 0
  for (const match of text.matchAll(spans)) {
    const start = match.index ?? 0
    parts.push(text.slice(end, start), span(match, depth))
    end = start + match[0].length
  }
  return [...parts, text.slice(end)]
}

const fence = /^ {0,3}(`{3,12}|~{3,12})[^`]*$/
const heading = /^#{1,6} +/
const quote = /^ {0,3}> ?/
const bullet = /^ {0,3}(?:[-*+]|(\d{1,9})[.)]) +/
const rule = /^(?:-{3,}|\*{3,}|_{3,}) *$/

/** @param {string} line */
const cells = line => line.trim().replace(/^\||(?<!\\)\|$/g, '').split(/(?<!\\)\|/)
  .map(cell => cell.trim().replaceAll('\\|', '|'))

/**
 * Whether a table begins at a line.
 * @type {(lines: string[], at: number) => boolean}
 */
const isTable = (lines, at) => lines[at].includes('|') && !!lines[at + 1]?.includes('|')
  && cells(lines[at]).length <= maxColumns && cells(lines[at + 1]).every(cell => /^:?-+:?$/.test(cell))

/**
 * Returns the index of the first line from `at` on that fails the test.
 * @type {(lines: string[], at: number, test: (line: string, at: number) => boolean) => number}
 */
const skip = (lines, at, test) => {
  while (at < lines.length && test(lines[at], at)) at += 1
  return at
}

/**
 * @param {string[]} lines
 * @param {number} at
 * @param {number} depth
 * @returns {[Part, number]}
 */
function list(lines, at, depth) {
  const start = lines[at].match(bullet)?.[1]
  const items = []
  for (let match; (match = lines[at]?.match(bullet)) && !match[1] === !start;) {
    const indent = new RegExp(`^ {2,${Math.max(2, match[0].length)}}`)
    const end = skip(lines, at + 1, line => indent.test(line) || !line.trim())
    const body = [lines[at].slice(match[0].length), ...lines.slice(at + 1, end).map(line => line.replace(indent, ''))]
    items.push(h('li', blocks(body, depth + 1)))
    at = end
  }
  return [h(start ? 'ol' : 'ul', { start, dir: depth ? null : 'auto' }, items), at]
}

/**
 * Renders the block that begins at a line; also returns the index of the line after it.
 * @param {string[]} lines
 * @param {number} at
 * @param {number} depth
 * @returns {[Part, number]}
 */
function block(lines, at, depth) {
  const first = lines[at]
  // Nested blocks inherit their direction: dir=auto ignores children that have their own.
  const dir = depth ? null : 'auto'
  const marker = first.match(fence)?.[1]
  if (marker) {
    const end = skip(lines, at + 1, line => !line.trim().startsWith(marker))
    return [h('pre', { dir: 'ltr' }, h('code', lines.slice(at + 1, end).join('\n'))), end + 1]
  }
  if (heading.test(first)) return [h('h4', { dir }, inline(first.replace(heading, ''))), at + 1]
  if (rule.test(first)) return [h('hr'), at + 1]
  if (quote.test(first)) {
    const end = skip(lines, at, line => quote.test(line))
    return [h('blockquote', { dir }, blocks(lines.slice(at, end).map(line => line.replace(quote, '')), depth + 1)), end]
  }
  if (bullet.test(first)) return list(lines, at, depth)
  if (isTable(lines, at)) {
    const end = skip(lines, at + 2, line => line.includes('|'))
    /** @type {(tag: string, line: string) => Part} */
    const row = (tag, line) => h('tr', cells(line).map(cell => h(tag, { dir: 'auto' }, inline(cell))))
    return [h('div.scroll', h('table', h('thead', row('th', first)),
      h('tbody', lines.slice(at + 2, end).map(line => row('td', line))))), end]
  }
  const end = skip(lines, at + 1, (line, index) =>
    !!line.trim() && ![fence, heading, quote, bullet].some(start => start.test(line)) && !isTable(lines, index))
  return [h('p', { dir }, inline(lines.slice(at, end).join('\n'))), end]
}

/**
 * @param {string[]} lines
 * @param {number} depth
 * @returns {Part[]}
 */
function blocks(lines, depth) {
  if (depth >= maxDepth) return [h('p', lines.join('\n'))]
  const parts = []
  for (let at = 0; (at = skip(lines, at, line => !line.trim())) < lines.length;) {
    const [part, next] = block(lines, at, depth)
    parts.push(part)
    at = next
  }
  return parts
}

/** @param {string} text */
export const markdown = text =>
  h('div.markdown', text.length > maxLength ? h('p', { dir: 'auto' }, text) : blocks(text.split(/\r?\n/), 0))

/**
 * Splits a text into a headline and the rest. The headline is empty unless the first line is short prose.
 * @param {string} text
 */
export function headline(text) {
  const [first, ...rest] = text.trim().split('\n')
  const isProse = first.length <= 160 && ![fence, quote, bullet].some(start => start.test(first))
    && !isTable([first, ...rest], 0)
  return isProse ? [first.replace(heading, ''), rest.join('\n')] : ['', text]
}
