// What this node says of its cluster, and what that means to people.
import { redraw } from './dom.js'
import { ask, Trouble } from './wire.js'

/** The latest that was heard; `since` is when the page began to look. */
export const swarm = {
  status: null, members: [], head: null, trouble: null, since: Date.now(),
  /** Who led from when on, as this page saw it. */
  leaders: [],
  /** For how many milliseconds blocks were on their way to being final, by height. */
  delays: new Map()
}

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
    Object.assign(swarm, { status, members, trouble: null })
    const { leader, term } = status.control
    const last = swarm.leaders.at(-1)
    if (!last || last.leader !== leader || last.term !== term) {
      swarm.leaders = [...swarm.leaders, { leader, term, at: now() }].slice(-50)
    }
    await lookAtLedger()
  } catch (trouble) {
    if (!(trouble instanceof Trouble)) throw trouble
    swarm.trouble = trouble
    if (isLockedOut()) Object.assign(swarm, { status: null, members: [], head: null })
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

/** Takes news of a final block: how long it took. */
export function hearBlock({ height, at }) {
  if (!height || !at) return
  swarm.delays.set(height, Math.max(0, now() - Date.parse(at)))
  if (swarm.delays.size > 60) swarm.delays.delete(swarm.delays.keys().next().value)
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
  const { status, trouble, members, head } = swarm
  if (isLockedOut()) return { level: 'idle', title: 'Sign in to see this cluster' }
  if (trouble) {
    const advice = trouble.status ? trouble.message
      : `The page goes on trying. Every other node has the same page${status ? '; below is what was known here' : ''}.`
    return { level: 'bad', title: 'This node does not answer', advice }
  }
  if (!status) return { level: 'idle', title: 'Looking…' }
  const [worst] = status.troubles
  const known = worst && `${capital(worst.reason)}: ${worst.remedy}.`
  const found = (level, title, advice) => ({ level, title, advice: known ?? advice })
  if (!status.ready) return found('bad', 'This node does not serve')
  if (status.votersReachable < status.quorum) {
    return found('bad', 'Too few nodes are in reach', 'Start those that are down, or mend the network.')
  }
  if (!status.control.leader) return found('warn', 'Nobody leads', 'An election takes a second or two.')
  if (head && !head.running) return found('bad', 'Nothing becomes final', `${capital(head.stopped ?? '')}.`)
  const away = members.filter(member => belongs(member) && !isWell(member))
  if (away.length) {
    const title = away.length === 1 ? `${nodeName(away[0].node)} is away` : `${away.length} nodes are away`
    return { level: 'warn', title, advice: 'The others go on. Start what is down, or remove what is gone for good.' }
  }
  if (worst) return found('warn', 'Working, with something to see to')
  return { level: 'ok', title: 'All is well' }
}

// MARK: Names

export const short = text => text.slice(0, 8)
export const capital = text => text.charAt(0).toUpperCase() + text.slice(1)

/** What people call a node: where its agents reach it. */
export function nodeName(node) {
  const member = swarm.members.find(member => member.node === node)
  return member?.apiAddress.replace(/^https?:\/\//, '') || (node ? short(node) : 'nobody')
}

const names = new Map()
const unnamed = []
let asking = 0

/** What an agent calls itself; the beginning of its id until that is known. */
export function agentName(agent) {
  if (!names.has(agent)) {
    if (names.size > 5000) names.clear()
    names.set(agent, short(agent))
    unnamed.push(agent)
    if (asking < 4) askNames()
  }
  return names.get(agent)
}

async function askNames() {
  asking += 1
  while (unnamed.length) {
    const agent = unnamed.shift()
    await ask(`/v1/agents/${agent}`).then(({ name }) => names.set(agent, name), () => {})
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
  return passed < 2000 ? 'a moment ago' : `${span(passed)} ago`
}

export const clock = value => new Date(time(value)).toLocaleTimeString()
export const day = value => new Date(time(value)).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' })
export const count = (number, one, many = `${one}s`) => `${number.toLocaleString()} ${number === 1 ? one : many}`
export const percent = part => `${Math.round(100 * part)} %`
