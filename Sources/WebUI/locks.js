// @ts-check
// Locks, and the leases that hold them.
import { confirmed, heading, Pager, pathSegment } from './controls.js'
import { empty, h, table } from './dom.js'
import { signInTo } from './sign.js'
import { span } from './swarm.js'
import { ask, me } from './wire.js'

/** @typedef {{ lock: string, holder: number, token: number, waiters: number[] }} Lock */
/** @typedef {{ lease: number, ttlMilliseconds: number, renewals: number, attachments: number }} Lease */

export const title = 'Locks and leases'
export const rooms = () => []
export const pollMilliseconds = 3000

const lockPager = new Pager()
const leasePager = new Pager()

export const load = () => me.token ? Promise.all([
  ask(`/v1/locks?limit=50${lockPager.parameter('after')}`), ask(`/v1/leases?limit=50${leasePager.parameter('after')}`)
]) : null

/** @type {[string, (lock: Lock) => unknown, string?][]} */
const lockColumns = [
  ['Lock', ({ lock }) => h('code', { dir: 'auto' }, lock), 'text'],
  ['Holder', ({ holder }) => `Lease ${holder}`],
  ['Waiting', ({ waiters }) => waiters.map(lease => `Lease ${lease}`).join(', ') || '–', 'text'],
  ['Fencing token', ({ token }) => token, 'number'],
  ['Actions', ({ lock, holder, token }) => confirmed('Release', lock,
    'The next waiter acquires the lock. The current holder is not notified and may still be working.',
    () => ask(`/v1/locks/${pathSegment(lock)}?lease=${holder}&token=${token}`, { method: 'DELETE' })), 'actions']
]

/** @type {[string, (lease: Lease) => unknown, string?][]} */
const leaseColumns = [
  ['Lease', ({ lease }) => `Lease ${lease}`],
  ['TTL', ({ ttlMilliseconds }) => span(ttlMilliseconds), 'number'],
  ['Renewals', ({ renewals }) => renewals.toLocaleString(), 'number'],
  ['Keys and locks', ({ attachments }) => attachments.toLocaleString(), 'number'],
  ['Actions', ({ lease }) => confirmed('Revoke', `lease ${lease}`, 'Its keys are deleted and its locks are released.',
    () => ask(`/v1/leases/${lease}`, { method: 'DELETE' })), 'actions']
]

/** @param {[{ locks: Lock[], more: boolean }, { leases: Lease[], more: boolean }] | null} data */
export function draw(data) {
  if (!data) return h('section', heading(title, null), signInTo('see locks and leases'))
  const [{ locks, more: hasMoreLocks }, { leases, more: hasMoreLeases }] = data
  return [
    h('section', heading('Locks', 'A lock is held by a lease. Its fencing token increases with each new holder.'),
      locks.length ? table('Locks', lockColumns, locks)
        : empty('No locks are held', 'Acquire one with ', h('code', 'POST /v1/locks/{name}'), '.'),
      lockPager.draw(hasMoreLocks && locks.at(-1)?.lock)),
    h('section', heading('Leases', 'A lease expires unless it is renewed within its time to live (TTL).'),
      leases.length ? table('Leases', leaseColumns, leases)
        : empty('No leases', 'Create one with ', h('code', 'POST /v1/leases'), '.'),
      leasePager.draw(hasMoreLeases && leases.at(-1)?.lease))
  ]
}
