// Name and version of the server. Tools parse the first number of the version line, so it names a compatible release of
// ZooKeeper; Corral's own version follows.

export const corralVersion = '0.6.0';
/** The build replaces this with a hash of the sources. */
const buildId = 'source';
/** go-zookeeper accepts no `+` here. Parsers require a date, which is fixed so that builds are reproducible. */
export const compatibleVersion = `3.9.5-corral-${corralVersion}-${buildId}, built on 2026-12-31 00:00 UTC`;
