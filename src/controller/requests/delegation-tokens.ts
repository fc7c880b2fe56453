/**
 * Creates, renews and expires delegation tokens (KIP-48). The brokers have already rejected clients
 * that may not use these requests.
 */

import { timingSafeEqual } from 'node:crypto';
import { MAX_INT64 } from '../../base/int64';
import { isExpired, tokenHmac } from '../../metadata/delegation-tokens';
import { supports } from '../../metadata/features';
import type { DelegationToken } from '../../metadata/image/access';
import type { MetadataImage } from '../../metadata/image/image';
import { tokenRecord } from '../../metadata/records/conversion';
import { type MetadataRecord, metadataRecord } from '../../metadata/records/metadata-record';
import type { RequestOf, ResponseDraft } from '../../protocol/api';
import type { CreateDelegationToken } from '../../protocol/apis/create-delegation-token';
import type { ExpireDelegationToken } from '../../protocol/apis/expire-delegation-token';
import type { RenewDelegationToken } from '../../protocol/apis/renew-delegation-token';
import { type ErrorName, Errors } from '../../protocol/errors';
import { NO_BYTES } from '../../protocol/schema';
import type { ControllerContext, ControllerResult, RequestEnv } from '../context';

type CreateResponse = ResponseDraft<typeof CreateDelegationToken>;
/** RenewDelegationToken and ExpireDelegationToken have the same response. */
type ExpiryResponse = ResponseDraft<typeof ExpireDelegationToken>;

const MAX_TIMESTAMP_MS = MAX_INT64;
/** How many expired tokens are removed at once. */
const MAX_REMOVED = 1000;

export function createDelegationToken(
  context: ControllerContext,
  request: RequestOf<typeof CreateDelegationToken>,
  { apiVersion, principal: requester, wallMs, random }: RequestEnv,
): ControllerResult<CreateResponse> {
  const { secretKey, maxLifetimeMs, expiryTimeMs } = context.settings.delegationTokens;
  const { ownerPrincipalType, ownerPrincipalName, renewers } = request;
  const owner = ownerPrincipalName ? `${ownerPrincipalType}:${ownerPrincipalName}` : requester;
  const [principalType, principalName] = splitPrincipal(owner);
  const [tokenRequesterPrincipalType, tokenRequesterPrincipalName] = splitPrincipal(requester);
  const response: CreateResponse = {
    errorCode: Errors.NONE,
    principalType,
    principalName,
    ...(apiVersion >= 3 && { tokenRequesterPrincipalType, tokenRequesterPrincipalName }),
    issueTimestampMs: 0n,
    expiryTimestampMs: 0n,
    maxTimestampMs: 0n,
    tokenId: '',
    hmac: NO_BYTES,
  };
  const unavailable = errorIfUnavailable(context);
  if (unavailable !== undefined) {
    return { records: [], response: { ...response, errorCode: Errors[unavailable] } };
  }
  if (renewers.some((renewer) => renewer.principalType !== 'User')) {
    return { records: [], response: { ...response, errorCode: Errors.INVALID_PRINCIPAL_TYPE } };
  }
  const now = BigInt(wallMs);
  const maxTimestampMs = later(now, atMost(maxLifetimeMs, request.maxLifetimeMs));
  const token: DelegationToken = {
    tokenId: random.uuid(),
    owner,
    requester,
    renewers: renewers.map((renewer) => `${renewer.principalType}:${renewer.principalName}`),
    issueTimestampMs: now,
    maxTimestampMs,
    expirationTimestampMs: smaller(maxTimestampMs, later(now, BigInt(expiryTimeMs))),
  };
  return {
    records: [tokenRecord(token)],
    response: {
      ...response,
      issueTimestampMs: token.issueTimestampMs,
      expiryTimestampMs: token.expirationTimestampMs,
      maxTimestampMs,
      tokenId: token.tokenId,
      hmac: tokenHmac(secretKey, token.tokenId),
    },
  };
}

export function renewDelegationToken(
  context: ControllerContext,
  { hmac, renewPeriodMs }: RequestOf<typeof RenewDelegationToken>,
  { principal, wallMs }: RequestEnv,
): ControllerResult<ExpiryResponse> {
  const token = findToken(context, hmac);
  if (typeof token === 'string') return failed(token);
  if (isExpired(token, wallMs)) return failed('DELEGATION_TOKEN_EXPIRED');
  if (!mayRenew(token, principal)) return failed('DELEGATION_TOKEN_OWNER_MISMATCH');
  const { expiryTimeMs } = context.settings.delegationTokens;
  return expireAt(token, later(BigInt(wallMs), atMost(expiryTimeMs, renewPeriodMs)));
}

