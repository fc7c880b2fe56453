import os
from confluent_kafka import Consumer, Producer

def test_an_order_reaches_kafka():
    kafka = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
    producer = Producer(kafka)
    producer.produce("orders", "tea")
    producer.flush()
    consumer = Consumer({**kafka, "group.id": "billing", "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])
    assert consumer.poll(30).value() == b"tea"
    consumer.close()
