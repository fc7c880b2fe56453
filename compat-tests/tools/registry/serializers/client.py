"""Carries out a job of ../serializers.ts with confluent-kafka's serializers."""

import json
import sys

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
    header_schema_id_serializer,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import json_format
from shop import order_pb2

MODES = {
    "register": {},
    "lookup": {"auto.register.schemas": False},
    "latest": {"auto.register.schemas": False, "use.latest.version": True},
    "header": {"schema.id.serializer": header_schema_id_serializer},
    "nested": {},
}

job = json.loads(sys.argv[1])
kafka = {
    "bootstrap.servers": job["broker"],
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.username": job["username"],
    "sasl.password": job["password"],
}


def new_registry():
    """Each record gets a client with an empty cache, so that it really asks the registry."""
    login = f"{job['username']}:{job['password']}"
    return SchemaRegistryClient({"url": job["registryUrl"], "basic.auth.user.info": login})


def message_of(step):
    return order_pb2.Refund.Line if step["mode"] == "nested" else order_pb2.Order


def serialize(step, context):
    registry, kind = new_registry(), step["format"]
    conf = {**MODES[step["mode"]], "normalize.schemas": job["normalizes"] and kind == "PROTOBUF"}
    if kind == "PROTOBUF":
        message = json_format.ParseDict(step["value"], message_of(step)())
        return ProtobufSerializer(message_of(step), registry, conf)(message, context)
    files = job["schemas"][kind]
    name = files["reference"]
    customer = registry.register_schema_full_response(name, Schema(files["customer"], kind))
    schema = Schema(files["order"], kind, [SchemaReference(name, name, customer.version)])
    if kind == "AVRO":
        return AvroSerializer(registry, schema, conf=conf)(step["value"], context)
    return JSONSerializer(schema, registry, conf=conf)(step["value"], context)


def deserialize(step, value, context):
    registry = new_registry()
    if step["format"] == "AVRO":
        return AvroDeserializer(registry)(value, context)
    if step["format"] == "JSON":
        return JSONDeserializer(None, schema_registry_client=registry)(value, context)
    deserializer = ProtobufDeserializer(message_of(step), schema_registry_client=registry)
    return json_format.MessageToDict(deserializer(value, context))


producer = Producer(kafka)
for step in job["writes"]:
    context = SerializationContext(step["topic"], MessageField.VALUE, [])
    value = serialize(step, context)
    producer.produce(step["topic"], value, step["key"], headers=context.headers)
assert producer.flush(60) == 0

wanted = {step["key"]: step for step in job["reads"]}
values = {}
consumer = Consumer({**kafka, "group.id": "python", "fetch.wait.max.ms": 10})
consumer.assign([TopicPartition(name, 0, 0) for name in {step["topic"] for step in job["reads"]}])
while len(values) < len(wanted):
    record = consumer.poll(60)
    key = record.key().decode()
    if key in wanted:
        context = SerializationContext(record.topic(), MessageField.VALUE, record.headers())
        values[key] = deserialize(wanted[key], record.value(), context)
consumer.close()
print(json.dumps(values))
