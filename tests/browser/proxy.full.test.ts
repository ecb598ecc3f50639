// The console behind a real nginx with TLS, a path prefix and a login of its own, configured as in the guide.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { tempDir } from '../harness/fixtures.ts';
import { condaInstall } from '../harness/install.ts';
import { asset, corral } from '../harness/places.ts';
import { freePorts } from '../harness/ports.ts';
import { run, start as spawn, stop } from '../harness/process.ts';
import { until } from '../harness/wait.ts';
import { open, start, test } from './fixtures.ts';

const [location] = /^location \/zk\/ \{[^}]*\}/m.exec(readFileSync(asset('docs/guide/develop/http-api.md'), 'utf8'))!;

/** Returns the origins of the proxy and of an unrelated page. */
async function startNginx(block: string): Promise<string[]> {
  const [bin, dir, ports] = [await condaInstall('nginx', ['nginx']), tempDir(), await freePorts(2)];
  for (const words of ['certs init', 'certs issue proxy --hosts 127.0.0.1'])
    await run(process.execPath, [corral, ...words.split(' ')], { cwd: dir });
  writeFileSync(join(dir, 'users'), 'gate:{PLAIN}open\n');
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`);
  const config = `daemon off; master_process off; user ${process.getuid?.() === 0 ? 'root' : 'nobody'}; pid pid; events {}
    http {
      access_log off; ${temporary.join(' ')}
      ssl_certificate certs/proxy.pem; ssl_certificate_key certs/proxy.pem;
      server { listen 127.0.0.1:${ports[0]} ssl; auth_basic gate; auth_basic_user_file users; ${block} }
      server { listen 127.0.0.1:${ports[1]} ssl; default_type text/html; return 200 other; }
    }`;
  writeFileSync(join(dir, 'nginx.conf'), config);
  const nginx = spawn(join(bin, 'nginx'), ['-p', dir, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' });
  onTestFinished(() => stop(nginx, 'SIGKILL'));
  await until(() => existsSync(join(dir, 'pid')) || nginx.exitCode !== null);
  return ports.map((port) => `https://127.0.0.1:${port}`);
}

test.for([
  ['passed on', location],
  ['rewritten', location.replace(/proxy_set_header Host.*/, '')],
])('with Host %s, the console works and another origin can neither read nor write', async ([, block]) => {
  const { server, zk } = await start({
    'console.mode': 'read',
    'console.users': `write digest:ada:${createHash('sha1').update('ada:secret').digest('base64')}`,
    'IPAuthenticationProvider.usexforwardedfor': true,
  });
  await zk.create('/app', 'before');
  const [proxy, other] = await startNginx(block.replace('8080', String(server.adminPort)));
  const tab = await open('tree?path=/app', {
    at: `${proxy}/zk/`,
    ignoreHTTPSErrors: true,
    httpCredentials: { username: 'gate', password: 'open' },
    prepare: (opened) => opened.expect(/status of 401/),
  });
  expect(tab.page.url()).toContain('/zk/ui/');
  await tab.button('Log in').first().click();
  await tab.page.getByLabel('User', { exact: true }).last().fill('ada');
  await tab.page.getByLabel('Password', { exact: true }).last().fill('secret');
  await tab.page.keyboard.press('Enter');
  await tab.sees('before', 'pre');
  await zk.set('/app', 'from the event stream');
  await tab.sees('from the event stream', 'pre');
  await tab.page.getByRole('button', { name: /^Edit/ }).first().click();
  await tab.edit('edited');
  await tab.save();
  await until(async () => (await zk.getText('/app')) === 'edited');

  const page = await tab.page.context().newPage();
  await page.goto(other);
  const url = `${proxy}/zk/api/v1/node?path=/app`;
  const outcomeOf = (path: string, init: object) =>
    page.evaluate(
      `fetch('${url}${path}', ${JSON.stringify({ credentials: 'include', ...init })}).then((r) => r.text(), () => '')`,
    );
  expect(await outcomeOf('', {})).toBe('');
  for (const type of ['text/plain', 'application/x-www-form-urlencoded'])
    await outcomeOf('/forged', { method: 'POST', mode: 'no-cors', headers: { 'content-type': type }, body: '{}' });
  expect(await zk.exists('/app/forged')).toBeNull();
});
