// As much of a Redis client as it takes to store test data.

import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

/** A command is a line, or an array of words. Each character is one byte. */
function encode(command) {
  const words = Array.isArray(command) ? command : command.split(' ');
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

/** Runs commands at the node with this URL, and returns the lines of their replies. */
export async function redis(url, ...commands) {
  const { hostname, port } = new URL(url);
  const socket = connect(Number(port), hostname);
  socket.write([...commands, 'QUIT'].map(encode).join(''), 'latin1');
  const replies = await text(socket);
  // A cluster without a leader has executed nothing, and has already waited for one.
  if (replies.startsWith('-LOADING')) return redis(url, ...commands);
  assert.doesNotMatch(replies, /^-/m);
  const lines = replies.trimEnd().split('\r\n');
  assert.equal(lines.pop(), '+OK');
  return lines;
}
