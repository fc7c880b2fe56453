/** What handlers know about a client's connection. There is one session per connection. */

import { type NodeId, type Offset, SCHEMAS_TOPIC } from '../base/ids';
import { type Broker, type Controller, endpointOf } from '../metadata/image/brokers';
import type { LogId } from '../platform/platform';
import type { ApiListener } from '../protocol/api';
import type { RejectionKind } from '../protocol/rejections';
import type { AclClient, Authorizer } from '../security/authorizer/authorizer';
import {
  type AclOperation,
  type AclResourceType,
  CLUSTER,
  operationBits,
  type Resource,
  SUPPORTED_OPERATIONS,
} from '../security/authorizer/operations';
import { ANONYMOUS, type Principal } from '../security/principal';
import type { Address, SecurityProtocol } from '../settings/listeners';
import type { SaslAuthenticator } from './connection/sasl-authenticator';

/** The address at which one client reaches this broker. */
export interface OwnAddress extends Address {
  readonly nodeId: NodeId;
}

/** Why a client was rejected. It must not contain a password. */
export interface ClientRejection {
  readonly kind: RejectionKind;
  readonly reason: string;
  readonly user?: string | undefined;
  readonly fix?: string | undefined;
}

/** The part of `ClientObserver` that a session calls. */
export interface SessionObserver {
  onDenied(session: Session, operation: AclOperation, resource: Resource): void;
  onRejected(session: Session, rejection: ClientRejection): void;
}

interface Client {
  /** Unique while the node runs. */
  readonly connectionId: number;
  /** Name of the listener, for example `PLAINTEXT`. */
  readonly listener: string;
  readonly listenerType: ApiListener;
  readonly securityProtocol: SecurityProtocol;
  /** IP address. */
  readonly clientHost: string;
  readonly clientPort: number;
  /** The IP address and port of the connection on this side. */
  readonly local?: Address | undefined;
  /** Replaces the address that this broker has registered. */
  readonly ownAddress?: OwnAddress | undefined;
  readonly principal?: Principal;
  /** The request was forwarded by a broker, which may be this node. */
  readonly isForwarded?: boolean;
  /** Undefined if everyone may do everything. */
  readonly authorizer?: Authorizer | undefined;
  /** Undefined for requests from inside this process. */
  readonly observer?: SessionObserver | undefined;
  readonly clientId?: string;
}

export class Session implements AclClient {
  readonly connectionId: number;
  readonly listener: string;
  readonly listenerType: ApiListener;
  readonly securityProtocol: SecurityProtocol;
  readonly clientHost: string;
  readonly clientPort: number;
  readonly local: Address | undefined;
  readonly ownAddress: OwnAddress | undefined;
  /** Changes when the client authenticates. */
  principal: Principal;
  readonly isForwarded: boolean;
  readonly authorizer: Authorizer | undefined;
  readonly observer: SessionObserver | undefined;
  /** The client id of the latest request; empty if there is none. */
  clientId: string;
  /** The socket is not read while requests wait in it. A disconnect may then go unnoticed. */
  isReadingPaused = false;
  /** Only in brokers for tests: the offset up to which a reset has removed the records of a log. */
  removedUpTo: ((log: LogId) => Offset) | undefined;
  /** Clients report their software with ApiVersions, from version 3 on. */
  clientSoftwareName = 'unknown';
  clientSoftwareVersion = 'unknown';
  /** The version of the client's ApiVersions request, if it has sent one. */
  apiVersionsVersion: number | undefined;
  /** The client has sent only requests that discover brokers. */
  isBootstrapping = true;
  /**
   * The client is a node's console, metrics or schema registry (`console-requests.ts`). Its
   * requests are not counted or recorded, bypass quotas and injected faults, and create no internal
   * topics.
   */
  isConsole = false;
  /** Only on listeners with SASL. */
  authenticator: SaslAuthenticator | undefined;

  constructor(client: Client) {
    this.connectionId = client.connectionId;
    this.listener = client.listener;
    this.listenerType = client.listenerType;
    this.securityProtocol = client.securityProtocol;
    this.clientHost = client.clientHost;
    this.clientPort = client.clientPort;
    this.local = client.local;
    this.ownAddress = client.ownAddress;
    this.principal = client.principal ?? ANONYMOUS;
    this.isForwarded = client.isForwarded ?? false;
    this.authorizer = client.authorizer;
    this.observer = client.observer;
    this.clientId = client.clientId ?? '';
  }

  /** The session for a request that was forwarded on this connection. */
  with(changes: Partial<Client>): Session {
    return new Session({ ...this, ...changes });
  }

  /** The address to give this client for a node. Undefined if the node lacks its listener. */
  endpointOf(node: Broker | Controller): Address | undefined {
    const registered = endpointOf(node, this.listener);
    return registered && this.ownAddress?.nodeId === node.id ? this.ownAddress : registered;
  }

  /** Whether the client may do this with the resource. */
  isAllowed(operation: AclOperation, resource: Resource): boolean {
    if (this.isAllowedSilently(operation, resource)) return true;
    this.authorizer?.reportDenied(this, operation, resource);
    this.observer?.onDenied(this, operation, resource);
    return false;
  }

  /** KafkaJS reports no name. It sends version 2 of ApiVersions, but not on every connection. */
  get mayBeKafkaJs(): boolean {
    return (this.apiVersionsVersion ?? 2) === 2;
  }

  /** Records why the node rejects this client. */
  reportRejection(rejection: ClientRejection): void {
    this.observer?.onRejected(this, rejection);
  }

  /**
   * Like `isAllowed`, without a log line. For resources that the client did not request, and if
   * another ACL suffices.
   */
  isAllowedSilently(operation: AclOperation, resource: Resource): boolean {
    const { authorizer } = this;
    if (authorizer === undefined || authorizer.isAllowed(this, operation, resource)) return true;
    // The schema registry of another node needs no ACLs besides that of every node. It has checked
    // those of its own client.
    const isOfNode =
      this.isConsole ||
      (operation === 'create' && this.listenerType === 'controller' && !this.isForwarded);
    const isSchemas = resource.type === 'topic' && resource.name === SCHEMAS_TOPIC;
    return isOfNode && isSchemas && authorizer.isAllowed(this, 'clusterAction', CLUSTER);
  }

  /** Whether there is any resource of this type with which the client may do this. */
  isAllowedOnAny(operation: AclOperation, type: AclResourceType): boolean {
    return this.authorizer === undefined || this.authorizer.isAllowedOnAny(this, operation, type);
  }

  /** Everything that the client may do with the resource, as bits. */
  authorizedOperations(resource: Resource): number {
    const operations = SUPPORTED_OPERATIONS[resource.type];
    return operationBits(operations.filter((one) => this.isAllowedSilently(one, resource)));
  }

  /** For log lines about this client. */
  get logFields() {
    const { listener, clientHost, clientPort } = this;
    const clientSoftware = `${this.clientSoftwareName} ${this.clientSoftwareVersion}`.slice(0, 100);
    return { listener, clientHost, clientPort, clientSoftware };
  }
}
