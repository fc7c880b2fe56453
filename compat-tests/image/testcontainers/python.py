"""`python python.py IMAGE` uses the Kafka module of Testcontainers for Python."""

import sys

from confluent_kafka import Consumer, Producer
from testcontainers.community.kafka import KafkaContainer

IMAGE = sys.argv[1]
JAAS = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_test="secret";'
LOGIN = {
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanism": "PLAIN",
    "sasl.username": "test",
    "sasl.password": "secret",
}


def check(name, container, security=None):
    print(name, flush=True)
    try:
        container.start(timeout=300)
        produce_and_consume({"bootstrap.servers": container.get_bootstrap_server(), **(security or {})})
    finally:
        sys.stderr.buffer.write(b"".join(container.get_logs()))
        container.stop()


def produce_and_consume(settings):
    producer = Producer(settings)
    producer.produce("orders", b"tea")
    assert producer.flush(60) == 0
    producer.close()
    consumer = Consumer({**settings, "group.id": "billing", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    message = consumer.poll(60)
    assert message is not None and message.value() == b"tea", message and message.error()
    consumer.close()


def with_sasl():
    return (
        KafkaContainer(IMAGE, listener_name="SECURE", security_protocol="SASL_PLAINTEXT")
        .with_env("KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN")
        .with_env("KAFKA_LISTENER_NAME_SECURE_PLAIN_SASL_JAAS_CONFIG", JAAS)
    )


check("ZooKeeper", KafkaContainer(IMAGE))
check("with_kraft", KafkaContainer(IMAGE).with_kraft())
check("SASL with ZooKeeper", with_sasl(), LOGIN)
check("SASL with_kraft", with_sasl().with_kraft(), LOGIN)
