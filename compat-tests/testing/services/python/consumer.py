"""A consumer that can be slow, hang or commit manually. See diagnoses/fixture.ts."""
import threading
import time

from clients import consume
from confluent_kafka import TopicPartition


def run(service):
    options = service.options

    def handle(consumer, message):
        service.emit("received")
        time.sleep(options.get("handlerMs", 0) / 1000)
        if message.value() == b"poison" and options.get("onPoison") == "hang":
            threading.Event().wait()
        if "commitEvery" in options and (message.offset() + 1) % options["commitEvery"] == 0:
            consumer.commit(message)
        if options.get("commitsOneLess"):
            consumer.commit(offsets=[TopicPartition(message.topic(), 0, message.offset())])

    consume(service, handle, lambda error: service.emit("failed", error))
