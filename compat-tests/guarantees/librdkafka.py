"""The billing services with confluent-kafka. services.ts describes them, and host.ts the commands.

Each variant is a method that handles one order. An exception ends the service.
"""
import collections
import os
import sys
import threading

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

MANUAL = {"enable.auto.commit": False}
SETTINGS = {
    "does-not-flush": {},
    "flushes-with-automatic-commits": {},
    "stores-in-callback": {"enable.auto.offset.store": False},
}
TRANSACTIONAL = {
    "transaction",
    "offsets-before-transaction",
    "offsets-after-transaction",
    "aborts-and-goes-on",
}


def at(order, step=0):
    return TopicPartition(order.topic(), order.partition(), order.offset() + step)


class Billing:
    def __init__(self, log, _client, variant, servers, protocol, intervals):
        self.log = log
        self.variant = variant
        self.stopping = threading.Event()
        self.unconfirmed = collections.deque()
        common = {"bootstrap.servers": servers, "log_level": 0}
        settings = {"group.id": "billing", "group.protocol": protocol}
        if intervals == "short":
            settings["auto.commit.interval.ms"] = 200
            if protocol == "classic":
                settings["heartbeat.interval.ms"] = 200
        self.consumer = Consumer({**common, **settings, **SETTINGS.get(variant, MANUAL)})
        transactional = {"transactional.id": "billing"} if variant in TRANSACTIONAL else {}
        self.producer = Producer({**common, **transactional})
        self.thread = threading.Thread(target=self.run)

    def run(self):
        handle = getattr(self, self.variant.replace("-", "_"))
        try:
            if self.variant in TRANSACTIONAL:
                self.producer.init_transactions()
            self.consumer.subscribe(["orders"])
            while not self.stopping.is_set():
                order = self.consumer.poll(0.2)
                self.producer.poll(0)
                if order is not None and order.error():
                    self.log(order.error())
                elif order is not None:
                    handle(order)
        except KafkaException as error:
            self.log(f"crashed: {error}")
        self.consumer.close()
        self.producer.purge()
        # This closes it without a flush, as a crash would.
        del self.producer

    def send(self, order, topic="invoices", **options):
        self.producer.produce(topic, order.value(), order.key(), **options)

    def deliver(self, order, topic="invoices"):
        """Waits for the broker's answer, and raises its error."""
        reports = []
        self.send(order, topic, on_delivery=lambda error, _: reports.append(error))
        self.producer.flush()
        if reports[0] is not None:
            raise KafkaException(reports[0])

    def commit(self, order):
        try:
            self.consumer.commit(order, asynchronous=False)
        except KafkaException as error:
            # The partition has a new owner, which gets the order again.
            self.log(f"could not commit: {error}")

    def transact(self, order, has_offsets):
        """Returns whether the transaction was committed."""
        self.producer.begin_transaction()
        try:
            self.send(order)
            if has_offsets:
                group = self.consumer.consumer_group_metadata()
                self.producer.send_offsets_to_transaction([at(order, 1)], group)
            self.producer.commit_transaction()
            return True
        except KafkaException as error:
            self.log(f"aborts: {error}")
            self.producer.abort_transaction()
            return False

    def rewind(self, order):
        self.stopping.wait(0.2)
        try:
            self.consumer.seek(at(order))
        except KafkaException as error:
            # The partition is gone, and its next owner starts at the commit.
            self.log(f"could not seek: {error}")

    # The correct services.

    def awaits(self, order):
        try:
            self.deliver(order)
        except KafkaException as error:
            self.log(error)
            self.rewind(order)
        else:
            self.commit(order)

    def crashes(self, order):
        self.deliver(order)
        self.commit(order)

    def dead_letters(self, order):
        try:
            self.deliver(order)
        except KafkaException:
            self.deliver(order, "dead-letters")
        self.commit(order)

    def stores_in_callback(self, order):
        """Reports can overtake each other, so an offset waits for all earlier orders."""
        entry = {"order": order, "is_written": False}

        def on_delivery(error, _):
            if error is not None:
                raise KafkaException(error)
            entry["is_written"] = True
            while self.unconfirmed and self.unconfirmed[0]["is_written"]:
                self.consumer.store_offsets(self.unconfirmed.popleft()["order"])

        self.unconfirmed.append(entry)
        self.send(order, on_delivery=on_delivery)

    def transaction(self, order):
        if not self.transact(order, has_offsets=True):
            self.rewind(order)

    # The broken services.

    def does_not_flush(self, order):
        self.send(order)

    def flushes_with_automatic_commits(self, order):
        """librdkafka stores the offset in poll(), and commits it from a thread of its own."""
        self.deliver(order)

    def does_not_await(self, order):
        self.send(order)
        self.commit(order)

    def swallows_errors(self, order):
        self.send(order)
        self.producer.flush()
        self.commit(order)

    def commits_first(self, order):
        self.commit(order)
        self.deliver(order)

    def offsets_before_transaction(self, order):
        self.commit(order)
        self.transact(order, has_offsets=False)

    def offsets_after_transaction(self, order):
        if self.transact(order, has_offsets=False):
            self.commit(order)
        else:
            self.rewind(order)

    def aborts_and_goes_on(self, order):
        self.transact(order, has_offsets=True)


services = {}


def carry_out(name, verb, *arguments):
    def log(text):
        os.write(1, f"{name} {text}\n".encode())

    if verb == "start":
        services[name] = Billing(log, *arguments)
        services[name].thread.start()
    else:
        services[name].stopping.set()
        services.pop(name).thread.join()
    log("done")


for line in sys.stdin:
    threading.Thread(target=carry_out, args=line.split()).start()
