/** The views, in the order of the navigation. The code of each loads when it is first shown. */
import type { ComponentType } from 'preact';
import type { Info } from '../lib/info';

export interface View {
  /** The first part of the route. */
  readonly name: string;
  readonly title: string;
  readonly isOffered?: (info: Info) => boolean;
}

export const VIEWS: readonly View[] = [
  { name: 'messages', title: 'Messages' },
  { name: 'topics', title: 'Topics' },
  { name: 'groups', title: 'Groups' },
  { name: 'clients', title: 'Clients', isOffered: (info) => info.isInside },
  { name: 'cluster', title: 'Cluster' },
  { name: 'controls', title: 'Controls', isOffered: (info) => info.hasControls },
];

export const loadView = async ({ name }: View): Promise<{ default: ComponentType }> =>
  import(`../views/${name}/index.tsx`);
