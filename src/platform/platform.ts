/**
 * Interfaces to the operating system: clock, random numbers, disk, network, worker thread and log.
 * The real implementations are in `node-*.ts`, a disk in memory is in `memory-disk.ts`, and
 * `test/simulation/` has simulated implementations of all of them.
 */
import type { Offset, Uuid } from '../base/ids';
import { type MonotonicMs, type WallMs, wallMs } from '../base/times';
import type { MemoryAccount } from './disk/memory-account';
import type { SyncDurations } from './disk/sync-durations';
import type { LogLevels } from './logging/log-levels';

export interface Platform {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly files: Files;
  /** The environment variables, for placeholders in settings. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly network: Network;
  readonly offload: Offload;
  readonly log: Logger;
  /**
   * Returns the user that a new connection to this listener has instead of ANONYMOUS. Only the
   * harness in `compat-tests/apache-kafka/integration-tests/` sets it, because Kafka's tests name
   * their users with a `principal.builder.class`, and ottla cannot load a Java class.
   */
  readonly getDefaultUser?: ((listener: string) => string | undefined) | undefined;
}

/** A delay up to this long is normal on a busy machine and not a gap. */
export const TOLERATED_LATENESS_MS = 250;

/** Time, and the turns (iterations) of the event loop. Timers do not keep the process alive. */
export interface Clock {
  /**
   * Milliseconds during which the event loop ran. A gap, in which the process was stopped or
   * blocked for more than `TOLERATED_LATENESS_MS`, does not count: no deadline passes because of
   * it.
   */
  monotonicMs(): MonotonicMs;
  /**
   * Milliseconds with fractions, to measure and limit the work of one turn. Gaps count here.
   * `monotonicMs` cannot end a turn, because it does not advance during the rest of a late turn.
   */
  preciseMs(): number;
  wallMs(): WallMs;
  /**
   * Calls `callback` once, after at least `delayMs`, rounded up to 10 ms. After a gap, data from
   * sockets is handled before any timer fires.
   */
  setTimer(delayMs: number, callback: () => void): Timer;
  /** Resolves after at least `delayMs`. */
  sleep(delayMs: number): Promise<void>;
  /**
   * Calls `callback` after the current event and all promises that it resolved, but before the
   * event loop polls for the next event.
   */
  afterTurn(callback: () => void): void;
  /** Calls `callback` in the next turn, after data from sockets. */
  nextTurn(callback: () => void): void;
  /**
   * Calls `listener` after each gap, before any timer fires. An active controller uses this to
   * check its quorum before it fences brokers. Returns a function that removes the listener.
   */
  onGap(listener: (gapMs: number) => void): () => void;
  /** Only on brokers whose wall time a test can move. */
  readonly shift?: TimeShift | undefined;
}

/** After `advanceTime`, the wall time of a broker is ahead of that of its clients. */
export interface TimeShift {
  readonly aheadMs: number;
  /** The timestamp of the record at `offset` in the broker's time, from which its age counts. */
  toBrokerTime(partition: LogId, offset: Offset, timestamp: number): number;
  /** The latest time of the broker at which the record at `offset` can have been appended. */
  getLatestAppendTime(partition: LogId, offset: Offset): number;
}

/** The wall time of clients and of the servers that issue their tokens. */
export const clientWallMs = (clock: Pick<Clock, 'wallMs' | 'shift'>): WallMs =>
  wallMs(clock.wallMs() - (clock.shift?.aheadMs ?? 0));

/** Logs from before KIP-516 have no topic id. */
export interface LogId {
  readonly topicId: Uuid | undefined;
  readonly partition: number;
}

export interface Timer {
  cancel(): void;
}

export interface Random {
  /** Cryptographically secure. */
  bytes(length: number): Buffer;
  /** An integer from 0 to `bound` - 1. */
  below(bound: number): number;
}

/**
 * Files and directories. All calls are synchronous, except those that need an fsync. Paths are
 * absolute. Errors are those of Node, with a `code` such as ENOENT, ENOSPC or EIO.
 */
