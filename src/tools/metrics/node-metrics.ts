/** The metrics of one node: what a scrape collects, and in which order. */
import { nextTurn } from '../../base/next-turn';
import { inTurns, type Steps } from '../../base/steps';
import type { KafkaNode } from '../../broker/node';
import type { Clock, Platform } from '../../platform/platform';
import { ProcessMonitor } from '../../platform/process/process-usage';
import { ClusterClient } from '../admin/cluster-client';
import type { HttpResponse } from '../http/types';
import { nodeTransport } from '../node-transport';
import { Exposition } from './exposition';
import { groupSeries, lagSeries, partitionLagSeries, transactionSeries } from './group-series';
import { Leaders } from './leaders';
import {
  addDeliveries,
  addDisk,
  addProcess,
  addQuorum,
  type LoopTotals,
  type RaftTotals,
  requestSeries,
  trafficSeries,
} from './node-series';
import { clusterSeries, controllerSeries, replicaSeries } from './partition-series';
import { RecentTotals } from './recent-totals';
import { SharedScrapes } from './shared-scrapes';

/** About 700,000 series. 10,000 partitions that one group reads need 11 MiB. */
const MAX_SCRAPE_BYTES = 64 * 1024 * 1024;
const HEADERS = { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' };

/** Create it at the first scrape of a node that has started, and close it when the node stops. */
export class NodeMetrics {
  readonly #node: KafkaNode;
  readonly #process = new ProcessMonitor();
  readonly #clock: Clock;
  readonly #scrapes: SharedScrapes;
  readonly #leaders: Leaders;
  readonly #loopTotals: LoopTotals;
  readonly #raftTotals: RaftTotals;

  /** `platform` must outlive the node, so that a scrape ends even if a test kills the node. */
  constructor(node: KafkaNode, platform: Pick<Platform, 'clock' | 'random'>) {
    const { clock } = node.services;
    const { startedAtMs } = node.quorum.raftClient.counters;
    this.#node = node;
    this.#clock = platform.clock;
    this.#scrapes = new SharedScrapes(platform.clock, () => this.#collect(), 2 * MAX_SCRAPE_BYTES);
    // Nothing is retried: the next scrape comes soon.
    this.#leaders = new Leaders(new ClusterClient(platform, nodeTransport(node), 0));
    this.#loopTotals = new RecentTotals(clock, startedAtMs);
    this.#raftTotals = new RecentTotals(clock, startedAtMs);
  }

  /** The response to `GET /metrics`. Its values are not older than the call. */
  async scrape(): Promise<HttpResponse> {
    return { status: 200, headers: HEADERS, body: await this.#scrapes.next() };
  }

  close(): void {
    this.#process.close();
    this.#leaders.close();
  }

  async #collect(): Promise<Buffer[]> {
    const node = this.#node;
    const { settings } = node.services;
    const hasPartitions = settings.get('ottla.metrics.per.partition');
    const out = new Exposition({ hasPartitions, maxBytes: MAX_SCRAPE_BYTES });
    const run = <Result>(steps: Steps<Result>) => inTurns(this.#clock, steps);
    // The first scrape may just have spent a turn on loading this module.
    await nextTurn(this.#clock);
    addProcess(out, await this.#process.read(), this.#loopTotals);
    addDisk(out, node);
    addQuorum(out, node, this.#raftTotals);
    await run(requestSeries(out, node));
    if (settings.hasRole('controller')) await run(controllerSeries(out, node));
    if (!settings.hasRole('broker')) return out.finish();

    const image = node.services.image();
    const { hasSession } = node.brokerRole;
    addDeliveries(out, node);
    await run(replicaSeries(out, node, image, hasSession));
    await run(trafficSeries(out, node, image));
    // Without a session, other brokers have taken over and report the remaining series.
    if (!hasSession) return out.finish();

    await run(clusterSeries(out, node.nodeId, image));
    await run(transactionSeries(out, node));
    const commits = await run(groupSeries(out, node, image));
    const shareGroupIds = [...commits.shareGroups.keys()];
    await run(commits.addShareGroups(await this.#leaders.shareOffsets(node.nodeId, shareGroupIds)));
    await this.#leaders.query(commits.byLeader);
    await run(lagSeries(out, commits));
    if (hasPartitions) await run(partitionLagSeries(out, commits));
    return out.finish();
  }
}
