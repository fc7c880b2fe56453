"""The consumer of random.ts with confluent-kafka. It appends each value to a file."""
import json
import sys

from confluent_kafka import Consumer

servers, path, settings = sys.argv[1:]
consumer = Consumer({
    "bootstrap.servers": servers,
    "group.id": "g",
    "auto.commit.interval.ms": 50,
    # By default, a commit may come before the handler has run.
    "enable.auto.offset.store": False,
    **json.loads(settings),
})
consumer.subscribe(["t"])
with open(path, "ab", buffering=0) as seen:
    while True:
        message = consumer.poll(0.05)
        if message is None:
            continue
        if message.error():
            sys.exit(str(message.error()))
        seen.write(message.value() + b"\n")
        consumer.store_offsets(message)
