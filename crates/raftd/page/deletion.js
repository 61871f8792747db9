// The deletion of a folder, which may take many requests.

/** @import {Item, Keyspace} from './keyspaces.js' */
import { nameOf } from './bytes.js';
import { Failure } from './connection.js';
import { element, setText } from './dom.js';
import { counted } from './words.js';

export class FolderDeletion {
  /** @type {'idle' | 'running' | 'stopping'} */
  #state = 'idle';
  #report = '';

  /** Deletes a folder if the user confirms that. @param {Keyspace} keyspace @param {Item} folder */
  async run(keyspace, folder) {
    const name = nameOf(folder.name);
    const question = `Delete every key that begins with ${name} from ${keyspace.title}?`;
    const facts = `The folder shows ${counted(folder.keys ?? 0, 'key')}. ${keyspace.deletionNote}`;
    if (this.#state !== 'idle' || !confirm(`${question} ${facts}`)) return;

    let deleted = 0;
    const progress = () => `Deleted ${counted(deleted, 'key')} of the folder ${name}`;
    this.#state = 'running';
    this.#report = `Deleting the folder ${name}`;
    try {
      for await (const count of keyspace.deleteFolder(folder.name)) {
        deleted += count;
        this.#report = progress();
        if (this.#state !== 'running') break;
      }
    } catch (error) {
      // Anything else is a response that broke off.
      const failure = error instanceof Failure ? error : new Failure(0, String(error), true);
      this.#report = deleted > 0 ? `${progress()}\n${failure.outcome('finished')}` : failure.outcome('deleted');
    }
    this.#state = 'idle';
  }

  /** Ends the deletion after the request that is in flight. */
  stop() {
    if (this.#state === 'running') this.#state = 'stopping';
  }

  /** Removes the report of a deletion that has ended. */
  dismiss() {
    if (this.#state === 'idle') this.#report = '';
  }

  draw() {
    setText(element('deletion-report'), this.#report);
    element('deletion').hidden = !this.#report;
    element('stop').hidden = this.#state !== 'running';
    element('tree').classList.toggle('deleting', this.#state !== 'idle');
  }
}
