// The nodes of two recipes that a restore must not bring back as they were. The recipes label them for this purpose.

import { baseName, decodeText } from '@corral/protocol';

/** The child of a counter that lists its latest writes. */
export const marksOf = (counter: string): string => `${counter === '/' ? '' : counter}/marks`;

/** True if the data of that child lists a write by `ids`. An ordinary counter goes back with a restore. */
export const listsIds = (marks: Uint8Array | null | undefined): boolean =>
  marks !== null && marks !== undefined && /^-?\d+ ids-\S+$/m.test(decodeText(marks, 0, marks.length));

/** The next id that a counter issues; undefined for data of another format. */
export const nextIdIn = (data: Uint8Array | null | undefined): bigint | undefined =>
  data?.length === 8 ? new DataView(data.buffer, data.byteOffset, 8).getBigInt64(0) : undefined;

export function dataOfNextId(next: bigint): Uint8Array {
  const data = new Uint8Array(8);
  const highest = 2n ** 63n - 1n;
  new DataView(data.buffer).setBigInt64(0, next < highest ? next : highest);
  return data;
}

/** True for the child that the guard of a lease checks. Its name repeats the czxid of its parent. */
export const isLeaseMarker = (path: string, parentCzxid: number): boolean =>
  /^z-([\da-f]+)(?:-[\da-f]+)?$/.exec(baseName(path))?.[1] === parentCzxid.toString(16);
