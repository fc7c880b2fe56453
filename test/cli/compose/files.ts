/** Writes compose files into a temporary directory, and reads them as the command does. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { toSettings } from '../../../src/broker/plan/node-plan';
import type { StartOptions } from '../../../src/cli/commands/start-options';
import { planComposeNodes, readComposeFile } from '../../../src/cli/start/compose';
import type { NodeSetup } from '../../../src/cli/start/setup';
import { nodePlatform } from '../../../src/platform/node';
import { Sandbox } from '../command';

const platform = nodePlatform({ level: 'silent', keepsProcessAlive: false });

export class ComposeFiles extends Sandbox {
  /** Returns the path. An object becomes JSON, which is valid YAML. */
  file(content: string | object, name = 'compose.yaml'): string {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    this.write(name, typeof content === 'string' ? content : JSON.stringify(content));
    return this.path(name);
  }

  read(content: string | object, options: StartOptions = {}, shell = {}) {
    return readComposeFile({ file: this.file(content), ...options }, shell, platform.log);
  }

  /** The nodes of each cluster. */
  async setups(content: string | object, options: StartOptions = {}, shell = {}) {
    const compose = await this.read(content, options, shell);
    return planComposeNodes(compose, { 'log-level': 'silent', ...options }, platform);
  }

  async singleNode(content: string | object, options: StartOptions = {}, shell = {}) {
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
