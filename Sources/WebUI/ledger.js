// What is final: blocks as they come, who agrees on them, and proofs to take away.
import { bar, state } from './chart.js'
import { heading } from './controls.js'
import { empty, facts, field, form, h, table } from './dom.js'
import { blockChart, finalityChart, loadHistory, rangePicker } from './metrics.js'
import { ago, capital, count, nodeName, short, swarm } from './swarm.js'
import { ask } from './wire.js'

export const title = 'Ledger'
export const rooms = () => ['ledger']
export const pollMilliseconds = 5000

const shown = 12

export async function load(_, before) {
  const [{ finalized: { height } }, validators, history] =
    await Promise.all([ask('/v1/ledger/head'), ask('/v1/ledger/validators'), loadHistory()])
  const known = before?.blocks ?? []
  const from = Math.max(1, height - shown + 1, (known[0]?.height ?? 0) + 1)
  const { blocks } = from > height ? { blocks: [] } : await ask(`/v1/ledger/blocks?from=${from}&limit=${shown}`)
  return { validators, history, blocks: [...blocks.reverse(), ...known].slice(0, shown) }
}

export function draw({ validators, history, blocks }) {
  const { head } = swarm
  if (!blocks.length) return empty('No blocks yet', 'The first write creates the first block.')
  return [
    h('section', heading(title, 'Blocks finalized by BFT consensus. An idle cluster creates no blocks.', rangePicker()),
      h('div.charts', finalityChart(history), blockChart(history))),
    h('section', h('h2', 'Latest blocks'), table('Latest final blocks', [
      ['Height', block => block.height.toLocaleString()],
      ['Proposed', block => ago(block.at)],
      ['Contents', contents],
      ['Proposer', block => head?.epoch === block.epoch ? nodeName(head.validators[block.proposer]) : '–'],
      ['Hash', block => h('code', { title: block.hash }, short(block.hash)), 'wide']
    ], blocks)),
    h('div.halves', proof(), agreement(validators, head)),
    propagation()
  ]
}

const contents = ({ advances, transactions }) =>
  [advances.length && count(advances.length, 'lane'), transactions.length && count(transactions.length, 'transaction')]
    .filter(Boolean).join(', ') || 'Empty'

const standing = { active: 'ok', leaving: 'idle', joining: 'open', jailed: 'bad' }

const agreement = ({ epoch, quorum, validators }, head) => h('section', h('h2', 'BFT validators'),
  facts([['Quorum', `${quorum} of ${validators.length}`], ['Epoch', epoch],
    head && ['Certified height', head.provenHeight.toLocaleString()]]),
  table('Validators', [
    ['Node', ({ node }) => nodeName(node)], ['State', ({ status }) => state(standing[status], capital(status))]
  ], validators))

// MARK: Proofs

let found

const idInput = name => h('input', { name, required: true, spellcheck: 'false', autocomplete: 'off' })

/** A proof needs a later block that certifies the write, which takes a moment. */
async function fetchProof(id) {
  for (let attempt = 1; ; attempt++) {
    try {
      // Kept as it came: a link to the node could not carry the token.
      return await ask(`/v1/proofs/operation/${encodeURIComponent(id)}`, { raw: true })
    } catch (error) {
      if (error.kind !== 'not-final' || attempt === 10) throw error
      await new Promise(resolve => setTimeout(resolve, 500))
    }
  }
}

const proof = () => h('section.panel', { key: 'proof' }, h('h2', 'Proof of a write'),
  form('proof', 'Get proof', async ({ operation }) => {
    const file = await fetchProof(operation.trim())
    if (found) URL.revokeObjectURL(found.url)
    found = { url: URL.createObjectURL(file), proof: JSON.parse(await file.text()) }
  }, field('Operation id', idInput('operation'),
    'Every write returns it, in the form lane-number-index.')),
  found && h('p', state('ok', `Final in block ${found.proof.height.toLocaleString()}.`), ' ',
    h('a', { href: found.url, download: 'proof.json' }, 'Download the proof'),
    ' and verify it offline with ', h('code', 'swarmoracle verify-proof proof.json'), '.'))

// MARK: Propagation

let hops

const propagation = () => h('section.panel', { key: 'path' }, h('h2', 'Propagation of a write'),
  form('path', 'Show path', async ({ write }) => {
    hops = undefined
    hops = (await ask(`/v1/operations/${encodeURIComponent(write.trim())}/path`)).hops
  }, field('Recent operation id', idInput('write'))),
  hops && waterfall())

function waterfall() {
  const delay = hop => Math.max(0, Date.parse(hop.at) - Date.parse(hops[0].at))
  const longest = Math.max(1, ...hops.map(delay))
  return h('div.waterfall', table('Propagation path', [
    ['Node', hop => nodeName(hop.node)],
    ['Hop', ({ from, node }) => from ? `${nodeName(from)} → ${nodeName(node)}` : 'Accepted the write'],
    ['Arrival', hop => [bar(delay(hop) / longest), `+${delay(hop).toLocaleString()} ms`]]
  ], hops))
}
