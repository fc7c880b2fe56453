/** Writes compose files into a temporary directory, and reads them as the command does. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { toSettings } from '../../../src/broker/plan/node-plan';
import { type StartFlags, toNodeOptions } from '../../../src/cli/commands/start-options';
import { planComposeNodes, readComposeFile } from '../../../src/cli/start/compose';
import { nodePlatform } from '../../../src/platform/node';
import type { Platform } from '../../../src/platform/platform';
import { releasePorts } from '../../../src/testing/embed/free-ports';
import type { NodeSetup } from '../../../src/testing/embed/node-setup';
import { Sandbox } from '../command';

const platform = nodePlatform({ level: 'silent', keepsProcessAlive: false });
/** The plan of a single node depends on the busy ports, which differ from machine to machine. */
const platformWithFreePorts: Platform = {
  ...platform,
  network: {
    ...platform.network,
    listen: async ({ host, port }) => ({ host, port, close: async () => undefined }),
  },
};

export class ComposeFiles extends Sandbox {
  override async end(): Promise<void> {
    await releasePorts(platform);
    await super.end();
  }

  /** Returns the path. An object becomes JSON, which is valid YAML. */
  file(content: string | object, name = 'compose.yaml'): string {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    this.write(name, typeof content === 'string' ? content : JSON.stringify(content));
    return this.path(name);
  }

  read(content: string | object, options: StartFlags = {}, shell = {}) {
    return readComposeFile(options.file ?? this.file(content), toNodeOptions(options), {
      ...platform,
      variables: shell,
    });
  }

  /** The nodes of each cluster. */
  async setups(content: string | object, options: StartFlags = {}, shell = {}) {
    const compose = await this.read(content, options, shell);
    return planComposeNodes(
      compose,
      toNodeOptions({ 'log-level': 'silent', ...options }),
      compose.isSingleNode ? platformWithFreePorts : platform,
    );
  }

  async singleNode(content: string | object, options: StartFlags = {}, shell = {}) {
    const [setup] = (await this.setups(content, options, shell)).flat();
    const { plan, mainListener } = setup as NodeSetup;
    return { properties: toSettings(plan), topics: plan.topics, mainListener };
  }
}

/** A file with the service `kafka`, which has these fields, and with other services. */
export const withKafka = (fields: object, others: object = {}, top: object = {}) => ({
  services: { kafka: { image: 'apache/kafka', ...fields }, ...others },
  ...top,
});
