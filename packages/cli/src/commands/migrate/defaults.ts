// Defaults that differ between Corral and ZooKeeper.

const otherDefaults: readonly (readonly [key: string, text: string])[] = [
  ['autopurge.purgeInterval', 'Corral deletes old snapshots and logs at its start and every hour; 0 keeps them'],
  [
    '4lw.commands.whitelist',
    'Corral allows the read-only four-letter words that reveal no client; ZooKeeper only srvr',
  ],
  ['admin.serverAddress', 'the AdminServer of Corral listens on 127.0.0.1; that of ZooKeeper on all addresses'],
  [
    'session.passwords',
    'sessions that begin once every server runs Corral expire at a ZooKeeper; the value apache prevents that, ' +
      'but keeps the passwords guessable',
  ],
];

/** Describes the settings whose default differs between Corral and ZooKeeper, except the keys in `set`. */
export const changedDefaults = (set: ReadonlySet<string>): string[] =>
  otherDefaults.filter(([key]) => !set.has(key)).map(([key, text]) => `unless ${key} is set, ${text}`);
