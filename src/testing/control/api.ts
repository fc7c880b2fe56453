/**
 * The types that only the control port has. Most of its methods take and return exactly what their
 * declarations say (see `declarations.ts`), and need nothing here. `npm run docs` copies these
 * types and their comments into docs/reference/control-api.openapi.json.
 */
import type { HoldFilter } from '../delivery/types';
import type * as Helpers from '../helpers/types';
import type { ClientSecurity } from '../types';

/**
 * The signatures that replace a helper's declaration over HTTP, because JSON has no Buffers,
 * functions or handles. The helper's own docstring still describes the method.
 *
 * @public Only `scripts/control-api/declarations.ts` reads this type, through the compiler.
 */
export interface JsonSignatures {
  /** Returns the versions and addresses of the broker. This method exists only over HTTP. */
  info(): Info;
  produce(
    topic: string,
    messages: NewMessage[],
    options?: ProduceOptions,
  ): Helpers.MessagePosition[];
  registerSchema(
    subject: string,
    schema: Json,
    options?: Helpers.SchemaOptions,
  ): Helpers.SchemaVersion;
  messages(topic: string, options?: MessagesOptions): Message[];
  waitForMessages(topic: string, count: number, options?: MessagesOptions): Message[];
  expectMessages(topic: string, count: number, options?: ExpectOptions): Message[];
  inject(fault: Helpers.Fault): Helpers.FaultId;
  hold(filter: HoldFilter): Helpers.FaultId;
  moveCoordinator(options: Helpers.MoveCoordinatorOptions): number;
}

/** The versions and addresses of a broker or cluster. */
export interface Info {
  /** The version of the control API. It is incremented only for breaking changes. */
  apiVersion: number;
  /** The version of ottla. */
  version: string;
  /** `host:port` of each broker. */
  brokers: string[];
  /** All addresses with commas, for the setting `bootstrap.servers` of a client. */
  bootstrapServers: string;
  /** The id that clients see in the cluster's metadata. */
  clusterId: string;
  /** The passwords and the certificate that clients need to connect. */
  security: Pick<ClientSecurity, 'users' | 'ca'>;
  /** Environment variables for the application, such as `KAFKA_BOOTSTRAP_SERVERS`. */
  env: Record<string, string>;
  /** The default `timeout`, in milliseconds. */
  waitTimeout: number;
  /** The link to the web console, if the broker has one. */
  consoleUrl?: string;
  /** The URL of the schema registry, if there is one. */
  registryUrl?: string;
}

/** The line that `ottla start --test` prints when it accepts clients. */
export interface ReadyLine extends Info {
  /** Tells this line apart from other output. */
  ready: true;
  /** The URL of the control port. */
  controlUrl: string;
  /** The bearer token for the control port. */
  controlToken: string;
  /** The id of the broker's process. */
  pid: number;
  /** The addresses of the node, unless there are several. */
  node?: NodeAddresses;
}

/** The addresses of a single node. */
export interface NodeAddresses {
  /** The host at which this machine reaches the listener for applications. */
  host: string;
  /** The port of that listener. */
  port: number;
  /** The `host:port` that clients receive for each listener. */
  advertised: string[];
  /** The base URL of the metrics and the health checks, if the node has an HTTP port. */
  httpUrl?: string | undefined;
}

/** Any JSON value. */
type Json = unknown;

interface ProduceOptions extends Helpers.ProduceOptions {
  /** The encoding of strings in keys, values and headers. By default `string`, which is UTF-8. */
  as?: 'string' | 'base64';
}

interface MessagesOptions extends Pick<Helpers.MessagesOptions, 'isolation' | 'from' | 'timeout'> {
  /** How keys, values and headers are returned. By default `string`. */
  as?: 'string' | 'json' | 'base64';
  /** The fields that a message must have. Objects in it may have more fields. */
  where?: Partial<Contents & Pick<Message, 'partition' | 'offset' | 'timestamp'>>;
  /** Adds `decoded` to each message that has a schema id. */
  decoded?: boolean;
}

type ExpectOptions = MessagesOptions & Pick<Helpers.ExpectOptions, 'during'> & Helpers.IdleOptions;

interface Contents {
  /** The key has the same forms as the value. Null means that there is none. */
  key?: Json;
  /** A string, bytes as `{"$base64": "AP8="}`, null for a tombstone, or other JSON. */
  value: Json;
  /** The headers by name. A header that the message has several times is an array. */
  headers?: Record<string, Json>;
}

interface NewMessage extends Contents, Pick<Helpers.NewMessage, 'partition' | 'timestamp'> {}

interface Message extends Required<Contents>, Helpers.MessagePosition {
  /** Milliseconds since 1970. */
  timestamp: number;
  /** The parts that have a schema id, if the request has asked for them. */
  decoded?: { key?: DecodedPart; value?: DecodedPart };
}

interface DecodedPart {
  /** The decoded fields, as a JSON string. */
  json?: string;
  /** Why decoding failed. */
  problem?: string;
}
