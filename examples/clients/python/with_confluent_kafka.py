import logging

from confluent_kafka import Consumer, KafkaException, Producer


def run(servers, handle, stopping):
    producer = Producer({"bootstrap.servers": servers})
    consumer = Consumer({
        "bootstrap.servers": servers,
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.offset.store": False,
        "auto.commit.interval.ms": 100,
    })

    def send(topic, value):
        errors = []
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
        producer.flush()  # It waits, but reports no errors.
        if errors[0] is not None:
            raise KafkaException(errors[0])

    consumer.subscribe(["orders"])
    try:
        while not stopping.is_set():
            message = consumer.poll(0.1)
            if message is None:
                continue
            if message.error():
                logging.warning(message.error())
                continue
            handle(message.value(), send)
            consumer.store_offsets(message)
    finally:
        consumer.close()
