/** The token that each request needs. It stays in this tab's storage, never in a cookie. */
import { signal } from '@preact/signals';

const KEY = 'ottla-token';
/** Other characters are not allowed in a header. */
const SENDABLE = /^[\x20-\x7e]+$/;

export const token = signal(sessionStorage.getItem(KEY) ?? undefined);
/** Whether the server has rejected `token`. */
export const isRejected = signal(false);

export function setToken(value: string): void {
  sessionStorage.setItem(KEY, value);
  token.value = value;
  isRejected.value = false;
}

/** The token in a link such as `http://host/#token=abc`. */
export function tokenIn(link: string): string | undefined {
  const fragment = link.match(/#(token=.*)/)?.[1];
  // A plus sign is common in tokens, and here it does not stand for a space.
  return new URLSearchParams(fragment?.replaceAll('+', '%2B')).get('token') ?? undefined;
}

export const hasUsableToken = (): boolean => SENDABLE.test(token.value ?? '') && !isRejected.value;

/**
 * A link that opens in a new tab starts with empty storage, so the tab asks the others. Only pages
 * of the same origin, which includes the port, can use the channel.
 */
export function shareTokenWithOtherTabs(): void {
  const channel = new BroadcastChannel(KEY);
  channel.onmessage = ({ data }: MessageEvent<string | null>) => {
    if (data === null && hasUsableToken()) channel.postMessage(token.value);
    else if (data !== null && data !== token.value && !hasUsableToken()) setToken(data);
  };
  // After a restart, the new link in one tab also repairs those that wait for a token.
  token.subscribe(() => channel.postMessage(hasUsableToken() ? token.value : null));
}