export interface Disk {
  /**
   * How many files and connections this process can have open at the same time; Infinity if there
   * is no limit or it is unknown.
   */
  readonly descriptorLimit: number;
  /** Whether a read can have to wait for the disk. Then the files have `load`. */
  readonly hasPageCache?: boolean | undefined;
  /** Counts the files of a broker that keeps its data in memory. */
  readonly memory?: MemoryAccount | undefined;
  /** The durations of fsyncs. Only real disks have it. */
  readonly syncDurations?: Readonly<SyncDurations> | undefined;
  /**
   * The absolute form of a path on this disk. Use it instead of `node:path`: the real disk follows
   * the rules of the operating system, but a disk in memory has POSIX paths everywhere. Every disk
   * accepts `${directory}/${name}`.
   */
  resolve(path: string): string;
  /**
   * Calls `closeUnused` when few file descriptors are left, during a call that opens a file. It
   * should close files that are not in use. Returns a function that removes the listener.
   */
  onShortage(closeUnused: () => void): () => void;
  /**
   * Throws EMFILE if fewer than `count` more files can be opened. Call it before a change of
   * several files, so that the change does not fail in the middle.
   */
  assertCanOpen(count: number): void;
  /**
   * `read` and `write` (which can also read) fail if the file does not exist. `create` creates a
   * missing file and keeps the contents of an existing one.
   */
  open(path: string, mode: OpenMode): DiskFile;
  /** Whether a file or directory exists at the path. */
  exists(path: string): boolean;
  readFile(path: string): Buffer;
  /** The files and directories in a directory, sorted by name. */
  list(path: string): readonly DiskEntry[];
  /** Creates a directory and its parents; they are not durable before `syncDir`. */
  makeDir(path: string): void;
  /**
   * Lets only this user read the file, or the directory with its present and future files. Returns
   * false if the system denies it, such as when another user owns it. Only real disks have it.
   */
  makePrivate?(path: string): boolean;
  /** Moves a file or directory and replaces an existing file. Open files stay open. */
  rename(from: string, to: string): void;
  /** Fails if the file does not exist. An open file can still be read afterwards. */
  remove(path: string): void;
  /** Removes a directory with its contents, if it exists. */
  removeDir(path: string): void;
  /** Makes the entries of the directory durable. */
  syncDir(path: string): Promise<void>;
  /**
   * Makes everything durable on the file system that contains the directory, also the files of
   * other processes. Resolves with false if that is not possible: then sync each file.
   */
  syncFileSystem?(path: string): Promise<boolean>;
  /**
   * Replaces the contents of the file atomically: writes `<path>.tmp`, syncs it and renames it.
   * Calls for the same path run one after another.
   */
  replace(path: string, bytes: Uint8Array): Promise<void>;
  /** The size of the file system that contains the directory. */
  space(path: string): DiskSpace;
  /** Locks the file, also against Apache Kafka. Returns undefined if it is already locked. */
  lock(path: string): DiskLock | undefined;
}

/** Files named in settings, for example certificates. They are never in memory like `disk`. */
export interface Files {
  readFile(path: string): Buffer;
  /** The absolute path without symbolic links. Throws if there is no file or directory. */
  realPath(path: string): string;
}

export interface DiskSpace {
  readonly totalBytes: number;
  /** The space that is free for processes without special privileges. */
  readonly usableBytes: number;
}

export type OpenMode = 'read' | 'write' | 'create';

export interface DiskEntry {
  readonly name: string;
  readonly isDir: boolean;
}

/** An open file; positions and lengths are bytes. */
export interface DiskFile {
  readonly path: string;
  /** Reads up to `length` bytes to `offset` of `into`. Returns the number of bytes read. */
  read(into: Uint8Array, offset: number, length: number, position: number): number;
  /**
   * Brings bytes into the page cache without blocking, so that reading them is fast for a while.
   * The file may be closed meanwhile. Rejects as `read` would throw.
   */
  load?(position: number, length: number): Promise<void>;
  /** For `Link.trySendFile`. */
  sendTo?: FileSender['sendTo'];
  /** Call it before `truncate(position)`, if `sendTo` may have sent later bytes of this file. */
  unshare?(position: number): void;
  /** Writes all parts in order. If it throws, some bytes may have been written. */
  write(parts: readonly Uint8Array[], position: number): void;
  /**
   * Whether an append should use `writeInBackground`. Call it for each append, because it also
   * measures the load.
   */
  prefersBackground?(bytes: number): boolean;
  /**
   * Like `write`, on another thread if one is free. Nothing can stop it. Until it settles, do not
   * change the parts, write other bytes to the same position, or truncate or close the file.
   */
  writeInBackground?(parts: readonly Uint8Array[], position: number): Promise<void>;
  truncate(length: number): void;
  length(): number;
  /**
   * Makes everything durable that was written before the call. Calls during an fsync share the next
   * one. After a failure, all later calls fail too, because the data may be lost.
   */
  sync(): Promise<void>;
  /** A running fsync still completes. Can be called twice. */
  close(): void;
}

