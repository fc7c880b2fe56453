"""What the tests and setups do to the broker, and how they check what they find."""

import time
from datetime import timedelta

from confluent_kafka import Consumer, Producer, TopicPartition

YEAR = timedelta(days=365)


def change_state(kafka):
    kafka.advance_time(YEAR)
    kafka.produce("orders", value="left over", partition=0)
    kafka.inject(api="Produce", topic="probe", error="INVALID_RECORD", optional=True)


def seed(kafka, value):
    kafka.produce("orders", value=value, partition=0)
    return kafka.snapshot()


def send(kafka, topic, value):
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce(topic, value, partition=0)
    assert producer.flush(60) == 0


def load(kafka, topic):
    """Looks up the start of the topic, as a service does, and returns its values."""
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, "group.id": "loader"})
    consumer.get_watermark_offsets(TopicPartition(topic, 0), timeout=60)
    consumer.close()
    return [message.text for message in kafka.messages(topic)]


def assert_finds(kafka, *values):
    """Expects these messages, the preferred leaders, no fault and the real time."""
    assert [message.text for message in kafka.messages("orders")] == list(values)

    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    for partition in producer.list_topics(timeout=60).topics["orders"].partitions.values():
        assert partition.leader == partition.replicas[0]

    reports = []
    producer.produce("probe", b"", on_delivery=lambda *report: reports.append(report))
    producer.flush(60)
    [(error, message)] = reports
    assert error is None
    _, append_time_ms = message.timestamp()
    assert round(timedelta(seconds=append_time_ms / 1000 - time.time()) / YEAR) == 0
