// @ts-check
// The backup schedule and the latest backups of this node.
import { bytes, heading } from './controls.js'
import { copyable, empty, facts, h, table } from './dom.js'
import { isOperator, signInTo } from './sign.js'
import { ago, day, span } from './swarm.js'
import { ask } from './wire.js'

/** @typedef {{ file: string, kind: 'full' | 'incremental', createdAt: string, height: number, bytes: number }} Backup */

export const title = 'Backups'
export const rooms = () => []
export const pollMilliseconds = 5000
export const load = () => isOperator() ? ask('/v1/backups') : null

/** @type {[string, (backup: Backup) => unknown, string?][]} */
const columns = [
  ['Created', ({ createdAt }) => h('time', { datetime: createdAt }, day(createdAt))],
  ['Type', ({ kind }) => kind === 'full' ? 'Full' : 'Incremental'],
  ['Block height', ({ height }) => height.toLocaleString(), 'number'],
  ['Size', backup => bytes(backup.bytes), 'number'],
  ['File', ({ file }) => h('code', file), 'text full']
]

/** @param {{ directory: string | null, everySeconds: number | null, backups: Backup[] } | null} data */
export function draw(data) {
  const top = heading(title, 'Backups that this node has written. Each node has its own schedule.')
  if (!data) return h('section', top, signInTo('see backups', 'as the operator'))
  const { directory, everySeconds, backups } = data
  const full = backups.find(backup => backup.kind === 'full')
  return [
    h('section', top, directory === null
      ? empty('Scheduled backups are off on this node', 'Set ', h('code', 'backup.directory'), ' in node.json and restart it.')
      : [
        h('div.panel', facts([
          ['Latest backup', backups.length ? ago(backups[0].createdAt) : 'None yet'],
          full && ['Latest full backup', ago(full.createdAt)],
          everySeconds && ['Interval', span(1000 * everySeconds)], ['Directory', h('code', directory)]
        ])),
        backups.length > 0 && table('Backups', columns, backups),
        h('p.note', 'No backup is written while nothing changes.', backups.length >= 100 && ' The latest 100 are listed.')
      ]),
    h('section', h('h3', 'Back up now'), h('p.note', 'Run this on the host of the node:'),
      copyable('swarmoracle backup create NODE_DIRECTORY --to DIRECTORY'))
  ]
}