export interface FileSender {
  /**
   * Passes up to `length` bytes to the descriptor of a socket without copying them. Returns how
   * many it took: 0 if the socket is full or something has failed. Returns undefined if the bytes
   * of this file must be copied. It blocks if they are not in the page cache.
   */
  sendTo(socket: number, position: number, length: number): number | undefined;
}

export interface DiskLock {
  /** False if this machine does not support the lock; then other processes are not excluded. */
  readonly isEnforced: boolean;
  unlock(): void;
}

/**
 * Connections. A failure of the other side never throws; the owner of the link gets it through
 * `closed`. If the owner throws, the error is logged and only this link is closed.
 */
export interface Network {
  /**
   * New connections are arriving, and each needs a turn of the event loop. Work for established
   * connections should wait for a later turn. This is never true for long.
   */
  readonly isAccepting?: boolean | undefined;
  /**
   * Port 0 chooses a free port. With TLS, `accept` is called before the handshake, and `opened` of
   * the owner after it. Rejects with Node's error, for example with the `code` EADDRINUSE.
   */
  listen(options: ListenOptions, accept: (link: Link) => LinkOwner): Promise<ListeningSocket>;
  /** Calls `opened` of the owner, or `closed` if it cannot connect, but never synchronously. */
  connect(options: ConnectOptions, owner: LinkOwner): Link;
  /**
   * Returns the body of a small file from an `http:` or `https:` URL. Does not follow redirects.
   * Rejects with a StatusError if the status is not 200.
   */
  download(url: string, options: DownloadOptions): Promise<Buffer>;
}

export interface DownloadOptions {
  /** Instead of a plain GET. */
  readonly request?: {
    readonly method: string;
    readonly headers: Readonly<Record<string, string>>;
    readonly body: string;
  };
  readonly maxBytes: number;
  /** Includes the time to connect. */
  readonly timeoutMs: number;
}

export interface ListenOptions {
  readonly host: string;
  readonly port: number;
  /** Called for each connection. A new object applies to new connections. */
  readonly tls?: (() => TlsSettings) | undefined;
  /** Whether this port keeps the process running. By default, the network decides. */
  readonly keepsProcessAlive?: boolean;
}

export interface ConnectOptions {
  readonly host: string;
  readonly port: number;
  readonly tls?: TlsSettings | undefined;
}

export type TlsVersion = 'TLSv1.2' | 'TLSv1.3';

/** Options of `node:tls`, with keys and certificates in PEM format. */
export interface TlsSettings {
  readonly key?: string;
  readonly cert?: string;
  readonly ca?: string;
  readonly passphrase?: string;
  readonly minVersion?: TlsVersion;
  readonly maxVersion?: TlsVersion;
  /** OpenSSL's names of cipher suites, separated by colons. */
  readonly ciphers?: string;
  /** Whether the server requests a client certificate. If a client sends one, it must be valid. */
  readonly requestCert?: boolean;
  /** With `requestCert`, whether clients must have a certificate. */
  readonly rejectUnauthorized?: boolean;
  readonly servername?: string;
  /** Whether the certificate of a server must contain its host name; true by default. */
  readonly checksHostName?: boolean;
}

export interface ListeningSocket {
  /** The IP address. */
  readonly host: string;
  readonly port: number;
  /** Stops accepting connections; existing ones stay open. */
  close(): Promise<void>;
}

/** A connection. Its owner receives the data. */
export interface Link {
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** The IP address on this side. Empty for a link that this side has opened. */
  readonly localAddress: string;
  readonly localPort: number;
  /** The subject of the client's certificate (RFC 2253), with mutual TLS, after `opened`. */
  readonly peerName?: string | undefined;
  /**
   * Queues bytes. The caller must not change them until `written` is called; it gets an error if
   * the link was closed before.
   */
  write(bytes: Uint8Array, written?: (error?: Error) => void): void;
  /**
   * Passes the bytes from `start` until `end` to the system, without a queue. Returns how many it
   * took, possibly 0; use `write` for the rest. The caller can reuse the bytes that were taken.
   */
  tryWrite?(bytes: Uint8Array, start: number, end: number): number;
  /**
   * Like `tryWrite`, for bytes of a file. It reports no errors of the socket or the disk: `write`
   * and `read` do that. Returns undefined if the bytes must be copied, for example with TLS.
   */
  trySendFile?(file: FileSender, position: number, length: number): number | undefined;
  /** The number of bytes that the system has not accepted yet. */
  readonly queuedBytes: number;
  /** Stops reading; `received` is not called until `resume`. */
  pause(): void;
  resume(): void;
  /** Sends what is queued, then closes this direction. The link closes once both have ended. */
  end(): void;
  /** Closes immediately and discards queued bytes. `reset` sends a TCP reset, except with TLS. */
  destroy(how?: 'reset'): void;
}

