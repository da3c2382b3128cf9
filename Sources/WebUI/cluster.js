// The nodes: who lives, who leads, who lags, and which are cut off.
import { mark, state } from './chart.js'
import { bytes, heading } from './controls.js'
import { facts, h, table } from './dom.js'
import { finalityChart, latencyChart, leaderHistory, loadHistory, rangePicker, requestChart } from './metrics.js'
import { ago, belongs, capital, count, isWell, nodeName, now, short, span, swarm } from './swarm.js'
import { topology } from './topology.js'
import { ask, scope } from './wire.js'

export const title = 'Overview'
export const rooms = () => ['cluster']
export const pollMilliseconds = 5000
export const load = () => Promise.all([ask('/v1/lanes'), loadHistory()])

const words = {
  alive: ['warn', 'Not connected'], suspect: ['warn', 'Suspected'], down: ['bad', 'Down'],
  left: ['idle', 'Stopped'], removed: ['idle', 'Removed'], unknown: ['idle', 'Unknown']
}
export const stateOf = member => isWell(member) ? ['ok', 'Healthy'] : words[member.state]
export const roleOf = member => member.leader ? 'Leader' : member.votes ? 'Voter'
  : member.role === 'voter' ? 'Voter (pending)' : capital(member.role ?? 'none')
export const sorted = members =>
  [...members].sort((a, b) => nodeName(a.node).localeCompare(nodeName(b.node), undefined, { numeric: true }))

export function draw([{ lanes }, history]) {
  const { status, hosts } = swarm
  if (!status) return h('p.note.loading', 'Loading…')
  return [
    troubles(status), nodes(status, hosts, lanes), protection(status),
    h('section', { key: 'metrics' }, heading(`Activity on ${nodeName(status.node)}`, null, rangePicker()),
      h('div.charts', requestChart(history), latencyChart(history), finalityChart(history)), leaderHistory(history)),
    node(status)
  ]
}

function troubles({ troubles }) {
  if (!troubles.length) return null
  return h('section', { key: 'troubles' }, h('h2', 'Health conditions'),
    h('ul.troubles.panel', troubles.map(({ name, reason, remedy, since }) =>
      h('li', { key: name }, mark('warn'), h('div', h('b', capital(reason)), h('p', `${capital(remedy)}.`),
        h('small', h('code', name), ` for ${span(now() - Date.parse(since))}`))))))
}

function protection({ protection }) {
  if (!protection?.length) return null
  const level = (name, index) => [name, ({ tolerance: { [index]: { actual, intended } } }) =>
    actual < 0 ? state('bad', 'Unavailable') : actual < intended ? state('warn', `${actual} of ${intended}`) : actual, 'number']
  const columns = [
    ['Swarm', one => one.swarm], ...['Local', 'Quorum', 'Final', 'Ordered'].map(level),
    ['Last backup', one => one.backupAgeSeconds === null ? 'None' : `${span(1000 * one.backupAgeSeconds)} ago`, 'wide']
  ]
  return h('section', { key: 'protection' }, heading('Protection', 'How many more nodes may fail at each consistency level.'),
    table('Protection', columns, protection),
    protection.flatMap(one => [...one.problems, ...one.warnings].map(text => h('p.note', `${one.swarm}: ${text}.`))))
}

// MARK: Nodes

function nodes(status, members, lanes) {
  const peers = new Map(status.peers.map(peer => [peer.node, peer]))
  const rows = sorted(members.filter(member => member.state !== 'removed' || member.node === status.node))
  // The connection to a node that was killed lasts some seconds longer than the node.
  const isNear = member => member.reachable && member.state !== 'down'
  const near = rows.filter(isNear)
  const far = rows.filter(member => !isNear(member))
  const isHeard = member => isNear(member) && peers.get(member.node)?.connected
  const isBehind = member => isHeard(member) && peers.get(member.node).behindBundles > 0
  const lag = member => isBehind(member) ? count(peers.get(member.node).behindBundles, 'bundle')
    : isHeard(member) ? 'In sync' : '–'
  const delay = member => isHeard(member) ? roundTrip(peers.get(member.node)) : ''
  const isSelf = member => member.node === status.node
  const vertex = member => ({
    id: member.node, name: nodeName(member.node), level: stateOf(member)[0], isLeader: !scope && member.leader, roundTrip: delay(member),
    link: isBehind(member) ? 'lagging' : isHeard(member) || isSelf(member) ? 'synced' : 'broken',
    caption: [!scope && member.leader && 'leader', isSelf(member) ? scope ? 'serving' : 'this node'
      : isBehind(member) ? `lag ${peers.get(member.node).behindBundles.toLocaleString()}`
      : isHeard(member) ? 'in sync' : stateOf(member)[1].toLowerCase()].filter(Boolean).join(', ')
  })
  const columns = [
    ['Node', nodeLink],
    ['State', member => state(...stateOf(member))],
    ['Role', member => scope ? swarm.head?.validators.includes(member.node) ? 'Validator' : 'Host'
      : member.leader ? h('b', 'Leader') : roleOf(member)],
    ['Lag', lag, 'number'],
    ['RTT', member => delay(member) || '–', 'number wide'],
    ['Writes', member => [written(member, lanes), h('small', lastWrite(member, lanes))], 'number wide']
  ]
  const self = rows.find(isSelf)
  return h('section', { key: 'nodes' }, h('h2.unseen', 'Nodes'), h('div.nodes',
    self && topology(vertex(self), rows.filter(member => !isSelf(member) && belongs(member)).map(vertex)),
    table('Nodes', columns, far.length ? [`Reachable: ${near.length}`, ...near, `Unreachable: ${far.length}`, ...far] : near)))
}

/** A node's own page, if its address leads to one. */
export function nodeLink({ node, apiAddress }) {
  const isAddress = /^https?:\/\/[^/]+$/.test(apiAddress)
  return isAddress ? h('a', { href: apiAddress, rel: 'noreferrer', title: apiAddress }, nodeName(node)) : nodeName(node)
}

const roundTrip = ({ roundTripMicroseconds: time }) => time == null ? '' : `${(time / 1000).toFixed(1)} ms`

const lanesOf = (member, lanes) => lanes.filter(lane => lane.node === member.node)
const written = (member, lanes) =>
  lanesOf(member, lanes).reduce((sum, lane) => sum + lane.operations, 0).toLocaleString()

function lastWrite(member, lanes) {
  const times = lanesOf(member, lanes).filter(lane => lane.operations).map(lane => Date.parse(lane.lastAt))
  return times.length ? ago(Math.max(...times)) : 'never'
}

// MARK: This node

function node(status) {
  const waiting = status.pendingWrites + status.pendingReads + status.decisions.waiting
  return h('section', { key: 'node' }, h('h2', scope ? 'Serving host' : 'This node'), h('div.panel', facts([
    ['Name', nodeName(status.node)],
    ['Node id', h('code', { title: status.node }, short(status.node))],
    ['Uptime', span(now() - Date.parse(status.startedAt))],
    [scope ? 'Hosts reachable' : 'Voters reachable', `${status.votersReachable} of ${status.voters} (quorum ${status.quorum})`],
    ['Operations', status.operations.toLocaleString()],
    ['Storage', bytes(status.storageBytes)],
    ['Pending requests', waiting.toLocaleString()]
  ])))
}
