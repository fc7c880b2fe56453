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

export class ProcessNetwork implements Network {
  readonly #links = new Set<ProcessLink>();
  readonly #listening = new Set<ListeningSocket>();

  constructor(
    private readonly base: Network,
    private readonly nodeProcess: VirtualProcess,
    private readonly reach: Reachability,
  ) {
    const update = (): void => {
      for (const link of [...this.#links]) link.update();
    };
    const stopListening = reach.onChange(update);
    nodeProcess.addListener({
      pauseChanged: update,
      killed: () => {
        stopListening();
        this.#break();
      },
    });
  }

  get isAccepting(): boolean | undefined {
    return this.base.isAccepting;
  }

  listen(options: ListenOptions, accept: (link: Link) => LinkOwner): Promise<ListeningSocket> {
    return this.nodeProcess.trackCleanup(this.#listen(options, accept));
  }

  connect(options: ConnectOptions, owner: LinkOwner): Link {
    const { nodeProcess, reach } = this;
    const node = reach.nodeAt(options.port);
    const isBlocked = (): boolean =>
      nodeProcess.isPaused || (node !== undefined && reach.isCutOffFrom(node));
    const link = this.#add(isBlocked);
    link.connecting(options, owner, (inner) => this.base.connect(options, inner));
    return link;
  }

  download(url: string, options: DownloadOptions): Promise<Buffer> {
    return this.base.download(url, options);
  }

  async #listen(
    options: ListenOptions,
    accept: (link: Link) => LinkOwner,
  ): Promise<ListeningSocket> {
    const { nodeProcess } = this;
    const listening = await this.base.listen(options, (base) => {
      const link = this.#add(() => nodeProcess.isPaused);
      link.accepted(base, accept);
      return link;
    });
    if (nodeProcess.isKilled) await listening.close();
    this.#listening.add(listening);
    const { host, port } = listening;
    const close = async (): Promise<void> => {
      this.#listening.delete(listening);
      await listening.close();
    };
    return { host, port, close };
  }

  #add(isBlocked: () => boolean): ProcessLink {
    const link = new ProcessLink(this.nodeProcess, isBlocked, () => void this.#links.delete(link));
    this.#links.add(link);
    return link;
  }

  #break(): void {
    for (const link of [...this.#links]) link.break();
    for (const listening of this.#listening) listening.close().catch(() => undefined);
  }
}
