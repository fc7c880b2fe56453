/** Kafka's scripts, and those of its images, by name. A tool is loaded only when it runs. */
import type { Tool } from './tool';

export const KAFKA_TOOLS: Readonly<Record<string, () => Tool>> = {
  'kafka-cluster': () => (require('./cluster') as typeof import('./cluster')).CLUSTER,
};
