/** Runs one simulation. Unhandled rejections make it fail, too. */
import { World, type WorldOptions, type WorldReport } from './world/world';

export async function runSeed(options: WorldOptions): Promise<WorldReport> {
  const world = new World(options);
  const unhandled = (error: unknown): void => world.fail(error, 'unhandled rejection');
  const uncaught = (error: unknown): void => world.fail(error, 'uncaught exception');
  process.on('unhandledRejection', unhandled);
  process.on('uncaughtException', uncaught);
  try {
    return await world.run();
  } finally {
    process.off('unhandledRejection', unhandled);
    process.off('uncaughtException', uncaught);
  }
}
