// The value of the followed key on each server: what the page reads, and what it concludes from that.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Failure } from '../../crates/server/view/page/live/nodes.js';
import { Readings } from '../../crates/server/view/page/live/readings.js';
import { earlierValueOn, valueOn } from '../../crates/server/view/page/model/following.js';
import { Recording } from '../../crates/server/view/page/model/recording.js';
import { explainKey } from '../../crates/server/view/page/text/explanations.js';
import { append, applied, entry, fault, gap, historyOf, plain, playgroundOf, run, state } from './support/events.js';

const SET = entry(1, 'set', 'x', 'logged');
/** A read has found `A` after the first entry. */
const FOLLOWED = { key: 'x', readings: [{ first: 1, last: 1, value: 'A' }] };

const valuesIn = ({ world }, followed = FOLLOWED) => world.shown().map((one) => valueOn(followed, one, world));

test('a set in the log tells the value only in the playground', () => {
  const events = applied(1, SET, entry(2, 'no-op'), entry(3, 'set', 'y', '2'));
  assert.equal(valuesIn(playgroundOf(...events), { key: 'x' })[0], 'logged');
  assert.equal(valuesIn(playgroundOf(...events), { key: 'z' })[0], null);
  assert.equal(valuesIn(historyOf(...events), { key: 'x' })[0], undefined);
  assert.equal(valuesIn(historyOf(...events), { key: 'z' })[0], undefined);
});

test('a reading holds until an entry that may change the key', () => {
  const after = (later) => valuesIn(historyOf(...applied(1, SET, later)))[0];
  for (const harmless of [entry(2, 'no-op'), entry(2, 'keep-alive'), entry(2, 'set', 'y', '1'), entry(2, 'incr', 'xy')])
    assert.equal(after(harmless), 'A', JSON.stringify(harmless));

  const ofTheKey = ['set', 'cas', 'incr', 'del', 'touch'].map((operation) => entry(2, operation, 'x', '1'));
  const ofAnyKey = ['set', 'txn', 'expire', 'revoke', 'import', 'later-addition'].map((name) => entry(2, name));
  const ranges = [entry(2, 'del', 'a'), entry(2, 'del-prefix', ''), entry(2, 'del-range', 'a')];
  for (const change of [...ofTheKey, ...ofAnyKey, ...ranges, run(2, 1)])
    assert.equal(after(change), undefined, JSON.stringify(change));
});

test('an entry whose key is recorded only in part may change a long key', () => {
  const followed = { ...FOLLOWED, key: 'é'.repeat(40) };
  const history = historyOf(...applied(1, SET, entry(2, 'set', `${'é'.repeat(32)}…`, 'B')));
  assert.equal(valuesIn(history, followed)[0], undefined);
});

test('a reading does not hold for a server that has yet to apply its change', () => {
  const history = historyOf(...applied(1, SET), state(2, 3, { log: [SET], incarnation: 2, commit: 0, applied: 0 }));
  assert.deepEqual(valuesIn(history), ['A', 'A', undefined]);
});

test('the page cannot tell the value on a server whose events are missing', () => {
  for (const reason of ['missed', 'load']) {
    const { world } = historyOf(...applied(1, SET), gap(2, 3, reason));
    const expected = 'A local read of x finds A on n1 and n2. The page cannot tell the value of x on n3.';
    assert.equal(plain(explainKey(FOLLOWED, world)), expected);
  }
});

test('a paused server answers no read, and keeps its value only if no change was on its way', () => {
  const idle = historyOf(
    ...applied(1, SET),
    append(2, 1, entry(2, 'no-op')),
    fault(3, 3, 'pause'),
    append(4, 1, run(3, 1)),
  );
  assert.equal(valuesIn(idle)[2], 'A');
  const expected = 'A local read of x finds A on n1 and n2. A read gets no answer from n3.';
  assert.equal(plain(explainKey(FOLLOWED, idle.world)), expected);

  const busy = [...applied(1, SET), append(2, 1, run(2, 1)), fault(3, 3, 'pause')];
  assert.equal(valuesIn(historyOf(...busy))[2], undefined);
  assert.equal(valuesIn(playgroundOf(...busy))[2], 'A');

  const compacted = state(2, 1, { base: { index: 5, term: 1 }, log: [], commit: 5, applied: 5 });
  for (const event of [gap(2, 1, 'missed'), gap(2, 1, 'load'), compacted])
    assert.equal(valuesIn(historyOf(...applied(1, SET), event, fault(3, 3, 'pause')))[2], undefined);
});

