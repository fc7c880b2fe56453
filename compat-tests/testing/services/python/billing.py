"""The billing services with confluent-kafka. See guarantees/services.ts.

Each variant is a method that handles one order. An exception stops the service.
"""
import collections

from clients import create_consumer, create_producer
from confluent_kafka import KafkaException, TopicPartition

MANUAL = {"enable.auto.commit": False}
SETTINGS = {
    "does-not-flush": {},
    "flushes-with-automatic-commits": {},
    "stores-in-callback": {"enable.auto.offset.store": False},
}


def position_of(order, step=0):
    return TopicPartition(order.topic(), order.partition(), order.offset() + step)


class Billing:
    def __init__(self, service):
        self.service = service
        self.variant = service.options["variant"]
        self.stopping = service.stop_requested
        self.unconfirmed = collections.deque()
        quiet = {"log_level": 0}
        commits = SETTINGS.get(self.variant, MANUAL)
        self.consumer = create_consumer(service.options, {**quiet, **commits})
        transactional = {"transactional.id": "billing"} if service.options["transactional"] else {}
        self.producer = create_producer(service.options["servers"], {**quiet, **transactional})

    def log(self, line):
        self.service.emit("log", line)

    def run(self):
        handle = getattr(self, self.variant.replace("-", "_"))
        try:
            if self.service.options["transactional"]:
                self.producer.init_transactions()
            self.consumer.subscribe(["orders"])
            self.service.emit("started")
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
        """Waits for the broker's response, and raises its error."""
        reports = []
        self.send(order, topic, on_delivery=lambda error, _: reports.append(error))
        self.producer.flush()
        if reports[0] is not None:
            raise KafkaException(reports[0])

    def commit(self, order):
        try:
            self.consumer.commit(order, asynchronous=False)
        except KafkaException as error:
            # The partition has a new owner, which receives the order again.
            self.log(f"could not commit: {error}")

    def transact(self, order, has_offsets):
        """Returns whether the transaction was committed."""
        self.producer.begin_transaction()
        try:
            self.send(order)
            if has_offsets:
                group = self.consumer.consumer_group_metadata()
                self.producer.send_offsets_to_transaction([position_of(order, 1)], group)
            self.producer.commit_transaction()
            return True
        except KafkaException as error:
            self.log(f"aborts: {error}")
            self.producer.abort_transaction()
            return False

    def rewind(self, order):
        self.stopping.wait(0.2)
        try:
            self.consumer.seek(position_of(order))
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
        """Delivery reports can arrive out of order, so an offset waits for all earlier orders."""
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

    def aborts_and_continues(self, order):
        self.transact(order, has_offsets=True)


def run(service):
    Billing(service).run()
