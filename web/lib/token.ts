/** The access token that each request needs. It lives in session storage, never in a cookie. */
import { batch, signal } from '@preact/signals';

const STORAGE_KEY = 'ottla-token';
const CHANNEL_NAME = 'ottla-token';
/** The message that asks other tabs for their token. Every other message is a token. */
const TOKEN_REQUEST = null;
/** The characters that are safe in the HTTP header that carries the token. */
const PRINTABLE_ASCII = /^[\x20-\x7e]+$/;

/** The token of this tab, or undefined if it has not received one. */
export const token = signal(sessionStorage.getItem(STORAGE_KEY) ?? undefined);
/** Whether the server has rejected `token`. */
export const isTokenRejected = signal(false);

/** Stores a new token, which counts as valid until the server rejects it. */
export function setToken(value: string): void {
  sessionStorage.setItem(STORAGE_KEY, value);
  // Subscribers must not see the new token together with the rejection of the old one.
  batch(() => {
    token.value = value;
    isTokenRejected.value = false;
  });
}

/** Tells whether the tab has a token that it can send and that the server has not rejected. */
export function hasUsableToken(): boolean {
  return token.value !== undefined && PRINTABLE_ASCII.test(token.value) && !isTokenRejected.value;
}

/** Extracts the token from a link such as `http://host/#token=abc`, if it has one. */
export function parseTokenLink(link: string): string | undefined {
  const fragment = link.match(/#(token=.*)/)?.[1];
  // A plus sign is common in tokens, and URLSearchParams would turn it into a space.
  const params = new URLSearchParams(fragment?.replaceAll('+', '%2B'));
  return params.get('token') ?? undefined;
}

/**
 * Exchanges the token with other tabs, because a link that opens in a new tab starts with empty
 * storage. Only pages of the same origin, which includes the port, can use the channel.
 */
export function shareTokenWithOtherTabs(): void {
  const channel = new BroadcastChannel(CHANNEL_NAME);
  channel.onmessage = ({ data: message }: MessageEvent<string | typeof TOKEN_REQUEST>) => {
    if (message === TOKEN_REQUEST) {
      if (hasUsableToken()) channel.postMessage(token.value);
    } else if (message !== token.value && !hasUsableToken()) {
      setToken(message);
    }
  };

  // This runs now and after each change. So when the server restarts with a new token, opening the
  // new link in one tab also signs in the others.
  token.subscribe(() => channel.postMessage(hasUsableToken() ? token.value : TOKEN_REQUEST));
}
