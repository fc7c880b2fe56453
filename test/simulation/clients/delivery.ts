/** Sends the batches of one partition in order until all are acknowledged, like Kafka's clients. */
import type { Channel } from '../../../src/client/channel';
import { type ClusterView, RetriableError, shouldRetry } from './cluster-view';

/** A sequence number is missing. This is expected after a batch that failed. */
export class OutOfOrder extends RetriableError {}

/**
 * Sends all batches at once. After an error, sends the failed batch and all later ones again.
 * `send` has the same rules as in `retry`.
 */
export async function deliver<Batch>(
  cluster: ClusterView,
  place: { readonly topic: string; readonly partition: number },
  batches: readonly Batch[],
  send: (channel: Channel, batch: Batch) => Promise<void>,
): Promise<void> {
  let waiting = batches;
  await cluster.retry(async () => {
    const channel = await cluster.leader(place.topic, place.partition);
    const outcomes = await Promise.allSettled(waiting.map((batch) => send(channel, batch)));
    // To keep the order, send everything again from the first failed batch.
    const failed = outcomes.findIndex(({ status }) => status === 'rejected');
    if (failed < 0) return;
    waiting = waiting.slice(failed);
    throw firstFatalError(outcomes) ?? (outcomes[failed] as PromiseRejectedResult).reason;
  });
}

/** Returns the first error that is not temporary. */
function firstFatalError(outcomes: readonly PromiseSettledResult<void>[]): unknown {
  let isBehindFailure = false;
  for (const outcome of outcomes) {
    if (outcome.status === 'fulfilled') continue;
    const { reason } = outcome;
    if (!shouldRetry(reason)) return reason;
    if (reason instanceof OutOfOrder && !isBehindFailure) return new Error(reason.message);
    isBehindFailure = true;
  }
  return undefined;
}