/** A page that follows x, and polls n1 of three servers. */
class Page {
  recording = Recording.of(applied(1, SET));
  followed = { key: 'x' };
  /** What n1 does with a read. */
  respond = () => 'A';
  reads = 0;
  source = { address: 'n1', polledAt: -Infinity };
  /** What the next poll does. */
  poll = () => {
    this.source.polledAt = performance.now();
  };
  #t = 1;
  #readings = new Readings(
    this,
    { sources: new Map([[1, this.source]]), catchUp: async () => this.poll() },
    { readLocally: async () => this.respond(++this.reads) },
  );

  record(events) {
    this.recording.add(events.map((event) => ({ ...event, t: ++this.#t })));
    this.recording.release(Infinity);
  }

  /** Returns the values that the page shows after a round. */
  async round() {
    await this.#readings.update();
    return valuesIn(this.recording.history, this.followed);
  }
}

test('the page shows what a read finds, and reads again only after an entry that may change the key', async () => {
  const page = new Page();
  assert.deepEqual(await page.round(), ['A', 'A', 'A']);

  const other = entry(2, 'set', 'y', '1');
  page.record(applied(0, SET, other));
  assert.deepEqual(await page.round(), ['A', 'A', 'A']);
  assert.equal(page.reads, 1);

  const refused = entry(3, 'set', 'x', 'refused');
  page.record(applied(0, SET, other, refused));
  assert.deepEqual(await page.round(), ['A', 'A', 'A']);

  page.record(applied(0, SET, other, refused, entry(4, 'expire')));
  page.respond = () => null;
  assert.deepEqual(await page.round(), [null, null, null]);
  assert.equal(page.reads, 3);
});

test('a read does not count if the key may have changed meanwhile', async () => {
  const write = applied(0, SET, entry(2, 'set', 'x', 'B'))[0];
  const meanwhile = {
    'a write': (page) => page.record([write]),
    'a write that the history has yet to get': (page) => page.recording.add([{ ...write, t: 9 }]),
    'a restart': (page) => page.record([state(0, 1, { log: [SET], incarnation: 2 })]),
    'a gap': (page) => page.record([gap(0, 1, 'load')]),
    'a poll without a response': (page) => Object.assign(page, { poll() {} }),
  };
  for (const [name, happen] of Object.entries(meanwhile)) {
    const page = new Page();
    page.respond = () => {
      happen(page);
      return 'B';
    };
    assert.deepEqual(await page.round(), [undefined, undefined, undefined], name);
    assert.ok(
      (page.followed.readings ?? []).every(({ first }) => first === Infinity),
      name,
    );
  }
});

test('a key that keeps changing shows what an earlier read has found, and says so', async () => {
  const page = new Page();
  const log = [SET];
  page.respond = (reads) => {
    log.push(entry(log.length + 1, 'set', 'x', 'perhaps refused'));
    page.record(applied(0, ...log));
    return `read ${reads}`;
  };

  for (const expected of ['read 1', 'read 2']) {
    assert.deepEqual(await page.round(), [undefined, undefined, undefined]);
    const { world } = page.recording.history;
    assert.equal(earlierValueOn(page.followed, world.server(2), world), expected);
    assert.match(
      plain(explainKey(page.followed, world)),
      new RegExp(`cannot tell .* An earlier read has found .?${expected}`),
    );
  }

  const { world } = historyOf(...applied(1, SET));
  assert.equal(earlierValueOn(page.followed, world.server(1), world), undefined, 'a replay shows no later value');
});

test('a read that fails is repeated, unless the reader may not read the key', async () => {
  for (const [status, reads] of [
    [503, 2],
    [403, 1],
  ]) {
    const page = new Page();
    page.respond = () => Promise.reject(new Failure('refused', status));
    await page.round();
    assert.deepEqual(await page.round(), [undefined, undefined, undefined]);
    assert.equal(page.reads, reads);
  }
});

test('a server that returns with other data at the same index is read again', async () => {
  const page = new Page();
  await page.round();
  page.record([gap(0, 1, 'missed')]);
  await page.round();

  page.record(applied(0, SET));
  page.respond = () => 'of another cluster';
  assert.equal((await page.round())[0], 'of another cluster');
});
