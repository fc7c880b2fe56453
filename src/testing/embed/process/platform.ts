/** The platform of a virtual process. */
import type { NodeId } from '../../../base/ids';
import { createLogger } from '../../../platform/logging/logger';
import type { Offload, Platform } from '../../../platform/platform';
import type { NetworkPartitions } from '../network-partitions';
import { ProcessClock } from './clock';
import { processDisk } from './disk';
import { ProcessNetwork } from './network';
import type { VirtualProcess } from './virtual-process';

export function processPlatform(
  base: Platform,
  nodeProcess: VirtualProcess,
  nodeId: NodeId,
  networkPartitions: NetworkPartitions,
): Platform {
  const clock = new ProcessClock(base.clock, nodeProcess);
  return {
    clock,
    random: base.random,
    disk: processDisk(base.disk, nodeProcess),
    files: base.files,
    variables: base.variables,
    network: new ProcessNetwork(
      base.network,
      nodeProcess,
      networkPartitions.reachabilityOf(nodeId),
    ),
    offload: processOffload(base.offload, nodeProcess),
    log: createLogger(base.log.log, clock, base.log.levels).with({ nodeId }),
  };
}

function processOffload(offload: Offload, nodeProcess: VirtualProcess): Offload {
  return {
    run: async (task, input, requester) => {
      const output = await offload.run(task, input, requester);
      await new Promise<void>((resolve) => nodeProcess.run(resolve));
      return output;
    },
    // The other nodes use the same worker thread.
    close: () => Promise.resolve(),
  };
}