export function expireDelegationToken(
  context: ControllerContext,
  { hmac, expiryTimePeriodMs }: RequestOf<typeof ExpireDelegationToken>,
  { principal, wallMs }: RequestEnv,
): ControllerResult<ExpiryResponse> {
  const token = findToken(context, hmac);
  if (typeof token === 'string') return failed(token);
  if (!mayRenew(token, principal)) return failed('DELEGATION_TOKEN_OWNER_MISMATCH');
  const now = BigInt(wallMs);
  if (expiryTimePeriodMs < 0) {
    const response = { errorCode: Errors.NONE, expiryTimestampMs: now };
    return { records: [removal(token)], response };
  }
  if (isExpired(token, wallMs)) return failed('DELEGATION_TOKEN_EXPIRED');
  return expireAt(token, later(now, expiryTimePeriodMs));
}

/** The records that remove expired tokens. `isComplete` is false if there are more of them. */
export function removeExpiredTokens(
  { tokensById }: MetadataImage,
  nowMs: number,
): { readonly records: readonly MetadataRecord[]; readonly isComplete: boolean } {
  const records: MetadataRecord[] = [];
  for (const token of tokensById.values()) {
    if (!isExpired(token, nowMs)) continue;
    if (records.length === MAX_REMOVED) return { records, isComplete: false };
    records.push(removal(token));
  }
  return { records, isComplete: true };
}

function errorIfUnavailable({ settings, metadataVersion }: ControllerContext) {
  if (settings.delegationTokens.secretKey === '') return 'DELEGATION_TOKEN_AUTH_DISABLED';
  return supports.delegationTokens(metadataVersion) ? undefined : 'UNSUPPORTED_VERSION';
}

/** Cached, so that a request need not compute the secrets of all tokens. */
const HMACS = new WeakMap<DelegationToken, Buffer>();

function findToken(context: ControllerContext, hmac: Uint8Array): DelegationToken | ErrorName {
  const unavailable = errorIfUnavailable(context);
  if (unavailable !== undefined) return unavailable;
  const { secretKey } = context.settings.delegationTokens;
  for (const token of context.image.tokensById.values()) {
    const known = HMACS.get(token) ?? tokenHmac(secretKey, token.tokenId);
    HMACS.set(token, known);
    if (known.length === hmac.length && timingSafeEqual(known, hmac)) return token;
  }
  return 'DELEGATION_TOKEN_NOT_FOUND';
}

const mayRenew = ({ owner, renewers }: DelegationToken, principal: string): boolean =>
  owner === principal || renewers.includes(principal);

function expireAt(token: DelegationToken, requestedMs: bigint): ControllerResult<ExpiryResponse> {
  const expirationTimestampMs = smaller(token.maxTimestampMs, requestedMs);
  return {
    records: [tokenRecord({ ...token, expirationTimestampMs })],
    response: { errorCode: Errors.NONE, expiryTimestampMs: expirationTimestampMs },
  };
}

const failed = (error: ErrorName): ControllerResult<ExpiryResponse> => ({
  records: [],
  response: { errorCode: Errors[error], expiryTimestampMs: 0n },
});

const removal = ({ tokenId }: DelegationToken): MetadataRecord =>
  metadataRecord('RemoveDelegationTokenRecord', 0, { tokenId });

/** The requested duration, if it is set and shorter than the limit. */
const atMost = (limitMs: number, requestedMs: bigint): bigint =>
  requestedMs > 0 ? smaller(BigInt(limitMs), requestedMs) : BigInt(limitMs);

const later = (fromMs: bigint, durationMs: bigint): bigint =>
  smaller(fromMs + durationMs, MAX_TIMESTAMP_MS);

const smaller = (a: bigint, b: bigint): bigint => (a < b ? a : b);

/** `User:alice` as type and name. The name can contain colons. */
function splitPrincipal(principal: string): [type: string, name: string] {
  const colon = principal.indexOf(':');
  return [principal.slice(0, colon), principal.slice(colon + 1)];
}
