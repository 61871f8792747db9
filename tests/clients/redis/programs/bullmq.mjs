// What bullmq.sh and `cargo xtask bench` do with BullMQ. The argument names one of the four functions.

import assert from 'node:assert/strict';
import { appendFileSync, existsSync } from 'node:fs';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';

/** @typedef {{name: string, data: number, attemptsMade: number, getChildrenValues(): Promise<object>}} Job */

const { hostname, port } = new URL(process.env.REDIS_URL);
const connection = { host: hostname, port: Number(port), retryStrategy: () => 20, maxRetriesPerRequest: null };

/** @param {Error} error */
const warn = (error) => console.error(error.message);

async function check() {
  const queue = new Queue('check', { connection });
  const events = new QueueEvents('check', { connection, lastEventId: '0' });
  /** @type {number[]} */
  const order = [];
  const ranked = [];
  for (const priority of [3, 1, 2]) ranked.push(await queue.add('ranked', priority, { priority }));
  /** @param {Job} job */
  const perform = async (job) => {
    if (job.name === 'ranked') order.push(job.data);
    if (job.name === 'flaky' && job.attemptsMade < 2) throw new Error('on purpose');
    return job.name === 'parent' ? Object.values(await job.getChildrenValues()).sort() : 2 * job.data;
  };
  new Worker('check', perform, { connection });

  for (const job of ranked) await job.waitUntilFinished(events);
  assert.deepEqual(order, [1, 2, 3]);
  console.log('ok: priorities');
  assert.equal(await (await queue.add('late', 21, { delay: 200 })).waitUntilFinished(events), 42);
  console.log('ok: a delayed job and its result');
  assert.equal(await (await queue.add('flaky', 4, { attempts: 3, backoff: 20 })).waitUntilFinished(events), 8);
  await assert.rejects((await queue.add('flaky', 4)).waitUntilFinished(events), /on purpose/);
  console.log('ok: retries, and a failure');
  const children = [1, 2].map((data) => ({ name: 'child', queueName: 'check', data }));
  const flow = await new FlowProducer({ connection }).add({ name: 'parent', queueName: 'check', children });
  assert.deepEqual(await flow.job.waitUntilFinished(events), [2, 4]);
  console.log('ok: a flow');
  assert.deepEqual(await queue.getJobCounts('completed', 'failed', 'active'), { completed: 8, failed: 1, active: 0 });
  assert.equal(await queue.getWorkersCount(), 1);
  console.log('ok: counts of jobs and workers');
}

/** One process adds jobs and works them at the same time, each with 50 in flight. The next argument says how many. */
async function speed() {
  const jobs = Number(process.argv[3]);
  const queue = new Queue('speed', { connection, defaultJobOptions: { removeOnComplete: true } });
  const worker = new Worker('speed', async () => {}, { connection, concurrency: 50 });
  await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
  let completed = 0;
  const done = new Promise((resolve) => worker.on('completed', () => ++completed === jobs && resolve(null)));
  const begin = performance.now();
  const add = async () => {
    for (let added = 0; added < jobs / 50; added++) await queue.add('empty', 0);
  };
  await Promise.all([done, ...Array.from({ length: 50 }, add)]);
  const rate = Math.round((1000 * jobs) / (performance.now() - begin));
  console.log(JSON.stringify({ rate }));
}

async function work() {
  // A job whose delivery was lost stays active until its lock has expired.
  const timers = { lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 100, runRetryDelay: 100 };
  /** @param {Job} job */
  const perform = async (job) => appendFileSync('run', `${job.data}\n`);
  new Worker('trial', perform, { connection, concurrency: 10, ...timers }).on('error', warn);
  await new Promise(() => {});
}

async function produce() {
  const queue = new Queue('trial', { connection, defaultJobOptions: { removeOnComplete: true } }).on('error', warn);
  for (let number = 1; !existsSync('stop'); number++) {
    await queue.add('note', number).then(() => appendFileSync('acknowledged', `${number}\n`), warn);
    await sleep(2);
  }
}

/** @type {Record<string, () => Promise<void>>} */
const commands = { check, speed, work, produce };
await commands[process.argv[2]]();
process.exit(0);
