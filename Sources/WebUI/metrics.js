// @ts-check
// Charts of the last hour, from the history that the node keeps.
import { timeline } from './chart.js'
import { button, h, redraw, table } from './dom.js'
import { clock, nodeName, now } from './swarm.js'
import { ask } from './wire.js'

/**
 * @typedef {object} Sample
 * @property {string} at
 * @property {number} requests
 * @property {number} errors
 * @property {number | null} latencyP50Microseconds
 * @property {number | null} latencyP99Microseconds
 * @property {number} blocks
 * @property {number | null} finalityMilliseconds
 */
/** @typedef {{ at: string, leader: string | null, term: number }} Election */
/** @typedef {{ intervalSeconds: number, samples: Sample[], leaders: Election[] }} History */
/** @typedef {{ name: string, tone: string, value: (sample: Sample) => number | null }} Series */

/** @type {History | undefined} */
let history
let loadedAt = -Infinity

/** Returns the history, and fetches it at most once per sampling interval. */
export async function loadHistory() {
  if (!history || performance.now() - loadedAt > 900 * history.intervalSeconds) {
    history = await ask('/v1/status/history')
    loadedAt = performance.now()
  }
  return history
}

const ranges = { '5 min': 300, '15 min': 900, '1 h': 3600 }
let rangeSeconds = 900
/** The time of the sample under the pointer or selected with the arrow keys, in all charts. */
let selected = ''

export const rangePicker = () => h('div.filters', { role: 'group', 'aria-label': 'Time range' },
  Object.entries(ranges).map(([name, seconds]) => button(name, () => {
    rangeSeconds = seconds
    redraw()
  }, { 'aria-pressed': `${seconds === rangeSeconds}` })))

/** @param {number} value */
const rounded = value => (+value.toPrecision(value < 10 ? 2 : 3)).toLocaleString()
/** @param {number} value */
const milliseconds = value => value >= 1000 ? `${rounded(value / 1000)} s` : `${rounded(value)} ms`
/** @param {number} value */
const perSecond = value => `${rounded(value)}/s`

/**
 * Returns the top of an axis: a round number that is at least `value`.
 * @param {number} value
 */
function ceiling(value) {
  const unit = 10 ** Math.floor(Math.log10(value || 1))
  return unit * ([1, 2, 3, 4, 6, 8].find(step => step * unit >= value) ?? 10)
}

/**
 * Draws the values of one series. Missing values leave a gap, and a value between two gaps is a dot.
 * @param {(number | null)[]} values
 * @param {number} top
 * @param {string} tone
 */
function plot(values, top, tone) {
  let [line, dots] = ['', '']
  values.forEach((value, index) => {
    if (value === null) return
    const x = (100 * index / Math.max(1, values.length - 1)).toFixed(2)
    const point = `${x} ${(100 - 100 * value / top).toFixed(2)}`
    const [isFirst, isLast] = [values[index - 1] == null, values[index + 1] == null]
    line += `${isFirst ? 'M' : 'L'}${point}`
    if (isFirst && isLast) dots += `M${point}h0`
  })
  return h('g', { class: tone }, values.length > 1 && !values.includes(null) && h('path.area', { d: `${line}V100H0Z` }),
    h('path.line', { d: line }), h('path.dots', { d: dots }))
}

/**
 * Returns the handlers that select a sample with the pointer or the arrow keys.
 * @param {Sample[]} samples
 * @param {number} current
 */
function selection(samples, current) {
  /** @param {number | null} index */
  const select = index => {
    const at = index === null ? '' : samples[Math.max(0, Math.min(samples.length - 1, index))]?.at ?? ''
    if (at === selected) return
    selected = at
    redraw()
  }
  return {
    onpointermove: (/** @type {PointerEvent} */ event) => {
      const { left, width } = /** @type {Element} */ (event.currentTarget).getBoundingClientRect()
      select(Math.round((event.clientX - left) / width * (samples.length - 1)))
    },
    onkeydown: (/** @type {KeyboardEvent} */ { key }) => {
      if (key === 'ArrowLeft' || key === 'ArrowRight') {
        select(current < 0 ? samples.length - 1 : current + (key === 'ArrowLeft' ? -1 : 1))
      }
    },
    onpointerleave: () => select(null),
    onblur: () => select(null)
  }
}

