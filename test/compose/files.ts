/** Writes compose files into a temporary folder, and reads them as the command does. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import type { StartOptions } from '../../src/cli/commands/start-options';
import { readCompose, singleNodeSetup } from '../../src/compose';
import { createLogger } from '../../src/platform/logger';
import { Workplace } from '../cli/command';

const log = createLogger(() => undefined);

export class ComposeFiles extends Workplace {
  /** Returns the path. An object becomes JSON, which is valid YAML. */
  file(content: string | object, name = 'compose.yaml'): string {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    this.write(name, typeof content === 'string' ? content : JSON.stringify(content));
    return this.path(name);
  }

  read(content: string | object, options: StartOptions = {}, shell = {}) {
    return readCompose({ file: this.file(content), ...options }, shell, log);
  }

  async singleNode(content: string | object, options: StartOptions = {}, shell = {}) {
    const compose = await this.read(content, options, shell);
    return singleNodeSetup(compose, { 'log-level': 'silent', ...options }, log);
  }
}

/** A file with the service `kafka`, which has these fields, and with other services. */
export const withKafka = (fields: object, others: object = {}, top: object = {}) => ({
  services: { kafka: { image: 'apache/kafka', ...fields }, ...others },
  ...top,
});
