"""Runs clients of confluent-kafka. scene.ts describes the commands."""
import json
import os
import sys
import threading
import time

from confluent_kafka import OFFSET_END, Consumer, Producer, TopicPartition

forever = threading.Event()


def say(line):
    os.write(1, f"{line}\n".encode())


def seek_to_end(consumer, partitions):
    consumer.assign([TopicPartition(each.topic, each.partition, OFFSET_END) for each in partitions])


def consume(settings, id, group, topics, start, partitions=None, behavior=None, **more):
    reset = {} if start == "default" else {"auto.offset.reset": "earliest"}
    consumer = Consumer({"group.id": group, **reset, **settings})
    if partitions:
        consumer.assign([TopicPartition(topics[0], number) for number in partitions])
    elif start == "end":
        consumer.subscribe(topics, on_assign=seek_to_end)
    else:
        consumer.subscribe(topics)
    if behavior == "never polls":
        forever.wait()
    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        if message.error():
            say(f"{id} failed: {message.error()}")
            continue
        say(f"{id} received")
        time.sleep(more.get("handlerMs", 0) / 1000)
        if message.value() == b"poison" and more.get("onPoison") == "hang":
            forever.wait()
        if "commitEvery" in more and (message.offset() + 1) % more["commitEvery"] == 0:
            consumer.commit(message)
        if behavior == "commits one less":
            consumer.commit(offsets=[TopicPartition(topics[0], 0, message.offset())])


def produce(settings, id, topic, size, transaction=None):
    producer = Producer(settings)
    if transaction:
        producer.init_transactions()
        producer.begin_transaction()
    report = lambda error, _: error and say(f"{id} failed: {error}")
    producer.produce(topic, "x" * size, on_delivery=report)
    producer.flush()
    if transaction == "commit":
        producer.commit_transaction()
    say(f"{id} ended")
    forever.wait()


def carry_out(verb, servers, settings, **command):
    settings = {"bootstrap.servers": servers, "log_level": 0, **settings}
    try:
        {"consume": consume, "produce": produce}[verb](settings, **command)
    except Exception as error:
        say(f"{command['id']} failed: {error!r}")


say("ready")
for line in sys.stdin:
    threading.Thread(target=carry_out, kwargs=json.loads(line), daemon=True).start()
