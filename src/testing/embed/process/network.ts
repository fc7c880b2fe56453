/**
 * The network of a virtual process. Connections are blocked while the process is paused or cannot
 * reach the other node, and they break when it is killed.
 */
import type {
  ConnectOptions,
  DownloadOptions,
  Link,
  LinkOwner,
  ListeningSocket,
  ListenOptions,
  Network,
} from '../../../platform/platform';
import type { Reachability } from '../network-partitions';
import { ProcessLink } from './link';
import type { VirtualProcess } from './virtual-process';

/** Wraps the `base` network, and tracks the connections and ports of one process. */
export class ProcessNetwork implements Network {
  readonly #links = new Set<ProcessLink>();
  readonly #listeningSockets = new Set<ListeningSocket>();

  constructor(
    private readonly base: Network,
    private readonly nodeProcess: VirtualProcess,
    private readonly reachability: Reachability,
  ) {
    const unsubscribe = reachability.onChange(() => this.#notifyLinks());
    nodeProcess.addListener({
      onPauseChange: () => this.#notifyLinks(),
      onKill: () => {
        unsubscribe();
        this.#closeAll();
      },
    });
  }

  get isAccepting(): boolean | undefined {
    return this.base.isAccepting;
  }

  listen(options: ListenOptions, accept: (link: Link) => LinkOwner): Promise<ListeningSocket> {
    return this.nodeProcess.trackListen(this.#listen(options, accept));
  }

  connect(options: ConnectOptions, owner: LinkOwner): Link {
    const peerId = this.reachability.findNodeByPort(options.port);
    const isCutOff = (): boolean => peerId !== undefined && this.reachability.isCutOffFrom(peerId);
    const link = this.#createLink(() => this.nodeProcess.isPaused || isCutOff());
    // Code of a killed node can still be running, and must not reach the other nodes.
    if (this.nodeProcess.isKilled) link.kill();
    link.connect(options, owner, (baseOwner) => this.base.connect(options, baseOwner));
    return link;
  }

  /** Downloads are not tracked, so a pause or a kill does not affect them. */
  download(url: string, options: DownloadOptions): Promise<Buffer> {
    return this.base.download(url, options);
  }

  async #listen(
    options: ListenOptions,
    accept: (link: Link) => LinkOwner,
  ): Promise<ListeningSocket> {
    const { nodeProcess } = this;
    const socket = await this.base.listen(options, (baseLink) => {
      // Only the connecting side knows both nodes, so that side enforces network partitions.
      const link = this.#createLink(() => nodeProcess.isPaused);
      link.accept(baseLink, accept);
      return link;
    });
    // A kill during the wait above could not close this socket yet.
    if (nodeProcess.isKilled) await socket.close();
    else this.#listeningSockets.add(socket);

    const close = async (): Promise<void> => {
      this.#listeningSockets.delete(socket);
      await socket.close();
    };
    return { host: socket.host, port: socket.port, close };
  }

  #createLink(isBlocked: () => boolean): ProcessLink {
    const link = new ProcessLink(this.nodeProcess, isBlocked, () => void this.#links.delete(link));
    this.#links.add(link);
    return link;
  }

  #notifyLinks(): void {
    for (const link of [...this.#links]) link.onBlockChange();
  }

  #closeAll(): void {
    for (const link of [...this.#links]) link.kill();
    // A killed process cannot handle an error. If a port stays open, the next start reports it.
    for (const socket of this.#listeningSockets) socket.close().catch(() => undefined);
  }
}
