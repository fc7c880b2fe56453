/** Which optional group protocols clients may use, and how an operator enables the others. */
import {
  GROUP_VERSION,
  SHARE_VERSION,
  STREAMS_VERSION,
  SUPPORTED_FEATURES,
} from '../metadata/features';
import type { Services } from './services';

/** Returns what the operator must do to enable something, or undefined if it is enabled. */
export type Requirement = (services: Services) => string | undefined;

const feature =
  (name: string): Requirement =>
  (services) =>
    services.image().featureLevel(name) >= 1
      ? undefined
      : `run ottla features upgrade ${name}=${SUPPORTED_FEATURES.get(name)?.max}`;

const protocol =
  (name: string, isFinalized: Requirement): Requirement =>
  (services) =>
    services.settings.get('group.coordinator.rebalance.protocols').includes(name)
      ? isFinalized(services)
      : `add ${name} to group.coordinator.rebalance.protocols`;

/** The consumer group protocol (KIP-848). */
export const CONSUMER_PROTOCOL = protocol('consumer', feature(GROUP_VERSION));

/** Share groups (KIP-932). As in Kafka, only the feature decides. */
export const SHARE_GROUPS = feature(SHARE_VERSION);

/** Streams groups (KIP-1071). */
export const STREAMS_GROUPS = protocol('streams', feature(STREAMS_VERSION));
