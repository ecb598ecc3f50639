// The steps of a sequence. They are plain JSON, so that a sequence can be printed, stored and replayed.

/** A path or other text. `~` stands for the root path of the sequence; `hex` gives raw bytes. */
export type Text = string | null | { readonly hex: string };
/** `size` stands for that number of filler bytes. */
export type Data = Text | { readonly size: number };
export type Entry = readonly [perms: number, scheme: string | null, id: string | null];

/** One request, or what is done to a connection. Each operation has fields of its own. */
export interface Step {
  readonly op: string;
  /** Index of the connection. */
  readonly s?: number;
  readonly path?: Text;
  readonly data?: Data;
  acl?: readonly Entry[] | null;
  readonly flags?: number;
  readonly ttl?: number;
  readonly version?: number;
  readonly watch?: boolean;
  readonly mode?: number;
  readonly type?: number;
  /** Symbolic relativeZxid of setWatches, such as `zero` or `last`. */
  readonly since?: string;
  readonly dataPaths?: readonly Text[] | null;
  readonly existPaths?: readonly Text[] | null;
  readonly childPaths?: readonly Text[] | null;
  readonly persistent?: readonly Text[] | null;
  readonly recursive?: readonly Text[] | null;
  readonly scheme?: Text;
  readonly credential?: Data;
  readonly token?: Data;
  readonly joining?: Text;
  readonly leaving?: Text;
  readonly members?: Text;
  readonly config?: number;
  /** Opcode, for the operation `unknown`. */
  readonly code?: number;
  /** The parts of a multi, and whether its end is left out. */
  readonly parts?: readonly Step[];
  open?: boolean;
  /** Requests that go out together. */
  readonly steps?: readonly Step[];
  /** For `connect`: the kind of reconnect, and the offset to the member that it moves to. */
  readonly how?: string;
  readonly turn?: number;
  /** Corruption of the body: replace it, truncate it, overwrite its first integer, or append bytes. */
  readonly raw?: string;
  readonly cut?: number;
  readonly patch?: number;
  readonly tail?: string;
}

export interface Sequence {
  /** With the seed and the index it can be made again. */
  readonly seed: number | string;
  readonly index: number | string;
  readonly steps: readonly Step[];
}
