/** Tests run in an empty directory, so they need this to find the files of the project. */
import { join } from 'node:path';

export const ROOT = join(__dirname, '../..');
