from contextlib import closing

import pytest
from confluent_kafka import Consumer, Producer
from ottla import Broker


@pytest.fixture(scope="session")
def bootstrap_servers():
    with Broker.start() as kafka:
        yield kafka.get_bootstrap_server()


def test_a_consumer_gets_an_order(bootstrap_servers):
    config = {"bootstrap.servers": bootstrap_servers}
    producer = Producer(config)
    producer.produce("orders", b"tea")
    producer.flush()

    group = {"group.id": "billing", "auto.offset.reset": "earliest"}
    with closing(Consumer({**config, **group})) as consumer:
        consumer.subscribe(["orders"])
        assert consumer.poll(60).value() == b"tea"
