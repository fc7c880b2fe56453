"""`python python.py IMAGE` uses the Kafka module of Testcontainers for Python."""

import json
import sys
from urllib.request import ProxyHandler, Request, build_opener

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
TOKEN = "a-token-for-the-control-port"


def check(name, container, security=None, afterwards=None):
    print(name, flush=True)
    try:
        container.start(timeout=300)
        produce_and_consume({"bootstrap.servers": container.get_bootstrap_server(), **(security or {})})
        if afterwards:
            afterwards(container)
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


def with_control_port():
    container = KafkaContainer(IMAGE).with_exposed_ports(9099)
    return container.with_env("OTTLA_CONTROL_PORT", "9099").with_env("OTTLA_CONTROL_TOKEN", TOKEN)


def use_helpers(container):
    def call(method, **arguments):
        url = f"http://{container.get_container_host_ip()}:{container.get_exposed_port(9099)}/{method}"
        request = Request(url, json.dumps(arguments).encode(), {"Authorization": f"Bearer {TOKEN}"})
        return json.load(build_opener(ProxyHandler({})).open(request))

    assert call("info")["bootstrapServers"] == container.get_bootstrap_server()
    assert [message["value"] for message in call("messages", topic="orders")] == ["tea"]
    call("reset")
    assert call("messages", topic="orders") == []


check("control port with ZooKeeper", with_control_port(), afterwards=use_helpers)
check("control port with_kraft", with_control_port().with_kraft(), afterwards=use_helpers)
check("ZooKeeper", KafkaContainer(IMAGE))
check("with_kraft", KafkaContainer(IMAGE).with_kraft())
check("SASL with ZooKeeper", with_sasl(), LOGIN)
check("SASL with_kraft", with_sasl().with_kraft(), LOGIN)
