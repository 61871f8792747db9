// The two works that the page cites.

import { html } from '#text/markup';

/** The titles of the sections of the dissertation, each with its place in the paper if it has one. */
const SECTIONS = {
  '§ 2.1': ['Achieving fault tolerance with replicated state machines', '§ 2'],
  '§ 3.3': ['Raft basics', '§ 5.1'],
  '§ 3.4': ['Leader election', '§ 5.2'],
  '§ 3.5': ['Log replication', '§ 5.3'],
  '§ 3.6.1': ['Election restriction', '§ 5.4.1'],
  '§ 3.6.2': ['Committing entries from previous terms', '§ 5.4.2'],
  '§ 3.6.3': ['Safety argument', '§ 5.4.3'],
  '§ 3.8': ['Persisted state and server restarts', 'Figure 2'],
  '§ 3.9': ['Timing and availability', '§ 5.6'],
  '§ 3.10': ['Leadership transfer extension'],
  '§ 4.2.1': ['Catching up new servers', '§ 6'],
  '§ 4.2.2': ['Removing the current leader', '§ 6'],
  '§ 4.2.3': ['Disruptive servers', '§ 6'],
  '§ 4.3': ['Arbitrary configuration changes using joint consensus', '§ 6'],
  '§ 5.1': ['Snapshotting memory-based state machines', '§ 7'],
  '§ 6.2': ['Routing requests to the leader'],
  '§ 6.3': ['Implementing linearizable semantics', '§ 8'],
  '§ 6.4': ['Processing read-only queries more efficiently', '§ 8'],
  '§ 9.6': ['Preventing disruptions when a server rejoins the cluster'],
  '§ 10.2.2': ['Batching and pipelining'],
};
/** @typedef {keyof typeof SECTIONS} Section */

export const PAPER = html`<a href="https://raft.github.io/raft.pdf" target="_blank" rel="noreferrer"
  title="Diego Ongaro and John Ousterhout: In Search of an Understandable Consensus Algorithm (2014)">Raft paper</a>`;

export const DISSERTATION = html`<a href="https://github.com/ongardie/dissertation" target="_blank" rel="noreferrer"
  title="Diego Ongaro: Consensus: Bridging Theory and Practice (2014)">Ongaro’s dissertation</a>`;

/** @param {Section} section */
export function cited(section) {
  const [title, inPaper] = SECTIONS[section];
  return html`${inPaper && html`${PAPER} ${inPaper} · `}${DISSERTATION} <span title="${title}">${section}</span>`;
}
