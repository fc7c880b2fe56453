"""Copies each record to `out`, with default settings. See reset/leaders.ts."""
from clients import consume, create_producer


def run(service):
    producer = create_producer(service.options["servers"])

    def handle(_, message):
        producer.produce("out", message.value())
        producer.flush()

    consume(service, handle)
