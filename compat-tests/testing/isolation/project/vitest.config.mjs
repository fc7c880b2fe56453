import { ottla } from 'ottla/vitest/config';
import options from './options.cjs';

const reporters = [['json', { stdout: true }]];
// With a cache, the order of the files would depend on the previous run.
const test = { globals: true, fileParallelism: false, cache: false, reporters };
export default { plugins: [ottla(options)], test };