/** The callbacks of a link. None is called after `closed`. */
export interface LinkOwner {
  /** The link is connected. Only called for `connect`, and for `listen` with TLS. */
  opened?(link: Link): void;
  /**
   * Returns memory for the next bytes, at least one byte. Called before the first read and after
   * each `received`. Links can share the memory, because no other link reads before `received`.
   */
  buffer(): Uint8Array;
  /** The last `buffer()` now starts with `length` received bytes. */
  received(length: number): void;
  /**
   * The other side sends no more data. Write what remains, then call `end` or `destroy`. It is
   * called after the last `received`, and never during a pause.
   */
  ended(): void;
  /** The link is closed, because of `error` if there is one. Called once. */
  closed(error?: Error): void;
}

/** Runs long calculations on another thread, or in a child process. */
export interface Offload {
  /**
   * Runs a task. Rejects with the error that the task throws. The input must not change until then,
   * because it is copied only when the task starts.
   *
   * Pass a `requester` if a client decides how much time and memory the task needs, as with a
   * schema. The task then runs in a child process, and rejects with a WorkerCrashError if it needs
   * too much memory.
   */
  run<Input, Output>(
    task: OffloadTask<Input, Output>,
    input: Input,
    requester?: Requester,
  ): Promise<Output>;
  /** Terminates the threads and processes. Running tasks reject. */
  close(): Promise<void>;
}

/** The client on whose behalf a task runs. Use one object for all tasks of a request. */
export interface Requester {
  /** Identifies the client. The tasks of different clients take turns. */
  readonly client: string;
  /** If it is aborted while the task waits, the task rejects with its reason. */
  readonly signal?: AbortSignal | undefined;
}

/** A function without side effects. Input and output must be structured-cloneable. */
export interface OffloadTask<Input, Output> {
  readonly name: string;
  /** Such a task has its own threads, so that the tasks of Kafka's clients do not wait for it. */
  readonly isSlow?: boolean;
  /** With a `Requester`: whether the task should skip the process for small tasks. */
  isLarge?(input: Input): boolean;
  /** The buffers of the input that move to a thread without a copy. The caller must own them. */
  transferList?(input: Input): readonly ArrayBuffer[];
  /** The buffers of the output that move back without a copy. The thread must not reuse them. */
  outputTransferList?(output: Output): readonly ArrayBuffer[];
  /**
   * Runs on the event loop if the threads stay busy or cannot start. Returns undefined if that
   * would take too long; the task then still needs a thread.
   */
  tryInline?(input: Input): Output | undefined;
  readonly work: (input: Input) => Output;
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';
export type LogFields = Readonly<Record<string, unknown>>;

/**
 * Writes log lines: `event` says what happened, in lower case and without a full stop; `fields` has
 * the details. The field `error` can be an Error. Never throws. Fields can hold untrusted strings,
 * because the logger truncates and escapes them.
 */
export interface Logger {
  log(level: LogLevel, event: string, fields?: LogFields): void;
  debug(event: string, fields?: LogFields): void;
  info(event: string, fields?: LogFields): void;
  warn(event: string, fields?: LogFields): void;
  error(event: string, fields?: LogFields): void;
  /**
   * For a problem that many requests or retries can report: logs it once when it starts, and once
   * with the number of reports when it has not been reported for a while. Reports with the same
   * `event` and `subject` are about the same problem.
   */
  recurring(level: LogLevel, event: string, fields?: LogFields, subject?: string): void;
  /**
   * For a client error that can recur without limit: logs a warning, and then none with
   * the same `event` and `kind` for a minute. Say who the client is, and add the field `fix`.
   */
  warnOncePerMinute(event: string, fields: LogFields, kind?: string): void;
  /** A logger that adds `fields` to each line. */
  with(fields: LogFields): Logger;
  /** Which lines are written. All loggers of a node share them. */
  readonly levels: LogLevels;
}
