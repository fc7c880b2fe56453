"""Appends each value to a file, and then stores its offset. See reset/recorder.ts."""
from clients import consume


def run(service):
    with open(service.options["path"], "ab", buffering=0) as file:

        def handle(consumer, message):
            file.write(message.value() + b"\n")
            consumer.store_offsets(message)

        consume(service, handle)
