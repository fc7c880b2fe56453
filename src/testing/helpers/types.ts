/**
 * Declares the test helpers that `startBroker()`, `startCluster()` and `connectBroker()` share.
 * The control API and docs/reference/helper-api.md take their methods, field names and descriptions
 * from here, so run `npm run docs` after a change.
 */
import type { ApiName, KafkaErrorName } from '../../protocol/names';
import type { PlainExplanation as Explanation } from '../../tools/explain/explain';

export type { ApiName, Explanation, KafkaErrorName };

/**
 * The helpers bypass authentication and ACLs. No fault but `duplicate` affects them, and they do
 * not appear in `requests()`. They reject with a TypeError if an argument is invalid.
 */
export interface TestHelpers {
  /**
   * Writes messages with `acks=all`, and returns the position of each one. Creates a missing topic
   * unless `auto.create.topics.enable` is false.
   *
   * @example
   * await broker.produce('orders', [{ key: 'alice', value: { id: 1, cents: 250 } }]);
   */
  produce(
    topic: string,
    messages: readonly NewMessage[],
    options?: ProduceOptions,
  ): Promise<MessagePosition[]>;
  /**
   * Registers a schema, or returns the existing one. Avro and JSON Schema can also be objects.
   * Rejects with the field and the reason if it is not compatible with the subject.
   *
   * @example
   * const fields = [{ name: 'id', type: 'long' }];
   * await broker.registerSchema('payments-value', { type: 'record', name: 'Payment', fields });
   * await broker.produce('payments', [{ value: { id: 1 } }], { schema: true });
   */
  registerSchema(
    subject: string,
    schema: string | object,
    options?: SchemaOptions,
  ): Promise<SchemaVersion>;
  /**
   * Returns the messages that a topic has now, sorted by partition and offset. Rejects if the topic
   * does not exist.
   *
   * @example
   * const orders = await broker.messages('orders', { as: 'json', where: { key: 'alice' } });
   */
  messages<As extends Decoding = 'buffer'>(
    topic: string,
    options?: MessagesOptions<As>,
  ): Promise<Message<As>[]>;
  /** Returns the messages of a topic with typed values. The type is not checked. */
  messages<Value>(topic: string, options: JsonOptions<Value>): Promise<Message<'json', Value>[]>;
  /**
   * Waits until the topic has at least `count` matching messages, and returns all of them. `count`
   * is at least 1. On a timeout, the error shows the closest matches.
   *
   * @example
   * const [invoice] = await broker.waitForMessages('invoices', 1, { as: 'json' });
   */
  waitForMessages<As extends Decoding = 'buffer'>(
    topic: string,
    count: number,
    options?: MessagesOptions<As>,
  ): Promise<Message<As>[]>;
  /** Waits for at least `count` matching messages with typed values. The type is not checked. */
  waitForMessages<Value>(
    topic: string,
    count: number,
    options: JsonOptions<Value>,
  ): Promise<Message<'json', Value>[]>;
  /**
   * Waits for exactly `count` matching messages, which can be 0, and returns them. Rejects if more
   * arrive before `during` has passed and the services are idle (see `waitForIdle`), if they do not
   * become idle, or if the topic does not exist.
   *
   * @example
   * await broker.expectMessages('invoices', 0, { where: { key: 'mallory' } });
   */
  expectMessages<As extends Decoding = 'buffer'>(
    topic: string,
    count: number,
    options?: ExpectOptions<As>,
  ): Promise<Message<As>[]>;
  /** Returns all groups with their members, committed offsets and lag, sorted by id. */
  groups(options?: WaitOptions): Promise<Group[]>;
  /**
   * Waits until the group is stable and has exactly `members` members; by default at least one.
   *
   * @example
   * await broker.waitForGroup('billing', { members: 1 });
   */
  waitForGroup(group: string, options?: WaitForGroupOptions): Promise<Group>;
  /**
   * Waits until every running group has committed all records of its topics, and no transaction or
   * write is in flight. Call it before you check an effect outside Kafka, such as a database row.
   * Rejects with a TimeoutError that names the group and the record, or if the test has produced
   * only to topics that no such group reads. If the broker has the option `groups`, it waits for
   * only those groups.
   *
   * @example
   * await broker.produce('orders', [{ value: { id: 1 } }]);
   * await broker.waitForIdle();
   */
  waitForIdle(options?: WaitForIdleOptions): Promise<void>;
  /** Waits until exactly these groups are idle, including those that are not running yet. */
  waitForIdle(
    groups: string | readonly string[],
    options?: Omit<WaitForIdleOptions, 'groups'>,
  ): Promise<void>;
  /**
   * Explains why the consumers of a group receive nothing, as far as the broker has evidence.
   * Without a group, it covers up to 50 groups that have members, and rejected clients.
   *
   * @example
   * console.log(await broker.explain('billing'));
   */
  explain(group?: string, options?: WaitOptions): Promise<Explanation[]>;
  /**
   * Returns the requests of clients, oldest first. Rejects if one that matches is no longer among
   * the latest `ottla.request.journal.size` requests. Of the empty fetches, heartbeats and
   * unchanged commits that an idle client repeats, it has only the latest.
   *
   * @example
   * const commits = await broker.requests({ api: 'OffsetCommit', group: 'billing' });
   */
  requests(filter?: RequestFilter): Promise<JournalEntry[]>;
  /**
   * Makes matching requests of clients fail, until the fault is removed or used up. A fault needs
   * exactly one effect.
   *
   * @example
   * await broker.inject({ api: 'Produce', error: 'NOT_ENOUGH_REPLICAS', times: 2 });
   */
  inject(fault: Fault): Promise<FaultHandle> & Omit<FaultHandle, 'id'>;
  /** Removes the fault with this id, or all faults. */
  removeFaults(id?: number): Promise<void>;
  /**
   * Returns the history of fault hits and of leader and coordinator moves, oldest first.
   *
   * @example
   * console.table(await broker.faults());
   */
  faults(): Promise<FaultEvent[]>;
  /**
   * Makes another in-sync replica the leader, and returns its node id. A single broker stays the
   * leader, but each open connection gets NOT_LEADER_OR_FOLLOWER once for the topic. The default
   * partition is 0.
   */
  moveLeader(topic: string, partition?: number, options?: MoveOptions): Promise<number>;
  /**
   * Moves the coordinator of either a group or a transactional id, and returns its node id. A
   * single broker stays the coordinator, but each open connection gets NOT_COORDINATOR once.
   *
   * @example
   * await broker.moveCoordinator({ group: 'billing' });
   */
  moveCoordinator(options: (GroupKey | TransactionKey) & MoveOptions): Promise<number>;
}

