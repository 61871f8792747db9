// What the page says.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Recording } from '../../crates/server/view/page/model/recording.js';
import { purposeOf, shorthand, tagText } from '../../crates/server/view/page/text/commands.js';
import { explain } from '../../crates/server/view/page/text/explanations.js';
import { html } from '../../crates/server/view/page/text/markup.js';
import { summary } from '../../crates/server/view/page/text/summary.js';
import { append, applied, ELECTION, entry, fault, historyOf, plain, role, run, START, send } from './support/events.js';

const told = (...events) => historyOf(...events).moments.map(plain);
const ISOLATE_N3 = [1, 2].flatMap((peer) => [fault(10, 3, 'cut', peer), fault(10, peer, 'cut', 3)]);

test('a template escapes everything but markup', () => {
  const hostile = `<b a="'">&`;
  assert.equal(html`<i>${[hostile, html`<br>`]}</i>`.source, '<i>&#60;b a=&#34;&#39;&#34;&#62;&#38;<br></i>');
});

test('an election is told step by step, with its sections', () => {
  const { moments } = historyOf(...ELECTION);
  assert.deepEqual(
    moments.map(({ section }) => section),
    ['§ 3.4', '§ 9.6', '§ 9.6', '§ 3.4', '§ 3.6.1', '§ 3.6.2'],
  );
  assert.match(plain(moments[1]), /^The election timer of n2 runs out/);
  assert.match(plain(moments[5]), /^With 2 of 3 votes, n2 leads term 2/);
});

test('after a refused connection, no election timeout is claimed', () => {
  const sentences = told({ t: 2_000, node: 2, type: 'gone', peer: 1 }, ...ELECTION);
  assert.match(sentences[1], /^Connections to n1 are refused/);
  assert.match(sentences[2], /^The wait of n2 is over/);
});

test('a partition is one sentence, and futile pre-votes are told once', () => {
  const retries = [1, 2, 3].map((i) => role(i * 200_000, 3, 'pre-candidate', 'pre-candidate', 1, 'no_outcome'));
  const sentences = told(...ISOLATE_N3, ...retries);
  assert.equal(sentences.length, 2);
  assert.match(sentences[0], /cuts n3 off from the majority/);
  assert.match(sentences[1], /^n3 has timed out without the pre-votes of a majority, 2 of 3/);
});

test('a minority says why it fails a write', () => {
  const request = { t: 500_000, node: 3, type: 'request', id: 7, kind: 'write', count: 1 };
  const response = { t: 900_000, node: 3, type: 'response', id: 7, count: 1, error: 'no leader' };
  assert.match(
    told(...ISOLATE_N3, request, response).at(-1),
    /reaches no other voter, and a write is safe only with a majority, 2 of 3/,
  );
});

test('a leader and a follower deny a pre-vote for their own reasons', () => {
  const denial = { kind: 'PreVoteReply', term: 1, cause: 'hears_leader', reason: '' };
  assert.match(told(send(1, 1, 3, denial))[0], /^n1 denies n3 its pre-vote: it is the leader itself/);
  assert.match(told(send(1, 2, 3, denial))[0], /^n2 denies n3 its pre-vote: it has recently heard from a leader/);
});

test('the no-ops of an idle leader are told once, and not as the start of a term', () => {
  const minutes = [2, 3].flatMap((index) => [
    append(index * 60e6, 1, entry(index, 'no-op')),
    { t: index * 60e6 + 500, node: 1, type: 'commit', index },
  ]);
  const sentences = told(...minutes);
  assert.equal(sentences.length, 1);
  assert.match(sentences[0], /^n1 has nothing to write.*records the cluster’s time/);
});

test('each entry is explained by its purpose', () => {
  const purposes = [
    ['no-op', /a new leader appends/],
    ['no-op', /no-op of an idle leader/],
    ['compact', /discards old versions of keys/],
    ['expire', /ends the leases/],
    ['quota', /how much data/],
    ['txn', /request to run a transaction/],
    ['keep-alive', /request to renew a lease/],
    ['redis-begin', /only this leader executes Redis commands/],
    ['redis-part', /continues a large change/],
    ['redis-del', /request to delete Redis keys/],
  ];
  const history = historyOf(...applied(1, ...purposes.map(([operation], i) => entry(i + 1, operation))));
  for (const [i, [, purpose]] of purposes.entries())
    assert.match(plain(explain(`entry:2:${i + 1}:${i + 1}`, { history, world: history.world, t: 1 })), purpose);
});

test('a Redis entry names its keys as text, in its explanation and on its tag', () => {
  const several = { operation: 'redis', key: 'redis/0/a/b', other_keys: ['redis/3/c'], more: true };
  for (const [command, purpose, tag] of [
    [several, /change the Redis keys a\/b, c in database 3 and maybe more$/, 'a/b +'],
    [{ operation: 'redis-del', key: 'redis/0/a' }, /delete the Redis key a$/, 'del a'],
    [{ operation: 'redis-expire', key: 'redis/0/a' }, /^it deletes the Redis key a, whose time/, 'expire a'],
    [{ operation: 'redis-flush', key: 'redis/2/' }, /empty Redis database 2$/, 'flush 2'],
  ]) {
    assert.match(plain({ text: purposeOf(command) }), purpose);
    assert.equal(tagText(shorthand(command)), tag);
  }
  assert.doesNotMatch(purposeOf({ ...several, other_keys: ['redis/<img>/<img>'] }).source, /<img/);
});

test('redis-begin is explained when a leader appends it, and an expiry has no waiting client', () => {
  const sentences = told(append(1e6, 1, entry(2, 'redis-begin')), append(2e6, 1, entry(3, 'redis-expire')));
  assert.equal(sentences.length, 1);
  assert.match(sentences[0], /^n1 appends “redis-begin”.*it changes no key/);
});

test('withheld heartbeats are told as such, and so is a server that resumes and catches up', () => {
  assert.match(told(fault(1, 1, 'cut', 2))[0], /^The messages of the leader, n1, no longer reach n2\. /);
  const [leader, , late] = applied(30, run(1, 1), run(2, 1));
  assert.match(told(fault(10, 3, 'pause'), fault(20, 3, 'resume'), leader, late).at(-1), /caught up to entry 2/);
});

test('a follower that reports success is not said to have applied the write', () => {
  const call = (node) => [
    { t: 10, node, type: 'request', id: 7, kind: 'write', count: 1 },
    { t: 20, node, type: 'response', id: 7, count: 1 },
  ];
  assert.match(told(...call(1)).at(-1), /^n1 has applied the entry/);
  assert.match(told(...call(2)).at(-1), /^n2 has heard from the leader/);
});

test('a crowd of writes becomes a rate', () => {
  const batches = Array.from({ length: 250 }, (_, i) => ({
    t: (i + 1) * 10_000,
    node: 1,
    type: 'append',
    entries: [run(2 + i * 100, 1, 100)],
  }));
  const sentences = told(...batches);
  assert.equal(sentences.length, 3, 'two examples, and the rate');
  assert.match(sentences[2], /about 10,000 entries a second/);
});

test('the summary says whether writes can succeed', () => {
  const after = (...events) => plain(summary(Recording.of([...START, ...events]), 100));
  assert.match(after(fault(1, 2, 'kill')), /without n2. 2 of 3 servers are a majority/);
  assert.match(after(fault(1, 2, 'kill'), fault(2, 3, 'pause')), /reaches no majority/);
  assert.match(after(fault(1, 1, 'pause')), /^The leader, n1, is paused/);
  assert.match(after(fault(1, 1, 'kill'), fault(2, 3, 'kill')), /no leader, so writes fail/);
});
