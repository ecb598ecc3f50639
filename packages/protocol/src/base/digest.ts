// The tree digest that follows a transaction, on the wire and on disk.

/** The digest algorithm of ZooKeeper 3.9 and Corral. Digests of other versions are not compared. */
export const digestVersion = 2;

/** A digest in two halves of 32 bits, unsigned. */
export interface DigestHalves {
  readonly high: number;
  readonly low: number;
}
