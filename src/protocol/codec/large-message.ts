/** Encodes the large arrays of a message in steps, so that the caller can pause between them. */
import { type AnyMessage, message } from '../api';
import { isPresent, isTagged, type Part, type Shape } from '../schema';
import { writeMessage } from './codec';
import { EncodedElements } from './parts';
import { Writer } from './writer';

/** The work of one step, in structs. It takes about a millisecond. */
const STEP_WORK = 2000;
/** Copying this many bytes is as much work as encoding a struct. */
const BYTES_PER_STRUCT = 256;

type Struct = Readonly<Record<string, unknown>>;

/** The fields of a struct that have no fixed size. */
interface Layout {
  /** The struct as a message of its own. */
  readonly message: AnyMessage;
  /** Strings, bytes and arrays of scalars. */
  readonly sized: readonly string[];
  /** Arrays of structs, and single structs. */
  readonly nested: readonly { readonly name: string; readonly element: Layout }[];
}

export class LargeMessageEncoder {
  readonly #layout: Layout;

  /** The message must not contain record sets. */
  constructor(
    whole: AnyMessage,
    private readonly version: number,
  ) {
    this.#layout = layoutOf(whole, whole.shape, version);
  }

  /** Whether encoding the value takes more than one step. This check never does. */
  isLarge(value: unknown): boolean {
    return workOf(this.#layout, value as Struct) > STEP_WORK;
  }

  /**
   * Returns a copy of the value whose arrays are already encoded; `writeMessage` accepts it. Yields
   * the number of bytes that each step has written.
   */
  steps(value: unknown): Generator<number, unknown> {
    return this.#withEncodedArrays(this.#layout, value as Struct);
  }

  *#withEncodedArrays({ nested }: Layout, value: Struct): Generator<number, Struct> {
    const copy = { ...value };
    for (const { name, element } of nested) {
      const inner = value[name];
      if (Array.isArray(inner)) copy[name] = yield* this.#encode(element, inner);
      else if (inner) copy[name] = yield* this.#withEncodedArrays(element, inner as Struct);
    }
    return copy;
  }

  *#encode(layout: Layout, elements: readonly Struct[]): Generator<number, EncodedElements> {
    const writer = new Writer();
    const parts: Part[] = [];
    /** Bytes in the writer that an inner step has already reported. */
    let reported = 0;
    let work = 0;
    for (const [index, element] of elements.entries()) {
      const ownWork = workOf(layout, element);
      let value = element;
      if (ownWork > STEP_WORK) {
        value = yield* this.#withEncodedArrays(layout, element);
        reported += encodedBytesOf(layout, value);
      }
      writeMessage(layout.message, this.version, writer, value);
      work += ownWork;
      if (work < STEP_WORK && index < elements.length - 1) continue;
      yield writer.length - reported;
      // A large element is not copied. After small ones, the writer can use its buffer again.
      if (ownWork > STEP_WORK) for (const part of writer.take()) parts.push(part);
      else parts.push(writer.takeBytes());
      reported = 0;
      work = 0;
    }
    return new EncodedElements(elements.length, parts);
  }
}

function layoutOf(whole: AnyMessage, shape: Shape, version: number): Layout {
  const { name, versions, flexibleSince: flexible } = whole;
  const sized: string[] = [];
  const nested: Layout['nested'][number][] = [];
  for (const [name, { spec }] of Object.entries(shape)) {
    const { type } = spec;
    // The writer needs a tagged field in one buffer, to put its length in front.
    if (!isPresent(spec, version) || isTagged(spec, version)) continue;
    const inner = type.kind === 'array' ? type.element : type;
    if (inner.kind === 'struct') {
      nested.push({ name, element: layoutOf(whole, inner.shape, version) });
    } else if (['array', 'string', 'bytes'].includes(type.kind)) sized.push(name);
  }
  const own = message({ name, versions, flexible, fields: shape, dropsUnknownTags: true });
  return { message: own, sized, nested };
}

/** The size of the arrays in a result of `#withEncodedArrays`. */
function encodedBytesOf({ nested }: Layout, value: Struct): number {
  let bytes = 0;
  for (const { name, element } of nested) {
    const inner = value[name];
    if (inner instanceof EncodedElements) bytes += inner.bytes;
    else if (inner) bytes += encodedBytesOf(element, inner as Struct);
  }
  return bytes;
}

/** Stops counting above `STEP_WORK`. */
function workOf({ sized, nested }: Layout, value: Struct): number {
  let work = 1;
  for (const name of sized) {
    work +=
      ((value[name] as ArrayLike<unknown> | null | undefined)?.length ?? 0) / BYTES_PER_STRUCT;
  }
  for (const { name, element } of nested) {
    const field = value[name] ?? [];
    for (const inner of (Array.isArray(field) ? field : [field]) as readonly Struct[]) {
      if (work > STEP_WORK) return work;
      work += workOf(element, inner);
    }
  }
  return work;
}
