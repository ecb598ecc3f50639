import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { connect } from '@corral/client';

export const port = Number(process.env.TLS_PORT);

/** Runs `action` with a client of `corral server DIR/zoo.cfg`. If the server exits instead, returns its exit code. */
export async function serving(dir, { lines = [], node = [], env = {}, hosts = ['127.0.0.1'] }, action) {
  mkdirSync(dir, { recursive: true });
  const usual = [`dataDir=${process.env.WORK}/${dir}/data`, `clientPort=${port}`, 'clientPortAddress=127.0.0.1'];
  writeFileSync(`${dir}/zoo.cfg`, [...usual, 'preAllocSize=8', 'admin.enableServer=false', ...lines, ''].join('\n'));
  const command = [...node, '../node_modules/@corral/cli/bin/corral.js', 'server', `${dir}/zoo.cfg`];
  const server = spawn(process.execPath, command, { stdio: 'ignore', env: { ...process.env, ...env } });
  const gone = new AbortController();
  const exited = once(server, 'exit').then(() => gone.abort());
  try {
    const options = { failFast: false, timeout: 180_000, callTimeout: 180_000, signal: gone.signal };
    const zk = await connect(hosts.map((host) => `${host}:${port}`).join(), options);
    return await action(zk).finally(() => zk.close());
  } catch (error) {
    if (gone.signal.aborted) return `exit code ${server.exitCode}`;
    throw error;
  } finally {
    server.kill();
    await exited;
  }
}
