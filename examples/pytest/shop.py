"""The service under test. It knows nothing about ottla."""
import json
import os
from concurrent.futures import ThreadPoolExecutor
from threading import Event

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


class Shop:
    def __init__(self, client, consumer):
        self._client = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], **client}
        self._consumer = {"auto.offset.reset": "earliest", "enable.auto.commit": False, **self._client, **consumer}
        self._threads = ThreadPoolExecutor()
        self._readers = []
        self._stopping = Event()

    def start_billing(self, charge=lambda invoice: None):
        """Charges each order and writes an invoice. A payment that fails gets one more attempt."""
        producer = Producer({"enable.idempotence": True, **self._client})

        def bill(message, consumer):
            try:
                invoice = invoice_for(json.loads(message.value()))
                charge(invoice)
                send(producer, "invoices", json.dumps(invoice), message.key())
            except (json.JSONDecodeError, ConnectionError) as error:
                is_final = message.topic() == "retries" or isinstance(error, json.JSONDecodeError)
                topic = "dead-letters" if is_final else "retries"
                send(producer, topic, message.value(), message.key(), headers={"error": str(error)})
            consumer.commit(message)

        self._consume("billing", ["orders", "retries"], bill)

    def start_accounting(self):
        """Copies each invoice to the ledger exactly once."""
        producer = Producer({"transactional.id": "accounting", **self._client})
        producer.list_topics()  # Without a connection, init_transactions() first waits 500 ms.
        producer.init_transactions()

        def book(message, consumer):
            topic, partition, offset = message.topic(), message.partition(), message.offset()
            producer.begin_transaction()
            try:
                producer.produce("ledger", message.value())
                producer.flush()
                offsets = [TopicPartition(topic, partition, offset + 1)]
                producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
                producer.commit_transaction()
            except KafkaException:
                producer.abort_transaction()
                consumer.seek(TopicPartition(topic, partition, offset))

        self._consume("accounting", ["invoices"], book)

    def lag_alert(self, limit):
        """Returns an alert if more than `limit` orders wait for billing."""
        consumer = Consumer({"group.id": "billing", **self._consumer})
        numbers = consumer.list_topics("orders").topics["orders"].partitions
        committed = consumer.committed([TopicPartition("orders", number) for number in numbers])
        lag = sum(consumer.get_watermark_offsets(each)[1] - max(each.offset, 0) for each in committed)
        consumer.close()
        return f"{lag} orders are waiting" if lag > limit else None

    def stop(self):
        self._stopping.set()
        for reader in self._readers:
            reader.result()

    def _consume(self, group, topics, handle):
        def read():
            consumer = Consumer({"group.id": group, **self._consumer})
            consumer.subscribe(topics)
            try:
                while not self._stopping.is_set():
                    message = consumer.poll(0.01)
                    if message is None:
                        continue
                    if message.error():
                        raise KafkaException(message.error())
                    handle(message, consumer)
            finally:
                consumer.close()

        self._readers.append(self._threads.submit(read))


def send(producer, topic, value, key, **options):
    errors = []
    producer.produce(topic, value, key, on_delivery=lambda error, _: errors.append(error), **options)
    producer.flush()  # It waits, but reports no errors.
    if errors[0] is not None:
        raise KafkaException(errors[0])


def invoice_for(order):
    """Old orders have `euros`, new ones `cents`."""
    return {"id": order["id"], "cents": order["cents"] if "cents" in order else round(order["euros"] * 100)}
