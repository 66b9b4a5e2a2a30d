// Keeps a page of the console fresh. Every page is whole without this script, and has no model here: it is fetched again each second,
// and what differs is changed in place, so that focus, selection and typed text stay.

const period = 1000
const slowPeriod = 2500
const staleAfter = 6000
// A button that has only just appeared was not the one that the finger aimed at.
const armedAfter = 700
// The browser owns these attributes, so a refresh leaves them alone.
const localAttributes = ['open', 'data-result']

let newsAt = Date.now()
let isLeaving = false
let isAlarmed = false
let isLive = true

function patch(old, fresh) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== fresh.data) old.data = fresh.data
    return
  }
  // A press counts for the cost that stood there when its button came, not for one that has changed unnoticed.
  if (old.isEqualNode(fresh) || old.matches('input[name=seen]')) return
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name) && !localAttributes.includes(name)) old.removeAttribute(name)
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value)
  patchChildren(old, fresh)
}

// A part with an id or a name is that part wherever it stands; others are paired in their order.
function patchChildren(old, fresh) {
  const kind = node => `${node.nodeName}#${node.id ?? ''} ${node.getAttribute?.('name') ?? ''}`
  const left = new Map()
  for (const node of [...old.childNodes].reverse()) left.set(kind(node), (left.get(kind(node)) ?? []).concat(node))
  const pairs = [...fresh.childNodes].map(node => [left.get(kind(node))?.pop(), node])
  for (const nodes of left.values()) for (const node of nodes) node.remove()
  let place = old.firstChild
  for (const [own, node] of pairs) {
    if (own) patch(own, node)
    else arm(node)
    if (own && own === place) place = place.nextSibling
    else old.insertBefore(own ?? node, place)
  }
}

function arm(part) {
  for (const button of part.querySelectorAll?.('button:enabled:not(.copy)') ?? []) {
    button.disabled = true
    setTimeout(() => { button.disabled = isAlarmed && button.matches('form[method=post] button') }, armedAfter)
  }
}

// Adds what only works with a script: copy buttons, and times in the browser's zone.
function enhance(page) {
  for (const code of page.querySelectorAll('code')) {
    if (!code.matches('.command') && !/^holdfast(-[a-z]+)? /.test(code.textContent)) continue
    const button = Object.assign(page.createElement('button'), { type: 'button', className: 'copy', title: 'Copy the command' })
    button.setAttribute('aria-label', `Copy ${code.textContent}`)
    code.after(button)
  }
  for (const time of page.querySelectorAll('time[datetime]')) addLocalTime(time, new Date(time.dateTime))
  return page
}

const clockOptions = { hour: '2-digit', minute: '2-digit', hourCycle: 'h23', timeZoneName: 'short' }
const localClock = new Intl.DateTimeFormat('en', clockOptions)
const localDate = new Intl.DateTimeFormat('en', { ...clockOptions, month: 'short', day: 'numeric' })

function addLocalTime(element, date) {
  if (!date.getTimezoneOffset()) return
  element.dataset.local = (date.toDateString() === new Date().toDateString() ? localClock : localDate).format(date)
}

async function copy(button) {
  const code = button.previousElementSibling
  try {
    await navigator.clipboard.writeText(code.textContent)
    button.dataset.result = 'Copied'
  } catch {
    getSelection().selectAllChildren(code)
    button.dataset.result = 'Press Ctrl-C'
  }
  await pause(2 * period)
  delete button.dataset.result
}

async function load(place) {
  const answer = await fetch(place, { signal: AbortSignal.timeout(staleAfter) })
  return [answer, enhance(new DOMParser().parseFromString(await answer.text(), 'text/html'))]
}

async function refresh() {
  const began = Date.now()
  const [answer, page] = await load(location.href)
  if (isLeaving) return
  // A page that was on its way when the alarm came would take it back.
  if (isAlarmed && !page.querySelector('#alone, #stale')) {
    newsAt = began
    return
  }
  // While its data are late (202) or missing, a page keeps its content and says so on top.
  const isReplaced = answer.status === 200 || document.getElementById('placeholder')
  for (const id of isReplaced ? ['top', 'main'] : ['top']) {
    const fresh = page.getElementById(id)
    if (!fresh) return
    patch(document.getElementById(id), fresh)
  }
  if (!answer.ok) switchOff()
  if (isReplaced || !answer.ok) document.title = page.title
  newsAt = began
  // A placeholder may have stood in for a page that does not change.
  isLive = Boolean(page.getElementById('gone'))
}

// A page can take seconds, most of all when controllers are in trouble. The alarm does not wait for it.
async function listen(place) {
  while (isLive) {
    await pause(period / 2)
    const [, page] = document.hidden ? [] : await load(place).catch(() => [])
    const alarm = page?.getElementById('alarm')
    isAlarmed = Boolean(alarm)
    if (!isAlarmed || isLeaving || !isLive) continue
    patch(document.getElementById('alarm'), alarm)
    switchOff()
  }
}

function pause(time) {
  return new Promise(done => setTimeout(done, time))
}

function switchOff() {
  for (const button of document.querySelectorAll('form[method=post] button')) button.disabled = true
}

function showAge() {
  const seconds = Math.floor((Date.now() - newsAt) / 1000)
  const gone = document.getElementById('gone')
  gone.hidden = !isLive || Date.now() - newsAt < staleAfter
  if (gone.hidden) return
  gone.querySelector('.age').textContent = seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m`
  gone.querySelector('time').textContent = `${new Date(newsAt).toISOString().slice(11, 19)}Z`
  addLocalTime(gone.querySelector('time'), new Date(newsAt))
  document.title = 'No updates – Holdfast'
  switchOff()
}

async function follow() {
  setInterval(showAge, period / 4)
  document.addEventListener('visibilitychange', showAge)
  listen(document.getElementById('gone').dataset.alarm)
  for (let began = performance.now(); isLive;) {
    const due = began + (document.querySelector('main[data-slow]') ? slowPeriod : period)
    await pause(Math.max(due - performance.now(), period / 2))
    began = performance.now()
    // The age of the page tells of a failure.
    await refresh().catch(() => {})
    showAge()
  }
}

function signIn(form) {
  const code = location.hash.slice(1)
  if (!code) return
  history.replaceState(null, '', location.pathname)
  form.elements.code.value = code
  form.submit()
}

function takeKeys() {
  let before = ''
  document.addEventListener('keydown', event => {
    if (event.target.matches('input, textarea, select') || event.ctrlKey || event.metaKey || event.altKey) return
    const target = document.querySelector(`[data-keys="${CSS.escape(before === 'g' ? `g ${event.key}` : event.key)}"]`)
    before = event.key
    if (!target) return
    event.preventDefault()
    target.focus()
    target.click()
  })
}

// A second press sends the same form again, which the console carries out once.
document.addEventListener('submit', () => { isLeaving = true })
addEventListener('pageshow', () => { isLeaving = false })
document.addEventListener('click', event => { if (event.target.matches('button.copy')) copy(event.target) })
enhance(document)
takeKeys()
const entrance = document.getElementById('sign-in')
if (entrance) {
  signIn(entrance)
  addEventListener('hashchange', () => signIn(entrance))
} else if (location.hash.length > 60) history.replaceState(null, '', location.pathname)
if (document.getElementById('gone')) follow()
