import { beforeAll, expect, test } from 'vitest';
import defineTests from './cases.cjs';

if (process.env.PRESET === 'without') await import('ottla/vitest/matchers');

defineTests({ test, expect, beforeAll });
