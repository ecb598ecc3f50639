/**
 * The same as `{ ...base, ...more }`, for code that runs with every call. When a field is added behind a spread, V8 gives
 * each result a hidden class of its own, and every function that reads such an object afterwards takes its slowest path.
 */
export const amended = <B extends object, M extends object>(base: B, more: M): B & M => Object.assign({}, base, more);
