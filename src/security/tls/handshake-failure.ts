/** Explains the TLS handshake errors of Node and OpenSSL, and how to fix them. */
import { errorMessage, systemErrorCode } from '../../base/system-error';

const UNTRUSTED_CLIENT =
  'the client has a certificate that ssl.truststore.location of this listener does not trust: ' +
  'add its CA there, or use another certificate in the client';
/** Without key identifiers, OpenSSL cannot tell such a certificate from a self-signed one. */
const SAME_SUBJECT =
  'A certificate with the same subject as its CA counts as self-signed: give it another subject';
const CERT_REJECTED =
  'the client does not accept the certificate of this broker: add its CA to the trust store of ' +
  'the client, and connect to a host name that the certificate contains';
const NOT_TLS =
  'the client does not use TLS: set its security.protocol to the protocol of this listener';

const CLIENT_PROBLEMS: Readonly<Record<string, string>> = {
  ERR_SSL_HTTP_REQUEST: 'the client speaks HTTP, but this listener is for Kafka clients with TLS',
  ERR_SSL_WRONG_VERSION_NUMBER: NOT_TLS,
  ERR_SSL_PACKET_LENGTH_TOO_LONG: NOT_TLS,
  ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE:
    'the client has no certificate, but ssl.client.auth=required: set ssl.keystore.location in ' +
    'the client',
  ERR_SSL_UNSUPPORTED_PROTOCOL:
    'the client and this listener have no TLS version in common: ssl.cipher.suites, if set, ' +
    'must have a suite for the version of the client, and ssl.enabled.protocols must list it',
  ERR_SSL_NO_SHARED_CIPHER:
    'the client and this listener have no cipher suite in common: see ssl.cipher.suites',
  CERT_TOO_WEAK: 'the client certificate has an MD5 signature or a key of less than 1024 bits',
  CERT_HAS_EXPIRED: 'the certificate of the client has expired: replace it',
  CERT_NOT_YET_VALID: 'the certificate of the client is not valid yet: check the clocks',
  INVALID_PURPOSE:
    'the certificate of the client is only for servers: use one with the extended key usage ' +
    'clientAuth',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED_CLIENT,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED_CLIENT,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED_CLIENT,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED_CLIENT,
  DEPTH_ZERO_SELF_SIGNED_CERT: `${UNTRUSTED_CLIENT}. ${SAME_SUBJECT}`,
  // Java clients send an alert instead, which says why.
  ECONNRESET: `the client closed the connection during the TLS handshake; perhaps ${CERT_REJECTED}`,
};

/** Why a client could not connect to this node. */
export function handshakeFailure(error: Error): string {
  const code = systemErrorCode(error) ?? '';
  if (/ALERT.*(UNKNOWN_CA|CERTIFICATE)/.test(code)) return CERT_REJECTED;
  return CLIENT_PROBLEMS[code] ?? `the TLS handshake failed: ${code || errorMessage(error)}`;
}

const MISUSES: Readonly<Record<string, string>> = {
  ERR_TLS_RENEGOTIATION_DISABLED:
    'the client tried to renegotiate TLS: open a new connection instead',
  TOO_MANY_KEY_UPDATES: 'the client changes its TLS keys too often: send fewer KeyUpdate messages',
};

/** Why an established connection was closed; undefined if the client has not misused TLS. */
export function tlsMisuse(error: Error): string | undefined {
  return MISUSES[systemErrorCode(error) ?? ''];
}

const UNTRUSTED_NODE =
  'ssl.truststore.location of this listener does not trust the certificate of the other node: ' +
  'add its CA there';
const PLAINTEXT_NODE =
  'the other node does not use TLS on this port: set the same listener.security.protocol.map ' +
  'on all nodes';
const SERVER_PROBLEMS: Readonly<Record<string, string>> = {
  ERR_TLS_CERT_ALTNAME_INVALID:
    'the certificate of the other node does not contain this host name: use another certificate ' +
    'or address',
  CERT_HAS_EXPIRED: 'the certificate of the other node has expired: replace it',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: UNTRUSTED_NODE,
  UNABLE_TO_GET_ISSUER_CERT: UNTRUSTED_NODE,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: UNTRUSTED_NODE,
  SELF_SIGNED_CERT_IN_CHAIN: UNTRUSTED_NODE,
  DEPTH_ZERO_SELF_SIGNED_CERT: `${UNTRUSTED_NODE}. ${SAME_SUBJECT}`,
  ERR_SSL_WRONG_VERSION_NUMBER: PLAINTEXT_NODE,
  ERR_SSL_PACKET_LENGTH_TOO_LONG: PLAINTEXT_NODE,
};

/** Why this node could not connect to another one; undefined if TLS is not the reason. */
export function connectFailure(error: unknown): string | undefined {
  const code = systemErrorCode(error) ?? '';
  if (code.includes('ALERT')) return `the other node rejected the handshake: see its log (${code})`;
  return SERVER_PROBLEMS[code] ?? (code.startsWith('ERR_SSL') ? code : undefined);
}