/** The methods that only ottla itself calls. `plumbing.ts` hides them from users. */
export interface HelperCalls {
  /** Returns how many requests a fault has hit. */
  faultHits(id: number): Promise<number>;
  /**
   * Rejects if a fault that is not optional has hit no request. Without an id, it checks all
   * faults. It reports a fault once, and removes it.
   */
  checkFaults(id?: number): Promise<void>;
  /**
   * Marks the start of a test, so that `waitForIdle` ignores what earlier tests produced, as after
   * a reset. A reset that deletes only new topics keeps those that exist now.
   */
  startTest(): Promise<void>;
  /**
   * Resets the broker for another test file or class. It also deletes new topics and subjects, and
   * no longer expects the clients that an outage has disconnected.
   */
  resetForReuse(): Promise<void>;
  /**
   * Marks the start of the hooks that run once for a suite, such as `beforeAll`. `suite` is any id,
   * and `''` for a new broker.
   */
  startSetup(suite: string): Promise<void>;
  /** Marks the end of the current setup. `startSetup`, `checkSetup` and `startTest` also end it. */
  endSetup(): Promise<void>;
  /**
   * Rejects if the setup of one of `suites` has called `produce()`, and no `snapshot()` or
   * `reset()` in that setup has followed. The error recommends `hook`, such as `beforeEach`.
   * The next setup gets a warning if it reads a topic whose messages from `suites` are gone.
   */
  checkSetup(suites: readonly string[], hook: string): Promise<void>;
  /**
   * Waits for idle as `expectMessages` does, for a client that filters messages itself. Its errors
   * start with `call`.
   */
  prepareAssertion(call: string, options?: IdleOptions): Promise<void>;
  /**
   * Returns the lines that a failed wait adds to its error, for a client that filters messages
   * itself: the topics that got records, the problems of groups and clients, and injected faults.
   */
  diagnose(): Promise<string[]>;
}

export interface WaitOptions {
  /** How long to wait, in milliseconds of real time. By default the broker's `waitTimeout`. */
  readonly timeout?: number;
}

