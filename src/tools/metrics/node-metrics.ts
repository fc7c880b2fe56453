/**
 * Serves the metrics of one node. It decides what a scrape collects and in which order, and spreads
 * the work over turns of the event loop, so that clients are not delayed.
 */
import { nextTurn } from '../../base/next-turn';
import { inTurns, type Steps } from '../../base/steps';
import type { KafkaNode } from '../../broker/node';
import type { Clock, Platform } from '../../platform/platform';
import { ProcessMonitor } from '../../platform/process/process-usage';
import { ClusterClient } from '../admin/cluster-client';
import type { HttpResponse } from '../http/types';
import { createNodeTransport } from '../node-transport';
import { Exposition } from './exposition';
import { addGroupSeries, addTransactionSeries } from './group-series';
import { addPartitionLagSeries, addTopicLagSeries } from './lag-series';
import { LagClient } from './leaders';
import {
  addConnectionSeries,
  addDeliverySeries,
  addDiskSeries,
  addProcessSeries,
  addQuorumSeries,
  addRequestSeries,
  addTrafficSeries,
  type LoopTotals,
  type RaftTotals,
} from './node-series';
import { addClusterSeries, addControllerSeries, addReplicaSeries } from './partition-series';
import { RecentTotals } from './recent-totals';
import { SharedScrapes } from './shared-scrapes';

/** About 700,000 series. 10,000 partitions that one group reads need 11 MiB. */
const MAX_SCRAPE_BYTES = 64 * 1024 * 1024;
/** The limit for all bodies that slow readers keep in memory. */
const MAX_HELD_BYTES = 2 * MAX_SCRAPE_BYTES;
/** Requests to other brokers are not retried, because the next scrape comes soon. */
const RETRY_TIMEOUT_MS = 0;
const HEADERS = { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' };

/** Responds to the scrapes of a node. Create it once the node runs, and close both together. */
export class NodeMetrics {
  readonly #node: KafkaNode;
  readonly #processMonitor = new ProcessMonitor();
  readonly #platformClock: Clock;
  readonly #scrapes: SharedScrapes;
  readonly #lagClient: LagClient;
  readonly #loopTotals: LoopTotals;
  readonly #raftTotals: RaftTotals;

  /** `platform` must outlive the node, so that a scrape ends even if a test kills the node. */
  constructor(node: KafkaNode, platform: Pick<Platform, 'clock' | 'random'>) {
    const nodeClock = node.services.clock;
    const { startedAtMs } = node.quorum.raftClient.counters;
    this.#node = node;
    this.#platformClock = platform.clock;
    this.#scrapes = new SharedScrapes(platform.clock, () => this.#collect(), MAX_HELD_BYTES);
    const client = new ClusterClient(platform, createNodeTransport(node), RETRY_TIMEOUT_MS);
    this.#lagClient = new LagClient(client);
    this.#loopTotals = new RecentTotals(nodeClock, startedAtMs);
    this.#raftTotals = new RecentTotals(nodeClock, startedAtMs);
  }

  /** Returns the response to `GET /metrics`. Its values are not older than the call. */
  async scrape(): Promise<HttpResponse> {
    return { status: 200, headers: HEADERS, body: await this.#scrapes.scrape() };
  }

  close(): void {
    this.#processMonitor.close();
    this.#lagClient.close();
  }

  async #collect(): Promise<Buffer[]> {
    const node = this.#node;
    const { settings } = node.services;
    const includesPartitions = settings.get('ottla.metrics.per.partition');
    const out = new Exposition({ includesPartitions, maxBytes: MAX_SCRAPE_BYTES });

    // The first scrape may just have spent a turn on loading this module.
    await nextTurn(this.#platformClock);
    addProcessSeries(out, await this.#processMonitor.read(), this.#loopTotals);
    addDiskSeries(out, node);
    addQuorumSeries(out, node, this.#raftTotals);
    addConnectionSeries(out, node);
    await this.#runInTurns(addRequestSeries(out, node));
    if (settings.hasRole('controller')) await this.#runInTurns(addControllerSeries(out, node));
    if (settings.hasRole('broker')) await this.#addBrokerSeries(out);
    return out.finish();
  }

  async #addBrokerSeries(out: Exposition): Promise<void> {
    const node = this.#node;
    const image = node.services.image();
    const { hasSession } = node.brokerRole;
    addDeliverySeries(out, node);
    await this.#runInTurns(addReplicaSeries(out, node, image, { includesOffsets: hasSession }));
    await this.#runInTurns(addTrafficSeries(out, node, image));
    // If this broker has lost its session with the controller, other brokers have taken over and
    // report the remaining series.
    if (!hasSession) return;

    await this.#runInTurns(addClusterSeries(out, node.nodeId, image));
    await this.#runInTurns(addTransactionSeries(out, node));
    const snapshot = await this.#runInTurns(addGroupSeries(out, node, image));

    const { shareGroupIds } = snapshot;
    const shareOffsets = await this.#lagClient.fetchShareOffsets(node.nodeId, shareGroupIds);
    await this.#runInTurns(snapshot.addShareOffsets(shareOffsets));
    await this.#lagClient.fillPartitions(snapshot.partitionsByLeader);
    await this.#runInTurns(addTopicLagSeries(out, snapshot));
    // These are the most numerous series. They come last, so that the size limit drops them first.
    if (out.options.includesPartitions) {
      await this.#runInTurns(addPartitionLagSeries(out, snapshot));
    }
  }

  #runInTurns<Result>(steps: Steps<Result>): Promise<Result> {
    return inTurns(this.#platformClock, steps);
  }
}
