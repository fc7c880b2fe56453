/** The first start of a node can be interrupted anywhere. */
import { startNode } from '../../src/broker/start-node';
import { silentLogger } from '../../src/platform/logging/logger';
import { Machine } from '../simulation/engine/machine';
import type { CrashKind } from '../simulation/engine/simulated-disk';
import { startSingleNode } from '../support/single-node';
import { singleNodeProperties } from '../support/single-node-properties';
import { samplePositions } from '../support/variants';
import { TestWorld } from '../support/world';

test.each<CrashKind>(['process-crash', 'power-loss'])(
  'a node whose first start ends in a %s at any disk operation can start again',
  async (kind) => {
    for (const at of samplePositions(4)) {
      const world = new TestWorld(at);
      const machine = new Machine(world.simulation, world.networks, 'one', 50);
      machine.limitSyncTime();
      const first = machine.boot(silentLogger);
      machine.disk?.crashAt(at, (doPart) => machine.crash(kind, doPart));
      const properties = singleNodeProperties('one');
      let clusterId: string | undefined;
      startNode({ platform: first.platform, properties, localHost: () => 'one' }).then(
        (node) => {
          clusterId = node.clusterId;
        },
        (error: unknown) => expect(first.proc.isOver || error).toBe(true),
      );
      const hasEnded = () => first.proc.isOver || clusterId !== undefined;
      await world.simulation.run(world.simulation.nowMs + 60_000, hasEnded);
      const isComplete = !first.proc.isOver;
      if (isComplete) {
        machine.disk?.crashAt(Number.POSITIVE_INFINITY, () => undefined);
        machine.crash(kind);
      }
      const node = await startSingleNode(world, {
        ...machine.boot(silentLogger).platform,
        lines: [],
      });
      expect(node.whyNotReady).toBeUndefined();
      if (isComplete) {
        expect(node.clusterId).toBe(clusterId);
        expect(at).toBeGreaterThanOrEqual(30);
        return;
      }
    }
  },
);
