/** The shared components. `web/README.md` says when to use which. */
export * from './chart';
export * from './command';
export * from './controls';
export * from './copy';
export { getDetailWidthPx } from './divider';
export * from './feedback';
export * from './form';
export * from './layout';
export * from './names';
export * from './registry';
export * from './sentence';
export type { Column } from './table/columns';
export { getSortOrder, sortRows } from './table/sorting';
export * from './table/table';
export * from './values';
