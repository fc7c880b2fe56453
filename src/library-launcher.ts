/**
 * The file that users load. It runs the bundle of `index.ts`, with compiled code if there is any.
 * It never writes a cache: `ottla cache-code` does that. See docs/decisions/startup-time.md.
 */
import { loadWithCache } from './platform/cached-code';

const options = { folder: __dirname, name: 'library', saves: false, require };
const library = loadWithCache('./library.js', options) ?? require('./library.js');

export const { connectBroker, startBroker, startCluster } = library as typeof import('./index');
