"""Correct tests in which some client is never idle, or only after seconds.

Each one needs only the option `groups`. The suite runs them on a broker without that option, and on
one that names billing.
"""

from contextlib import closing

import pytest
from confluent_kafka import Producer
from kafka import KafkaConsumer

from ottla import WaitTimeoutError

BILLING = ["billing"]
CLIENT_TIMEOUT_S = 90


def skip_record(consumer, message):
    """A handler that neither writes nor commits."""


def test_service_alone(kafka, clients, expect):
    clients.start_billing()
    kafka.produce("orders", value="tea")
    expect("invoices", 1, BILLING, is_stuck=False)


@pytest.mark.parametrize("auto_commit", [True, False], ids=["commits", "never_commits"])
def test_probe_that_has_closed(kafka, clients, expect, auto_commit):
    clients.start_billing()
    kafka.produce("orders", value="tea")
    with closing(clients.subscribe("probe", "invoices", auto_commit)) as probe:
        assert probe.poll(CLIENT_TIMEOUT_S)
    expect("dead-letters", 0, BILLING, is_stuck=False)


def test_probe_that_is_still_open(kafka, clients, expect):
    clients.start_billing()
    kafka.produce("orders", value="tea")
    assert clients.subscribe("probe", "invoices", auto_commit=True).poll(CLIENT_TIMEOUT_S)
    expect("dead-letters", 0, BILLING, is_stuck=False)


def test_kafka_python_probe_that_is_still_open(kafka, clients, expect):
    clients.start_billing()
    kafka.produce("orders", value="tea")
    probe = KafkaConsumer(
        "invoices",
        bootstrap_servers=kafka.bootstrap_servers,
        group_id="probe",
        auto_offset_reset="earliest",
        consumer_timeout_ms=CLIENT_TIMEOUT_S * 1000,
    )
    with closing(probe):
        next(probe)
        expect("dead-letters", 0, BILLING, is_stuck=False)


def test_cache_that_never_commits(kafka, clients, expect):
    clients.start_billing()
    clients.start_service("cache-4f2a", "prices", skip_record)
    kafka.produce("prices", value="250")
    kafka.produce("orders", value="tea")
    expect("invoices", 1, BILLING)


def test_retry_topic_with_a_long_backoff(kafka, clients, expect):
    clients.start_service("billing", "orders", clients.forward_to("retries"))
    clients.start_service("retrier", "retries", lambda *_: clients.stopping.wait())
    kafka.produce("orders", value="tea")
    expect("retries", 1, BILLING)


def test_periodic_records_with_default_commits(kafka, clients, expect):
    def send_prices():
        while not clients.stopping.wait(0.5):
            clients.send("prices")

    clients.start_billing()
    clients.start_service("ticker", "prices", skip_record, auto_commit=True)
    clients.run_in_thread(send_prices)
    kafka.wait_for_messages("prices")
    kafka.produce("orders", value="tea")
    expect("invoices", 1, BILLING, is_stuck=False)


def test_service_that_skips_a_record_without_a_commit(kafka, clients, expect):
    clients.start_service("billing", "orders", skip_record)
    kafka.produce("orders", value="tea")
    expect("invoices", 0, [])


def test_service_that_commits_every_100_records(kafka, clients, expect):
    def handle(consumer, message):
        clients.send("invoices")
        if message.offset() % 100 == 99:
            consumer.commit(message)

    clients.start_service("billing", "orders", handle)
    kafka.produce("orders", value="tea")
    expect("invoices", 1, [])


def test_paused_service(kafka, clients, expect):
    def pause(consumer, message):
        consumer.pause(consumer.assignment())
        consumer.commit(message, asynchronous=False)

    clients.start_service("billing", "orders", pause)
    kafka.produce("orders", value="tea")
    kafka.wait_for_idle()
    kafka.produce("orders", value="cake")
    expect("invoices", 0, [])


def test_stopped_service(kafka, clients, expect):
    clients.start_billing()
    clients.stop()
    kafka.produce("orders", value="tea")
    expect("invoices", 0, [], is_stuck=False)


def test_service_that_starts_at_the_latest_offset(kafka, clients, expect):
    kafka.produce("orders", value="tea")
    clients.start_billing(start="latest")
    expect("invoices", 0, [])


def test_open_transaction(clients, expect):
    producer = Producer({**clients.settings, "transactional.id": "billing"})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce("invoices", "tea")
    producer.flush()
    expect("invoices", 0, [])
    producer.commit_transaction()


def test_service_that_starts_and_crashes_fails_the_test(kafka, clients):
    kafka.produce("orders", value="tea")
    with closing(clients.subscribe("billing", "orders")) as billing:
        assert billing.poll(CLIENT_TIMEOUT_S)
    with pytest.raises(WaitTimeoutError, match="group billing has no running member"):
        # This is longer than the 7 s that a group has to rejoin.
        kafka.expect_messages("invoices", 0, during=0, timeout=8)