export interface ProduceOptions extends WaitOptions {
  /**
   * Encodes the values with a schema of the registry; `true` means `{}`. They can then contain
   * bigints, Dates and Buffers. If one is invalid, nothing is written. Null is still a tombstone.
   */
  readonly schema?: boolean | SchemaChoice;
  /** Encodes the keys with a schema, as `schema` does for the values. */
  readonly keySchema?: boolean | SchemaChoice;
}

/** Selects a registered schema. */
export interface SchemaChoice {
  /** The subject in the registry. By default `<topic>-value` or `<topic>-key`. */
  readonly subject?: string;
  /** The version within the subject. By default the latest. */
  readonly version?: number;
  /** The Protobuf message type. By default the first in the file. */
  readonly message?: string;
}

export interface SchemaOptions {
  /** The format of the schema. `AVRO` by default. */
  readonly type?: 'AVRO' | 'PROTOBUF' | 'JSON';
  /** The registered schemas that this one uses. */
  readonly references?: readonly SchemaReference[];
}

/** A registered schema that another one uses. */
interface SchemaReference {
  /** The full name of a type (Avro), an import path (Protobuf) or a `$ref` (JSON Schema). */
  name: string;
  /** The subject under which it is registered. */
  subject: string;
  /** Its version in that subject. By default the latest. */
  version?: number;
}

/** Identifies a registered schema. */
export interface SchemaVersion {
  /** The id that encoded messages contain. */
  id: number;
  /** The version within the subject. */
  version: number;
}

export interface WaitForGroupOptions extends WaitOptions {
  /** The exact number of members. By default at least one; 0 waits until all have left. */
  readonly members?: number;
}

/** Selects the groups and topics that must be idle. */
export interface IdleOptions extends WaitOptions {
  /**
   * Waits only for these groups, even if they are not running. `*` matches any characters, and each
   * entry must match a group. `[]` turns the wait off. By default, the broker's option `groups`, or
   * else all running groups.
   */
  readonly groups?: readonly string[] | undefined;
  /** Groups not to wait for, besides those of the broker's option. `*` matches any characters. */
  readonly ignoreGroups?: readonly string[] | undefined;
  /** Topics not to wait for, besides those of the broker's option. `*` matches any characters. */
  readonly ignoreTopics?: readonly string[] | undefined;
}

export interface WaitForIdleOptions extends IdleOptions {
  /** Lets the wait succeed even if the test's messages never reached the topics of the groups. */
  readonly allowNoInput?: boolean;
}

export interface MoveOptions extends WaitOptions {
  /** The id of the node that takes over. By default, another running in-sync replica. */
  readonly to?: number;
}

interface GroupKey {
  /** The group whose coordinator moves. */
  readonly group: string;
}

interface TransactionKey {
  /** The transactional id whose coordinator moves. */
  readonly transactionalId: string;
}

/** Exactly one of `group` and `transactionalId` is required. */
export type MoveCoordinatorOptions = Partial<GroupKey & TransactionKey> & MoveOptions;

/** Bytes are written unchanged, strings as UTF-8, and everything else except null as JSON. */
export type Payload = Uint8Array | string | number | bigint | boolean | object | null;

/** A message for `produce`. */
export interface NewMessage {
  /** The key, which is encoded like the value. By default there is none. */
  readonly key?: Payload | undefined;
  /** Bytes, a string, or anything else as JSON. Null is a tombstone. */
  readonly value: Payload;
  /** The headers by name. As in KafkaJS, an array repeats the header for each of its items. */
  readonly headers?: Readonly<Record<string, Payload>> | undefined;
  /**
   * The partition to write to. By default, the one Kafka's Java client chooses for the key; without
   * a key, round-robin.
   */
  readonly partition?: number | undefined;
  /** Milliseconds since 1970. By default, the time of the broker. */
  readonly timestamp?: number | undefined;
}

/** Where a message is in its topic. */
export interface MessagePosition {
  /** The index of the partition, from 0. */
  readonly partition: number;
  /** The offset within the partition. */
  readonly offset: number;
}

/**
 * How keys, values and headers are returned. `json` parses values, and decodes the keys and values
 * that have a schema id. Other keys, and headers, are then strings.
 */
export type Decoding = 'buffer' | 'string' | 'json' | 'base64';

type Decoded<As extends Decoding> = (As extends 'buffer' ? Buffer : string) | null;

/** This is `any`, as for `JSON.parse`, so that a test can read fields without a cast. */
type AnyJson = ReturnType<typeof JSON.parse>;

