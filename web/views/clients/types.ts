/** The data of the Clients view. The types derive from the server's endpoints. */
import type { clientList, clientRequests } from '../../../src/tools/console/clients';
import type { ResponseOf } from '../../lib/api';

/** The response of `/clients`: what all brokers know about their clients. */
export type ClientReport = ResponseOf<typeof clientList>;

/** The totals of all connections that share a client id. */
export type Client = ClientReport['clients'][number];

/** An operation that the ACLs did not allow, with the change of ACLs that would allow it. */
export type Denial = ClientReport['denials'][number];

/** A failed login, a failed TLS handshake, or a connection that a broker closed after an error. */
export type Rejection = ClientReport['rejections'][number];

/** The response of `/clients/requests`: the connections and recent requests of one client id. */
export type ClientActivity = ResponseOf<typeof clientRequests>;

/** An open or recently closed connection to one broker. */
export type Connection = ClientActivity['connections'][number];

/** An entry of a broker's request log. It stands for `count` repetitions of the same request. */
export type LoggedRequest = ClientActivity['requests'][number];
