/** The identity of a client, as established by authentication. */
export interface Principal {
  /** `User` for all principals that Kafka creates. */
  readonly type: string;
  readonly name: string;
  /** The client authenticated with a delegation token. */
  readonly isTokenAuthenticated?: boolean;
}

/** The principal of clients that did not authenticate. */
export const ANONYMOUS: Principal = { type: 'User', name: 'ANONYMOUS' };

/** As in ACLs and settings, for example `User:alice`. */
export const formatPrincipal = ({ type, name }: Principal): string => `${type}:${name}`;

/** The inverse of `formatPrincipal`. Names can contain colons. */
export function parsePrincipal(text: string): Principal {
  const colon = text.indexOf(':');
  return { type: text.slice(0, colon), name: text.slice(colon + 1) };
}