/** A message of a topic. `Value` is the type of the parsed value with `as: 'json'`. */
export interface Message<As extends Decoding = 'buffer', Value = AnyJson> extends MessagePosition {
  /** The key in the form that the option `as` selects, or null if there is none. */
  readonly key: As extends 'json' ? AnyJson : Decoded<As>;
  /** The value in the form that the option `as` selects, or null for a tombstone. */
  readonly value: As extends 'json' ? Value : Decoded<As>;
  /** As in KafkaJS, a header that the message has several times is an array of its values. */
  readonly headers: Readonly<Record<string, Decoded<As> | Decoded<As>[]>>;
  /** Milliseconds since 1970. */
  readonly timestamp: number;
}

/**
 * Fields that a message must have: `{ key: 'a', value: { paid: true } }`. A string or a RegExp is
 * compared with the text, a Buffer with the bytes, and other values with the parsed JSON or
 * the fields of a schema. Objects may have more fields. Matchers like `expect.any(String)` work at
 * each level.
 */
export type MessagePattern = { readonly [field in keyof Message]?: unknown };

type JsonOptions<Value> = MessagesOptions<'json', Value> & {
  /** Parses the values, and decodes those that have a schema id. */
  readonly as: 'json';
};

/** Selects messages, and the form in which they are returned. */
export interface MessagesOptions<As extends Decoding = Decoding, Value = AnyJson>
  extends WaitOptions {
  /**
   * How keys, values and headers are returned: `buffer` (the default), `string`, `base64` or
   * `json`, which parses values, and returns headers and plain keys as strings.
   */
  readonly as?: As;
  /** `read_committed`, the default, leaves out open and aborted transactions. */
  readonly isolation?: 'read_committed' | 'read_uncommitted';
  /** Fields that a message must have, or a synchronous predicate. */
  readonly where?: ((message: Message<As, Value>) => unknown) | MessagePattern;
  /** The first offset to read, by partition: `{ 0: 17 }`. Other partitions are read completely. */
  readonly from?: Readonly<Record<number, number>>;
}

export interface ExpectOptions<As extends Decoding = Decoding>
  extends MessagesOptions<As>,
    IdleOptions {
  /** How many milliseconds to watch an idle service: 0, or at least 10 (default 500). */
  readonly during?: number;
}

/** A group with its members and its progress. */
export interface Group {
  /** The `group.id` of its clients. */
  readonly groupId: string;
  /** `classic`, `consumer` for the protocol of KIP-848, `share` or `streams`. */
  readonly type: string;
  /** Kafka's name, for example `Stable`, `PreparingRebalance` or `Empty`. */
  readonly state: string;
  /** The clients that are in the group now. */
  readonly members: GroupMember[];
  /**
   * The lag as Kafka defines it and as `ottla groups describe` shows it: the sum of the known lags,
   * or null.
   */
  readonly lag: number | null;
  /**
   * The messages that it still has to process: the sum for all `partitions`.
   * Null if one of them is unknown, if there are none, or during a rebalance.
   */
  readonly unread: number | null;
  /** The messages that it skipped without receiving them: the sum for all `partitions`. */
  readonly skipped: number;
  /**
   * Only for a share group: the records that were rejected or reached the delivery limit. A node's
   * count resets when it restarts.
   */
  readonly archived?: number;
  /**
   * The partitions with a commit, plus those of the subscribed topics (for a group without members,
   * of the topics that it has read).
   */
  readonly partitions: PartitionLag[];
}

export interface GroupMember {
  /** Identifies the member within its group. */
  readonly memberId: string;
  /** The `client.id` of the consumer. */
  readonly clientId: string;
  /** The partitions by topic: `{ orders: [0, 2] }`. */
  readonly assignment: Record<string, number[]>;
}

/** The progress of a group in one partition. */
export interface PartitionLag {
  /** The name of the topic. */
  readonly topic: string;
  /** The index of the partition, from 0. */
  readonly partition: number;
  /** Null without a commit. For a share group, the first offset that is not finished. */
  readonly committedOffset: number | null;
  /** The high watermark. */
  readonly endOffset: number;
  /**
   * As in Kafka: `endOffset` minus `committedOffset`. Null without a commit. A share group
   * also subtracts the later records that it has finished.
   */
  readonly lag: number | null;
  /**
   * The messages from `committedOffset` on, or else from the first offset that the group fetched.
   * Those of open and aborted transactions do not count. It is 0 if no member subscribes to the
   * topic any more, and null if it is unknown.
   */
  readonly unread: number | null;
  /** The messages that the group skipped without receiving them. */
  readonly skipped: number;
  /** Why `unread` is null, for example `not fetched yet`. */
  readonly unknownReason?: string;
}

