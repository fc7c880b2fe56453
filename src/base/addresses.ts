/** Helpers for host names and IP addresses that do not use the network. */

/** The highest TCP port. */
export const MAX_PORT = 65_535;

/** Kafka's usual port for clients. */
export const DEFAULT_PORT = 9092;

/** A listener with this port gets whichever port is free. */
export const ANY_FREE_PORT = 0;

export const isLoopback = (host: string): boolean =>
  /^(localhost|(::ffff:)?127\.[\d.]+|[0:]*:0*1)$/i.test(host);

/** Also accepts names that only some resolvers know, such as `kafka.localhost` (RFC 6761). */
export const isLoopbackName = (host: string): boolean =>
  isLoopback(host) || /^((.+\.|ip6-)?localhost|localhost\.localdomain)\.?$/i.test(host);

/** A dual-stack socket reports an IPv4 address as `::ffff:a.b.c.d`; Kafka prints `a.b.c.d`. */
export const plainAddress = (address: string): string => address.replace(/^::ffff:(?=\d+\.)/, '');

/**
 * Returns the key with which ottla guesses whether two connections come from one host. `::1` and
 * 127.0.0.1 have the same key, because librdkafka picks an address of `localhost` at random for
 * each connection. Never show the key, or use it where Kafka uses the address, as in ACLs.
 */
export const toHostKey = (address: string): string => (address === '::1' ? '127.0.0.1' : address);

/**
 * Hides the login and the query of a URL, which can be secret. The URL may be invalid, and a
 * password may contain any character, so the login is taken to end at the last `@`.
 */
export function redactUrl(url: string): string {
  const scheme = /^\w+:\/\//.exec(url)?.[0] ?? '';
  const hostAndPath = url.slice(url.lastIndexOf('@') + 1, url.search(/[?#]|$/));
  const login = url.includes('@') ? `${scheme}…@` : '';
  return login + hostAndPath + (url.includes('?') ? '?…' : '');
}
