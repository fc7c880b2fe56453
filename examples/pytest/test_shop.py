from unittest.mock import Mock

import pytest

from shop import Shop


@pytest.fixture
def shop(kafka):
    shop = Shop(
        client={
            "retry.backoff.ms": 10,
            "reconnect.backoff.ms": 10,
            "reconnect.backoff.max.ms": 20,
            "metadata.recovery.strategy": "none",
            "enable.sparse.connections": False,
        },
        consumer={"heartbeat.interval.ms": 50, "fetch.error.backoff.ms": 10},
    )
    yield shop
    shop.stop()


def test_retry_topic_gives_a_failed_payment_a_second_attempt(kafka, shop):
    shop.start_billing(Mock(side_effect=[ConnectionError("bank is closed"), None]))

    kafka.produce("orders", value={"id": 1, "cents": 250})

    [invoice] = kafka.wait_for_messages("invoices")
    assert invoice.json() == {"id": 1, "cents": 250}
    [retry] = kafka.messages("retries")
    assert retry.headers == {"error": b"bank is closed"}


def test_two_group_members_each_bill_one_partition(kafka, shop):
    first, second = Mock(), Mock()
    shop.start_billing(first)
    shop.start_billing(second)
    kafka.wait_for_group("billing", members=2)

    kafka.produce("orders", [
        {"partition": 0, "value": {"id": 1, "cents": 100}},
        {"partition": 1, "value": {"id": 2, "cents": 200}},
    ])

    kafka.wait_for_messages("invoices", 2)
    assert (first.call_count, second.call_count) == (1, 1)


def test_exactly_once_although_a_transaction_fails(kafka, shop):
    kafka.inject(api="TxnOffsetCommit", nth=1, error="GROUP_AUTHORIZATION_FAILED")
    kafka.produce("invoices", value={"id": 1, "cents": 250})

    shop.start_accounting()

    kafka.expect_messages("ledger", 1)
    assert len(kafka.messages("ledger", isolation="read_uncommitted")) == 2


def test_outage_of_the_broker_does_not_stop_billing(kafka, shop):
    shop.start_billing()
    kafka.produce("orders", value={"id": 1, "cents": 100})
    kafka.wait_for_idle()

    kafka.kill()
    kafka.restart()
    kafka.produce("orders", value={"id": 2, "cents": 200})

    invoices = kafka.wait_for_messages("invoices", 2)
    assert [invoice.json()["id"] for invoice in invoices] == [1, 2]


def test_poison_message_does_not_block_the_next_order(kafka, shop):
    shop.start_billing()

    kafka.produce("orders", [
        {"key": "alice", "value": "not JSON"},
        {"key": "alice", "value": {"id": 2, "cents": 200}},
    ])

    kafka.wait_for_messages("invoices")
    [dead_letter] = kafka.messages("dead-letters")
    assert dead_letter.text == "not JSON"


def test_ordering_by_key_survives_a_failed_write(kafka, shop):
    kafka.inject(api="Produce", nth=2, error="NOT_LEADER_OR_FOLLOWER")
    shop.start_billing()

    customers = enumerate(["alice", "bob"] * 3)
    kafka.produce("orders", [{"key": key, "value": {"id": n, "cents": 100}} for n, key in customers])

    kafka.wait_for_messages("invoices", 6)
    invoices = kafka.messages("invoices", where={"key": "alice"})
    assert [invoice.json()["id"] for invoice in invoices] == [0, 2, 4]


def test_late_consumer_bills_orders_from_three_days_ago(kafka, shop):
    kafka.produce("orders", value={"id": 1, "cents": 100})
    kafka.advance_time("3d")

    shop.start_billing()

    [invoice] = kafka.expect_messages("invoices", 1)
    assert invoice.json()["id"] == 1


def test_schema_change_does_not_change_invoices(kafka, shop):
    shop.start_billing()

    kafka.produce("orders", [
        {"key": "alice", "value": {"id": 1, "euros": 2.5}},
        {"key": "alice", "value": {"id": 2, "cents": 250, "coupon": "new field"}},
    ])

    invoices = kafka.wait_for_messages("invoices", 2)
    assert [invoice.json() for invoice in invoices] == [{"id": 1, "cents": 250}, {"id": 2, "cents": 250}]


def test_lag_alert_fires_until_billing_has_caught_up(kafka, shop):
    kafka.produce("orders", [{"value": {"id": n, "cents": 100}} for n in range(3)])
    assert shop.lag_alert(limit=2) == "3 orders are waiting"

    shop.start_billing()
    kafka.wait_for_idle()

    assert shop.lag_alert(limit=2) is None


def test_clean_up_leaves_no_member_and_after_a_week_no_dead_letter(kafka, shop):
    shop.start_billing()
    kafka.produce("orders", value="not JSON")
    kafka.wait_for_messages("dead-letters")

    shop.stop()
    kafka.wait_for_group("billing", members=0)

    kafka.advance_time("8d")
    assert kafka.messages("dead-letters") == []
