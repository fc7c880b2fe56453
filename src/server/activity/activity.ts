/** What clients do on this node. The server reports to it; metrics and the console read it. */

import type { MetadataImage } from '../../metadata/image/image';
import { truncate } from '../../protocol/truncate';
import type { Session } from '../session';
import { Counters } from './counters';

/** Clients choose the name of their software, and each name becomes a series of a metric. */
const MAX_SOFTWARE_KINDS = 100;
const MAX_SOFTWARE_BYTES = 64;

export interface ConnectionCounts {
  /** Listeners without connections are missing. */
  readonly byListener: ReadonlyMap<string, number>;
  /** At most 100 kinds. The rest have the name and version `other`. */
  readonly bySoftware: readonly { name: string; version: string; count: number }[];
}

export class Activity {
  readonly counters: Counters;
  readonly #sessions = new Set<Session>();

  constructor(image: () => MetadataImage) {
    this.counters = new Counters(image);
  }

  /** The open connections. */
  get sessions(): ReadonlySet<Session> {
    return this.#sessions;
  }

  /** Counts the open connections now. */
  connectionCounts(): ConnectionCounts {
    const byListener = new Map<string, number>();
    const bySoftware = new Map<string, ConnectionCounts['bySoftware'][number]>();
    for (const { listener, clientSoftwareName, clientSoftwareVersion } of this.#sessions) {
      byListener.set(listener, (byListener.get(listener) ?? 0) + 1);
      let name = truncate(clientSoftwareName, MAX_SOFTWARE_BYTES);
      let version = truncate(clientSoftwareVersion, MAX_SOFTWARE_BYTES);
      if (bySoftware.size >= MAX_SOFTWARE_KINDS && !bySoftware.has(`${name} ${version}`)) {
        name = version = 'other';
      }
      const software = bySoftware.get(`${name} ${version}`) ?? { name, version, count: 0 };
      software.count += 1;
      bySoftware.set(`${name} ${version}`, software);
    }
    return { byListener, bySoftware: [...bySoftware.values()] };
  }

  onOpened(session: Session): void {
    this.#sessions.add(session);
  }

  onClosed(session: Session): void {
    this.#sessions.delete(session);
  }

  reset(): void {
    this.counters.reset();
  }
}
