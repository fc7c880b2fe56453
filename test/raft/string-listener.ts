/** A listener for a log whose records are strings. It records every call. */
import type {
  CommittedBatch,
  LeaderAndEpoch,
  LoadedSnapshot,
  RaftListener,
  RecordSerde,
} from '../../src/raft/listener';

export const stringSerde: RecordSerde<string> = {
  encode: (record) => Buffer.from(record, 'utf8'),
  decode: (value) => Buffer.from(value).toString('utf8'),
};

export class StringListener implements RaftListener<string> {
  /** The calls, in order. */
  readonly events: string[] = [];
  /** All strings so far, which are also the content of a snapshot. */
  strings: string[] = [];
  leader: LeaderAndEpoch | undefined;
  failure: Error | undefined;
  canSnapshot = true;

  handleCommit(batches: readonly CommittedBatch<string>[]): void {
    for (const { baseOffset, lastOffset, epoch, records } of batches) {
      this.strings.push(...records);
      const what = records.length > 0 ? records.join(' ') : '(control)';
      this.events.push(`${baseOffset}-${lastOffset} of epoch ${epoch}: ${what}`);
    }
  }

  handleLoadSnapshot(snapshot: LoadedSnapshot<string>): void {
    this.strings = [...snapshot.batches].flat();
    this.events.push(`snapshot ${snapshot.endOffset}-${snapshot.epoch}: ${this.strings.join(' ')}`);
  }

  handleCaughtUp(): void {
    this.events.push('caught up');
  }

  handleLeaderChange(leader: LeaderAndEpoch): void {
    this.leader = leader;
    const who = leader.isSelf ? 'self' : (leader.leaderId ?? 'nobody');
    this.events.push(`leader of epoch ${leader.epoch}: ${who}`);
  }

  handleHighWatermark(highWatermark: number): void {
    this.events.push(`high watermark ${highWatermark}`);
  }

  snapshotRecords(): Iterable<readonly string[]> | undefined {
    return this.canSnapshot ? [this.strings] : undefined;
  }

  handleFailure(error: Error): void {
    this.failure = error;
    this.events.push(`failed: ${error.message}`);
  }
}
