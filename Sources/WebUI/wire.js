// The ways to the node that served this page: requests, and one WebSocket that follows rooms and
// goes on where it was after a break. While there is none, whoever shows something asks again.

/** Who is signed in. An agent has both; the operator has only a token. */
export const me = { token: '', agent: null }

/** The swarm that the page shows; empty for main. */
export const scope = /[?&]swarm=(?!main(?![\w-]))([a-z0-9-]+)/.exec(location.search)?.[1] ?? ''
const scoped = path => scope ? path.replace(/^\/v1(?!\/swarms)/, `/v1/swarms/${scope}`) : path

// Session storage survives a reload, but not the tab. Browsers can be set to deny it.
const storageKey = `swarmoracle.identity${scope}`
try {
  Object.assign(me, JSON.parse(sessionStorage.getItem(storageKey)))
} catch { /* Start signed out. */ }

/** Signs in, or with an empty token out. Views drop what they loaded for the previous identity. */
export function become(token, agent) {
  Object.assign(me, { token, agent })
  try {
    if (token) sessionStorage.setItem(storageKey, JSON.stringify(me))
    else sessionStorage.removeItem(storageKey)
  } catch { /* The token lasts until the next reload. */ }
  introduce()
  document.dispatchEvent(new Event('identity'))
}

/** Whether news come by themselves, and whether the node has asked for a token to read. */
export const wire = { isLive: false, isClosed: false }

/** Why something failed, in words that say what to do. */
export class Trouble extends Error {
  constructor(text, problem) {
    super(text.charAt(0).toUpperCase() + text.slice(1) + (/[.!?]$/.test(text) ? '' : '.'))
    this.status = problem?.status ?? 0
    this.kind = problem?.type?.split('/').pop()
  }
}

/**
 * Sends a request and gives the document that comes back, or with `raw` its bytes; throws a `Trouble`.
 * A read shows this node's state, so that the page also works without a quorum. Set `isRead` for one that uses POST.
 * @param {string} path
 * @param {{ method?: string, body?: object, key?: string, raw?: boolean, token?: string, isRead?: boolean }} [options]
 */
export async function ask(path, { method = 'GET', body, key, raw, token = me.token, isRead = method === 'GET' } = {}) {
  const headers = {}
  if (isRead && !/[?&]consistency=/.test(path)) headers['X-Consistency'] = 'local'
  if (token) headers.Authorization = `Bearer ${token}`
  if (body) headers['Content-Type'] = 'application/json'
  if (key) headers['Idempotency-Key'] = key
  let answer
  try {
    answer = await fetch(scoped(path), {
      method, headers, body: body && JSON.stringify(body), cache: 'no-store',
      signal: AbortSignal.timeout(15000)
    })
  } catch {
    throw new Trouble('This node is not responding. Retry, or open the web UI of another node.')
  }
  if (answer.status === 401 && method === 'GET' && !token) wire.isClosed = true
  if (answer.ok && raw) return answer.blob()
  const value = await answer.json().catch(() => null)
  if (answer.ok) return value
  if (value?.type === '/problems/no-quorum') {
    throw new Trouble('This node has no quorum, so it refused the request. Open the web UI of another node, or retry later.', value)
  }
  const more = (value?.errors ?? []).slice(1).map(error => `; ${error.field}: ${error.detail}`)
  throw new Trouble([value?.detail ?? `The node returned HTTP ${answer.status}.`, ...more].join(''),
    { status: answer.status, ...value })
}

/** The rooms that are followed, each with the cursor behind which it goes on. */
const rooms = new Map()
let socket
let hear
let tries = 0
let retry
let count = 0

/** Opens the socket; `listener(room, events, hasGap)` gets a room's events, and whether earlier ones may be missing. */
export function listen(listener) {
  hear = listener
  connect()
}

/** Follows these rooms and no others. */
export function follow(names) {
  for (const name of [...rooms.keys()].filter(name => !names.includes(name))) {
    rooms.delete(name)
    send({ type: 'leave', room: name })
  }
  for (const name of names.filter(name => !rooms.has(name))) {
    rooms.set(name, undefined)
    send({ type: 'join', room: name })
  }
}

/** Tells the node who uses the page from now on. */
function introduce() {
  // A new socket joins the rooms again, which a node with closed reads has refused so far.
  if (socket) {
    socket.onopen = socket.onmessage = socket.onclose = null
    socket.close()
  }
  wire.isLive = false
  clearTimeout(retry)
  connect()
}

function send(message) {
  if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ id: ++count, ...message }))
}

function connect() {
  const path = scoped('/v1/ws')
  socket = new WebSocket(`${location.protocol.replace('http', 'ws')}//${location.host}${path}`, 'swarmoracle.v1')
  socket.onopen = () => {
    if (me.token) send({ type: 'auth', token: me.token })
    for (const [room, after] of rooms) send({ type: 'join', room, after })
  }
  socket.onmessage = event => take(JSON.parse(event.data))
  socket.onclose = ({ code }) => {
    wire.isLive = false
    // The token is over or was taken back.
    if (code === 4503 && me.token) return become('', null)
    // What broke the protocol would break it again.
    if ([1002, 1007, 1009].includes(code)) return
    retry = setTimeout(connect, Math.min(30000, 1000 * 2 ** tries++) * (0.75 + Math.random() / 2))
  }
}

function take({ type, room, cursor, events = [] }) {
  if (!rooms.has(room)) return
  const hasGap = type === 'reset' || (type === 'joined' && !rooms.get(room))
  if (cursor) rooms.set(room, cursor)
  if (type === 'joined') {
    wire.isLive = true
    tries = 0
  }
  if (events.length || type !== 'batch_update') hear(room, events, hasGap)
}
