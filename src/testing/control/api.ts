/**
 * The bodies of the control port's requests and responses. `npm run docs` turns these types and
 * their comments into docs/reference/control-api.openapi.json.
 */
import type * as Delivery from '../delivery/types';
import type * as Helpers from '../helpers/types';
import type { AdvanceTimeOptions, ResetOptions, Snapshot } from '../state/types';
import type { ClientSecurity, TopicOptions } from '../types';

export interface ControlApi {
  /** The versions and addresses of the broker. */
  info(): Info;
  /** Creates topics. A string like `orders:6` includes the number of partitions. */
  createTopics(body: { topics: (string | TopicOptions)[] }): void;
  /** Writes messages with `acks=all`, and creates a missing topic. */
  produce(body: ProduceRequest): Helpers.MessagePosition[];
  /** Registers a schema, or returns the existing one. */
  registerSchema(body: { subject: string; schema: Json } & Helpers.SchemaOptions): SchemaVersion;
  /** The messages that a topic has now, sorted by partition and offset. */
  messages(body: MessagesRequest): Message[];
  /** Waits for at least `count` matching messages, and returns all of them. */
  waitForMessages(body: MessagesRequest & { count: number }): Message[];
  /** Waits for exactly `count` matching messages, also 0, and fails if more arrive until idle. */
  expectMessages(
    body: MessagesRequest & { count: number } & During & Helpers.IdleOptions,
  ): Message[];
  /** All groups with their members and lag. */
  groups(body: Helpers.WaitOptions): Helpers.Group[];
  /** Waits until the group is stable and has exactly `members` members; by default at least one. */
  waitForGroup(body: { group: string; members?: number } & Helpers.WaitOptions): Helpers.Group;
  /** Waits until the running groups have committed all records, and no write is in flight. */
  waitForIdle(body: Helpers.WaitForIdleOptions): void;
  /** The wait for idle of `expectMessages`, for a client that filters messages itself. */
  prepareAssertion(body: { call: string } & Helpers.IdleOptions): void;
  /** Explains why the consumers of a group, or of all groups, receive nothing. */
  explain(body: { group?: string } & Helpers.WaitOptions): Helpers.Explanation[];
  /** The requests of clients, oldest first. */
  requests(body: Helpers.RequestFilter): Helpers.JournalEntry[];
  /** Makes matching requests of clients fail. A fault needs exactly one effect. */
  inject(body: Helpers.Fault): { id: number };
  /** How many requests a fault has hit. */
  faultHits(body: { id: number }): number;
  /** Fails if this fault, or any fault, has hit no request and is not optional. */
  checkFaults(body: { id?: number }): void;
  /** Marks the start of a test, for `waitForIdle` and for `reset` with `"deleteTopics": "new"`. */
  startTest(): void;
  /** Removes this fault, or all faults. */
  removeFaults(body: { id?: number }): void;
  /** The history of fault hits, oldest first. */
  faults(): Helpers.FaultEvent[];
  /** Makes another in-sync replica the leader, and returns its node id. */
  moveLeader(body: { topic: string; partition?: number } & Helpers.MoveOptions): number;
  /** Moves the coordinator of either a group or a transactional id, and returns its node id. */
  moveCoordinator(body: { group?: string; transactionalId?: string } & Helpers.MoveOptions): number;
  /** Makes matching requests of clients wait, without any effect, until they are released. */
  hold(body: Delivery.HoldFilter): { id: number };
  /** Waits until a hold has hit `count` requests, by default one, and returns all of them. */
  waitForHeld(body: { id: number; count?: number } & Helpers.WaitOptions): Helpers.JournalEntry[];
  /** Ends a hold. The held requests proceed. With `drop`, their connections close instead. */
  release(body: { id: number; drop?: boolean }): void;
  /** Expires the session of each member of a group, and waits until they have rejoined. */
  rebalance(body: { group: string } & Delivery.RebalanceOptions): Helpers.Group;
  /** Redelivers the records of this test to a group, and waits until it has committed them. */
  redeliver(body: { group: string } & Helpers.WaitOptions): void;
  /** Fails if `redeliver` has redelivered nothing to this group, or to any of its groups. */
  checkRedelivered(body: { group?: string }): void;
  /** Starts a check of a service's guarantee, and returns when it needs an action of the client. */
  startCheck(body: Delivery.CheckRequest): Delivery.CheckStep;
  /** Call it after the action. Fails with the verdict unless the guarantee has held. */
  continueCheck(body: { id: number } & Delivery.CheckReply): Delivery.CheckStep;
  /** Empties all topics, and restores the settings, faults, nodes and clock. Clients continue. */
  reset(body: ResetOptions): void;
  /** Saves topics, records, committed offsets, settings and the clock. */
  snapshot(): Snapshot;
  /** Returns to a snapshot. */
  restore(body: { snapshot: Snapshot }): void;
  /** Moves the clock of the brokers forward by milliseconds, or by a string like `8d`. */
  advanceTime(body: { duration: number | string } & AdvanceTimeOptions): void;
  /** Kills a node, like SIGKILL. Its data stays. */
  kill(body: NodeChoice): void;
  /** Starts a node again with the same port and data. */
  restart(body: NodeChoice): void;
  /** Pauses a node, like SIGSTOP. */
  pause(body: NodeChoice): void;
  /** Resumes a paused node. */
  resume(body: NodeChoice): void;
}

