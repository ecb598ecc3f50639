// Every named limit of the wire format. Limits that depend on each other are checked when this file loads.

export const limits = {
  /** Largest frame a client may send (jute.maxbuffer), inclusive. */
  frameBytesMax: 0xfffff,
  /** Longest string or buffer inside a record: jute.maxbuffer plus its extra size, which defaults to the same value. */
  fieldBytesMax: 0xfffff * 2,
  /**
   * Limit for packets from the leader to a learner. Transactions can be as long as the leader's jute.maxbuffer allows,
   * which may be more than this server's. Memory is allocated only for bytes that have arrived.
   */
  leaderFieldBytesMax: 1 << 28,
  /** Limit for packets from a learner after its handshake. Its jute.maxbuffer may be larger than the leader's. */
  learnerFieldBytesMax: 64 << 20,
  /** Cap on jute.maxbuffer, so that a forwarded request and its header fit `learnerFieldBytesMax`. */
  frameBytesCeiling: (64 << 20) - 1024,
  /** Limits on the auth identities of one connection, because each request that a learner forwards carries them all. */
  identitiesMax: 1000,
  identityBytesMax: 256 << 10,
  /** A client with more unread bytes than this is disconnected. */
  unreadBytesMax: 64 << 20,
  /** Size of the nodes in an import over HTTP, as JSON. */
  importBytesMax: 8_000_000,
  /** Longest TTL of a znode in milliseconds (40 bits). */
  ttlMsMax: 0xffffffffff,
  /** Session passwords are exactly this long; the C client reads a fixed-size struct. */
  passwordBytes: 16,
  /** Digits of a sequential suffix. */
  sequenceDigits: 10,
} as const;

if (limits.identityBytesMax >= limits.fieldBytesMax) throw new Error('identityBytesMax must be below fieldBytesMax');
if (limits.frameBytesMax >= limits.fieldBytesMax) throw new Error('frameBytesMax must be below fieldBytesMax');
