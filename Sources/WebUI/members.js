// @ts-check
// Cluster membership: roles, leadership transfer, removal and restoration.
import { state } from './chart.js'
import { nodeLink, roleOf, sorted, stateOf } from './cluster.js'
import { choice, confirmed, heading, openForm } from './controls.js'
import { button, field, h, table } from './dom.js'
import { isOperator, signInTo } from './sign.js'
import { isWell, nodeName, short, swarm } from './swarm.js'
import { ask } from './wire.js'

/**
 * @typedef {object} Member
 * @property {string} node
 * @property {string | null} role
 * @property {string} state
 * @property {string} apiAddress
 * @property {string} transportAddress
 * @property {string | null} region
 * @property {string | null} zone
 * @property {number} rules
 * @property {boolean} votes
 * @property {boolean} leader
 */

export const title = 'Members'
export const rooms = () => ['cluster']
export const load = () => ask('/v1/members')

/** @type {{ head: { validators: string[] } | null, status: { control: { role: string } } | null }} */
const cluster = swarm

/** @param {Member} member */
const isValidator = ({ node }) => !!cluster.head?.validators.includes(node)
/** Only the leader accepts a request to transfer leadership. */
const isAtLeader = () => cluster.status?.control.role === 'leader'

/** @type {[string, (member: Member) => unknown, string?][]} */
const columns = [
  ['Node', member => [nodeLink(member), h('small', h('code', { title: member.node }, short(member.node)))]],
  ['State', member => state(stateOf(member)[0], stateOf(member)[1])],
  ['Role', member => [roleOf(member), isValidator(member) && h('small', 'BFT validator')]],
  ['Peer address', ({ transportAddress, region, zone }) =>
    [h('code', transportAddress || '–'), (region || zone) && h('small', [region, zone].filter(Boolean).join(' / '))]],
  ['Protocol', ({ rules }) => rules || '–', 'number']
]

/** @param {{ members: Member[] }} data */
export const draw = ({ members }) => h('section',
  heading(title, 'The nodes in the Raft configuration, as this node sees them.'),
  table('Members', isOperator() ? [...columns, ['Actions', actions, 'actions']] : columns, sorted(members)),
  !isOperator() && signInTo('change roles or remove a node', 'as the operator'),
  h('p.note', 'To add a node, create a join token with ', h('code', 'swarmoracle node ticket'), '.',
    isOperator() && !isAtLeader() && ' To transfer Raft leadership, open this view on the leader.'))

const roles = {
  voter: 'Voter: votes in Raft elections and commits',
  learner: 'Learner: replicates without voting',
  edge: 'Edge: a learner that stores no memories'
}

/** @param {Member} member */
function actions(member) {
  const name = nodeName(member.node)
  const path = `/v1/members/${member.node}`
  /** @type {(label: string, act: (values: Record<string, string>) => Promise<unknown>, ...fields: unknown[]) => unknown} */
  const action = (label, act, ...fields) => button(label, () => openForm({ title: `${label}: ${name}`, label }, act, fields),
    { key: label, 'aria-label': `${label}: ${name}` })
  if (member.state === 'removed') {
    return action('Restore', ({ role }) => ask(`${path}/restore`, { method: 'POST', body: { role } }),
      choice('Role', 'role', roles), h('p.note', 'Start the node after you restore it.'))
  }
  return [
    isAtLeader() && member.votes && !member.leader && isWell(member) && action('Make leader',
      () => ask('/v1/control/transfer', { method: 'POST', body: { node: member.node } }),
      h('p', 'Writes to the key-value store pause briefly while Raft leadership is transferred.')),
    action('Change role', ({ role }) => ask(`${path}/role`, { method: 'PUT', body: { role } }),
      choice('Role', 'role', roles, member.role ?? undefined),
      h('p.note', 'Fewer voters tolerate fewer failures. The set of BFT validators does not change.')),
    confirmed('Remove', name,
      'A live node first hands over its memories. If the node is down, memories that only it stored are lost.',
      async ({ typed }) => {
        if (typed.trim() !== name) throw new Error(`Type ${name} to confirm.`)
        await ask(path, { method: 'DELETE' })
      },
      isValidator(member) && h('p.warning', 'This node is a BFT validator, and counts as a failed one after its removal. ',
        'Replace it first with ', h('code', 'swarmoracle validators change'), '.'),
      field(`Type ${name} to confirm`, h('input', { name: 'typed', required: true, autocomplete: 'off' })))
  ]
}
