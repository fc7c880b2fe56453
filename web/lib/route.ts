/** The state of the page is in the fragment of its URL: `#/topics?topic=orders`. */
import { signal } from '@preact/signals';
import { setToken, tokenIn } from './token';

/** Entries that are undefined, null or false are left out. */
export type Params = Readonly<Record<string, string | number | boolean | null | undefined>>;

const FIRST_VIEW = 'messages';

export const route = signal({ view: FIRST_VIEW, params: new URLSearchParams() });

/** A parameter of the URL. A component that calls this renders again when the URL changes. */
export const param = (name: string): string | undefined =>
  route.value.params.get(name) ?? undefined;

/** For example `?topic=orders`, or the empty string. */
export function queryOf(params: Params): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (value !== undefined && value !== null && value !== false) query.set(name, String(value));
  }
  return query.size === 0 ? '' : `?${query}`;
}

export const href = (view: string, params: Params = {}): string => `#/${view}${queryOf(params)}`;

/** The link to the current view with some parameters changed. */
export const hrefWith = (changes: Params): string =>
  href(route.value.view, { ...Object.fromEntries(route.value.params), ...changes });

/** With `replace`, the step gets no entry in the history. Use that for typing. */
export function go(link: string, { replace = false } = {}): void {
  if (link === location.hash) return;
  history[replace ? 'replaceState' : 'pushState'](null, '', link);
  readLocation();
}

export const setParams = (changes: Params, options?: { replace?: boolean }): void =>
  go(hrefWith(changes), options);

function readLocation(): void {
  const given = tokenIn(location.hash);
  if (given !== undefined) {
    setToken(given);
    // The token leaves the address bar and the history. The tab stays where it was.
    history.replaceState(null, '', hrefWith({}));
  }
  const [, view, query] = location.hash.match(/^#\/([^?]*)\??(.*)/) ?? [];
  route.value = { view: view || FIRST_VIEW, params: new URLSearchParams(query) };
}

export function followLocation(): void {
  readLocation();
  addEventListener('hashchange', readLocation);
}
