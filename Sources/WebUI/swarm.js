// What this node says of its cluster, and what that means to people.
import { redraw } from './dom.js'
import { ask, scope, Trouble } from './wire.js'

/** The latest that was heard. */
export const swarm = { status: null, members: [], hosts: [], head: null, trouble: null }

let offset = 0
/** The cluster's time. */
export const now = () => Date.now() + offset

let ledgerAskedAt = -Infinity

/** Whether the node wants a token that the page does not have. */
export const isLockedOut = () => swarm.trouble?.status === 401

/** Asks how the cluster is. */
export async function look() {
  try {
    const [status, { members }] = await Promise.all([ask('/v1/status'), ask('/v1/members')])
    offset = Date.parse(status.now) - Date.now()
    const hosts = [status.node, ...status.peers.map(peer => peer.node)]
    Object.assign(swarm, { status, members, hosts: members.filter(member => !scope || hosts.includes(member.node)), trouble: null })
    await lookAtLedger()
  } catch (trouble) {
    if (!(trouble instanceof Trouble)) throw trouble
    swarm.trouble = trouble
    if (isLockedOut()) Object.assign(swarm, { status: null, members: [], hosts: [], head: null })
  }
}

async function lookAtLedger() {
  // A node without a ledger stays so.
  if (!swarm.head && performance.now() - ledgerAskedAt < 30000) return
  ledgerAskedAt = performance.now()
  try {
    swarm.head = await ask('/v1/ledger/head')
  } catch (trouble) {
    if (trouble.kind === 'no-finality') swarm.head = null
  }
}

// MARK: What it means

export const isWell = member => member.reachable && member.state === 'alive'
/** Those that belong to the cluster, also while they are stopped: their votes count as missing. */
export const belongs = member => member.role && member.state !== 'removed'

/** How many more nodes may fail before something stops. */
export function spare() {
  const { status, head, members } = swarm
  const well = new Set(members.filter(isWell).map(member => member.node))
  const voters = status.votersReachable - status.quorum
  const validators = head ? head.validators.filter(node => well.has(node)).length - head.quorum : Infinity
  return Math.min(voters, validators)
}

/** Whether all is well, in a few words, with what to do if it is not. */
export function verdict() {
  const { status, trouble, hosts, head } = swarm
  if (isLockedOut()) return { level: 'idle', title: 'Sign in to view this cluster' }
  if (trouble) {
    const advice = trouble.status ? trouble.message
      : `Retrying. Every node serves this web UI${status ? '; the data below is the last known state' : ''}.`
    return { level: 'bad', title: 'This node is not responding', advice }
  }
  if (!status) return { level: 'idle', title: 'Connecting…' }
  const [worst] = status.troubles
  const known = worst && `${capital(worst.reason)}: ${worst.remedy}.`
  const found = (level, title, advice) => ({ level, title, advice: known ?? advice })
  if (!status.ready) return found('bad', 'This node is not ready')
  if (status.votersReachable < status.quorum) {
    const remedy = known ?? 'Start the nodes that are down, or repair the network.'
    return { level: 'bad', title: 'No quorum', advice: `${remedy} This node shows its own data, which may be out of date.` }
  }
  if (!status.control.leader) return found('warn', 'No Raft leader', 'An election takes a second or two.')
  if (head && !head.running) return found('bad', 'Finality has stopped', `${capital(head.stopped ?? '')}.`)
  const endangered = status.protection?.find(one => one.problems.length && (!worst || one.swarm !== status.swarm))
  if (endangered) return { level: 'bad', title: `${endangered.swarm} is at risk`, advice: `${endangered.problems[0]}.` }
  const away = hosts.filter(member => belongs(member) && !isWell(member))
  if (away.length) {
    const title = away.length === 1 ? `${nodeName(away[0].node)} is unreachable` : `${away.length} nodes are unreachable`
    return { level: 'warn', title, advice: 'The cluster still has a quorum. Restart nodes that are down, or remove them if they are permanently lost.' }
  }
  if (worst) return found('warn', 'Degraded')
  const weak = status.protection?.find(one => one.warnings.length)
  if (weak) return { level: 'warn', title: `${weak.swarm} is less protected than intended`, advice: `${capital(weak.warnings[0])}.` }
  return { level: 'ok', title: 'Healthy' }
}

// MARK: Names

export const short = text => text.slice(0, 8)
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1)

/** The configured name of a node, or else the beginning of its id. */
export function nodeName(node) {
  const member = swarm.members.find(member => member.node === node)
  return member?.name || (node ? short(node) : 'None')
}

const names = new Map()
const unnamed = []
let asking = 0

/** What an agent calls itself; the beginning of its id until that is known. */
export function agentName(agent) {
  if (!names.has(agent)) {
    if (names.size > 5000) [names, owners].forEach(map => map.clear())
    names.set(agent, short(agent))
    unnamed.push(agent)
    if (asking < 4) askNames()
  }
  return names.get(agent)
}

/** Whether another agent seen so far has the same name. */
export const isAmbiguous = agent => owners.get(names.get(agent))?.size > 1
const owners = new Map()

/** Records the name of an agent. */
export function learnName(agent, name) {
  names.set(agent, name)
  owners.set(name, (owners.get(name) ?? new Set()).add(agent))
}

async function askNames() {
  asking += 1
  while (unnamed.length) {
    const agent = unnamed.shift()
    await ask(`/v1/agents/${agent}`).then(({ name }) => learnName(agent, name), () => {})
  }
  asking -= 1
  if (!asking) redraw()
}

// MARK: Numbers

const time = value => typeof value === 'string' ? Date.parse(value) : value

export function span(milliseconds) {
  const seconds = milliseconds / 1000
  for (const [unit, size] of [['days', 86400], ['h', 3600], ['min', 60]]) {
    if (seconds >= 1.5 * size) return `${Math.round(seconds / size)} ${unit}`
  }
  return `${Math.max(0, Math.floor(seconds))} s`
}

export function ago(value) {
  const passed = now() - time(value)
  return passed < 2000 ? 'just now' : `${span(passed)} ago`
}

export const clock = value => new Date(time(value)).toLocaleTimeString()
export const day = value => new Date(time(value)).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' })
export const count = (number, one, many = `${one}s`) => `${number.toLocaleString()} ${number === 1 ? one : many}`
export const percent = part => `${Math.round(100 * part)}%`
