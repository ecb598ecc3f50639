// Adds the usual cause to a message of the Kerberos library.

const advice: readonly (readonly [RegExp, string])[] = [
  [/skew|not yet valid/i, 'clock skew: synchronize the clocks of client, server and KDC'],
  [/(ticket|credential has|context has) expired/i, 'get a new ticket with kinit; if it is new, check for clock skew'],
  [/is a replay/, 'the same token was sent before'],
  [/ticket is likely out of date/, 'stale key version: the client needs a new ticket'],
  [
    /kvno|key version|cannot decrypt ticket|Preauthentication failed|Password incorrect|integrity check failed/i,
    'stale key version: compare klist -k with kvno, and install the current keytab',
  ],
  [/not found in Kerberos database/, 'wrong principal: the KDC does not know this name, or does not trust its realm'],
  [/No key table entry|no suitable keys/, 'wrong principal: klist -k lists those of the keytab'],
  [/ticket server|wrong principal/i, 'wrong principal: the client must ask for the service principal of this server'],
  [/Cannot find KDC|default realm/, 'check the realm, and its entry in krb5.conf'],
  [/Cannot contact any KDC|KDC did not answer/, 'check that the KDC in krb5.conf is up and reachable'],
  [/credentials? (cache|available|found)|Matching credential|cache collection/i, 'run kinit, or use a keytab'],
];

export function withAdvice(message: string): string {
  // The library mentions a key version in its messages about a wrong principal too, in parentheses.
  const found = advice.find(([pattern]) => pattern.test(message.replace(/\(ticket kvno \d+\)/, '')));
  return found === undefined ? message : `${message} (${found[1]})`;
}
