// Starts the data browser, and keeps it current.
//
// The page asks for the version of each keyspace a few times per second, and reloads what it shows if that has changed. Unlike a watch,
// this costs the same however many keys are being written.

/** @import {Item, Keyspace} from './keyspaces.js' */
import { fromName } from './bytes.js';
import { Connection, Failure } from './connection.js';
import { FolderDeletion } from './deletion.js';
import { arrange, element, ignoreStrayClicks, setText } from './dom.js';
import { Selection } from './key.js';
import { Keyspaces } from './keyspaces.js';
import { Login } from './login.js';
import { Database } from './redis.js';
import { RedisSelection } from './redis-key.js';
import { Level } from './tree.js';

const POLL_MS = 400;

const connection = new Connection();
const login = new Login(connection);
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
    // A draft waits, hidden, until its user has signed in again or has given it up.
    if (failure?.status === 401 && connection.wasAdmitted && !hasDraft()) return startOver();
    draw();
    // A wrong password is not tried again.
    if (failure?.status !== 401) setTimeout(wake, found?.isSearching && !failure && !document.hidden ? 0 : POLL_MS);
    await woken;
  }
}

async function load() {
  const revealed = reveal;
  const { rights } = keyspaces;
  try {
    await keyspaces.load();
    // A long search does not follow changes, and would still list the keys that the user may no longer read.
    if (keyspaces.rights !== rights) startSearch();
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
  login.update(failure);
}

function draw() {
  const revision = keyspaces.store.revision;
  const isRedis = keyspace instanceof Database;
  const needsLogin = login.isNeeded;
  login.draw(needsLogin && hasDraft());
  setText(element('trouble'), failure && failure.status !== 401 ? `The keys cannot be read: ${failure.message}.` : '');
  setText(element('revision'), revision && !needsLogin && !isRedis ? `revision ${revision}` : '');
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
  found = value ? newTree(fromName(value)) : undefined;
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

function hasDraft() {
  return editable()?.hasDraft ?? false;
}

function mayLeaveKey() {
  return editable()?.mayDiscardDraft() ?? true;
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
  login.submit();
  refresh();
});
on('sign-out', 'click', () => mayLeaveKey() && startOver());
on('search', 'input', () => {
  startSearch();
  refresh();
});
on('new', 'click', () => {
  element('name-form').hidden = !element('name-form').hidden;
  element('name').focus();
});
on('name-form', 'submit', () => {
  history.pushState(null, '', keyspace.link(fromName(element('name', HTMLInputElement).value)));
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
on('as-text', 'click', () => editable()?.convertDraft('Text'));
on('as-hex', 'click', () => editable()?.convertDraft('Hex'));
on('editor', 'submit', () => editable()?.save(false));
on('overwrite', 'click', () => editable()?.save(true));
on('show-all', 'click', () => selection?.viewer.showAll());
on('earlier', 'click', () => editable()?.showEarlier());
addEventListener('hashchange', () => followLink());
addEventListener('beforeunload', (event) => hasDraft() && event.preventDefault());

ignoreStrayClicks();
followLink();
poll();
