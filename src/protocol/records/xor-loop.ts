/**
 * A loop that XORs 16 bytes at a time, which JavaScript cannot do. It is a WebAssembly module with
 * one function, and this file writes out its binary format (WebAssembly 2.0, chapter 5).
 */

export interface XorLoop {
  /** The memory in which `run` works. */
  readonly memory: Uint8Array;
  /**
   * For each `i` from 0 to `length`, in this order, and for each of the loop's `offsets`:
   * `memory[to + i] ^= memory[from + i + offset]`. It may do up to 64 bytes more. It can read what
   * it has written at least 16 bytes before.
   */
  run(to: number, from: number, length: number): void;
}

/** The types of Node.js do not describe WebAssembly, and `node --jitless` does not have it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (
    module: object,
  ) => { readonly exports: { memory: { buffer: ArrayBuffer }; run: XorLoop['run'] } };
};

const PAGE_BYTES = 64 * 1024;
const VECTOR_BYTES = 16;
/** Where the vectors of one round of the loop start. */
const ROUND = [0, 16, 32, 48];
const ROUND_BYTES = ROUND.length * VECTOR_BYTES;

/** Throws if WebAssembly or its vector instructions are not available. */
export function xorLoop(offsets: readonly number[], memoryBytes: number): XorLoop {
  const [to, from, length] = [0, 1, 2];
  const xorVector = (at: number): Code => [
    ...localGet(to),
    ...v128Load(to, at),
    ...offsets.flatMap((offset) => [...v128Load(from, at + offset), ...V128_XOR]),
    ...v128Store(at),
  ];
  const body = doWhile(
    [
      ...ROUND.flatMap(xorVector),
      ...increase(to, ROUND_BYTES),
      ...increase(from, ROUND_BYTES),
      ...increase(length, -ROUND_BYTES),
    ],
    [...localGet(length), ...i32Const(0), I32_GREATER],
  );
  const bytes = moduleWith(body, Math.ceil(memoryBytes / PAGE_BYTES));
  const { memory, run } = new WebAssembly.Instance(new WebAssembly.Module(bytes)).exports;
  return { memory: new Uint8Array(memory.buffer), run };
}

type Code = readonly number[];

const [LOOP, END, BRANCH_IF, NO_RESULT] = [0x03, 0x0b, 0x0d, 0x40];
const [I32, I32_GREATER, I32_ADD] = [0x7f, 0x4a, 0x6a];
const V128_XOR = [0xfd, 0x51];
const UNALIGNED = 0;

const localGet = (local: number): Code => [0x20, local];
const localSet = (local: number): Code => [0x21, local];
const i32Const = (value: number): Code => [0x41, ...leb128(value)];
const v128Store = (offset: number): Code => [0xfd, 0x0b, UNALIGNED, ...leb128(offset)];

function v128Load(local: number, offset: number): Code {
  return [...localGet(local), 0xfd, 0x00, UNALIGNED, ...leb128(offset)];
}

function increase(local: number, amount: number): Code {
  return [...localGet(local), ...i32Const(amount), I32_ADD, ...localSet(local)];
}

function doWhile(body: Code, condition: Code): Code {
  return [LOOP, NO_RESULT, ...body, ...condition, BRANCH_IF, 0, END];
}

/** A module that exports its `memory`, and `run`, a function with three parameters. */
function moduleWith(body: Code, pages: number): Uint8Array {
  const header = [0, ...Buffer.from('asm'), 1, 0, 0, 0];
  const [types, functions, memories, exported, code] = [1, 3, 5, 7, 10];
  const [functionType, functionKind, memoryKind, minAndMax] = [0x60, 0, 2, 1];
  const none = list();
  return Uint8Array.from([
    ...header,
    ...section(types, [functionType, ...list([I32], [I32], [I32]), ...none]),
    ...section(functions, [0]),
    ...section(memories, [minAndMax, ...leb128(pages), ...leb128(pages)]),
    ...section(exported, [...name('run'), functionKind, 0], [...name('memory'), memoryKind, 0]),
    ...section(code, sized([...none, ...body, END])),
  ]);
}

const list = (...items: Code[]): Code => [...leb128(items.length), ...items.flat()];
const sized = (bytes: Code): Code => [...leb128(bytes.length), ...bytes];
const name = (text: string): Code => sized([...Buffer.from(text)]);
const section = (id: number, ...items: Code[]): Code => [id, ...sized(list(...items))];

/** The signed form. For a positive number, it is also a valid unsigned one. */
function leb128(value: number): Code {
  const isLast = value >= -64 && value < 64;
  return isLast ? [value & 0x7f] : [(value & 0x7f) | 0x80, ...leb128(value >> 7)];
}
