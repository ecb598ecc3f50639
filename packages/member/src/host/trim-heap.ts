// glibc returns only the top of its heap to the system, so freed buffers below it stay resident, and the heap keeps the size
// of its worst burst. malloc_trim releases those pages too. Node has no binding for it.

import { libcFunction } from '@corral/kerberos';

type Trim = (padBytes: number) => unknown;

let trim: Trim | undefined;

function load(): Trim {
  try {
    if (process.platform === 'linux') return libcFunction('int malloc_trim(size_t)');
  } catch {
    // koffi is optional, and musl has no malloc_trim.
  }
  return () => undefined;
}

/** Returns the free pages of the C heap to the system, where that is possible. The first call loads native code. */
export function trimHeap(): void {
  (trim ??= load())(0);
}
