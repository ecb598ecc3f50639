// The signature names no type of koffi, which is optional and so must stay out of the published declarations.

import { loadKoffi } from './load-koffi.ts';

/** Binds a function of the C library by its prototype. Throws if koffi or the function is missing. */
export const libcFunction = (prototype: string): ((...args: number[]) => unknown) =>
  loadKoffi().load(null).func(prototype);
