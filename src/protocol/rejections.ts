/** The ways in which a broker rejects a client, as the server and its reports name them. */

/**
 * A failed login, a failed TLS handshake, or a connection that the broker closed. `unacknowledged`
 * means closed because a Produce with `acks=0` has failed, which gets no response.
 */
export type RejectionKind = 'login' | 'handshake' | 'closed' | 'unacknowledged';
