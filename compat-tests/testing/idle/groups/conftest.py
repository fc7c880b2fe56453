"""The broker, the clients and the assertion of test_groups.py."""

import os
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from confluent_kafka import Consumer, Producer

from ottla import Broker, WaitTimeoutError

BROKER_GROUPS = os.environ["BROKER_GROUPS"].split() or None


class Clients:
    """The clients of one test. Each service runs in its own thread."""

    def __init__(self, kafka):
        self.settings = {"bootstrap.servers": kafka.bootstrap_servers, "log_level": 0}
        self.stopping = threading.Event()
        self._kafka = kafka
        self._producer = Producer(self.settings)
        self._pool = ThreadPoolExecutor()
        self._tasks = []
        self._consumers = []

    def subscribe(self, group, topic, auto_commit=False, start="earliest"):
        consumer = Consumer({
            **self.settings,
            "group.id": group,
            "client.id": group,
            "enable.auto.commit": auto_commit,
            "auto.offset.reset": start,
        })
        consumer.subscribe([topic])
        self._consumers.append(consumer)
        return consumer

    def send(self, topic):
        self._producer.produce(topic, "tea")
        self._producer.flush()

    def forward_to(self, topic):
        """Returns a handler that writes to the topic and then commits."""

        def handle(consumer, message):
            self.send(topic)
            consumer.commit(message, asynchronous=False)

        return handle

    def run_in_thread(self, task):
        self._tasks.append(self._pool.submit(task))

    def start_service(self, group, topic, handle, **options):
        consumer = self.subscribe(group, topic, **options)

        def poll():
            while not self.stopping.is_set():
                message = consumer.poll(0.1)
                if message is not None and not message.error():
                    handle(consumer, message)

        self.run_in_thread(poll)
        self._kafka.wait_for_group(group)

    def start_billing(self, **options):
        self.start_service("billing", "orders", self.forward_to("invoices"), **options)

    def stop(self):
        self.stopping.set()
        for task in self._tasks:
            task.result()
        while self._consumers:
            self._consumers.pop().close()


@pytest.fixture
def kafka():
    broker = Broker.connect()
    broker.reset()
    return broker


@pytest.fixture
def clients(kafka):
    started = Clients(kafka)
    yield started
    started.stop()


@pytest.fixture
def expect(kafka, request):
    """Asserts a count with `groups`, and that the advice of a wait without any option works.

    `is_stuck=False` says that such a wait can also pass, because a timer ends the other work.
    """

    def check(topic, count, groups, is_stuck=True):
        start = time.monotonic()
        kafka.expect_messages(topic, count, groups=None if groups == BROKER_GROUPS else groups)
        print(f"\n{request.node.name}: {time.monotonic() - start:.1f} s")
        if BROKER_GROUPS is not None:
            return
        try:
            kafka.expect_messages(topic, count, during=0, timeout=0)
        except WaitTimeoutError as error:
            assert "add its group to the option ignore_groups." in str(error)
            assert "pass groups=[]." in str(error)
            if groups:
                blocking = re.findall(r"group (\S+) has", str(error).splitlines()[0])
                kafka.expect_messages(topic, count, during=0, ignore_groups=blocking)
        else:
            assert not is_stuck, "The test passes without the option."

    return check
