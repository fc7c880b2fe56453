/** Runs Counter.java, an application of Kafka Streams. */
import { join } from 'node:path';
import {
  compileWithKafka,
  type JavaClass,
  missingExtraJars,
  missingKafka,
} from '../../support/apache-kafka';

export const missingStreams = async (): Promise<string | undefined> =>
  (await missingKafka()) ?? missingExtraJars();

export const compileCounter = (dir: string): Promise<JavaClass> =>
  compileWithKafka(join(__dirname, 'Counter.java'), dir);
