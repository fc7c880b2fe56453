"""The wallet services with confluent-kafka and psycopg. See sinks/wallets.ts."""
import json
from concurrent.futures import ThreadPoolExecutor

import psycopg
from confluent_kafka import KafkaException, TopicPartition

from clients import consume, create_producer

PAUSE_SECONDS = 0.5


def connect(service):
    return psycopg.connect(service.options["database"], autocommit=True)


def send_receipt(producer, deposit):
    reports = []
    producer.produce("receipts", str(deposit), on_delivery=lambda error, _: reports.append(error))
    producer.flush()
    if reports[0]:
        raise KafkaException(reports[0])


def relay_outbox(service):
    producer = create_producer(service.options["servers"])
    with connect(service) as database:
        while not service.stop_requested.wait(PAUSE_SECONDS):
            try:
                for (deposit,) in database.execute("SELECT deposit FROM outbox WHERE NOT sent"):
                    send_receipt(producer, deposit)
                    database.execute("UPDATE outbox SET sent = true WHERE deposit = %s", [deposit])
            except (psycopg.Error, KafkaException) as error:
                service.emit("log", error)


def run(service):
    design, settings = service.options["design"], service.options["settings"]
    insert = service.options["insert"].replace("?", "%s")
    # By default, poll() stores the offset before the message has been handled.
    settings["enable.auto.offset.store"] = False

    def credit(message):
        """Returns whether the write has succeeded."""
        try:
            database.execute(insert, [json.loads(message.value())["id"]])
            return True
        except psycopg.Error as error:
            service.emit("write-failed", error)
            return False

    def commit(consumer, message):
        try:
            if settings.get("enable.auto.commit", True):
                consumer.store_offsets(message)
            else:
                consumer.commit(message, asynchronous=False)
        except KafkaException as error:
            # The consumer has lost its partition, and the next owner gets the message again.
            service.emit("log", error)

    def retry(consumer, message):
        consumer.seek(TopicPartition(message.topic(), message.partition(), message.offset()))
        service.stop_requested.wait(PAUSE_SECONDS)

    def handle(consumer, message):
        if design == "commit first":
            commit(consumer, message)
            if not credit(message):
                retry(consumer, message)
        elif design == "not awaited":
            background.submit(credit, message)
            commit(consumer, message)
        elif design == "swallowed error":
            credit(message)
            commit(consumer, message)
        elif credit(message):
            commit(consumer, message)
        else:
            retry(consumer, message)

    with connect(service) as database, ThreadPoolExecutor(1) as background:
        relay = background.submit(relay_outbox, service) if design == "outbox" else None
        consume(service, handle)
        if relay:
            relay.result()
