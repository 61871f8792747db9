// Properties of the playground over seeded random play, without a browser. SEEDS=1000 plays longer.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fatesAt } from '../../crates/server/view/page/model/following.js';
import { Recording } from '../../crates/server/view/page/model/recording.js';
import { audit } from '../../crates/server/view/page/playground/challenges.js';
import { explain } from '../../crates/server/view/page/text/explanations.js';
import { summary } from '../../crates/server/view/page/text/summary.js';
import { CLAIMS, examine, Facts, lastOf } from './support/claims.js';
import { clusterOf, mutants, Student } from './support/playground.js';

const SEEDS = Number(process.env.SEEDS ?? 20);
const ACTIONS = 16;

/** The picture follows from events. The status comes from the servers' own state. */
function checkPicture({ world, backend }) {
  for (const { id, state } of backend.status.nodes.filter((node) => node.state)) {
    const { role, term, vote = null, commit } = world.server(id);
    const last = lastOf(world.server(id));
    assert.deepEqual(
      { role, term, vote, commit, last_index: last.index, last_term: last.term },
      state,
      `n${id} in ${backend.script.link}`,
    );
  }
}

async function checkRewind(cluster) {
  const { t } = cluster.view.player;
  const past = () => JSON.stringify(cluster.history.events.filter((event) => event.t <= t));
  const shown = past();
  const now = await cluster.branch();
  assert.ok(past() === shown, `the past before ${t} has changed`);
  assert.ok(Math.abs(now - t) <= 20, `${t} was shown, but it is ${now}`);
}

/** Returns the values of the failed writes of which the page has not told whether they have taken effect by the end. */
function untoldWrites({ history }) {
  const facts = new Facts(history, history.end);
  const requests = history.events.filter(({ type, command }) => type === 'request' && command?.operation === 'set');
  const failed = requests.map(({ command }) => facts.writeOf(command.value)).filter((one) => facts.failureOf(one));

  const untold = failed.filter(({ request, entry }) => {
    const told = history.moments.findLast((moment) => moment.request === request)?.text.source;
    const hasEffect = entry !== undefined && facts.isCommitted(entry);
    return !told || told.includes('has taken effect') !== hasEffect;
  });
  return untold.map(({ request }) => request.command.value);
}

/** Ends all faults, and returns the fates that the page leaves open although no message is on its way any more. */
async function openFates(cluster) {
  const { backend, history } = cluster;
  backend.run('heal');
  for (const { id, process } of cluster.world.shown()) {
    if (process !== 'running') backend.run(`${process === 'paused' ? 'resume' : 'restart'}:${id}`);
  }
  await backend.runAll(['wait:3000']);

  const fates = fatesAt(history, history.end).map(({ text }) => text.source);
  return fates.filter((fate) => fate.includes('may yet take effect'));
}

/** Yields all that the page says at each step of the replay, and at a random time before the next. */
function* sentencesOf(student) {
  const { recording, player } = student.cluster.view;
  const { history } = recording;
  player.seek(history.opening);
  for (let previous = player.t; previous < history.end;) {
    player.step(1);
    const stop = player.t;
    for (const t of [previous + student.random() * (stop - previous), stop]) {
      player.seek(t);
      const facts = new Facts(history, t);
      const picks = Object.values(student.picks()).map((kind) => student.oneOf(kind) ?? '');
      const explanations = picks.map((pick) => explain(pick, facts));
      for (const sentence of [player.moment, summary(recording, t), ...explanations])
        if (sentence) yield [sentence, facts];
    }
    previous = stop;
  }
}

test('an action happens at the moment shown, every sentence is true, every fate is told, and the link keeps it all', async (t) => {
  const made = new Set();
  const untruths = new Map();
  let count = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const cluster = await clusterOf(`#seed=${seed}&servers=${[3, 5, 3, 4, 3, 7, 3, 2, 5, 1][seed % 10]}&do=wait:320`);
    const student = new Student(cluster, seed);
    for (let action = 0; action < ACTIONS; action++) {
      student.watch();
      if (action % 2) await checkRewind(cluster);
      checkPicture(cluster);
      await student.act();
    }

    const { link } = cluster.backend.script;
    const copy = await clusterOf(link);
    assert.ok(JSON.stringify(copy.history.events) === JSON.stringify(cluster.history.events), link);
    assert.match(audit(cluster.history, Infinity), / (\d+) of \1\./, link);
    assert.deepEqual(untoldWrites(cluster), [], link);

    for (const [sentence, facts] of sentencesOf(student)) {
      const { claims, faults } = examine(sentence, facts);
      count++;
      for (const claim of claims) made.add(claim);
      for (const fault of faults) untruths.set(fault.replace(/\d+/g, ''), `${fault} in ${link}&t=${facts.t}`);
    }
    assert.deepEqual(await openFates(cluster), [], link);
  }
  t.diagnostic(`${count} sentences, with ${made.size} of ${CLAIMS.length} kinds of claims`);
  assert.equal(untruths.size, 0, [...untruths.values()].join('\n'));
  assert.ok(made.size > 0.75 * CLAIMS.length, 'the play no longer reaches most sentences');
});

test('the usual sentences are found to be false of servers that break a rule', () => {
  const { history } = Recording.of(mutants.vote_without_comparing_logs.events);
  const faults = history.moments.flatMap((moment) => examine(moment, new Facts(history, moment.t)).faults);
  assert.match(faults.join('\n'), /at least as up-to-date.*The logs conflict/s);
  assert.match(audit(history, Infinity), / 0 of 1\./);
});

test('a cluster that is stopped goes back into the middle of a step', async () => {
  for (let t = 149_000; t < 260_000; t += 9_973) {
    const cluster = await clusterOf(`#do=${'step,'.repeat(40)}`);
    cluster.view.player.seek(t);
    await checkRewind(cluster);
  }
});
