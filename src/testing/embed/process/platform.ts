/**
 * A node reaches timers, files, sockets and worker threads only through its `Platform`. Wrapping
 * those is therefore enough to pause or kill it, and the broker's code needs no support for that.
 */
import type { NodeId } from '../../../base/ids';
import { createLogger } from '../../../platform/logging/logger';
import type { Offload, Platform } from '../../../platform/platform';
import type { NetworkPartitions } from '../network-partitions';
import { ProcessClock } from './clock';
import { createProcessDisk } from './disk';
import { ProcessNetwork } from './network';
import type { VirtualProcess } from './virtual-process';

/** Wraps `base` for one run of a node. Nodes share a log, so each line gets the `nodeId`. */
export function createProcessPlatform(
  base: Platform,
  nodeProcess: VirtualProcess,
  nodeId: NodeId,
  networkPartitions: NetworkPartitions,
): Platform {
  const clock = new ProcessClock(base.clock, nodeProcess);
  const reachability = networkPartitions.getReachability(nodeId);
  return {
    clock,
    random: base.random,
    disk: createProcessDisk(base.disk, nodeProcess),
    files: base.files,
    variables: base.variables,
    network: new ProcessNetwork(base.network, nodeProcess, reachability),
    offload: createProcessOffload(base.offload, nodeProcess),
    log: createLogger(base.log.log, clock, base.log.levels).with({ nodeId }),
  };
}

function createProcessOffload(offload: Offload, nodeProcess: VirtualProcess): Offload {
  return {
    run: async (task, input, requester) => {
      try {
        return await offload.run(task, input, requester);
      } finally {
        // A paused process gets the output or error when it resumes, and a killed one never does.
        await new Promise<void>((resolve) => nodeProcess.run(resolve));
      }
    },
    // The other nodes use the same worker thread, so the cluster closes it.
    close: () => Promise.resolve(),
  };
}
