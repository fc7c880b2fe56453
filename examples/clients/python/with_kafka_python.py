import logging
from contextlib import closing

from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import CommitFailedError, RebalanceInProgressError


def run(servers, handle, stopping):
    producer = KafkaProducer(bootstrap_servers=servers, acks="all")
    consumer = KafkaConsumer(
        "orders",
        bootstrap_servers=servers,
        group_id="billing",
        auto_offset_reset="earliest",
        enable_auto_commit=False,
    )

    def send(topic, value):
        producer.send(topic, value).get()

    with closing(producer), closing(consumer):
        while not stopping.is_set():
            batches = consumer.poll(timeout_ms=100)
            if not batches:
                continue
            for batch in batches.values():
                for message in batch:
                    handle(message.value, send)
            try:
                consumer.commit()  # It covers the whole poll, so it must follow the loop.
            except (CommitFailedError, RebalanceInProgressError) as error:
                logging.warning("The messages will come again after the rebalance: %r", error)
