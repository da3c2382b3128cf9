// What is final: blocks as they come, who agrees on them, and proofs to take away.
import { columns, state } from './chart.js'
import { empty, facts, field, form, h, table } from './dom.js'
import { ago, capital, count, nodeName, short, swarm } from './swarm.js'
import { ask } from './wire.js'

export const title = 'Ledger'
export const rooms = () => ['ledger']

const shown = 12

export async function load(_, before) {
  const [{ finalized: { height } }, validators] =
    await Promise.all([ask('/v1/ledger/head'), ask('/v1/ledger/validators')])
  const known = before?.blocks ?? []
  const from = Math.max(1, height - shown + 1, (known[0]?.height ?? 0) + 1)
  const { blocks } = from > height ? { blocks: [] } : await ask(`/v1/ledger/blocks?from=${from}&limit=${shown}`)
  return { validators, blocks: [...blocks.reverse(), ...known].slice(0, shown) }
}

export function draw({ validators, blocks }) {
  const { head, delays } = swarm
  if (!blocks.length) return empty('No blocks yet', 'The first comes with the first write: ask a question.')
  return [
    h('section', h('h2', 'Time until a block is final'), delays.size
      ? columns([...delays].map(([, value]) => ({ value })), 60, value => `${Math.round(value)} ms`)
      : h('p.note', 'Each block gets a column here as it becomes final.')),
    h('section', h('h2', 'Latest blocks'), table('Latest final blocks', [
      ['Height', block => block.height.toLocaleString()],
      ['Made', block => ago(block.at)],
      ['Final after', block => delays.has(block.height) ? `${Math.round(delays.get(block.height))} ms` : '–', 'number'],
      ['Carries', contents, 'wide'],
      ['By', block => head?.epoch === block.epoch ? nodeName(head.validators[block.proposer]) : '–', 'wide'],
      ['Hash', block => h('code', { title: block.hash }, short(block.hash)), 'wide']
    ], blocks)),
    h('div.halves', proof(), agreement(validators, head))
  ]
}

const contents = ({ advances, transactions }) =>
  [advances.length && count(advances.length, 'lane'), transactions.length && count(transactions.length, 'change')]
    .filter(Boolean).join(', ') || 'nothing new'

const standing = { active: 'ok', leaving: 'idle', joining: 'open', jailed: 'bad' }

const agreement = ({ epoch, quorum, validators }, head) => h('section', h('h2', 'Who agrees on blocks'),
  facts([['Votes it takes', `${quorum} of ${validators.length}`], ['Epoch', epoch],
    head && ['Proved through', head.provenHeight.toLocaleString()]]),
  table('Validators', [
    ['Node', ({ node }) => nodeName(node)], ['State', ({ status }) => state(standing[status], capital(status))]
  ], validators))

// MARK: Proofs

let found

const proof = () => h('section.panel', { key: 'proof' }, h('h2', 'Prove a write'),
  form('proof', 'Look for its proof', async ({ operation }) => {
    const id = operation.trim()
    // Kept as it came: a link to the node could not carry the token.
    const file = await ask(`/v1/proofs/operation/${encodeURIComponent(id)}`, { raw: true })
    if (found) URL.revokeObjectURL(found.url)
    found = { url: URL.createObjectURL(file), proof: JSON.parse(await file.text()) }
  }, field('Operation', h('input', { name: 'operation', required: true, spellcheck: 'false', autocomplete: 'off' }),
    'Its name stands in the reply to each write: lane-number-index.')),
  found && h('p', state('ok', `Final in block ${found.proof.height.toLocaleString()}.`), ' ',
    h('a', { href: found.url, download: 'proof.json' }, 'Take the proof along'),
    ' and check it anywhere with ', h('code', 'swarmoracle verify-proof proof.json'), '.'))
