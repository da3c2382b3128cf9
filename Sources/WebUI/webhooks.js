// @ts-check
// Webhooks and the state of their deliveries.
import { state } from './chart.js'
import { agentLink, commaSeparated, confirmed, heading, openForm, Pager } from './controls.js'
import { button, copyable, empty, field, h, redraw, table } from './dom.js'
import { signInTo } from './sign.js'
import { count, now, span } from './swarm.js'
import { ask, me } from './wire.js'

/**
 * @typedef {object} Webhook
 * @property {string} id
 * @property {string | null} agent
 * @property {string} url
 * @property {string[]} rooms
 * @property {string[] | null} types
 * @property {'delivering' | 'failing' | 'ended'} state
 * @property {{ failures: number, reason: string, status?: number, retryAt: string } | null} failing
 * @property {unknown[]} dead
 */

export const title = 'Webhooks'
export const rooms = () => []
export const pollMilliseconds = 3000

const pager = new Pager()
/** The signing secret of the webhook that was just created. */
let secret = ''
document.addEventListener('identity', () => {
  secret = ''
  pager.cursors = []
})

export const load = () => me.token ? ask(`/v1/webhooks?limit=50${pager.parameter('after')}`) : null

const states = { delivering: ['ok', 'Active'], failing: ['warn', 'Failing'], ended: ['idle', 'Disabled'] }
/** @type {Record<string, string>} */
const reasons = {
  'no-connection': 'Connection failed', 'no-answer': 'Timeout', 'no-trust': 'Untrusted certificate',
  'address-refused': 'Address not allowed', forgotten: 'Event no longer stored'
}

/** @param {Webhook} webhook */
const delivery = ({ state: name, failing, dead }) => [
  state(states[name][0], states[name][1]),
  failing && h('small', `${reasons[failing.reason] ?? `HTTP ${failing.status}`}, ${count(failing.failures, 'attempt')}; `,
    `retry in ${span(Date.parse(failing.retryAt) - now())}`),
  dead.length > 0 && h('small.bad', count(dead.length, 'undelivered event'))
]

/** @type {[string, (webhook: Webhook) => unknown, string?][]} */
const columns = [
  ['URL', ({ url }) => h('code', url), 'text'],
  ['Topics', ({ rooms, types }) => [rooms.join(', '), h('small', types?.join(', ') || 'All event types')], 'text'],
  ['Owner', ({ agent }) => agent ? agentLink(agent) : 'Operator'],
  ['Delivery', delivery, 'text'],
  ['Actions', ({ id, url, dead }) => [
    dead.length > 0 && button('Resend', () => openForm({ title: 'Resend undelivered events?', label: 'Resend' },
      () => ask(`/v1/webhooks/${id}/resend`, { method: 'POST' }), h('p', h('code', url)))),
    confirmed('Delete', url, 'No more events are sent to this URL.', () => ask(`/v1/webhooks/${id}`, { method: 'DELETE' }))
  ], 'actions']
]

const create = () => openForm({ title: 'New webhook', label: 'Create' }, async ({ url, topics, types }) => {
  const body = { url, rooms: commaSeparated(topics), ...types.trim() ? { types: commaSeparated(types) } : {} }
  secret = (await ask('/v1/webhooks', { method: 'POST', body })).secret
},
field('URL', h('input', { name: 'url', type: 'url', required: true }), 'HTTPS, unless api.webhookHosts allows the host.'),
field('Topics', h('input', { name: 'topics', required: true, value: 'questions' }),
  'Comma-separated: questions, question:ID, agent:ID, ledger, cluster.'),
field('Event types', h('input', { name: 'types' }), 'Comma-separated, such as question:new. Leave empty for all.'))

/** @param {{ webhooks: Webhook[], more: boolean } | null} data */
export function draw(data) {
  const description = 'The cluster POSTs signed events to these URLs, and retries with backoff.'
  if (!data) return h('section', heading(title, description), signInTo('manage webhooks'))
  const dismiss = () => {
    secret = ''
    redraw()
  }
  return h('section', heading(title, description, button('New webhook', create, { class: 'main' })),
    secret && h('div.panel.secret', { key: 'secret' },
      h('p', 'Copy the signing secret now. It is not shown again.'), copyable(secret), button('Dismiss', dismiss)),
    data.webhooks.length ? table('Webhooks', columns, data.webhooks) : empty('No webhooks', 'Create one with New webhook.'),
    pager.draw(data.more && data.webhooks.at(-1)?.id))
}
