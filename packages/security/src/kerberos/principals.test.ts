import { expect, test } from 'vitest';
import { userMapper } from './principals.ts';

const userOf = (authToLocal: string, principal: string, authorizationId = ''): string =>
  userMapper({ authToLocal, krb5Realm: undefined, kerberosRemovesHost: true, kerberosRemovesRealm: true })({
    principal,
    authorizationId,
    defaultRealm: 'R',
  });

test.each([
  ['DEFAULT', 'a/h@R', 'a'],
  ['DEFAULT', 'super@OTHER', 'super@OTHER'],
  ['', 'a@R', 'a@R'],
  ['RULE:[1:$1@$0](.*@X\\.Y)s/@.*//DEFAULT', 'a@X.Y', 'a'],
  ['RULE:[1:$1@$0](.*\\@\\QX.Y\\E)s/@.*//', 'a@X.Y', 'a'],
  ['RULE:[1:$1@$0](.*@\\QX.Y\\E)s/@.*//', 'a@X-Y', 'a@X-Y'],
  ['RULE:[1:$1](a|b)s/.*/x/\r\n\tDEFAULT', 'ab@R', 'ab'],
  ['RULE:[2:$1]s/.*/x/ RULE:[1:$1]s/a/b/g', 'aa@R', 'bb'],
  ['RULE:[2:$2;$1]s/(.);(?<n>.)/$1${n}\\$$0/', 'a/h@R', 'ha$h;a'],
  ['RULE:[1:$1@$0]([\\w-.]+@B.TEST)s/@.*//', 'a-b.c@B.TEST', 'a-b.c'],
  ['RULE:[1:$1@$0] DEFAULT', 'a@R', 'a@R'],
])('%j maps %s to %s', (rules, principal, user) => expect(userOf(rules, principal)).toBe(user));

test.each(['default', 'RULE:[1:$2]', 'RULE:[1:$]', 'RULE:[1:$1]/L', 'RULE:[1:$1](\\G)', 'RULE:[1:$1]([^a[b]])'])(
  'the rule %s is refused',
  (rules) => expect(() => userOf(rules, 'a@R')).toThrow('security.auth_to_local: invalid rule'),
);

test.each(['$2', '$&', "$'", 'x$', '${n}', 'x\\'])('the replacement %s, on which Java fails, is refused', (to) =>
  expect(() => userOf(`RULE:[1:$1]s/(a)/${to}/`, 'a@R')).toThrow('invalid rule'),
);

test.each(['a/b/c@R', 'a\\@b@R', 'a\\/b@R', 'a', 'WELLKNOWN/ANONYMOUS@R'])('the principal %s is refused', (name) =>
  expect(() => userOf('DEFAULT', name)).toThrow(/not of the form|anonymous/),
);

test('an authorization id never changes the user (CVE-2026-100252)', () => {
  for (const id of ['a/h@R', 'a/h', 'a']) expect(userOf('DEFAULT', 'a/h@R', id)).toBe('a');
  expect(userOf('DEFAULT', 'super@OTHER', 'super')).toBe('super@OTHER');
  expect(() => userOf('DEFAULT', 'a@OTHER', 'super')).toThrow('may not use the authorization id "super"');
});

// The results are those of Java's replaceAll.
test.each([
  [String.raw`[\w-.]`, 'a-.,', '###,'],
  [String.raw`[\d-z]`, '1-za', '###a'],
  ['[]a-]', ']a-b', '###b'],
  ['a]}', 'a]}', '#'],
  ['[a-c[x-z]]', 'bym', '##m'],
  ['[a-z&&[^b]]', 'ab&', '#b&'],
  [String.raw`\p{Alpha}`, 'aé1', '#é1'],
  [String.raw`[\pL\p{Punct}]`, 'é!1', '##1'],
  [String.raw`\P{IsLatin}`, 'aя', 'a#'],
  [String.raw`\s`, ' \u00a0', '#\u00a0'],
  [String.raw`\Aa|a\z`, 'aaa', '#a#'],
  [String.raw`\Qa.`, 'a.ab', '#ab'],
  [String.raw`\x61\0142\u0063`, 'abc', '#'],
  ['(?i)k', 'kK\u212a', '##\u212a'],
  ['(?i:[^a-c])b', 'AbxbxB', 'Ab#xB'],
  ['a*+a|b++', 'aabb', 'aa#'],
])('the pattern %s turns %j into %j', (pattern, name, user) =>
  expect(userOf(`RULE:[1:$1]s/${pattern}/#/g`, `${name}@R`)).toBe(user),
);
