// Who is signed in, and the form that asks for it.

/** @import {Connection, Failure} from './connection.js' */
import { element, setText } from './dom.js';

export class Login {
  #connection;
  /** The name that was entered last; empty if the node has not asked for one. */
  #user = '';
  /** The user whom the node has admitted. What the page holds is theirs, so nobody else may sign in to it. */
  #owner = '';
  /** Why the node refuses the requests; empty while it admits them. */
  #refusal = '';
  /** Whether the node has yet to judge the password that was entered. */
  #isPending = false;

  /** @param {Connection} connection */
  constructor(connection) {
    this.#connection = connection;
  }

  /** Stays true until the node has accepted a password, so that a wrong one does not uncover the page for a moment. */
  get isNeeded() {
    return Boolean(this.#refusal);
  }

  /** Takes the name and the password from the form. */
  submit() {
    const form = element('login', HTMLFormElement);
    const [user, password] = ['user', 'password'].map((field) => String(new FormData(form).get(field)));
    this.#connection.logIn(user, password);
    form.reset();
    this.#user = user;
    this.#isPending = true;
  }

  /** Learns from a round of requests whether the node admits them. @param {Failure | undefined} failure */
  update(failure) {
    if (failure?.status === 401) {
      this.#refusal = failure.message;
      this.#isPending = false;
    } else if (!failure || failure.status === 403) {
      this.#refusal = '';
      this.#isPending = false;
      this.#owner = this.#user;
    }
  }

  /** @param {boolean} hasDraft whether a draft waits behind the form */
  draw(hasDraft) {
    element('login').hidden = !this.isNeeded;
    setText(element('login-prompt'), this.#prompt(hasDraft));
    const name = element('user', HTMLInputElement);
    name.readOnly = Boolean(this.#owner);
    if (this.#owner) name.value = this.#owner;
    setText(element('sign-out'), `Sign out ${this.#owner}`);
    element('sign-out').hidden = !this.#owner;
  }

  /** @param {boolean} hasDraft */
  #prompt(hasDraft) {
    if (this.#isPending) return 'Signing in…';
    const reason = this.#user ? `Not signed in: ${this.#refusal}.` : 'This cluster has users.';
    return hasDraft ? `${reason} Sign in to return to your draft.` : reason;
  }
}
