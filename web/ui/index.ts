/** The shared components. `web/README.md` says when to use which. */
export * from './chart';
export * from './controls';
export * from './feedback';
export * from './form';
export * from './layout';
export * from './registry';
export * from './sentence';
export * from './table';
export * from './values';
