from confluent_kafka import Producer


def test_an_order_reaches_kafka(kafka):
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("orders", '{"item": "tea"}', key="alice")
    producer.flush()

    [order] = kafka.wait_for_messages("orders", where={"key": "alice"})
    assert order.json() == {"item": "tea"}
