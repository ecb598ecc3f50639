import { expect, it } from 'vitest';
import { reviewProperties } from '@corral/doctor';
import { load, loadFile, problemsOf } from './testing/loading.ts';

const servers = 'server.1=a:1:2 server.2=b:1:2 server.3=c:1:2';
const textOf = (lines: string): string => `${servers} ${lines}`.replaceAll(' ', '\n');
const myid = { '/data/myid': '1' };

it.each([
  ['groups.1=1:2:3 weights.1=3', 'weights.1'],
  ['group.1=1:2:3 weightOf.1=3', 'weightOf.1'],
  ['group.1=1:2:3 weight.+1=3', 'weight.+1'],
  ['group.1=1:2:3 weight.1=3 weights.1=1', 'weights.1'],
  ['server.4=d:1:2 server.5=e:1:2 groups.1=1:2:3 groups.2=4 groups.3=5', 'groups.3'],
])('%s is refused, because members that ignore %s can form another quorum', (lines, key) => {
  const problems = problemsOf(() => loadFile(textOf(lines), myid));
  expect(problems).toEqual([expect.stringMatching(/two leaders.*remove.*rename/)]);
  expect(problems[0]).toContain(key);
  const env = { ZOO_MY_ID: '1', ZOO_SERVERS: servers, ZOO_CFG_EXTRA: lines };
  expect(problemsOf(() => load([], {}, env)).join()).toContain('two leaders');
  const properties = `${servers} ${lines}`.split(' ').map((line) => `zookeeper.${line}`.split('=') as [string, string]);
  expect(reviewProperties(Object.fromEntries(properties))).toContainEqual(
    expect.objectContaining({ key, level: 'problem' }),
  );
});

it.each(['groups.1=1:2:3', 'groups.1=1:2:3 weights.1=2', 'groups.1=1:2:3 weights.3=0', 'groups.1=1:2:3 weight.1=3'])(
  '%s starts with a warning',
  (lines) => expect(loadFile(textOf(lines), myid).notices).toEqual([expect.stringMatching(/groups\.1.*group\.1/)]),
);

it('accepts the keys in a dynamic file, where no release ignored them', () => {
  const files = { ...myid, '/srv/members': textOf('groups.1=1:2:3 weights.1=3') };
  expect(loadFile('dynamicConfigFile=members', files).ensemble?.config.weights?.get(1)).toBe(3);
});

it('accepts the standard spelling without a warning', () => {
  expect(loadFile(textOf('group.1=1:2:3 weight.1=3'), myid).notices).toEqual([]);
});
