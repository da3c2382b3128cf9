// @ts-check
// A picture of this node's connections, with the round-trip time and replication lag of each peer.
import { h } from './dom.js'

/**
 * @typedef {object} Vertex
 * @property {string} id
 * @property {string} name
 * @property {string} level The health: ok, warn, bad or idle.
 * @property {boolean} isLeader
 * @property {string} caption
 * @property {'synced' | 'lagging' | 'broken'} link
 * @property {string} roundTrip
 */

const [width, height] = [400, 264]
/** More peers than this do not fit; those with a problem are drawn first. */
const maxPeers = 8

/** @type {Record<string, string>} */
const glyphs = { ok: 'M-6 0l4 4.5 8-9', warn: 'M0-7v8M0 6v.2', bad: 'M-5-5l10 10M5-5l-10 10', idle: 'M-6 0h12' }

/** @type {(vertex: Vertex, x: number, y: number, isLabelAbove: boolean) => unknown} */
function drawVertex({ id, name, level, isLeader, caption, link }, x, y, isLabelAbove) {
  return h('g.vertex', { key: id, transform: `translate(${x} ${y})`, 'data-level': level, 'data-link': link },
    isLeader && h('circle.halo', { r: 22 }), h('circle.disc', { r: 17 }), h('path', { d: glyphs[level] }),
    h('text.name', { y: isLabelAbove ? -43 : 38 }, name.length > 13 ? `${name.slice(0, 6)}…${name.slice(-5)}` : name),
    h('text.caption', { y: isLabelAbove ? -28 : 53 }, caption))
}

/**
 * @param {Vertex} self
 * @param {Vertex[]} peers
 */
export function topology(self, peers) {
  const chosen = new Set([...peers].sort((a, b) => +(a.link === 'synced') - +(b.link === 'synced')).slice(0, maxPeers))
  const shown = peers.filter(peer => chosen.has(peer))
  // This node is on top, and its peers fan out below it; a second row takes those that do not fit.
  const isDouble = shown.length > 4
  const origin = { x: width / 2, y: peers.length ? 62 : height / 2 + 14 }
  const placed = shown.map((peer, index) => ({
    peer,
    x: isDouble ? 50 + (width - 100) * index / (shown.length - 1) : width * (index + 0.5) / shown.length,
    y: isDouble && index % 2 ? 284 : 200
  }))
  const summary = [self, ...shown].map(({ name, caption }) => `${name}: ${caption}`).join('; ')
  return h('figure.panel.topology',
    h('svg', { viewBox: `0 0 ${width} ${isDouble ? height + 84 : height}`, role: 'img', 'aria-label': `Topology. ${summary}` },
      placed.map(({ peer, x, y }) => h('path.edge', {
        'data-link': peer.link, 'data-level': peer.level,
        d: `M${origin.x} ${origin.y}C${origin.x} 135 ${x} 105 ${x} 175V${y}`
      })),
      !isDouble && placed.map(({ peer, x }) => h('text.caption', { x: x + (origin.x - x) * 0.06, y: 156 }, peer.roundTrip)),
      drawVertex(self, origin.x, origin.y, true), placed.map(({ peer, x, y }) => drawVertex(peer, x, y, false))),
    peers.length > maxPeers && h('figcaption.note', `${maxPeers} of ${peers.length} peers; the table lists all.`))
}
