/**
 * Delegation tokens (KIP-48): an authenticated client creates a token, and others can authenticate
 * with it. The active controller stores them.
 */
import { tokenHmac } from '../../../metadata/delegation-tokens';
import type { DelegationToken } from '../../../metadata/image/access';
import type { AnyApi } from '../../../protocol/api';
import { CreateDelegationToken } from '../../../protocol/apis/create-delegation-token';
import { DescribeDelegationToken } from '../../../protocol/apis/describe-delegation-token';
import { ExpireDelegationToken } from '../../../protocol/apis/expire-delegation-token';
import { RenewDelegationToken } from '../../../protocol/apis/renew-delegation-token';
import { ApiError, type ErrorName, Errors } from '../../../protocol/errors';
import { NO_BYTES } from '../../../protocol/schema';
import {
  ANONYMOUS,
  formatPrincipal,
  type Principal,
  parsePrincipal,
} from '../../../security/principal';
import { handleOnController } from '../../forwarding/handle-on-controller';
import { serve } from '../../handler';
import type { Session } from '../../session';

const createDelegationToken = serve({
  api: CreateDelegationToken,
  checks: {
    'CREATE_TOKENS on the user, if the token is for another user':
      'DELEGATION_TOKEN_AUTHORIZATION_FAILED',
  },
  needsRequestBytes: true,
  handle(request, context, services) {
    const { session, apiVersion } = context;
    const { ownerPrincipalType, ownerPrincipalName, renewers } = request;
    const requester = session.principal;
    const owner = ownerPrincipalName
      ? { type: ownerPrincipalType ?? '', name: ownerPrincipalName }
      : requester;
    const error = errorOfCreate(session, owner, renewers);
    if (error === undefined) {
      return handleOnController(CreateDelegationToken, request, context, services);
    }
    return {
      errorCode: Errors[error],
      principalType: owner.type,
      principalName: owner.name,
      ...(apiVersion >= 3 && requesterFields(requester)),
      issueTimestampMs: -1n,
      expiryTimestampMs: -1n,
      maxTimestampMs: -1n,
      tokenId: '',
      hmac: NO_BYTES,
    };
  },
});

function errorOfCreate(
  session: Session,
  owner: Principal,
  renewers: readonly { readonly principalType: string }[],
): ErrorName | undefined {
  if (!mayUseTokenApis(session)) return 'DELEGATION_TOKEN_REQUEST_NOT_ALLOWED';
  const user = formatPrincipal(owner);
  const isOwner = user === formatPrincipal(session.principal);
  if (!isOwner && !session.isAllowed('createTokens', { type: 'user', name: user })) {
    return 'DELEGATION_TOKEN_AUTHORIZATION_FAILED';
  }
  const areUsers = renewers.every(({ principalType }) => principalType === 'User');
  return areUsers ? undefined : 'INVALID_PRINCIPAL_TYPE';
}

/** RenewDelegationToken and ExpireDelegationToken. */
const changeToken = (api: AnyApi) =>
  serve({
    api,
    needsRequestBytes: true,
    handle(request, context, services) {
      checkMayUseTokenApis(context.session);
      return handleOnController(api, request, context, services);
    },
  });

const describeDelegationToken = serve({
  api: DescribeDelegationToken,
  checks: {
    'DESCRIBE on the delegation token or DESCRIBE_TOKENS on its owner, for tokens of other users':
      'the response does not contain the token',
  },
  handle({ owners }, { session, apiVersion }, { image, settings }) {
    checkMayUseTokenApis(session);
    const secretKey = settings.get('delegation.token.secret.key') ?? '';
    if (secretKey === '') {
      throw new ApiError(Errors.DELEGATION_TOKEN_AUTH_DISABLED, 'there is no secret key');
    }
    const wanted = owners?.map(({ principalType, principalName }) =>
      formatPrincipal({ type: principalType, name: principalName }),
    );
    const users = new Set(wanted);
    const tokens = [...image().tokensById.values()].filter(
      (token) =>
        (wanted === undefined || usersOf(token).some((user) => users.has(user))) &&
        mayDescribe(session, token),
    );
    return {
      errorCode: Errors.NONE,
      tokens: tokens.map((token) => ({
        ...principalFields(parsePrincipal(token.owner)),
        ...(apiVersion >= 3 && requesterFields(parsePrincipal(token.requester))),
        issueTimestamp: token.issueTimestampMs,
        expiryTimestamp: token.expirationTimestampMs,
        maxTimestamp: token.maxTimestampMs,
        tokenId: token.tokenId,
        hmac: tokenHmac(secretKey, token.tokenId),
        renewers: token.renewers.map((renewer) => principalFields(parsePrincipal(renewer))),
      })),
    };
  },
});

export const delegationTokens = [
  createDelegationToken,
  changeToken(RenewDelegationToken),
  changeToken(ExpireDelegationToken),
  describeDelegationToken,
];

/**
 * Clients must have authenticated, and not with a token. For a forwarded request, the broker has
 * checked the connection.
 */
function mayUseTokenApis({ principal, securityProtocol, isForwarded }: Session): boolean {
  if (principal.isTokenAuthenticated === true) return false;
  if (isForwarded || securityProtocol.startsWith('SASL_')) return true;
  return securityProtocol === 'SSL' && formatPrincipal(principal) !== formatPrincipal(ANONYMOUS);
}

function checkMayUseTokenApis(session: Session): void {
  if (mayUseTokenApis(session)) return;
  const message = 'Delegation tokens are only for clients that authenticated without a token.';
  throw new ApiError(Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, message);
}

function mayDescribe(session: Session, token: DelegationToken): boolean {
  return (
    usersOf(token).includes(formatPrincipal(session.principal)) ||
    session.isAllowedSilently('describe', { type: 'delegationToken', name: token.tokenId }) ||
    session.isAllowedSilently('describeTokens', { type: 'user', name: token.owner })
  );
}

const usersOf = ({ owner, requester, renewers }: DelegationToken): readonly string[] => [
  owner,
  requester,
  ...renewers,
];

const principalFields = ({ type, name }: Principal) => ({
  principalType: type,
  principalName: name,
});

const requesterFields = ({ type, name }: Principal) => ({
  tokenRequesterPrincipalType: type,
  tokenRequesterPrincipalName: name,
});
