/** Connects components to endpoints: reads that repeat, streams that reconnect, and actions. */
import { signal } from '@preact/signals';
import { useEffect, useRef, useState } from 'preact/hooks';
import { actionCount, get, lines, RequestError } from './api';
import { type Params, queryOf } from './route';

const RETRY_MS = 1000;
/** A server that is frozen keeps its connections open, so only a time limit reveals it. */
const READ_TIMEOUT_MS = 45_000;

/** A hidden tab sends no requests: browsers allow only six connections to a server for all tabs. */
const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
  isVisible.value = !document.hidden;
});

/** In pixels. A component that reads it renders again when it changes. */
export const windowWidth = signal(innerWidth);
addEventListener('resize', () => {
  windowWidth.value = innerWidth;
});

/** Always holds the value of the last render, for code that outlives a render. */
function useLatest<T>(value: T): { readonly current: T } {
  const latest = useRef(value);
  latest.current = value;
  return latest;
}

export interface Read<T> {
  /** Undefined until the first response for this path and query. It stays if a later read fails. */
  readonly data: T | undefined;
  /** Why the last read failed. If there is also `data`, it is stale. */
  readonly error: Error | undefined;
}

/**
 * Reads an endpoint now, after every action, and `everyMs` after each response (never for 0).
 * Reads nothing while `path` is undefined.
 */
export function useRead<T>(path: string | undefined, query: Params = {}, everyMs = 2000): Read<T> {
  const key = `${path}${queryOf(query)}`;
  const [state, setState] = useState<Read<T> & { key: string }>();
  useEffect(() => {
    if (path === undefined || !isVisible.value) return undefined;
    const stop = new AbortController();
    let timer: number | undefined;
    const read = async () => {
      let waitMs = everyMs;
      try {
        const abort = AbortSignal.any([stop.signal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
        setState({ key, data: await get<T>(path, query, abort), error: undefined });
      } catch (error) {
        if (stop.signal.aborted) return;
        // Drop the data if the resource no longer exists.
        const isGone = error instanceof RequestError && error.status === 404;
        setState((old) => {
          const data = old?.key === key && !isGone ? old.data : undefined;
          return { key, data, error: error as Error };
        });
        if (isNetworkError(error)) waitMs = RETRY_MS;
      }
      if (waitMs > 0 && !stop.signal.aborted) timer = window.setTimeout(read, waitMs);
    };
    void read();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [key, everyMs, isVisible.value, actionCount.value]);
  return state?.key === key ? state : { data: undefined, error: undefined };
}

export interface StreamHandlers<T> {
  /** Runs before each connection. It may return more of the query, such as where to continue. */
  readonly onConnect?: () => Params | undefined;
  readonly onLines: (lines: T[]) => void;
}

/**
 * Reads a stream while the tab is visible and `path` is defined. Connects again if the server did
 * not respond, and when the tab becomes visible. Use at most one stream in a view.
 */
export function useStream<T>(path: string | undefined, query: Params, handlers: StreamHandlers<T>) {
  const key = `${path}${queryOf(query)}`;
  const latest = useLatest(handlers);
  const [state, setState] = useState<{ key: string; isDone: boolean; error?: Error }>();
  const isDone = state?.key === key && state.isDone;
  useEffect(() => {
    if (path === undefined || !isVisible.value || isDone) return undefined;
    const stop = new AbortController();
    let timer: number | undefined;
    const connect = async () => {
      try {
        const all = { ...query, ...latest.current.onConnect?.() };
        for await (const some of lines<T>(path, all, stop.signal)) {
          if (stop.signal.aborted) return;
          setState(undefined);
          latest.current.onLines(some);
        }
        setState({ key, isDone: true });
      } catch (error) {
        if (stop.signal.aborted) return;
        const isRetriable = isNetworkError(error) || (error as RequestError).status >= 500;
        setState({ key, isDone: !isRetriable, error: error as Error });
        if (isRetriable) timer = window.setTimeout(connect, RETRY_MS);
      }
    };
    setState(undefined);
    void connect();
    return () => {
      stop.abort();
      clearTimeout(timer);
    };
  }, [key, isVisible.value, isDone]);
  const error = state?.key === key ? state.error : undefined;
  return { isDone, error, restart: () => setState(undefined) };
}

export const isNetworkError = (error: unknown): boolean =>
  error instanceof RequestError && error.status === 0;

/** Wraps an action with the busy and error state that a button needs. `run` never rejects. */
export function useAction<Args extends unknown[]>(action: (...args: Args) => unknown) {
  const [state, setState] = useState<{ isBusy: boolean; error?: Error }>({ isBusy: false });
  const run = async (...args: Args): Promise<void> => {
    if (state.isBusy) return;
    setState({ isBusy: true });
    try {
      await action(...args);
      setState({ isBusy: false });
    } catch (error) {
      setState({ isBusy: false, error: error as Error });
    }
  };
  const clearError = () => setState((old) => (old.error ? { isBusy: false } : old));
  return { run, clearError, isBusy: state.isBusy, error: state.error };
}

/** Calls `handler` when the user presses `key`. Characters do not count while the user types. */
export function useKey(key: string, handler: (() => void) | undefined): void {
  const latest = useLatest(handler);
  useEffect(() => {
    const listener = (event: KeyboardEvent) => {
      if (event.key !== key || event.defaultPrevented || latest.current === undefined) return;
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      const field = 'input:not([type=checkbox], [type=radio]), textarea, select';
      if (key.length === 1 && (event.target as Element).matches(field)) return;
      event.preventDefault();
      latest.current();
    };
    addEventListener('keydown', listener);
    return () => removeEventListener('keydown', listener);
  }, [key]);
}
