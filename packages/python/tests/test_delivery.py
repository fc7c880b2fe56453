"""Checks a real service."""

import asyncio
from contextlib import contextmanager

import pytest

from ottla import ArgumentError


@contextmanager
def service(kafka, group="billing"):
    """Passes orders on to the topic with the name of its group at least once."""
    from concurrent.futures import ThreadPoolExecutor
    from threading import Event

    from confluent_kafka import Consumer, Producer

    config, stopping = {"bootstrap.servers": kafka.bootstrap_servers}, Event()
    own = {"group.id": group, "enable.auto.commit": False, "heartbeat.interval.ms": 100}
    producer, consumer = Producer(config), Consumer({**config, **own})

    def write(value):
        errors = []
        producer.produce(group, value, on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        return errors[0] is None

    def run():
        consumer.subscribe(["orders"])
        while not stopping.is_set():
            message = consumer.poll(0.01)
            if message is not None:
                while not write(message.value()):
                    stopping.wait(0.1)
                consumer.commit(message)
        consumer.close()

    kafka.create_topics(["orders", group], if_not_exists=True)
    with ThreadPoolExecutor() as threads:
        running = threads.submit(run)
        try:
            kafka.wait_for_group(group)
            yield
        finally:
            stopping.set()
            running.result()


CHECK = {"outputs": ["billing"], "guarantee": "at-least-once", "fail_for": 0.3}


def test_a_correct_service_passes_the_check_with_async_input(kafka):
    async def produce(number):
        await kafka.aio.produce("orders", value=number)

    with service(kafka):
        report = asyncio.run(kafka.aio.check_guarantee("billing", produce=produce, **CHECK))
    assert report.summary.startswith("billing kept its guarantee")


def test_an_error_of_the_input_reaches_the_test(kafka):
    def produce(number):
        if number == 2:
            raise KeyError
        kafka.produce("orders", value=number)

    with service(kafka):
        with pytest.raises(KeyError):
            kafka.check_guarantee("billing", produce=produce, **CHECK)
        with pytest.raises(ArgumentError, match="await kafka.aio.check_guarantee"):
            kafka.check_guarantee("billing", produce=asyncio.sleep, **CHECK)


def test_a_hold_ends_with_its_block(kafka):
    with service(kafka):
        with kafka.hold(api="Produce") as hold:
            kafka.produce("orders", value="tea")
            hold.wait_for_requests()
        kafka.wait_for_messages("billing")


@pytest.mark.parametrize("end", ["drop", "reset"])
def test_a_hold_that_has_ended_can_leave_its_block(kafka, end):
    with service(kafka):
        with kafka.hold(api="Produce") as hold:
            kafka.produce("orders", value="tea")
            hold.wait_for_requests()
            hold.drop() if end == "drop" else kafka.reset()
        kafka.produce("orders", value="cake")
        kafka.wait_for_messages("billing", where={"value": "cake"})
