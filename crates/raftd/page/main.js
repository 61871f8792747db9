// Starts the data browser, and keeps it current.
//
// The page asks for the version of each keyspace a few times per second, and reloads what it shows if that has changed. Unlike a watch,
// this costs the same however many keys are being written.

/** @import {Item, Keyspace} from './keyspaces.js' */
import { fromText } from './bytes.js';
import { Connection, Failure } from './connection.js';
import { FolderDeletion } from './deletion.js';
import { arrange, element, setText } from './dom.js';
import { Selection } from './key.js';
import { Keyspaces } from './keyspaces.js';
import { Database } from './redis.js';
import { RedisSelection } from './redis-key.js';
import { Level } from './tree.js';

const POLL_MS = 400;

const connection = new Connection();
const keyspaces = new Keyspaces(connection, choose);
/** @type {Keyspace} */
let keyspace = keyspaces.store;
/** Until a keyspace is chosen, the page turns to the first one that has keys. */
let isChosen = false;
let root = newTree();
/** @type {Level | undefined} */
let found;
/** @type {Selection | RedisSelection | undefined} */
let selection;
const deletion = new FolderDeletion();
/** A key whose folders are to be opened. @type {string | undefined} */
let reveal;
/** @type {Failure | undefined} */
let failure;
let user = '';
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
    if (failure?.status === 401 && connection.wasAdmitted) return startOver();
    draw();
    // A wrong password is not tried again.
    if (failure?.status !== 401) setTimeout(wake, found?.isSearching && !failure && !document.hidden ? 0 : POLL_MS);
    await woken;
  }
}

async function load() {
  const revealed = reveal;
  try {
    await keyspaces.load();
    if (!isChosen && keyspaces.firstUsed) showKeyspace(keyspaces.firstUsed);
    await Promise.all([(found ?? root).load(revealed), selection?.load()]);
    if (reveal === revealed) reveal = undefined;
    failure = undefined;
  } catch (error) {
    // Anything else is a response that broke off.
    failure = error instanceof Failure ? error : new Failure(0, String(error), false);
    // The user's permissions have changed, so what is open may not be readable any more.
    if (failure.status === 403) root = newTree();
  }
}

function draw() {
  const revision = keyspaces.store.version;
  const isRedis = keyspace instanceof Database;
  const needsLogin = failure?.status === 401;
  element('login').hidden = !needsLogin;
  setText(element('login-prompt'), user ? `Not signed in: ${failure?.message}.` : 'This cluster has users.');
  setText(element('trouble'), failure && !needsLogin ? `The keys cannot be read: ${failure.message}.` : '');
  setText(element('revision'), revision && !needsLogin && !isRedis ? `revision ${revision}` : '');
  setText(element('sign-out'), `Sign out ${user}`);
  element('sign-out').hidden = !user || needsLogin;
  for (const id of ['keys', 'panel']) element(id).hidden = !revision || needsLogin || failure?.status === 403;
  element('welcome').hidden = Boolean(selection);
  element('selected').hidden = !selection;
  element('browser').classList.toggle('redis', isRedis);
  keyspaces.draw(keyspace);
  deletion.draw();
  (found ?? root).draw(selection?.key);
  arrange(element('tree'), [(found ?? root).element]);
  selection?.draw();
}

function newTree(search = '') {
  return new Level({ keyspace, refresh, deleteFolder }, '', search);
}

function startSearch() {
  const { value } = element('search', HTMLInputElement);
  found = value ? newTree(fromText(value)) : undefined;
}

/** @param {Item} folder */
async function deleteFolder(folder) {
  await deletion.run(keyspace, folder);
  refresh();
}

/** Returns the selection if it is a key of the store, since only those are edited here. */
function editable() {
  return selection instanceof Selection ? selection : undefined;
}

function mayLeaveKey() {
  return !editable()?.hasDraft || confirm('Discard your draft?');
}

/** @param {Keyspace} chosen */
function showKeyspace(chosen) {
  isChosen = true;
  deletion.dismiss();
  if (chosen === keyspace) return;
  keyspace = chosen;
  root = newTree();
  startSearch();
}

/** Follows a click on a tab. @param {Keyspace} chosen */
function choose(chosen) {
  if (chosen === keyspace || !mayLeaveKey()) return;
  if (selection) history.pushState(null, '', '#');
  selection = undefined;
  showKeyspace(chosen);
  refresh();
}

/** Selects the key after the `#` of the address. */
function followLink(wantsEditor = false) {
  const linked = keyspaces.resolve(location.hash);
  const isSelected = linked?.keyspace === selection?.keyspace && linked?.key === selection?.key;
  if (isSelected && !wantsEditor) return;
  if (selection && !mayLeaveKey()) return history.replaceState(null, '', keyspace.link(selection.key));

  if (!linked) selection = undefined;
  else if (linked.keyspace instanceof Database) selection = new RedisSelection(linked.keyspace, linked.key, refresh);
  else selection = new Selection(linked.keyspace, linked.key, wantsEditor, refresh);
  if (linked) showKeyspace(linked.keyspace);
  reveal = linked?.key;
  refresh();
  if (selection) element('title').scrollIntoView({ block: 'nearest' });
}

/** Forgets the password, and all that its user has seen or typed. Only a new page is sure to keep nothing. */
function startOver() {
  // The new page may take long to load.
  document.body.hidden = true;
  deletion.stop();
  selection = undefined;
  // The address names the selected key.
  history.replaceState(null, '', location.pathname);
  location.reload();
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
  connection.logIn(name, password);
  form.reset();
  user = name;
  failure = undefined;
  refresh();
});
on('sign-out', 'click', startOver);
on('search', 'input', () => {
  startSearch();
  refresh();
});
on('new', 'click', () => {
  element('name-form').hidden = !element('name-form').hidden;
  element('name').focus();
});
on('name-form', 'submit', () => {
  history.pushState(null, '', keyspace.link(fromText(element('name', HTMLInputElement).value)));
  element('name-form').hidden = true;
  followLink(true);
});
on('edit', 'click', () => editable()?.edit());
on('delete', 'click', async () => {
  const isDeleted = await selection?.delete();
  // A long search does not follow changes, and would still list the key.
  if (isDeleted) startSearch();
  refresh();
});
on('stop', 'click', () => deletion.stop());
on('cancel', 'click', () => editable()?.cancel());
on('editor', 'submit', () => editable()?.save(false));
on('overwrite', 'click', () => editable()?.save(true));
on('show-all', 'click', () => selection?.viewer.showAll());
on('earlier', 'click', () => editable()?.showEarlier());
addEventListener('hashchange', () => followLink());
addEventListener('beforeunload', (event) => editable()?.hasDraft && event.preventDefault());

followLink();
poll();
