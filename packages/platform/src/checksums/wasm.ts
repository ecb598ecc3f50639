// The few WebAssembly instructions that the checksums need, as functions that return their binary encoding. Nested calls
// read like the folded text format, and the project needs no second compiler.

export type Code = readonly number[];

/** Encodes an integer as signed LEB128. For n >= 0, the result is also valid unsigned LEB128. */
const leb = (n: number): Code => (n >= -64 && n < 64 ? [n & 0x7f] : [(n & 0x7f) | 0x80, ...leb(n >> 7)]);
const sized = (bytes: Code): Code => [...leb(bytes.length), ...bytes];
const vector = (items: readonly Code[]): Code => [...leb(items.length), ...items.flat()];
const instruction =
  (...opcode: Code) =>
  (...operands: Code[]): Code => [...operands.flat(), ...opcode];
const simd = (opcode: number): ((...operands: Code[]) => Code) => instruction(0xfd, ...leb(opcode));

export const get = (local: number): Code => [0x20, local];
export const set = (local: number, value: Code): Code => [...value, 0x21, local];
export const add = instruction(0x6a);
export const int = (value: number): Code => [0x41, ...leb(value)];

export const v128 = {
  load: (address: Code, offset: number): Code => [...simd(0)(address), 0, ...leb(offset)],
  store: (address: Code, offset: number, value: Code): Code => [...simd(11)(address, value), 0, ...leb(offset)],
  xor: simd(81),
};

export const i16x8 = {
  of: (lanes: readonly number[]): Code => [...simd(12)(), ...lanes.flatMap((lane) => [lane & 0xff, lane >> 8])],
  extendLow: simd(137),
  extendHigh: simd(138),
  add: simd(142),
};

export const i32x4 = { add: simd(174), dot: simd(186) };

/**
 * Indexes of each function's locals: the `length` parameter, the loop offset, and four vectors. All except `length`
 * start at zero.
 */
export const locals = { length: 0, at: 1, vectors: [2, 3, 4, 5] } as const;

/** Emits the WebAssembly loop `do { body; at += 16 } while (at < length)`. */
export function forEachVector(...body: Code[]): Code {
  const [isBelow, repeatIf] = [instruction(0x49), instruction(0x0d, 0)];
  const { at, length } = locals;
  return [
    0x03,
    0x40,
    ...body.flat(),
    ...set(at, add(get(at), int(16))),
    ...repeatIf(isBelow(get(at), get(length))),
    0x0b,
  ];
}

/** A module that exports `memory`, of 64 KiB, and these functions of the type `(length: i32) => void`. */
export function moduleOf(functions: Readonly<Record<string, Code>>): Uint8Array<ArrayBuffer> {
  const [i32Type, v128Type] = [0x7f, 0x7b];
  const entries = Object.entries(functions);
  const section = (id: number, items: readonly Code[]): Code => [id, ...sized(vector(items))];
  const name = (text: string): Code => sized([...Buffer.from(text)]);
  const types = [[0x60, 1, i32Type, 0]];
  const declarations = entries.map(() => [0]);
  const memories = [[1, 1, 1]];
  const exports = [[...name('memory'), 2, 0], ...entries.map(([key], i) => [...name(key), 0, i])];
  const bodies = entries.map(([, code]) => sized([2, 1, i32Type, locals.vectors.length, v128Type, ...code, 0x0b]));
  const sections = [
    section(1, types),
    section(3, declarations),
    section(5, memories),
    section(7, exports),
    section(10, bodies),
  ];
  return Uint8Array.from([...Buffer.from('\0asm\x01\0\0\0'), ...sections.flat()]);
}
