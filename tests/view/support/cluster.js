// A real cluster, started by `cargo xtask cluster` from the binaries that the tests of the workspace have built.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

const root = path.resolve(import.meta.dirname, '../../..');
const target = path.resolve(root, process.env.CARGO_TARGET_DIR ?? 'target');
const programs = path.join(target, 'debug');
const NAME = `view-${process.pid}`;

/** With the default timeouts, a busy test machine would cause elections all the time. */
const TIMERS = { RAFTD_ELECTION_TIMEOUT: '400ms..800ms', RAFTD_HEARTBEAT_INTERVAL: '60ms' };

/** An exit status of `raftctl`. */
const UNAVAILABLE = 3;

/** Reached only if something is broken. */
const PATIENCE_MS = 60_000;

export class Cluster {
  /** The address of the page, with the fault controls. */
  url = '';
  /** Their folder, if it uses TLS. */
  certificates;
  #name = ['cluster', '--name', NAME];
  #supervisor;

  async start({ usesTls = false, variables = {} } = {}) {
    if (usesTls) this.certificates = path.join(target, 'cluster', NAME, 'tls');
    const options = ['--programs', programs, ...(usesTls ? ['--tls'] : [])];
    // Without `--detach`, the servers end with the supervisor.
    this.#supervisor = spawn(path.join(programs, 'xtask'), [...this.#name, 'up', ...options], {
      cwd: root,
      env: { ...process.env, ...TIMERS, ...variables },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    process.once('exit', () => this.#supervisor.kill());
    this.url = await new Promise((resolve, reject) => {
      const hint = 'build with `cargo build -p xtask -p raftd -p raftctl`';
      this.#supervisor.once('error', (error) => reject(new Error(`${error.message}; ${hint}`)));
      this.#supervisor.once('exit', (status) => reject(new Error(`the cluster has ended with status ${status}`)));
      createInterface(this.#supervisor.stdout).on('line', (line) => {
        const [, url] = line.match(/live view: (\S+)/) ?? [];
        if (url) resolve(url);
      });
    });
  }

  async stop() {
    if (!this.url) return;
    if (this.#supervisor.kill()) await once(this.#supervisor, 'exit');
    await this.xtask('rm');
  }

  /** Runs `cargo xtask cluster`, as from a terminal. */
  async xtask(...words) {
    await promisify(execFile)(path.join(programs, 'xtask'), [...this.#name, ...words], { cwd: root });
  }

  /** Runs `raftctl`, and returns its output. */
  async raftctl(words, variables = {}) {
    const options = ['--endpoints', new URL(this.url).host, '--timeout', '60s'];
    if (this.certificates) {
      const files = { '--cacert': 'ca.pem', '--cert': 'root.pem', '--key': 'root-key.pem' };
      for (const [flag, file] of Object.entries(files)) options.push(flag, path.join(this.certificates, file));
    }
    const env = { ...process.env, ...variables };
    for (let attempt = 1; ; attempt++) {
      try {
        return (await promisify(execFile)(path.join(programs, 'raftctl'), [...options, ...words], { env })).stdout;
      } catch (error) {
        // `status` gives a node only a second, whatever the timeout.
        if (error.code !== UNAVAILABLE || attempt === 10) throw error;
      }
    }
  }

  /** A node that has just restarted refuses this until it has reached all its peers. */
  async enableUsers(rootPassword) {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.raftctl(['auth', 'enable'], { RAFTCTL_NEW_PASSWORD: rootPassword });
      } catch (error) {
        if (!error.stderr?.includes('has not been reached') || attempt === 600) throw error;
      }
      await sleep(50);
    }
  }

  async endFaults() {
    const { nodes } = await this.control({ do: 'heal' });
    for (const { id } of nodes.filter((node) => node.process !== 'running')) await this.control({ do: 'restart', id });
  }

  /** Lists how it differs from three running nodes without faults. */
  async changes() {
    const { nodes, cut, delayed } = await this.control({ do: 'status' });
    return [
      ...nodes
        .filter(({ id, process }) => id > 3 || process !== 'running')
        .map(({ id, process }) => `n${id} ${process}`),
      ...cut.map((link) => `cut ${link}`),
      ...delayed.map((link) => `delayed ${link}`),
    ];
  }

  async untilUnchanged() {
    const deadline = performance.now() + PATIENCE_MS;
    while ((await this.changes()).length > 0 && performance.now() < deadline) await sleep(50);
    assert.deepEqual(await this.changes(), []);
  }

  /** Asks the fault controls, without the page. */
  async control(action) {
    const parameters = new URLSearchParams(new URL(this.url).hash.slice(1));
    const response = await fetch(`http://127.0.0.1:${parameters.get('control')}/control`, {
      method: 'POST',
      headers: { Authorization: `Bearer ${parameters.get('token')}`, 'Content-Type': 'application/json' },
      body: JSON.stringify(action),
    });
    if (!response.ok) throw new Error(await response.text());
    return response.json();
  }
}
