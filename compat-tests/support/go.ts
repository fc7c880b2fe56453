/** Builds the Go programs of the suites and benchmarks. */
import { dirname } from 'node:path';
import { installOnce } from './cache';
import { isInstalled, runOrThrow } from './process';

interface GoProgram {
  /** The directory with `go.mod`. */
  readonly sourceDir: string;
  /** The executable. It needs its own cache directory, whose name changes with the sources. */
  readonly file: string;
  /** Whether to build it as its users would, because a benchmark measures it. */
  readonly isOptimized?: boolean;
}

const TIMEOUT_MS = 600_000;
/** Without optimizations and debug information, the compiler needs less time. */
const QUICK_FLAGS = ['-gcflags=all=-N -l -dwarf=false', '-ldflags=-s -w'];

/** Like `installOnce`, for a Go program. */
export function buildGoProgram(
  what: string,
  { sourceDir, file, isOptimized = false }: GoProgram,
): Promise<string | undefined> {
  return installOnce(what, dirname(file), async () => {
    if (!(await isInstalled('go'))) throw new Error('Go is missing');
    const flags = isOptimized ? [] : QUICK_FLAGS;
    const env = isOptimized ? {} : { CGO_ENABLED: '0' };
    const args = ['build', ...flags, '-buildvcs=false', '-o', file];
    await runOrThrow('go', args, { cwd: sourceDir, env, timeoutMs: TIMEOUT_MS });
  });
}
