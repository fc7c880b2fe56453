/**
 * Connects components to endpoints: reads that poll, streams that reconnect, and actions. Reads and
 * streams pause in a hidden tab, because all tabs of a browser share six connections to a server.
 */
import { useEffect, useState } from 'preact/hooks';
import { asError } from '../../src/base/system-error';
import { actionCount, get, RequestError, streamLines } from './api';
import { formatQuery, type Params } from './route';
import { useLatest } from './use-latest';
import { isTabVisible } from './window';

/** The interval for `useRead` that turns polling off. */
export const NO_POLLING = 'no-polling';
const DEFAULT_POLL_INTERVAL_MS = 2000;
const RETRY_DELAY_MS = 1000;
/** A frozen server keeps its connections open, so only a timeout detects it. */
const READ_TIMEOUT_MS = 45_000;

const NOT_FOUND = 404;
const MIN_SERVER_ERROR_STATUS = 500;

/** State with the URL that it belongs to, so that a hook can ignore it after the URL changes. */
type WithUrl<State> = State & { readonly url: string };

/** The result of `useRead`. Both fields are undefined while the first request is pending. */
export interface ReadState<T> {
  /** The last response for this path and query. It survives later failures, except a 404. */
  readonly data: T | undefined;
  /** Why the last request failed. While this is set, `data` is stale. */
  readonly error: Error | undefined;
}

/**
 * Reads an endpoint now, after every action, and `intervalMs` after each response. Reads nothing
 * while `path` is undefined. It retries after a network error even with `NO_POLLING`.
 */
export function useRead<T>(
  path: string | undefined,
  query: Params = {},
  intervalMs: number | typeof NO_POLLING = DEFAULT_POLL_INTERVAL_MS,
): ReadState<T> {
  const url = formatUrl(path, query);
  const [state, setState] = useState<WithUrl<ReadState<T>>>();

  const reportFailure = (error: Error) =>
    setState((previous) => {
      const keepsData = previous?.url === url && !isNotFoundError(error);
      return { url, data: keepsData ? previous.data : undefined, error };
    });

  // `actionCount` is a dependency only so that each action restarts the polling.
  useEffect(() => {
    if (path === undefined || !isTabVisible.value) return undefined;
    return startRepeating(async (stopSignal) => {
      try {
        const abortSignal = AbortSignal.any([stopSignal, AbortSignal.timeout(READ_TIMEOUT_MS)]);
        const data = await get<T>(path, query, abortSignal);
        setState({ url, data, error: undefined });
      } catch (error) {
        if (stopSignal.aborted) return 'stop';
        reportFailure(asError(error));
        if (isNetworkError(error)) return { delayMs: RETRY_DELAY_MS };
      }
      return intervalMs === NO_POLLING ? 'stop' : { delayMs: intervalMs };
    });
  }, [url, intervalMs, isTabVisible.value, actionCount.value]);

  return state?.url === url ? state : { data: undefined, error: undefined };
}

/** Tells whether a read has neither succeeded nor failed yet. */
export function isPending({ data, error }: ReadState<unknown>): boolean {
  return data === undefined && error === undefined;
}

/** How the last connection of a stream ended. */
interface StreamOutcome {
  /** True if the stream is complete, or has failed in a way that a retry cannot fix. */
  readonly isFinal: boolean;
  readonly error?: Error;
}

interface StreamHandle {
  /** Why the last connection failed. It is cleared when lines arrive again. */
  readonly error: Error | undefined;
  /** Connects again after the stream has ended. */
  readonly restart: () => void;
}

/**
 * Passes the lines of a stream to `onLines` while `path` is defined. Connects again after a network
 * or server error, and when the tab becomes visible. It then sends the same query, so lines can
 * repeat. Use at most one stream in a view.
 */
export function useStream<Line>(
  path: string | undefined,
  query: Params,
  onLines: (lines: Line[]) => void,
): StreamHandle {
  const url = formatUrl(path, query);
  const latestOnLines = useLatest(onLines);
  const [lastOutcome, setLastOutcome] = useState<WithUrl<StreamOutcome>>();
  const outcome = lastOutcome?.url === url ? lastOutcome : undefined;
  const hasEnded = outcome?.isFinal ?? false;

  useEffect(() => {
    if (path === undefined || !isTabVisible.value || hasEnded) return undefined;
    setLastOutcome(undefined);
    return startRepeating(async (stopSignal) => {
      try {
        for await (const lines of streamLines<Line>(path, query, stopSignal)) {
          if (stopSignal.aborted) return 'stop';
          setLastOutcome(undefined);
          latestOnLines.current(lines);
        }
        setLastOutcome({ url, isFinal: true });
        return 'stop';
      } catch (error) {
        if (stopSignal.aborted) return 'stop';
        const isRetriable = isNetworkError(error) || isServerError(error);
        setLastOutcome({ url, isFinal: !isRetriable, error: asError(error) });
        return isRetriable ? { delayMs: RETRY_DELAY_MS } : 'stop';
      }
    });
  }, [url, isTabVisible.value, hasEnded]);

  return { error: outcome?.error, restart: () => setLastOutcome(undefined) };
}

interface ActionHandle<Args extends unknown[]> {
  /** Runs the action unless this render has `isBusy` set. It never rejects, but sets `error`. */
  readonly run: (...args: Args) => Promise<void>;
  readonly clearError: () => void;
  readonly isBusy: boolean;
  readonly error: Error | undefined;
}

/** Wraps an action with the busy and error state that a button needs. */
export function useAction<Args extends unknown[]>(
  action: (...args: Args) => unknown,
): ActionHandle<Args> {
  const [isBusy, setBusy] = useState(false);
  const [error, setError] = useState<Error>();
  const clearError = () => setError(undefined);

  const run = async (...args: Args): Promise<void> => {
    if (isBusy) return;
    setBusy(true);
    clearError();
    try {
      await action(...args);
    } catch (thrown) {
      setError(asError(thrown));
    } finally {
      setBusy(false);
    }
  };

  return { run, clearError, isBusy, error };
}

/** Tells whether a request failed because the server did not respond. */
export function isNetworkError(error: unknown): boolean {
  return error instanceof RequestError && error.status === 'no-response';
}

/** Tells whether a request failed because the resource does not exist. */
export function isNotFoundError(error: unknown): boolean {
  return error instanceof RequestError && error.status === NOT_FOUND;
}

function isServerError(error: unknown): boolean {
  if (!(error instanceof RequestError) || error.status === 'no-response') return false;
  return error.status >= MIN_SERVER_ERROR_STATUS;
}

/** Effects depend on this string instead of `query`, which is a new object on each render. */
function formatUrl(path: string | undefined, query: Params): string {
  return `${path ?? ''}${formatQuery(query)}`;
}

/**
 * Runs `task` now, and again after the delay that it returns, until it returns `stop`.
 * Returns a function that aborts the current run and cancels the next one.
 */
function startRepeating(
  task: (stopSignal: AbortSignal) => Promise<{ delayMs: number } | 'stop'>,
): () => void {
  const controller = new AbortController();
  let timer: number | undefined;

  const run = async () => {
    const nextRun = await task(controller.signal);
    if (nextRun === 'stop' || controller.signal.aborted) return;
    timer = window.setTimeout(run, nextRun.delayMs);
  };
  void run();

  return () => {
    controller.abort();
    clearTimeout(timer);
  };
}
