/** Waits for the in-sync replicas after an append by the broker itself. */
import type { Offset } from '../../base/ids';
import { type ErrorCode, Errors } from '../../protocol/errors';
import { Change, type Purgatory } from '../purgatory';
import type { Partition } from './partition';

/** Resolves when all in-sync replicas have `lastOffset`, or when they can no longer get it. */
export function whenReplicated(
  partition: Partition,
  lastOffset: Offset,
  { purgatory, timeoutMs }: { readonly purgatory: Purgatory; readonly timeoutMs: number },
): ErrorCode | Promise<ErrorCode> {
  const result = (): number | undefined => partition.allAcksResult(lastOffset);
  const known = result();
  if (known !== undefined) return known as ErrorCode;
  return new Promise((resolve) => {
    const operation = purgatory.newOperation(1, timeoutMs, () =>
      resolve((result() ?? Errors.REQUEST_TIMED_OUT) as ErrorCode),
    );
    const changes = Change.highWatermark | Change.role;
    operation.watch(partition.watchers, changes, () => (result() === undefined ? 0 : 1));
    operation.start();
  });
}
