// What sentinel.sh does with ioredis or node-redis, whichever the argument names.

import { appendFileSync } from 'node:fs';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { createSentinel } from 'redis';

/** @typedef {(number: string) => Promise<unknown>} Write */

/** @type {string} */
const library = process.argv[2];
/** @type {string[]} */
const addresses = process.env.SENTINELS.split(',');
const sentinels = addresses.map((address) => address.split(':')).map(([host, port]) => ({ host, port: Number(port) }));
const password = process.env.PASSWORD;
/** A sentinel hangs together with its node, and neither library limits its wait by default. */
const SENTINEL_TIMEOUT_MS = 500;

/** @param {Error} error */
const report = (error) => console.log(error.message);

/** @returns {Promise<Write>} */
async function withIoredis() {
  const listening = { failoverDetector: true, sentinelCommandTimeout: SENTINEL_TIMEOUT_MS, disconnectTimeout: 100 };
  const connect = () => new Redis({ sentinels, name: 'mymaster', password, ...listening }).on('error', report);
  const client = connect();
  const subscriber = connect();
  subscriber.on('message', (/** @type {string[]} */ ...[, text]) => appendFileSync('heard', `${text}\n`));
  await subscriber.subscribe('news');
  return (number) => Promise.all([client.sadd(library, number), client.publish('news', number)]);
}

/** @returns {Promise<Write>} */
async function withNodeRedis() {
  const client = createSentinel({
    name: 'mymaster',
    sentinelRootNodes: sentinels,
    nodeClientOptions: { password },
    sentinelClientOptions: { pingInterval: 100, socket: { socketTimeout: SENTINEL_TIMEOUT_MS } },
  });
  await client.on('error', report).connect();
  return (number) => client.sAdd(library, number);
}

const write = await (library === 'ioredis' ? withIoredis() : withNodeRedis());
for (let number = 0; ; number++) {
  await write(`${number}`).then(() => appendFileSync(library, `${number}\n`), report);
  await sleep(10);
}
