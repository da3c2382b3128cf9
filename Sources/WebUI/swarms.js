// @ts-check
// The swarms besides main: their health, usage and hosts.
import { bar, state } from './chart.js'
import { bytes, heading } from './controls.js'
import { empty, h, table } from './dom.js'
import { isOperator, signInTo } from './sign.js'
import { span } from './swarm.js'
import { ask, me, scope } from './wire.js'

export const title = 'Swarms'
export const rooms = () => []
export const pollMilliseconds = 3000

export async function load() {
  if (scope ? !me.token : !isOperator()) return null
  /** @type {{ name: string }[]} */
  const all = scope ? [await ask(`/v1/swarms/${scope}`)] : (await ask('/v1/swarms?consistency=local')).swarms
  return Promise.all(all.map(async one => ({ ...one, ...await ask(`/v1/swarms/${one.name}/health`) })))
}

/** @type {Record<string, string>} */
const levels = { healthy: 'ok', degraded: 'warn', unhealthy: 'bad' }
/** @type {(used: number, limit: number, text: (count: number) => string) => unknown} */
const share = (used, limit, text) => limit ? [`${text(used)} of ${text(limit)}`, bar(used / limit)] : text(used)

/** @type {[string, (swarm: any) => unknown, string?][]} */
const columns = [
  ['Swarm', ({ name }) => h('a', { href: `/?swarm=${name}#questions` }, name)],
  ['Health', one => state(levels[one.status], one.state === 'active' ? one.status : one.state)],
  ['Environment', one => `${one.environment}, ${one.isolation}`],
  ['Hosts', one => one.hosts.map((/** @type {{ name: string }} */ host) => host.name).join(', '), 'text'],
  ['Agents', one => share(one.usage.agents, one.limits.maxAgents, String)],
  ['Memory', one => share(one.usage.memoryBytes, one.limits.memoryBytes, bytes)],
  ['Backlog', one => one.backlog, 'number'],
  ['Backup lag', one => one.backupAgeSeconds === null ? 'Off' : span(1000 * one.backupAgeSeconds)]
]

/** @param {{ name: string, reasons: string[] }[] | null} swarms */
export const draw = swarms => h('section',
  heading(title, 'Open a swarm to sign in with one of its tokens.'),
  !swarms ? signInTo('see swarms', 'as the operator')
    : swarms.length ? table(title, columns, swarms)
      : empty('There is only main', 'Run ', h('code', 'swarmoracle swarm create NAME'), '.'),
  swarms?.flatMap(one => one.reasons.map(reason => h('p.note', `${one.name}: ${reason}.`))))
