/** All messages that ottla defines. */
import { GROUP_RECORDS } from '../../src/group/records';
import { METADATA_RECORDS } from '../../src/metadata/records/schemas';
import type { AnyMessage } from '../../src/protocol/api';
import { APIS } from '../../src/protocol/apis';
import { RequestHeader, ResponseHeader } from '../../src/protocol/header';
import * as data from '../../src/protocol/messages';
import { SHARE_RECORDS } from '../../src/share/coordinator/records';
import { TRANSACTION_RECORDS } from '../../src/transaction/records';

export const ALL_MESSAGES: readonly AnyMessage[] = [
  RequestHeader,
  ResponseHeader,
  ...APIS.flatMap((api) => [api.request, api.response]),
  ...messagesOf(data),
  ...[METADATA_RECORDS, GROUP_RECORDS, SHARE_RECORDS, TRANSACTION_RECORDS].flatMap((table) =>
    Object.values(table).flatMap(messagesOf),
  ),
];

/** The versions of a message, in order. */
export const versionsOf = ({ versions: [first, last] }: AnyMessage): readonly number[] =>
  Array.from({ length: last - first + 1 }, (_, i) => first + i);

function messagesOf(module: object): AnyMessage[] {
  return Object.values(module).filter(
    (value: unknown): value is AnyMessage =>
      typeof value === 'object' && value !== null && 'shape' in value && 'flexibleSince' in value,
  );
}