export interface Info {
  /** Incremented only for breaking changes. */
  apiVersion: number;
  /** The version of ottla. */
  version: string;
  /** `host:port` of each broker. */
  brokers: string[];
  /** The same with commas, for the setting `bootstrap.servers` of a client. */
  bootstrapServers: string;
  clusterId: string;
  security: Pick<ClientSecurity, 'users' | 'ca'>;
  /** Environment variables for the application, such as `KAFKA_BOOTSTRAP_SERVERS`. */
  env: Record<string, string>;
  /** The default `timeout`, in milliseconds. */
  waitTimeout: number;
  consoleUrl?: string;
  registryUrl?: string;
}

/** The line that `ottla start --test` prints when it accepts clients. */
export interface ReadyLine extends Info {
  ready: true;
  controlUrl: string;
  controlToken: string;
  pid: number;
}

/** Any JSON value. */
type Json = unknown;
type During = Pick<Helpers.ExpectOptions, 'during'>;

interface SchemaVersion {
  id: number;
  version: number;
}

interface NodeChoice {
  /** The id of the node. A single broker does not need it. */
  node?: number;
}

interface ProduceRequest extends Helpers.ProduceOptions {
  topic: string;
  messages: NewMessage[];
  /** The encoding of strings in keys, values and headers. By default `string`, which is UTF-8. */
  as?: 'string' | 'base64';
}

interface Contents {
  key?: Json;
  /** A string, bytes as `{"$base64": "AP8="}`, null for a tombstone, or other JSON. */
  value: Json;
  /** A header that the message has several times is an array. */
  headers?: Record<string, Json>;
}

interface NewMessage extends Contents, Pick<Helpers.NewMessage, 'partition' | 'timestamp'> {}

interface MessagesRequest extends Pick<Helpers.MessagesOptions, 'isolation' | 'from' | 'timeout'> {
  topic: string;
  /** How keys, values and headers are returned. By default `string`. */
  as?: 'string' | 'json' | 'base64';
  /** The fields that a message must have. Objects in it may have more fields. */
  where?: Partial<Contents & Pick<Message, 'partition' | 'offset' | 'timestamp'>>;
  /** Adds `decoded` to each message that has a schema id. */
  decoded?: boolean;
}

interface Message extends Required<Contents>, Helpers.MessagePosition {
  /** Milliseconds since 1970. */
  timestamp: number;
  decoded?: { key?: DecodedPart; value?: DecodedPart };
}

interface DecodedPart {
  /** The decoded fields, as a JSON string. */
  json?: string;
  /** Why decoding failed. */
  problem?: string;
}
