// The page of real servers: their feed, the login, and what to say when they do not respond.

/** @import {World} from '#model/world' */
/** @import {View} from '#view' */
import { element, show } from '#draw/dom';
import { Cluster } from '#live/cluster';
import { Control } from '#live/control';
import { Feed } from '#live/feed';
import { hasHomeLeft, memberToVisit, PageLinks, rootToVisit } from '#live/links';
import { Nodes, rootOf } from '#live/nodes';
import { Panel } from '#live/panel';
import { Readings } from '#live/readings';
import { Remote } from '#live/remote';
import { SECOND } from '#model/format';
import { STORIES } from '#stories/shelf';
import { html } from '#text/markup';
import { duration } from '#text/words';

/** A shorter silence of all servers is not reported. */
const SILENCE_SECONDS = 2;

/** @param {View} view */
export function goLive(view) {
  const [nodes, control] = [new Nodes(), Control.of(location.hash)];
  const feed = new Feed(view.recording, view.player, nodes, control);
  const readings = new Readings(view, feed, nodes);
  const remote = new Remote(feed, nodes, control, readings);
  const cluster = new Cluster(view, remote);
  const panel = new Panel(cluster, [STORIES]);
  const links = new PageLinks();
  view.drawExtras = () => {
    panel.draw();
    links.draw(rootToVisit(remote, cluster.world));
    drawLogin(remote);
    show('trouble', html`${troubleOf(remote, cluster.world)}`);
  };

  element('link').hidden = true;
  const login = element('login', HTMLFormElement);
  login.addEventListener('submit', (event) => {
    event.preventDefault();
    const [user, password] = ['user', 'password'].map((name) => String(new FormData(login).get(name)));
    nodes.logIn(user, password);
    login.reset();
    feed.catchUp();
    view.refresh();
  });
  const signOut = () => startOver(rootToVisit(remote, cluster.world));
  element('sign-out').addEventListener('click', signOut);
  addEventListener('pagehide', () => panel.guide.abandon());
  // The controls of another run of the cluster have another token.
  addEventListener('hashchange', () => location.reload());
  feed.run(() => (hasAccessEnded(feed) ? signOut() : readings.update().then(() => view.refresh())));
}

/** Whether a server refuses a reader who has been shown something. @param {Feed} feed */
function hasAccessEnded(feed) {
  const sources = feed.all();
  const wasSignedIn = sources.some((source) => source.acceptedLogin > 0);
  // A server that does not know of the users yet responds without a login. That alone must not reload the page again and again.
  return sources.some((source) => source.refusal && (wasSignedIn || source.header));
}

/**
 * Forgets the password, the recording and all that was drawn from it. Only a new page is sure to keep nothing.
 * @param {string} root of the server that is to serve it
 */
function startOver(root) {
  if (document.body.hidden) return;
  // The new page may take long to load.
  document.body.hidden = true;
  if (root === rootOf(location.host)) location.reload();
  else location.replace(`${root}${location.hash}`);
}

/** @param {Remote} remote */
function drawLogin({ feed, nodes }) {
  const sources = feed.all();
  const refusal = sources.find((source) => source.refusal)?.refusal;
  let prompt;
  if (refusal) prompt = nodes.logins > 0 ? `Not signed in: ${refusal.message}.` : 'This cluster has users.';
  // The form stays until a server has accepted the password, so that it keeps the focus for a correction.
  else if (sources.every((source) => source.failure?.status === 401)) prompt = 'Signing in…';
  element('login').hidden = !prompt;
  element('sign-out').hidden = nodes.logins === 0 || Boolean(prompt);
  show('login-prompt', html`${prompt}`);
}

/** Says why the page shows less than it could. @param {Remote} remote @param {World} world */
function troubleOf(remote, world) {
  const { feed, control } = remote;
  if (feed.isFull) return 'Recording is suspended, to keep what you are looking at. Live resumes it.';
  const { failure, header } = feed.home;
  if (failure?.status === 401) return undefined;
  if (failure?.status !== undefined) return `${location.host} sends no events: ${failure.message}.`;
  if (!header) return undefined;

  // Members send events only to the page of a member.
  const other = hasHomeLeft(remote, world) && memberToVisit(remote, world);
  if (other) {
    const link = html`<a href="${rootOf(other.source.address)}${location.hash}">the page of n${other.id}</a>`;
    return html`This page came from n${header.node}, which is not a member. Continue on ${link}.`;
  }
  const sources = [...feed.sources.values()];
  const seconds = Math.floor((performance.now() - Math.max(...sources.map((one) => one.respondedAt))) / 1000);
  if (seconds >= SILENCE_SECONDS && sources.every((one) => one.isSilent)) {
    return `No server has responded for ${duration(seconds * SECOND)}. This is what was recorded until then.`;
  }
  if (!control || control.status) return undefined;
  return 'The fault controls do not respond. Open the address that “cargo xtask cluster” printed last.';
}
