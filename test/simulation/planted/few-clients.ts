/** Scenarios with few clients, for bugs that concern the nodes. */
import type { Scenario } from '../world/scenario';

/** Keeps only one producer and one consumer of one topic. */
export function withFewClients({
  transactions: _none,
  moverPauseMs: _nobody,
  ...scenario
}: Scenario) {
  const [topic] = scenario.topics;
  return {
    ...scenario,
    topics: topic === undefined ? [] : [topic],
    producers: scenario.producers.slice(0, 1),
    consumers: scenario.consumers.slice(0, 1),
    members: [],
    adminPausesMs: [],
  };
}
