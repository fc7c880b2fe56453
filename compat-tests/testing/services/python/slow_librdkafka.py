"""The slow service with a plain consumer that commits each order. See idle/frameworks.ts."""
import json
import time

from clients import consume, create_producer


def run(service):
    producer = create_producer(service.options["servers"])

    def bill(consumer, message):
        for delay_ms in json.loads(message.value())["delaysMs"]:
            time.sleep(delay_ms / 1000)
            producer.produce("invoices", message.value())
            producer.flush()
        consumer.commit(message)

    consume(service, bill)
