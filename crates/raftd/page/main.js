// Starts the data browser, and keeps it current.
//
// The page asks for the store's revision a few times per second, and reloads what it shows if that has changed. Unlike a watch,
// this costs the same however many keys are being written.

import { Api, Failure } from './api.js';
import { fromText, fromUrl, toUrl } from './bytes.js';
import { arrange, element, setText } from './dom.js';
import { Selection } from './key.js';
import { Level } from './tree.js';

const POLL_MS = 400;

const api = new Api();
const context = { api, refresh };
let root = new Level(context, '');
/** @type {Level | undefined} */
let found;
/** @type {Selection | undefined} */
let selection;
/** A key whose folders are to be opened. @type {string | undefined} */
let reveal;
/** @type {Failure | undefined} */
let failure;
let [revision, user] = ['', ''];
/** Ends the pause before the next poll, or else skips it. */
let wake = () => {};

/** Draws what the user has done at once, and loads what that needs. */
function refresh() {
  draw();
  wake();
}

async function poll() {
  for (;;) {
    const woken = new Promise((resolve) => {
      wake = () => resolve(undefined);
    });
    if (!document.hidden) await load();
    draw();
    // A wrong password is not tried again.
    if (failure?.status !== 401) setTimeout(wake, found?.isSearching && !failure && !document.hidden ? 0 : POLL_MS);
    await woken;
  }
}

async function load() {
  const revealed = reveal;
  try {
    revision = await api.revision();
    await Promise.all([(found ?? root).load(revision, revealed), selection?.load(revision)]);
    if (reveal === revealed) reveal = undefined;
    failure = undefined;
  } catch (error) {
    // Anything else is a response that broke off.
    failure = error instanceof Failure ? error : new Failure(0, String(error), false);
    // The user's permissions have changed, so what is open may not be readable any more.
    if (failure.status === 403) root = new Level(context, '');
  }
}

function draw() {
  const needsLogin = failure?.status === 401;
  element('login').hidden = !needsLogin;
  setText(element('login-prompt'), user ? `Not signed in: ${failure?.message}.` : 'This cluster has users.');
  setText(element('trouble'), failure && !needsLogin ? `The keys cannot be read: ${failure.message}.` : '');
  setText(element('revision'), revision && !needsLogin ? `revision ${revision}` : '');
  setText(element('sign-out'), `Sign out ${user}`);
  element('sign-out').hidden = !user || needsLogin;
  for (const id of ['keys', 'panel']) element(id).hidden = !revision || needsLogin || failure?.status === 403;
  element('welcome').hidden = Boolean(selection);
  element('selected').hidden = !selection;
  (found ?? root).draw(selection?.key);
  arrange(element('tree'), [(found ?? root).element]);
  selection?.draw();
}

/** Selects the key after the `#` of the address. */
function followLink(wantsEditor = false) {
  const key = fromUrl(location.hash.slice(1));
  if (key === selection?.key && !wantsEditor) return;
  if (selection?.hasDraft && !confirm('Discard your draft?'))
    return history.replaceState(null, '', `#${toUrl(selection.key)}`);
  selection = key ? new Selection(api, key, wantsEditor, refresh) : undefined;
  reveal = key;
  refresh();
  if (selection) element('title').scrollIntoView({ block: 'nearest' });
}

/** Forgets what the last user has seen. @param {string} name */
function changeUser(name) {
  [user, revision, root, found, selection] = [name, '', new Level(context, ''), undefined, undefined];
  failure = undefined;
  element('search', HTMLInputElement).value = '';
  followLink();
  refresh();
}

/** @param {string} id @param {string} event @param {() => unknown} action */
function on(id, event, action) {
  element(id).addEventListener(event, (happened) => {
    happened.preventDefault();
    action();
  });
}

on('login', 'submit', () => {
  const form = element('login', HTMLFormElement);
  const [name, password] = ['user', 'password'].map((field) => String(new FormData(form).get(field)));
  api.logIn(name, password);
  form.reset();
  changeUser(name);
});
on('sign-out', 'click', () => {
  api.logOut();
  changeUser('');
});
on('search', 'input', () => {
  const { value } = element('search', HTMLInputElement);
  found = value ? new Level(context, '', fromText(value)) : undefined;
  refresh();
});
on('new', 'click', () => {
  element('name-form').hidden = !element('name-form').hidden;
  element('name').focus();
});
on('name-form', 'submit', () => {
  history.pushState(null, '', `#${toUrl(fromText(element('name', HTMLInputElement).value))}`);
  element('name-form').hidden = true;
  followLink(true);
});
on('edit', 'click', () => selection?.edit());
on('delete', 'click', () => selection?.delete());
on('cancel', 'click', () => selection?.cancel());
on('editor', 'submit', () => selection?.save(false));
on('overwrite', 'click', () => selection?.save(true));
on('show-all', 'click', () => selection?.showAll());
on('earlier', 'click', () => selection?.showEarlier());
addEventListener('hashchange', () => followLink());
addEventListener('beforeunload', (event) => selection?.hasDraft && event.preventDefault());

followLink();
poll();
