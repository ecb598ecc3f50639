import { writeFileSync } from 'node:fs';
import { handshake, open } from './common.mjs';

const zk = await open();
await zk.create('/app', null);
await zk.create('/app/text', 'Café 配置\nsecond line');
await zk.create('/app/binary', Uint8Array.of(0, 255, 128, 10));
await zk.create('/app/名字', '8080');
await zk.create('/app/limited', '');
await zk.create('/app/job-', 'job', { mode: 'persistentSequential' });
await zk.create('/app/acl', 'x', {
  acl: [
    { scheme: 'world', id: 'anyone', perms: 1 },
    { scheme: 'auth', id: '', perms: 31 },
  ],
});
// A child keeps these from expiring.
await zk.create('/app/container', '', { mode: 'container' });
await zk.create('/app/container/child');
await zk.create('/app/ttl', '', { mode: 'ttl', ttl: 3_600_000 });
await zk.create('/app/ttl/child');
await zk.create('/private');
await zk.create('/private/ann', 'by SASL', { acl: [{ scheme: 'sasl', id: 'ann', perms: 31 }] });
await zk.create('/private/alice', 'by certificate', { acl: [{ scheme: 'x509', id: 'CN=alice', perms: 31 }] });
await zk.close();
writeFileSync('session', await handshake());
