/**
 * A field whose list many records repeat, such as the partitions of a member that gets only a new
 * epoch. Records are immutable, so each list is encoded once.
 */
import { invariant } from '../base/invariant';
import { type AnyMessage, message } from '../protocol/api';
import { encodeBytes, writeMessage } from '../protocol/codec/codec';
import { EncodedElements } from '../protocol/codec/parts';
import { LARGEST_COPIED_PART } from '../protocol/codec/writer';

export class RepeatedList {
  readonly #element: AnyMessage;
  readonly #known = new WeakMap<object, EncodedElements>();

  constructor(
    { name, versions, flexibleSince: flexible, shape }: AnyMessage,
    private readonly field: string,
  ) {
    const type = shape[field]?.spec.type;
    invariant(type?.kind === 'array' && type.element.kind === 'struct', 'a list has structs');
    invariant(versions[0] === versions[1], 'a list has the same bytes in each record');
    this.#element = message({ name, versions, flexible, fields: type.element.shape });
  }

  /** Returns a value that encodes to the same bytes, but faster. */
  encodedIn(value: object, version: number): object {
    const list = (value as Record<string, readonly never[]>)[this.field];
    if (list === undefined || list.length === 0) return value;
    let encoded = this.#known.get(list);
    if (encoded === undefined) {
      const bytes = encodeBytes((writer) => {
        for (const element of list) writeMessage(this.#element, version, writer, element);
      });
      // A record must be one contiguous buffer, so each part must be small enough for the writer to
      // copy it.
      const parts: Buffer[] = [];
      for (let at = 0; at < bytes.length; at += LARGEST_COPIED_PART) {
        parts.push(bytes.subarray(at, at + LARGEST_COPIED_PART));
      }
      encoded = new EncodedElements(list.length, parts);
      this.#known.set(list, encoded);
    }
    return { ...value, [this.field]: encoded };
  }
}
