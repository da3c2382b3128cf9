// Pictures. Each stands beside a table or words that say the same.
import { h } from './dom.js'

const shapes = {
  ok: ['M10 1a9 9 0 1 0 0 18a9 9 0 0 0 0-18z', 'M5.8 10.4l2.9 2.8 5.5-6'],
  warn: ['M10 1.2L19.2 18H.8z', 'M10 7.2v4.9M10 14.9v.2'],
  bad: ['M6.3 1h7.4L19 6.3v7.4L13.7 19H6.3L1 13.7V6.3z', 'M7 7l6 6M13 7l-6 6'],
  idle: ['M10 2a8 8 0 1 0 0 16a8 8 0 0 0 0-16z', 'M6.5 10h7'],
  open: ['M10 2a8 8 0 1 0 0 16a8 8 0 0 0 0-16z', 'M10 5.5v4.8l3 1.8']
}

/** A sign for a state, told apart by its shape as much as by its colour. */
export const mark = level => h('svg.mark', { viewBox: '0 0 20 20', 'aria-hidden': 'true', 'data-level': level },
  shapes[level].map(d => h('path', { d })))

/** A state: its sign and its word. */
export const state = (level, word) => h('span.state', mark(level), h('span', word))

/** A part of a whole, beside the number that says it. */
export const bar = part => h('span.bar', { 'aria-hidden': 'true', css: { '--part': Math.min(1, Math.max(0, part)) } })

/** Who was what when: spans `{ from, to, label, isGap }` between two instants. */
export const timeline = (spans, from, to) => h('div.timeline', { 'aria-hidden': 'true' }, spans.map((span, place) =>
  h('div', { class: span.isGap ? 'gap' : `tone${spans.slice(0, place).filter(other => !other.isGap).length % 2}`,
    title: span.label, css: { 'flex-grow': 1000 * (span.to - span.from) / Math.max(1, to - from) } }, h('span', span.label))))

/**
 * A scatter plot of numbered points, whose y is a share. The y axis covers the data in steps of 10 %.
 * @param {[number, number][]} points
 * @param {string} label The title of the x axis.
 * @param {number} xMax
 */
export function scatter(points, label, xMax) {
  const shares = points.map(point => point[1])
  const low = Math.min(0.9, Math.floor(10 * Math.min(...shares)) / 10)
  const high = Math.max(low + 0.1, Math.ceil(10 * Math.max(...shares)) / 10)
  /** @param {number} value */
  const x = value => 48 + 330 * value / xMax
  /** @param {number} share */
  const y = share => 140 - 120 * (share - low) / (high - low)
  /** @type {Map<string, number[]>} Points that coincide share a label. */
  const spots = new Map()
  points.forEach((point, index) => spots.set(`${point}`, [...spots.get(`${point}`) ?? [], index + 1]))
  return h('svg.scatter', { viewBox: '0 0 400 180', 'aria-hidden': 'true' },
    [low, (low + high) / 2, high].map(share => [h('line', { x1: x(0), x2: x(xMax), y1: y(share), y2: y(share) }),
      h('text', { x: 20, y: y(share) + 4 }, `${Math.round(100 * share)} %`)]),
    [0, xMax / 2, xMax].map(value => h('text', { x: x(value), y: 158 }, `${value}`)), h('text', { x: x(xMax / 2), y: 176 }, label),
    [...spots.values()].map(numbers => {
      const [value, share] = points[numbers[0] - 1]
      return [h('circle', { cx: x(value), cy: y(share), r: 4 }), h('text', { x: x(value), y: y(share) - 8 }, numbers.join(', '))]
    }))
}
