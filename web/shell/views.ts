/** The views, in the order of the navigation. The code of each loads when it is first shown. */
import type { ComponentType } from 'preact';
import type { Info } from '../lib/info';

export interface View {
  /** The first part of the route. */
  readonly name: string;
  readonly title: string;
  readonly load: () => Promise<{ default: ComponentType }>;
  readonly isOffered?: (info: Info) => boolean;
}

export const VIEWS: readonly View[] = [
  { name: 'messages', title: 'Messages', load: () => import('../views/messages') },
  { name: 'topics', title: 'Topics', load: () => import('../views/topics') },
  { name: 'schemas', title: 'Schemas', load: () => import('../views/schemas') },
  { name: 'groups', title: 'Groups', load: () => import('../views/groups') },
  {
    name: 'clients',
    title: 'Clients',
    load: () => import('../views/clients'),
    isOffered: (info) => info.isInBroker,
  },
  { name: 'cluster', title: 'Cluster', load: () => import('../views/cluster') },
  {
    name: 'controls',
    title: 'Controls',
    load: () => import('../views/controls'),
    isOffered: (info) => info.hasControls,
  },
];
