"""The service of suite.ts with confluent-kafka and its default settings."""
import json
import sys

from confluent_kafka import Consumer, KafkaException, Producer

common = {"bootstrap.servers": sys.argv[1]}
consumer = Consumer({**common, "group.id": "billing"})
producer = Producer(common)
consumer.subscribe(["orders"])

while True:
    message = consumer.poll(0.05)
    if message is None:
        continue
    if message.error():
        raise KafkaException(message.error())
    for output in json.loads(message.value()):
        producer.produce(output["topic"], output["value"], message.key())
        producer.flush()