/**
 * A line chart. Its legend shows the selected values, or else the latest ones.
 * @param {string} title
 * @param {History} history
 * @param {(value: number) => string} format
 * @param {Series[]} series
 */
function chart(title, { samples: all, intervalSeconds }, format, series) {
  const samples = all.slice(-Math.ceil(rangeSeconds / intervalSeconds))
  const values = series.map(({ value }) => samples.map(value))
  const peak = Math.max(0, ...values.flat().map(value => value ?? 0))
  const top = ceiling(peak)
  const current = samples.findIndex(sample => sample.at === selected)
  const x = 100 * current / Math.max(1, samples.length - 1)
  const hasData = values.flat().some(value => value !== null)
  return h('figure.panel.chart', { key: title },
    h('figcaption', h('h3', title), h('ul.legend', series.map(({ name, tone }, index) => {
      const value = current < 0 ? values[index].filter(value => value !== null).at(-1) : values[index][current]
      return h('li', { class: tone }, `${name} `, h('b', value == null ? '–' : format(value)))
    }))),
    h('div.axis', { 'aria-hidden': 'true' }, [top, top / 2, 0].map(value => h('span', value ? format(value) : '0'))),
    h('div.plot', { tabindex: 0, role: 'img', 'aria-label': `${title}: peak ${format(peak)}`, ...selection(samples, current) },
      h('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none' },
        h('path.grid', { d: 'M0 0H100M0 50H100M0 100H100' }),
        series.map(({ tone }, index) => plot(values[index], top, tone)).reverse(),
        current >= 0 && h('path.cursor', { d: `M${x} 0V100` })),
      !hasData && h('small', samples.length ? 'No data in this range' : 'Waiting for the first sample')),
    samples.length > 0 && h('div.times', h('span', clock(samples[0].at)), current >= 0 && h('b', clock(selected)),
      h('span', clock(samples[samples.length - 1].at))))
}

/** @param {History} history */
export const requestChart = history => chart('Requests', history, perSecond, [
  { name: 'All', tone: 'first', value: sample => sample.requests / history.intervalSeconds },
  { name: '5xx', tone: 'alarm', value: sample => sample.errors / history.intervalSeconds }
])

/** @param {History} history */
export const latencyChart = history => chart('Latency', history, value => milliseconds(value / 1000), [
  { name: 'p50', tone: 'first', value: sample => sample.latencyP50Microseconds },
  { name: 'p99', tone: 'second', value: sample => sample.latencyP99Microseconds }
])

/** @param {History} history */
export const finalityChart = history => chart('Time to finality', history, milliseconds, [
  { name: 'Mean', tone: 'first', value: sample => sample.finalityMilliseconds }
])

/** @param {History} history */
export const blockChart = history => chart('Final blocks', history, perSecond, [
  { name: 'Rate', tone: 'first', value: sample => sample.blocks / history.intervalSeconds }
])

/** @type {[string, (election: Election) => unknown, string?][]} */
const electionColumns = [
  ['Since', ({ at }) => clock(at)], ['Leader', ({ leader }) => nodeName(leader)], ['Term', ({ term }) => term, 'number']
]

/** @param {History} history */
export function leaderHistory({ leaders }) {
  if (!leaders.length) return null
  const end = now()
  const start = Math.max(end - 1000 * rangeSeconds, Date.parse(leaders[0].at))
  const spans = leaders.map(({ leader, at }, index) => ({
    from: Math.max(start, Date.parse(at)), to: index + 1 < leaders.length ? Date.parse(leaders[index + 1].at) : end,
    label: leader ? nodeName(leader) : 'No leader', isGap: !leader
  })).filter(span => span.to > span.from)
  return h('div.panel.leaders', h('h3', 'Raft leader history'), timeline(spans, start, end),
    h('div.times', h('span', clock(start)), h('span', 'now')),
    h('details', h('summary', 'Leader changes'), table('Leader changes', electionColumns, [...leaders].reverse())))
}
