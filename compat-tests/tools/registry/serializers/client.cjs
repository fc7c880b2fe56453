/**
 * Carries out a job of ../serializers.ts with kafkajs, and with the serializers of the package
 * that the second argument names.
 */
const { readFileSync } = require('node:fs');
const { Kafka, Partitioners, logLevel } = require('kafkajs');

const job = JSON.parse(process.argv[2]);
const { username, password, registryUrl } = job;

/** Each record gets a client with an empty cache, so that it really asks the registry. */
function ofConfluent() {
  const library = require('@confluentinc/schemaregistry');
  const { createFileRegistry, fromBinary, fromJson, toJson } = require('@bufbuild/protobuf');
  const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt');
  const types = createFileRegistry(
    fromBinary(FileDescriptorSetSchema, readFileSync(job.descriptorFile)),
  );
  const messageOf = (mode) =>
    types.getMessage(mode === 'nested' ? 'shop.Refund.Line' : 'shop.Order');
  const newClient = () =>
    new library.SchemaRegistryClient({
      baseURLs: [registryUrl],
      basicAuthCredentials: { credentialsSource: 'USER_INFO', userInfo: `${username}:${password}` },
    });
  const { VALUE } = library.SerdeType;
  const NAMES = { AVRO: 'Avro', JSON: 'Json', PROTOBUF: 'Protobuf' };
  return {
    async serialize({ topic, format, mode, value }, headers) {
      const client = newClient();
      const config = {
        autoRegisterSchemas: mode !== 'lookup' && mode !== 'latest',
        normalizeSchemas: job.normalizes && format === 'PROTOBUF',
        useLatestVersion: mode === 'latest',
        ...(mode === 'header' && { schemaIdSerializer: library.HeaderSchemaIdSerializer }),
      };
      const Serializer = library[`${NAMES[format]}Serializer`];
      if (format === 'PROTOBUF') {
        const serializer = new Serializer(client, VALUE, config);
        serializer.registry.add(messageOf(mode));
        return serializer.serialize(topic, fromJson(messageOf(mode), value), headers);
      }
      // These serializers would guess a schema from the value, so its references need the client.
      const { reference: name, customer, order } = job.schemas[format];
      const referenced = { schemaType: format, schema: customer };
      const { version } = await client.registerFullResponse(name, referenced);
      const references = [{ name, subject: name, version }];
      const schema = { schemaType: format, schema: order, references };
      const find = mode === 'lookup' ? 'getId' : 'register';
      if (mode !== 'latest') config.useSchemaId = await client[find](`${topic}-value`, schema);
      const settings = { ...config, autoRegisterSchemas: false, validate: true };
      return new Serializer(client, VALUE, settings).serialize(topic, value, headers);
    },
    async deserialize({ topic, format, mode }, { value, headers }) {
      const Deserializer = library[`${NAMES[format]}Deserializer`];
      const deserializer = new Deserializer(newClient(), VALUE, { validate: true });
      const result = await deserializer.deserialize(topic, value, headers);
      if (format !== 'PROTOBUF') return result;
      const { $typeName, customer, ...fields } = result;
      if ($typeName !== messageOf(mode).typeName) throw new Error(`It has read a ${$typeName}.`);
      return { ...fields, customer: toJson(types.getMessage('shop.Customer'), customer) };
    },
  };
}

function ofKafkajs() {
  const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
  const newRegistry = () => new SchemaRegistry({ host: registryUrl, auth: { username, password } });
  return {
    async serialize({ topic, format: type, mode, value }) {
      const registry = newRegistry();
      const subject = `${topic}-value`;
      if (mode === 'latest')
        return registry.encode(await registry.getLatestSchemaId(subject), value);
      const { reference: name, customer, order } = job.schemas[type];
      const { version } = await registry.register({ type, schema: customer }, { subject: name });
      const references = [{ name, subject: name, version }];
      const { id } = await registry.register({ type, schema: order, references }, { subject });
      return registry.encode(id, value);
    },
    async deserialize(_step, { value }) {
      const { counts, ...fields } = await newRegistry().decode(value);
      // As in Confluent's registry, a map of a descriptor is a list unless it was normalized.
      const isList = Array.isArray(counts) && !job.normalizes;
      const pairs = isList ? counts.map(({ key, value }) => [key, value]) : Object.entries(counts);
      return { ...fields, counts: Object.fromEntries(pairs) };
    },
  };
}

async function write(kafka, { serialize }) {
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  for (const step of job.writes) {
    const headers = {};
    const value = await serialize(step, headers);
    await producer.send({ topic: step.topic, messages: [{ key: step.key, value, headers }] });
  }
  await producer.disconnect();
  return {};
}

async function read(kafka, { deserialize }) {
  const consumer = kafka.consumer({ groupId: process.argv[3] });
  await consumer.subscribe({ topics: job.reads.map(({ topic }) => topic), fromBeginning: true });
  const messages = new Map();
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ message }) => {
      messages.set(String(message.key), message);
      if (job.reads.every(({ key }) => messages.has(key))) resolve();
    };
    consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error));
    consumer.run({ eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  const values = {};
  for (const step of job.reads) values[step.key] = await deserialize(step, messages.get(step.key));
  return values;
}

const sasl = { mechanism: 'plain', username, password };
const kafka = new Kafka({ brokers: [job.broker], sasl, logLevel: logLevel.NOTHING });
const serializers = process.argv[3] === 'confluent' ? ofConfluent() : ofKafkajs();
void (job.reads.length > 0 ? read : write)(kafka, serializers).then((values) =>
  console.log(JSON.stringify(values)),
);
