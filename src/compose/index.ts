/** What `ottla start` and `ottla exec` load for a compose file. */
export { readyLines, startClusters } from './clusters';
export { readCompose } from './read';
export { sharedSetup, singleNodeSetup } from './setup';
