/** The views, in the order of the navigation. The code of each loads when it is first shown. */
import type { ComponentType } from 'preact';
import type { Info } from '../lib/info';

/** The exports of the file `index.tsx` in each view's directory. */
export interface ViewModule {
  readonly default: ComponentType;
}

export interface View {
  /** The name in the URL, as in `#/topics`. */
  readonly name: string;
  readonly title: string;
  readonly load: () => Promise<ViewModule>;
  /** Tells whether a server supports the view. By default, every server does. */
  readonly isAvailable?: (info: Info) => boolean;
}

const VIEWS: readonly View[] = [
  { name: 'messages', title: 'Messages', load: () => import('../views/messages') },
  { name: 'topics', title: 'Topics', load: () => import('../views/topics') },
  { name: 'schemas', title: 'Schemas', load: () => import('../views/schemas') },
  { name: 'groups', title: 'Groups', load: () => import('../views/groups') },
  {
    name: 'clients',
    title: 'Clients',
    load: () => import('../views/clients'),
    isAvailable: (info) => info.isInBroker,
  },
  { name: 'cluster', title: 'Cluster', load: () => import('../views/cluster') },
  {
    name: 'controls',
    title: 'Controls',
    load: () => import('../views/controls'),
    isAvailable: (info) => info.hasControls,
  },
];

/** Lists the views that the server supports. Until `info` has loaded, it omits optional views. */
export function listAvailableViews(info: Info | undefined): View[] {
  return VIEWS.filter(({ isAvailable }) => {
    if (isAvailable === undefined) return true;
    return info !== undefined && isAvailable(info);
  });
}
