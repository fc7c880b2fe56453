/**
 * A quorum with one voter whose process is killed, or whose machine loses power, at any disk
 * operation. Afterwards the log has all committed records, in order, and nothing else.
 */
import { silentLogger } from '../../src/platform/logging/logger';
import type { Platform } from '../../src/platform/platform';
import { RaftClient } from '../../src/raft/client';
import { LogDir } from '../../src/storage/log-dir/log-dir';
import { Machine } from '../simulation/engine/machine';
import type { CrashKind } from '../simulation/engine/simulated-disk';
import { SimulatedNetworks } from '../simulation/engine/simulated-network';
import { Simulation } from '../simulation/engine/simulation';
import { DEFAULT_QUORUM_SETTINGS } from '../support/settings';
import { samplePositions, sampleSeeds } from '../support/variants';
import { StringListener, stringSerde } from './string-listener';

const KINDS: readonly CrashKind[] = ['process-crash', 'power-loss'];
/** Small, so that a short run writes snapshots, rolls segments, and deletes both. */
const SETTINGS = {
  ...DEFAULT_QUORUM_SETTINGS,
  logSegmentBytes: 700,
  maxRecordBytesBetweenSnapshots: 400,
  maxRetentionBytes: 1500,
};

/** Remembers what was appended and committed, to compare it with the log after each restart. */
class CrashingVoter {
  readonly #simulation: Simulation;
  readonly machine: Machine;
  readonly #rng;
  /** All strings in order. Those after the first `committed` may be lost in a crash. */
  appended: string[] = [];
  committed = 0;
  runs = 0;
  /** Disk operations up to the end of the last run that was not interrupted. */
  operations = 0;
  readonly epochs: number[] = [];

  constructor(seed: number) {
    this.#simulation = new Simulation(seed);
    const networks = new SimulatedNetworks(this.#simulation, {
      minDelayUs: 1,
      maxDelayUs: 1,
      ownerFailed: () => undefined,
    });
    this.machine = new Machine(this.#simulation, networks, 'host', 1);
    this.#rng = this.#simulation.stream('workload');
  }

  below(bound: number): number {
    return this.#rng.below(bound);
  }

  async prepare(): Promise<void> {
    await this.#start(async ({ disk }) => {
      disk.makeDir('/data');
      await disk.syncDir('/');
    });
  }

  /** Opens the log, checks its content, appends, and closes it unless the node crashes before. */
  async run(begin: () => void, rounds: number): Promise<void> {
    this.runs++;
    await this.#start(async (platform, isOver) => {
      begin();
      const listener = new StringListener();
      const client = await this.#open(platform, listener);
      while (listener.leader?.isSelf !== true) {
        if (listener.failure !== undefined) throw listener.failure;
        await platform.clock.sleep(10);
      }
      if (isOver()) return;
      this.#check(listener.strings, listener.leader.epoch);
      for (let round = 0; round < rounds && !isOver(); round++) {
        this.#append(client, isOver);
        await platform.clock.sleep(this.below(3) === 0 ? 30 : 0);
        if (isOver()) return;
        this.committed = Math.max(this.committed, listener.strings.length);
      }
      if (!isOver()) await client.close();
      this.operations = this.machine.disk?.operations ?? 0;
    });
  }

  #open(platform: Platform, listener: StringListener): Promise<RaftClient<string>> {
    return RaftClient.open({
      platform,
      dir: new LogDir('/data', 'mABQqJbFRSGbaoaJnXTEKA'),
      clusterId: 'cluster',
      nodeId: 1,
      isController: true,
      listenerName: 'CONTROLLER',
      endpoints: [{ name: 'CONTROLLER', host: 'host', port: 9093 }],
      staticVoters: [{ id: 1, host: 'host', port: 9093 }],
      bootstrapServers: [],
      settings: SETTINGS,
      serde: stringSerde,
      listener,
      transport: undefined,
    });
  }

  #check(strings: readonly string[], epoch: number): void {
    expect(strings.length).toBeGreaterThanOrEqual(this.committed);
    expect(strings).toEqual(this.appended.slice(0, strings.length));
    expect(epoch).toBeGreaterThan(this.epochs.at(-1) ?? 0);
    this.epochs.push(epoch);
    this.appended = [...strings];
    this.committed = strings.length;
  }

  #append(client: RaftClient<string>, isOver: () => boolean): void {
    const count = 1 + this.below(2);
    const strings = Array.from({ length: count }, (_, index) => {
      return `text ${this.appended.length + index} of run ${this.runs} ${'.'.repeat(40)}`;
    });
    this.appended.push(...strings);
    if (!isOver()) client.append(client.leader.epoch, strings);
  }

  async #start(run: (platform: Platform, isOver: () => boolean) => Promise<void>): Promise<void> {
    const { proc, platform } = this.machine.boot(silentLogger);
    let outcome: { readonly error?: unknown } | undefined;
    run(platform, () => proc.isOver).then(
      () => {
        outcome = {};
      },
      (error: unknown) => {
        outcome = { error };
      },
    );
    const limitMs = this.#simulation.nowMs + 3_600_000;
    await this.#simulation.run(limitMs, () => outcome !== undefined || proc.isOver);
    await this.#simulation.settle();
    if (!proc.isOver && outcome?.error !== undefined) throw outcome.error;
    if (!proc.isOver) this.machine.crash('process-crash');
  }
}

test.each(KINDS)('a %s at any disk operation loses no committed record', async (kind) => {
  let total = 0;
  for (const at of samplePositions(4)) {
    if (total > 0 && at > total) break;
    const voter = new CrashingVoter(7);
    await voter.prepare();
    let before = 0;
    await voter.run(() => {
      before = voter.machine.disk?.operations ?? 0;
      if (total > 0) voter.machine.disk?.crashAt(at, (part) => voter.machine.crash(kind, part));
    }, 16);
    if (total === 0) total = voter.operations - before;
    expect(total).toBeGreaterThan(50);
    await voter.run(() => undefined, 1);
    await voter.run(() => undefined, 1);
  }
});

test('crashes at random moments lose no committed record and repeat no epoch', async () => {
  for (const seed of sampleSeeds(25, 5)) {
    const voter = new CrashingVoter(seed);
    await voter.prepare();
    for (let run = 0; run < 8; run++) {
      const kind = KINDS[voter.below(2)] as CrashKind;
      const at = voter.below(150);
      await voter.run(() => {
        voter.machine.disk?.crashAt(at, (part) => voter.machine.crash(kind, part));
      }, 20);
    }
    await voter.run(() => undefined, 1);
    expect(voter.committed).toBeGreaterThan(5);
  }
});