/** A request matches if it meets all given conditions. */
export interface RequestFilter {
  /** Kafka's name of the request, such as `Produce`. */
  readonly api?: ApiName;
  /** A topic that the request names. */
  readonly topic?: string;
  /** A group that the request names. Fetch requests name none. */
  readonly group?: string;
  /** The transactional id that the request names. */
  readonly transactionalId?: string;
  /** The `client.id` of the sender. */
  readonly clientId?: string;
  /** The id of the broker that received the request, or to which a former leader passed it. */
  readonly node?: number;
}

/** A request of a client. It contains neither records nor credentials. */
export interface JournalEntry {
  /** When it arrived, in milliseconds since 1970. */
  readonly timestamp: number;
  /** The id of the broker that received it, or to which a former leader passed it. */
  readonly node: number;
  /** Kafka's name of the request, such as `Produce`. */
  readonly api: ApiName;
  /** The version of the API that the client used. */
  readonly version: number;
  /** The `client.id` of the sender. */
  readonly clientId: string;
  /** The topics that it names. */
  readonly topics: readonly string[];
  /** The groups that it names. */
  readonly groups: readonly string[];
  /** The transactional id that it names, or null. */
  readonly transactionalId: string | null;
  /** The first error in the response. Null if there is none, or no response yet. */
  readonly error: KafkaErrorName | null;
  /** What injected faults did to the request. */
  readonly fault: string | null;
}

/** Which requests fail, how often, and how. It needs exactly one of the `FaultEffects`. */
export interface Fault extends RequestFilter, FaultEffects {
  /** Starts with the nth matching request from now on; 1 is the next one. */
  readonly nth?: number;
  /** How many requests fail. By default 1 with `nth`, and otherwise all. */
  readonly times?: number;
  /** The fraction of the matching requests that fail, from 0 to 1. The seed decides which. */
  readonly probability?: number;
  /** The seed for `probability`. By default, it is derived from the broker's `seed` option. */
  readonly seed?: number;
  /** Lets the test pass even if the fault never hits a request. */
  readonly optional?: boolean;
}

/** What a fault can do to a request. */
export interface FaultEffects {
  /** The request has no effect, and gets this error. Needs `api`. */
  readonly error?: Exclude<KafkaErrorName, 'NONE'>;
  /** The request takes effect, and its response is this many milliseconds late. */
  readonly latency?: number;
  /** The request takes effect, and the connection closes without a response. */
  readonly loseResponse?: true;
  /** The request takes effect, and the connection closes in the middle of the response. */
  readonly truncateResponse?: true;
  /** The request has no effect, and the connection is reset. */
  readonly resetConnection?: true;
  /** The response has this `throttleTimeMs`, and the connection waits that long (KIP-219). */
  readonly throttle?: number;
  /** Metadata responses describe the cluster as it was when the fault was injected. */
  readonly staleMetadata?: true;
  /** The request waits, and takes effect when the fault is removed. `hold()` offers more. */
  readonly hold?: true;
  /**
   * Each record of `topic` is appended twice in a row, unless it is in a transaction. This also
   * hits `produce()`, and `hits()` counts records. It takes no other filter.
   */
  readonly duplicate?: true;
}

/** Identifies an injected fault or a hold. */
export type FaultId = Pick<FaultHandle, 'id'>;

/** Controls a fault that `inject` has added. */
export interface FaultHandle {
  /** Identifies the fault in `faults()` and for `removeFaults()`. */
  readonly id: number;
  /** Returns how many requests the fault has hit so far. */
  hits(): Promise<number>;
  /** Ends the fault, and sends the responses that it delays. Idempotent. */
  remove(): Promise<void>;
}

/** One hit of a fault, or one move of a leader or coordinator. */
export interface FaultEvent {
  /** Milliseconds since 1970. */
  readonly timestamp: number;
  /** The id of the fault; null for a moved leader or coordinator. */
  readonly id: number | null;
  /** For example `error NOT_LEADER_OR_FOLLOWER: Produce #2 (orders) from shop on node 1`. */
  readonly description: string;
}
