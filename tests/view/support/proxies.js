// Real reverse proxies with their default settings, each serving one node below /raftd/.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';

/** Outgoing connections take their ports at 127.0.0.1, so a port that is free here stays free. */
const HOST = '127.0.0.77';

const APACHE_MODULES = ['mpm_event', 'authz_core', 'proxy', 'proxy_http', 'filter', 'deflate'];

const TRAEFIK_ROUTER = { rule: 'PathPrefix(`/raftd`)', middlewares: ['strip'], service: 'raftd' };

/** The configuration file and the arguments of each program. */
export const PROXIES = {
  nginx: ({ listen, node, folder, file }) => ({
    text: `daemon off; master_process off; user nobody nogroup; pid ${folder}/pid; events {}
      http {
        access_log off; gzip on;
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${folder};`).join(' ')}
        server { listen ${listen}; location /raftd/ { proxy_pass http://${node}/; } }
      }`,
    words: ['-e', 'stderr', '-c', file],
  }),
  // Debian enables the compression.
  apache2: ({ listen, node, folder, file }) => ({
    text: `${APACHE_MODULES.map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`).join('\n')}
      ServerName localhost
      Listen ${listen}
      User nobody
      Group nogroup
      PidFile ${folder}/pid
      ErrorLog ${folder}/log
      AddOutputFilterByType DEFLATE text/html text/plain text/css text/javascript application/javascript
      ProxyPass /raftd/ http://${node}/
    `,
    words: ['-DFOREGROUND', '-d', folder, '-f', file],
  }),
  // The ingress of k3s. It also takes TLS on the same port, with a certificate that it makes itself.
  traefik: ({ listen, node, file, scheme }) => ({
    text: JSON.stringify({
      http: {
        routers: { plain: TRAEFIK_ROUTER, secure: { ...TRAEFIK_ROUTER, tls: {} } },
        middlewares: { strip: { stripPrefix: { prefixes: ['/raftd'] } } },
        services: { raftd: { loadBalancer: { servers: [{ url: `${scheme}://${node}` }] } } },
      },
    }),
    words: [
      `--entryPoints.web.address=${listen}`,
      `--providers.file.filename=${file}`,
      '--global.checkNewVersion=false',
    ],
  }),
};

async function freeAddress() {
  const server = createServer().listen(0, HOST);
  await once(server, 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return `${HOST}:${port}`;
}

/** Starts a proxy before `node`. Returns the node's URL there, and a function that stops the proxy. */
export async function startProxy(program, node, scheme) {
  const folder = await mkdtemp(path.join(tmpdir(), 'raftd-proxy-'));
  const [listen, file] = [await freeAddress(), path.join(folder, 'proxy.yml')];
  const { text, words } = PROXIES[program]({ listen, node, folder, file, scheme });
  await writeFile(file, text);

  const proxy = spawn(program, words, { stdio: ['ignore', 'ignore', 'inherit'] });
  process.once('exit', () => proxy.kill());
  const url = `http://${listen}/raftd/`;
  while (!(await fetch(`${url}readyz`).catch(() => undefined))?.ok) {
    if (proxy.exitCode !== null) throw new Error(`${program} has ended with status ${proxy.exitCode}`);
  }

  const stop = async () => {
    if (proxy.kill()) await once(proxy, 'exit');
    await rm(folder, { recursive: true });
  };
  return { url, stop };
}
