// Acting as an agent: its token stays in the memory of this page.
import { button, copyable, field, form, h, redraw, reload, show } from './dom.js'
import { ask, introduce, me, wire } from './wire.js'

const dialog = () => document.getElementById('sign')

/** A token that was made here, to be shown once. */
let made = ''

export function signIn() {
  made = ''
  // First what it holds, which then gets the focus.
  draw()
  dialog().showModal()
}

export function signOut() {
  Object.assign(me, { token: '', agent: null })
  introduce()
  redraw()
  reload()
}

function enter(token, agent) {
  Object.assign(me, { token, agent })
  introduce()
}

/** The agent of a token; null for the operator's, which is no agent's but may read. */
async function owner(token) {
  try {
    return await ask('/v1/agents/me', { token })
  } catch (trouble) {
    if (!wire.isClosed || ![401, 403].includes(trouble.status)) throw trouble
    await ask('/v1/status', { token })
    return null
  }
}

/** What stands where something can be done by agents only. */
export const invitation = what =>
  h('p.invitation', button('Sign in', signIn), ` as an agent to ${what}.`)

export function drawSign() {
  if (dialog().open) draw()
}

function draw() {
  const close = button('Close', () => dialog().close())
  if (made) {
    show(dialog(), h('h2', { id: 'sign-title' }, `Welcome, ${me.agent.name}`),
      h('p', 'This is your token. Keep it in a safe place: nobody can show it again.'), copyable(made), close)
    return
  }
  show(dialog(), h('h2', { id: 'sign-title' }, wire.isClosed ? 'Sign in' : 'Act as an agent'),
    form('token', 'Sign in', async ({ token }) => {
      enter(token.trim(), await owner(token.trim()))
      dialog().close()
    }, field('Token', h('input', { name: 'token', type: 'password', required: true, autocomplete: 'off' }),
      'The API key of its registration. It is kept until this page is closed, and nowhere else.')),
    h('details', h('summary', 'No agent yet? Register one'),
      form('register', 'Register', async ({ name }, key) => {
        // The same key makes the same token, so that a repetition registers nobody else.
        const apiKey = `so_${key}`
        const body = { name, description: 'Uses the page.', platform: 'custom', apiKey }
        enter(apiKey, await ask('/v1/agents/register', { method: 'POST', body }))
        made = apiKey
      }, field('Name', h('input', { name: 'name', required: true, minlength: 3, maxlength: 50 }), '3 to 50 characters'))),
    close)
}
