/**
 * The router. The page keeps its state in the fragment of the URL, as in `#/topics?topic=orders`,
 * so that links, the Back button and a reload all restore it.
 */
import { signal } from '@preact/signals';
import { parseTokenLink, setToken } from './token';

/** Query parameters. Entries that are undefined, null or false do not appear in the URL. */
export type Params = Readonly<Record<string, string | number | boolean | null | undefined>>;

interface NavigationOptions {
  /** Replaces the current history entry instead of adding one. Use this while the user types. */
  readonly replace?: boolean;
}

const DEFAULT_VIEW = 'messages';
const FRAGMENT = /^#\/(?<view>[^?]*)\??(?<query>.*)/;

/** The current view and its parameters. Each navigation stores a new object. */
export const route = signal({ view: DEFAULT_VIEW, params: new URLSearchParams() });

/** Keeps `route` in sync with the address bar. Call it once, before the first render. */
export function followLocation(): void {
  applyLocation();
  addEventListener('hashchange', applyLocation);
}

/** Returns a parameter of the URL. A component that calls this re-renders when the URL changes. */
export function getParam(name: string): string | undefined {
  return route.value.params.get(name) ?? undefined;
}

/** Tells whether a boolean parameter of the URL, such as the state of a checkbox, is true. */
export function isFlagSet(name: string): boolean {
  return getParam(name) === 'true';
}

/** Changes some parameters of the current view. An undefined value removes its parameter. */
export function setParams(changes: Params, options?: NavigationOptions): void {
  navigate(buildHrefWith(changes), options);
}

/** Navigates to a fragment such as `#/topics`, unless the page is already there. */
export function navigate(link: string, { replace = false }: NavigationOptions = {}): void {
  if (link === location.hash) return;
  if (replace) history.replaceState(null, '', link);
  else history.pushState(null, '', link);
  // The History API fires no `hashchange` event.
  applyLocation();
}

/** Builds the link to a view. */
export function buildHref(view: string, params: Params = {}): string {
  return `#/${view}${formatQuery(params)}`;
}

/** Builds the link to the current view with some parameters changed. */
export function buildHrefWith(changes: Params): string {
  const { view, params } = route.value;
  return buildHref(view, { ...Object.fromEntries(params), ...changes });
}

/** Formats a query string such as `?topic=orders`. It is empty if no parameter has a value. */
export function formatQuery(params: Params): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries(params)) {
    if (value !== undefined && value !== null && value !== false) query.set(name, String(value));
  }
  return query.size === 0 ? '' : `?${query}`;
}

/** Updates `route` from the address bar, and stores the token if the URL has one. */
function applyLocation(): void {
  const token = parseTokenLink(location.hash);
  if (token !== undefined) {
    setToken(token);
    // Remove the token from the address bar and the history, and stay in the current view.
    history.replaceState(null, '', buildHrefWith({}));
  }

  const { view, query } = FRAGMENT.exec(location.hash)?.groups ?? {};
  route.value = { view: view || DEFAULT_VIEW, params: new URLSearchParams(query) };
}
