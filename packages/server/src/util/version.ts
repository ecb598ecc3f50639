// Name and version of the server. Tools parse the first number of the version line, so it names a compatible release of
// ZooKeeper; Corral's own version follows.

export const corralVersion = '0.1.0';
/** The ZooKeeper version reported to clients and tools. */
export const behavesLike = '3.9.5';
export const compatibleVersion = `${behavesLike}-corral-${corralVersion}, built on 2026-11-22 00:00 UTC`;
