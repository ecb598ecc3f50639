// Maps a Kerberos principal to the id of `sasl:` ACL entries, with the same result as ZooKeeper.

import type { Config } from '@corral/config';
import type { Peer } from '@corral/kerberos';
import { unusable } from '../watched-files.ts';
import { javaPattern } from './java-pattern.ts';

export interface Principal {
  readonly name: string;
  readonly host: string | undefined;
  readonly realm: string;
}

/** Returns the short name, or undefined if the rule does not apply. */
type Rule = (principal: Principal, defaultRealm: string) => string | undefined;

type Naming = Pick<Config, 'authToLocal' | 'krb5Realm' | 'kerberosRemovesHost' | 'kerberosRemovesRealm'>;

const ruleSyntax = /^(?:DEFAULT|RULE:\[(\d+):([^\]]*)\](?:\(([^)]*)\))?(?:s\/([^/]*)\/([^/]*)\/(g)?)?)\s*/;

/** Throws for an anonymous principal, and for one that an ACL cannot name unambiguously. */
export function parsePrincipal(text: string): Principal {
  const parts = /^([^/@\\]+)(?:\/([^/@\\]+))?@([^/@\\]+)$/.exec(text);
  if (parts === null) throw new Error(`the principal ${text} is not of the form name@REALM or name/host@REALM`);
  if (text.startsWith('WELLKNOWN/ANONYMOUS@')) throw new Error('anonymous Kerberos tickets are not accepted');
  return { name: parts[1], host: parts.at(2), realm: parts[3] };
}

/** Throws if the peer asks to act as somebody else. */
export function checkAuthorizationId({ principal, authorizationId }: Peer, user = principal): void {
  if (!['', principal, principal.split('@')[0], user].includes(authorizationId))
    throw new Error(`${principal} may not use the authorization id ${JSON.stringify(authorizationId.slice(0, 200))}`);
}

/** Throws ConfigError for an invalid rule. The returned function throws for a peer that must be refused. */
export function userMapper(naming: Naming): (peer: Peer) => string {
  const rules = parseRules(naming.authToLocal);
  return (peer) => {
    const principal = parsePrincipal(peer.principal);
    const defaultRealm = naming.krb5Realm ?? peer.defaultRealm;
    const short = rules.map((rule) => rule(principal, defaultRealm)).find((name) => name !== undefined);
    const host = naming.kerberosRemovesHost || principal.host === undefined ? '' : `/${principal.host}`;
    const realm = naming.kerberosRemovesRealm ? '' : `@${principal.realm}`;
    // An unmapped principal keeps its realm, so a foreign realm cannot claim the names of this one.
    const user = short === undefined || /[/@]/.test(short) ? peer.principal : short + host + realm;
    checkAuthorizationId(peer, user);
    return user;
  };
}

function parseRules(text: string): Rule[] {
  const rules: Rule[] = [];
  for (let rest = text.trim(); rest !== '';) {
    const parts = ruleSyntax.exec(rest);
    try {
      if (parts === null) throw new Error('expected DEFAULT or RULE:[n:format](filter)s/pattern/replacement/g');
      rules.push(rest.startsWith('DEFAULT') ? defaultRule : ruleOf(parts));
      rest = rest.slice(parts[0].length);
    } catch (error) {
      throw unusable('security.auth_to_local', `invalid rule at "${rest}": ${(error as Error).message}`);
    }
  }
  return rules;
}

const defaultRule: Rule = ({ name, realm }, defaultRealm) => (realm === defaultRealm ? name : undefined);

function ruleOf([, count, format = '', filter, from, to = '', flags = '']: readonly (string | undefined)[]): Rule {
  for (const [reference, index] of format.matchAll(/\$(\d*)/g))
    if (index === '' || Number(index) > Number(count)) throw new Error(`${reference} is not one of $0 to $${count}`);
  const accepted = compile(`^(?:${javaPattern(filter ?? '.*')})$`, '');
  const pattern = from === undefined ? undefined : compile(javaPattern(from), flags);
  if (pattern !== undefined) checkReplacement(to, pattern);
  const replacement = javaReplacement(to);
  return ({ name, host, realm }) => {
    const components = host === undefined ? [realm, name] : [realm, name, host];
    if (components.length - 1 !== Number(count)) return undefined;
    const formatted = format.replaceAll(/\$(\d+)/g, (_, index: string) => components[Number(index)]);
    if (!accepted.test(formatted)) return undefined;
    return pattern === undefined ? formatted : formatted.replace(pattern, replacement);
  };
}

function compile(source: string, flags: string): RegExp {
  try {
    return new RegExp(source, `u${flags}`);
  } catch (cause) {
    // Omit the translated pattern, which the operator would not recognize.
    throw new Error((cause as Error).message.replace(/^.*: /, ''), { cause });
  }
}

/** Java fails on a `$` that names no group. JavaScript would produce a name from it. */
function checkReplacement(text: string, pattern: RegExp): void {
  const { length, groups = {} } = new RegExp(`${pattern.source}|`, 'u').exec('')!;
  const references = [
    ...Array.from({ length }, (_, at) => `$${at}`),
    ...Object.keys(groups).map((name) => `\${${name}}`),
  ];
  for (const [token] of text.matchAll(/\\.?|\$(?:\d|\{\w+\})?/g))
    if (!/^\\./.test(token) && !references.includes(token))
      throw new Error(`${token} in the replacement names no group of the pattern; escape it with a backslash`);
}

const javaReplacement = (text: string): string =>
  text.replaceAll(/\\(.)|\$0|\$\{(\w+)\}/g, (_, escaped?: string, group?: string) => {
    if (escaped !== undefined) return escaped === '$' ? '$$' : escaped;
    return group === undefined ? '$&' : `$<${group}>`;
  });
