import { expect, test } from 'vitest';
import { MemoryReplica } from '../../../core/src/testing/memory-replica.ts';
import { loadFile } from '../../../config/src/testing/loading.ts';
import { authorizationOf } from './authorization.ts';
import type { Credential } from './server-status.ts';

// The hash function of MemoryReplica reverses the bytes.
const ann = { scheme: 'digest', id: `ann:${Buffer.from('ann:a-long-password').reverse().toString('base64')}` };
const aclFor = (id: { scheme: string; id: string }) => [{ perms: 31, id }];
const roots = {
  open: { scheme: 'world', id: 'anyone' },
  'naming the address': { scheme: 'ip', id: '127.0.0.1' },
  'naming the login': ann,
};

function rightsOf(root: keyof typeof roots, caller: Partial<Credential>, { lines = '', hasSecret = true } = {}) {
  const world = new MemoryReplica();
  const client = world.connect();
  const acl = aclFor({ scheme: 'digest', id: 'owner:hash' });
  if (hasSecret) client.call('create', { path: '/secret', data: new Uint8Array(1), acl, flags: 0 });
  client.call('setACL', { path: '/', acl: aclFor(roots[root]), version: -1 });
  const credential = { scheme: 'digest', credential: 'ann:a-long-password', address: '127.0.0.1', ...caller };
  return authorizationOf(world.replica.inspect(), credential, loadFile(lines).config);
}

test('an open root gives a local caller no right, even if it may read every node', () => {
  expect(rightsOf('open', {})).toEqual([]);
  expect(rightsOf('open', { scheme: 'ip' }, { hasSecret: false })).toEqual([]);
});

test.each(['naming the address', 'naming the login'] as const)(
  'a root %s gives nothing that passes an ACL or changes the server',
  (root) => {
    expect(rightsOf(root, {})).toEqual(['inspect']);
    expect(rightsOf(root, {}, { hasSecret: false })).toEqual(['inspect', 'snapshot']);
  },
);

test('the owner of the files has every right, and their group only those that read', () => {
  expect(rightsOf('open', { files: 'owner' })).toEqual(['inspect', 'change', 'snapshot', 'logs', 'restore']);
  expect(rightsOf('open', { files: 'group' })).toEqual(['inspect', 'snapshot', 'logs']);
});

test('the level admin changes the server, but passes no ACL', () => {
  const lines = `console.users=admin digest:${ann.id}`;
  expect(rightsOf('open', {}, { lines })).toEqual(['inspect', 'change']);
});
