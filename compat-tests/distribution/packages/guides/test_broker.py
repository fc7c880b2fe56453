"""Runs the guides' recipes that need no service. The broker requires SASL and TLS."""
import os

from confluent_kafka import Producer


def test_the_producer_logs_in(kafka):
    # include docs/guides/security.md: os.environ
    producer.produce("orders", "tea")
    assert producer.flush(60) == 0
    assert [order.text for order in kafka.messages("orders")] == ["tea"]


def test_an_old_message_expires_after_a_restart(kafka):
    kafka.produce("ledger", value="old")
    # include docs/guides/faults.md: kafka.advance_time(
    assert kafka.messages("ledger") == []


# include docs/guides/pytest.md: KafkaTestCase
