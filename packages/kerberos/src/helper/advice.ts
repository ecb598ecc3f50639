// Adds the usual cause to a message of the Kerberos library.

/** The first match counts: a message about a wrong principal mentions a key version too. */
const advice: readonly (readonly [RegExp, string])[] = [
  [/skew|not yet valid/i, 'clock skew: synchronize the clocks of client, server and KDC'],
  [/(ticket|credential has|context has) expired/i, 'get a new ticket with kinit; if it is new, check for clock skew'],
  [
    /Replay cache file|rcache2/,
    'replay cache: delete that file, or set KRB5RCACHEDIR to a directory that this user owns',
  ],
  [/is a replay/, 'the same token was sent before'],
  [
    /ticket server|ticket for (\S+) using keytab key for (?!\1$)/,
    'wrong principal: the client must ask for the service principal of this server',
  ],
  [
    /kvno|Cannot decrypt ticket/,
    'stale key version: the keytab or the ticket predates a key change; compare klist -k with kvno',
  ],
  [
    /Preauthentication failed|Password incorrect|integrity check failed/,
    "stale key version: the keytab lacks the KDC's current key; compare klist -k with kvno",
  ],
  [/not found in Kerberos database/, 'wrong principal: the KDC does not know this name, or does not trust its realm'],
  [/No key table entry|no suitable keys/, 'wrong principal: klist -k lists those of the keytab'],
  [/key table format/, 'the file is not a keytab, or is damaged'],
  [/Invalid token was supplied/, 'the peer may not use Kerberos: check its JAAS file'],
  [/Cannot find KDC|default realm/, 'check the realm, and its entry in krb5.conf'],
  [/Cannot contact any KDC|KDC did not answer/, 'check that the KDC in krb5.conf is up and reachable'],
  [/credentials? (cache|available|found)|Matching credential|cache collection/i, 'run kinit, or use a keytab'],
];

export function withAdvice(message: string): string {
  const found = advice.find(([pattern]) => pattern.test(message));
  return found === undefined ? message : `${message} (${found[1]})`;
}
