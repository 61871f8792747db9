// What sentinel.sh does with ioredis. The arguments are the addresses of the Sentinels.

import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import process from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';

/** @type {string[]} */
const addresses = process.argv.slice(2);
const sentinels = addresses.map((address) => address.split(':')).map(([host, port]) => ({ host, port: Number(port) }));
const retries = { retryStrategy: () => 20, sentinelRetryStrategy: () => 20, maxRetriesPerRequest: null };
const connect = () => new Redis({ sentinels, name: 'mymaster', ...retries }).on('error', () => {});
const [client, subscriber] = [connect(), connect()];
const master = () => `${client.stream.remoteAddress}:${client.stream.remotePort}`;

await subscriber.subscribe('news');
let written = 0;
// A write that is repeated after a failover adds nothing to a set.
while (written < 10) await client.sadd('numbers', written++);
console.log(`master ${master()}`);
while (!existsSync('killed')) await client.sadd('numbers', written++);
await client.sadd('numbers', written++);
assert.equal(await client.scard('numbers'), written);

const heard = new Promise((resolve) => subscriber.once('message', (/** @type {string[]} */ ...all) => resolve(all)));
while ((await client.publish('news', 'again')) === 0) await sleep(20);
assert.deepEqual(await heard, ['news', 'again']);
console.log(`then ${master()}`);
process.exit(0);
