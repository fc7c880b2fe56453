/** What handlers know about a client's connection. There is one session per connection. */
import type { ApiListener } from '../protocol/api';
import type { AclClient, Authorizer } from '../security/authorizer/authorizer';
import {
  type AclOperation,
  type AclResourceType,
  operationBits,
  type Resource,
  SUPPORTED_OPERATIONS,
} from '../security/authorizer/operations';
import { ANONYMOUS, type Principal } from '../security/principal';
import type { SecurityProtocol } from '../settings/listeners';
import type { SaslAuthenticator } from './connection/sasl-authenticator';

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
  readonly principal?: Principal;
  /** The request was forwarded by a broker, which may be this node. */
  readonly isForwarded?: boolean;
  /** Undefined if everyone may do everything. */
  readonly authorizer?: Authorizer | undefined;
}

export class Session implements AclClient {
  readonly connectionId: number;
  readonly listener: string;
  readonly listenerType: ApiListener;
  readonly securityProtocol: SecurityProtocol;
  readonly clientHost: string;
  readonly clientPort: number;
  /** Changes when the client authenticates. */
  principal: Principal;
  readonly isForwarded: boolean;
  readonly authorizer: Authorizer | undefined;
  /** Clients report their software with ApiVersions, from version 3 on. */
  clientSoftwareName = 'unknown';
  clientSoftwareVersion = 'unknown';
  /** Only on listeners with SASL. */
  authenticator: SaslAuthenticator | undefined;

  constructor(client: Client) {
    this.connectionId = client.connectionId;
    this.listener = client.listener;
    this.listenerType = client.listenerType;
    this.securityProtocol = client.securityProtocol;
    this.clientHost = client.clientHost;
    this.clientPort = client.clientPort;
    this.principal = client.principal ?? ANONYMOUS;
    this.isForwarded = client.isForwarded ?? false;
    this.authorizer = client.authorizer;
  }

  /** The session for a request that was forwarded on this connection. */
  with(changes: Partial<Client>): Session {
    return new Session({ ...this, ...changes });
  }

  /** Whether the client may do this with the resource. */
  isAllowed(operation: AclOperation, resource: Resource): boolean {
    if (this.isAllowedSilently(operation, resource)) return true;
    this.authorizer?.reportDenied(this, operation, resource);
    return false;
  }

  /**
   * The same without a log line. For resources that the client did not ask for, and if another ACL
   * suffices.
   */
  isAllowedSilently(operation: AclOperation, resource: Resource): boolean {
    return this.authorizer === undefined || this.authorizer.isAllowed(this, operation, resource);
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
