import os
from confluent_kafka import Producer

def test_an_order_reaches_kafka(broker):
    producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]})
    producer.produce("orders", '{"item": "tea"}')
    producer.flush()
    [order] = broker.waitForMessages(topic="orders", count=1, as_="json")
    assert order["value"] == {"item": "tea"}
