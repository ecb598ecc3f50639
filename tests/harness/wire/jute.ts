// The few wire primitives the tests need, written apart from Corral's own codec: a test that shares the codec of what
// it tests would share its mistakes. Writers return Buffers; the reader walks one.

export interface Acl {
  readonly perms: number;
  readonly scheme: string | null;
  readonly id: string | null;
}

export interface Stat {
  czxid: bigint;
  mzxid: bigint;
  ctime: bigint;
  mtime: bigint;
  version: number;
  cversion: number;
  aversion: number;
  ephemeralOwner: bigint;
  dataLength: number;
  numChildren: number;
  pzxid: bigint;
}

export const bool = (value: boolean): Buffer => Buffer.from([value ? 1 : 0]);

export function int(value: number): Buffer {
  const out = Buffer.allocUnsafe(4);
  out.writeInt32BE(value);
  return out;
}

export function long(value: number | bigint): Buffer {
  const out = Buffer.allocUnsafe(8);
  out.writeBigInt64BE(BigInt.asIntN(64, BigInt(value)));
  return out;
}

export function bytes(value: Buffer | null): Buffer {
  return value === null ? int(-1) : Buffer.concat([int(value.length), value]);
}

export function text(value: string | null): Buffer {
  return value === null ? int(-1) : bytes(Buffer.from(value, 'utf8'));
}

export function vector(items: readonly Buffer[]): Buffer {
  return Buffer.concat([int(items.length), ...items]);
}

export function acl(entries: readonly Acl[]): Buffer {
  return vector(entries.map(({ perms, scheme, id }) => Buffer.concat([int(perms), text(scheme), text(id)])));
}

export const openAcl: readonly Acl[] = [{ perms: 31, scheme: 'world', id: 'anyone' }];

export class Reader {
  readonly buffer: Buffer;
  at: number;

  constructor(buffer: Buffer, at = 0) {
    this.buffer = buffer;
    this.at = at;
  }

  bool(): boolean {
    return this.buffer[this.at++] !== 0;
  }

  int(): number {
    const value = this.buffer.readInt32BE(this.at);
    this.at += 4;
    return value;
  }

  long(): bigint {
    const value = this.buffer.readBigInt64BE(this.at);
    this.at += 8;
    return value;
  }

  bytes(): Buffer | null {
    const length = this.int();
    if (length < 0) return null;
    const value = this.buffer.subarray(this.at, this.at + length);
    this.at += length;
    return value;
  }

  text(): string | null {
    return this.bytes()?.toString('utf8') ?? null;
  }

  vector<T>(item: (reader: Reader) => T): T[] | null {
    const count = this.int();
    return count < 0 ? null : Array.from({ length: count }, () => item(this));
  }

  /** Names, as getChildren answers them: neither the list nor any of them is null. */
  names(): string[] {
    return this.vector((reader) => reader.text()!)!;
  }

  acl(): Acl[] | null {
    return this.vector((r) => ({ perms: r.int(), scheme: r.text(), id: r.text() }));
  }

  /** The properties are in wire order. */
  stat(): Stat {
    return {
      czxid: this.long(),
      mzxid: this.long(),
      ctime: this.long(),
      mtime: this.long(),
      version: this.int(),
      cversion: this.int(),
      aversion: this.int(),
      ephemeralOwner: this.long(),
      dataLength: this.int(),
      numChildren: this.int(),
      pzxid: this.long(),
    };
  }
}
