/** Runs the commands and the serializers of docs/guides/schema-registry.md. */
import { deepStrictEqual, match } from 'node:assert';
import { startBroker } from '../../../src';
import { includeCodeBlocks } from '../../support/code-blocks';
import { COMMAND, temporaryDir } from '../../support/ottla';
import { runOrThrow } from '../../support/process';
import { runNodeScript, runPythonScript } from './serializers/install';

const SHELL_SCRIPT = `
ottla() { "${process.execPath}" "${COMMAND}" "$@"; }
# include docs/guides/schema-registry.md: ottla schemas register
# include docs/guides/schema-registry.md: ottla schemas check
# include docs/guides/schema-registry.md: curl -X PUT`;

const NODE_SCRIPT = `
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
// include docs/guides/schema-registry.md: new SchemaRegistry(
registry.getLatestSchemaId('orders-value')
  .then((schemaId) => registry.encode(schemaId, { id: 8 }))
  .then((value) => process.stdout.write(value.toString('hex')));`;

const PYTHON_SCRIPT = `
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import SerializationContext
from ottla import Broker

kafka = Broker.connect()
schema = '{"type": "record", "name": "Order", "fields": [{"name": "id", "type": "long"}]}'
# include docs/guides/schema-registry.md: SchemaRegistryClient(
kafka.produce("orders", value=serializer({"id": 9}, SerializationContext("orders", "value")))`;

export async function followGuide(): Promise<void> {
  const broker = await startBroker({ registry: true, control: true });
  const dir = temporaryDir();
  try {
    const { env, registryUrl } = broker;
    const script = includeCodeBlocks(SHELL_SCRIPT).replace(/http:\S+:8081/, `${registryUrl}`);
    const commands = await runOrThrow('sh', ['-ec', script], { cwd: dir.path, env });
    match(commands.stdout, /^\{"id":7\}$.*\{"compatibility":"FULL"\}/ms);

    const encoded = await runNodeScript(includeCodeBlocks(NODE_SCRIPT), env);
    await broker.produce('orders', [{ value: Buffer.from(encoded.stdout, 'hex') }]);
    await runPythonScript(includeCodeBlocks(PYTHON_SCRIPT), env);

    const orders = await broker.messages('orders', { as: 'json' });
    const values = orders.map(({ value }) => value);
    deepStrictEqual(values, [{ id: 7 }, { id: 8 }, { id: 9 }]);
  } finally {
    await broker.stop();
    dir.end();
  }
}
