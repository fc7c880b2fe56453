"""What the helpers do only in Python. The shared scenarios test the rest."""

import asyncio
import enum
import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from unittest import mock
from uuid import UUID

import pytest
from confluent_kafka import Consumer, KafkaException, Producer
from confluent_kafka.admin import AdminClient, NewTopic

from ottla import ArgumentError, FailedError, WaitTimeoutError

AT = datetime(2026, 1, 2, 3, 4, 5, 678000, timezone.utc)
ID = UUID(int=7)


class State(enum.Enum):
    PAID = "paid"


@dataclass
class Order:
    id: UUID
    state: State


@pytest.mark.parametrize(
    "value, written",
    [
        (b"\x00\xff", b"\x00\xff"),
        (bytearray(b"a"), b"a"),
        ("é", "é".encode()),
        ("", b""),
        (None, None),
        (ID, str(ID).encode()),
        (2**64 + 1, b"18446744073709551617"),
        ({"price": Decimal("12.50"), "size": 1.0}, b'{"price":12.50,"size":1.0}'),
        ({"n": Decimal("0.12345678901234567890123")}, b'{"n":0.12345678901234567890123}'),
        ((AT, date(2026, 1, 2)), b'["2026-01-02T03:04:05.678000+00:00","2026-01-02"]'),
        (Order(ID, State.PAID), b'{"id":"%s","state":"paid"}' % str(ID).encode()),
        ({"$base64": "AA=="}, b'{"$base64":"AA=="}'),
    ],
)
def test_a_value_is_written_without_loss(kafka, value, written):
    kafka.produce("t", key=value, value=value, headers={"h": value}, timestamp=AT)
    [message] = kafka.messages("t", where={"value": written, "timestamp": AT})
    assert (message.key, message.value, message.headers) == (written, written, {"h": written})
    assert message.timestamp == 1767323045678


@pytest.mark.parametrize(
    "part", [float("nan"), float("inf"), Decimal("NaN"), {1}, {1: 2}, object(), re.compile("a")]
)
def test_what_json_would_change_is_rejected(kafka, part):
    with pytest.raises(ArgumentError, match=r"messages\[0\]\.value\.a is"):
        kafka.produce("t", value={"a": part})
    with pytest.raises(ArgumentError, match=r"where\.value\.a is"):
        kafka.messages("t", where={"value": {"a": part}})


def test_bytes_inside_plain_json_are_rejected(kafka):
    with pytest.raises(ArgumentError, match="Serialize it yourself"):
        kafka.produce("t", value={"a": b"x"})


@pytest.mark.parametrize("messages", [None, "a", b"a", {"value": "a"}, ["a"], [{"key": "a"}]])
def test_produce_refuses_what_is_no_list_of_messages(kafka, messages):
    with pytest.raises(ArgumentError):
        kafka.produce("t", messages)


def test_the_types_of_python_fit_the_types_of_a_schema(kafka):
    types = {
        "at": {"type": "long", "logicalType": "timestamp-millis"},
        "day": {"type": "int", "logicalType": "date"},
        "price": {"type": "bytes", "logicalType": "decimal", "precision": 30, "scale": 2},
        "id": {"type": "string", "logicalType": "uuid"},
        "raw": "bytes",
    }
    fields = [{"name": name, "type": kind} for name, kind in types.items()]
    kafka.register_schema("typed-value", {"type": "record", "name": "Typed", "fields": fields})
    price = Decimal("12345678901234567890.12")
    value = {"at": AT, "day": AT.date(), "price": price, "id": ID, "raw": b"\xff"}
    kafka.produce("typed", value=value, schema=True)

    [message] = kafka.messages("typed", where={"value": value})
    assert (message.json()["price"], message.json()["raw"]) == (str(price), b"\xff")
    for other in (price + Decimal("0.01"), Decimal("12345678901234567890.00")):
        assert kafka.messages("typed", where={"value": {"price": other}}) == []


def test_a_time_in_another_spelling_does_not_count_as_no_message(kafka):
    kafka.produce("t", value={"at": "2026-01-02T03:04:05.678Z"})
    with pytest.raises(ArgumentError, match="in a message, not"):
        kafka.expect_messages("t", 0, where={"value": {"at": AT}}, during=0)


def test_none_in_where_is_a_tombstone(kafka):
    kafka.produce("t", [{"value": "null"}, {"value": None}])
    assert [one.offset for one in kafka.messages("t", where={"value": None})] == [1]
    assert len(kafka.messages("t", where=None)) == 2


def test_json_names_a_message_that_is_not_json(kafka):
    kafka.produce("t", value="tea")
    with pytest.raises(FailedError, match="offset 0 of partition 0 .* b'tea'"):
        kafka.messages("t")[0].json()


def test_milliseconds_are_rejected_in_place_of_seconds(kafka):
    with pytest.raises(ArgumentError, match="Write timeout=5,"):
        kafka.wait_for_idle("g", timeout=5000)
    with pytest.raises(ArgumentError, match="Write during=0.5,"):
        kafka.expect_messages("t", 0, during=500)
    with pytest.raises(ArgumentError, match="Write latency=0.2,"):
        kafka.inject(latency=200)
    assert kafka.groups(timeout=timedelta(seconds=5000)) == []


@pytest.mark.parametrize("timeout", [-1, float("nan"), float("inf"), "5", True])
def test_a_timeout_must_be_a_duration(kafka, timeout):
    with pytest.raises(ArgumentError, match="seconds or a timedelta"):
        kafka.groups(timeout=timeout)


def test_a_function_selects_messages(kafka):
    def is_large(message):
        return message.json() > 1

    kafka.produce("t", [{"value": number} for number in (1, 2, 3)])
    assert [one.text for one in kafka.wait_for_messages("t", 2, where=is_large)] == ["2", "3"]
    assert len(kafka.expect_messages("t", 2, where=is_large, during=0)) == 2
    for count in (0, 1):
        with pytest.raises(FailedError, match=rf"expect_messages\('t', {count}\): 2 messages"):
            kafka.expect_messages("t", count, where=is_large, during=0)
    with pytest.raises(WaitTimeoutError, match=r"(?s)2 of 3 messages.*value=b'1'"):
        kafka.wait_for_messages("t", 3, where=is_large, timeout=0)


def test_a_function_also_applies_if_the_count_is_a_float(kafka):
    kafka.produce("t", value="a")
    for helper in (kafka.wait_for_messages, kafka.expect_messages):
        with pytest.raises(WaitTimeoutError):
            helper("t", 2 / 2, where=lambda _: False, timeout=0.05)


def test_a_dict_of_topics_is_rejected_because_its_values_would_be_lost(kafka):
    with pytest.raises(ArgumentError, match="not a dict"):
        kafka.create_topics({"t": 3})


def test_a_wait_with_a_function_sees_a_later_message(kafka):
    def is_second(message):
        if not kafka.messages("t", where={"value": "second"}):
            kafka.produce("t", value="second")
        return message.value == b"second"

    kafka.produce("t", value="first")
    assert kafka.wait_for_messages("t", where=is_second)[0].offset == 1


def test_a_wait_times_out_although_the_test_has_frozen_the_time(kafka):
    kafka.produce("t", value="a")
    with mock.patch("time.monotonic", return_value=0), pytest.raises(WaitTimeoutError):
        kafka.wait_for_messages("t", where=lambda _: False, timeout=0.05)


async def is_async(message):
    return False


@pytest.mark.parametrize(
    "where",
    [
        is_async,
        lambda message: is_async(message),
        lambda message: (False for _ in "a"),
        lambda message: message.json,
        lambda message: None,
    ],
)
def test_a_function_that_cannot_be_right_is_rejected(kafka, where):
    kafka.produce("t", key="a", value={"id": 1}, headers={"h": "x"})
    with pytest.raises(ArgumentError):
        kafka.expect_messages("t", 0, where=where, during=0)


def test_a_function_can_compare_bytes_with_anything(kafka):
    kafka.produce("t", key="a", value="tea")
    assert len(kafka.messages("t", where=lambda message: message.key in ("a", 1, b"a"))) == 1


@pytest.mark.parametrize("helper", ["wait_for_messages", "expect_messages"])
@pytest.mark.parametrize("topic", ["t", "missing"])
def test_a_timeout_with_a_function_names_the_call_of_the_test(kafka, helper, topic):
    kafka.produce("t", [{"value": "a"}, {"value": "b"}])
    call = rf"^{helper}\('{topic}', 2\) timed out after 0 s"
    with pytest.raises(WaitTimeoutError, match=call) as failure:
        getattr(kafka, helper)(topic, 2, where=lambda _: False, timeout=0)
    assert "During this test, records were sent to t." in str(failure.value)


def test_an_assertion_with_a_function_waits_for_idle(kafka):
    kafka.produce("t", value="a")
    config = {"group.id": "audit", "enable.auto.commit": False, "auto.offset.reset": "earliest"}
    nothing = {"where": lambda _: False, "during": 0}
    with closing(Consumer({"bootstrap.servers": kafka.bootstrap_servers, **config})) as consumer:
        consumer.subscribe(["t"])
        assert consumer.poll(60).value() == b"a"
        with pytest.raises(WaitTimeoutError, match=r"(?s)^expect_messages\('t', 0\).*ignore_gr"):
            kafka.expect_messages("t", 0, timeout=0.05, **nothing)
        with pytest.raises(WaitTimeoutError, match="nobody does not exist"):
            kafka.expect_messages("t", 0, groups="nobody", timeout=0.05, **nothing)
        kafka.expect_messages("t", 0, ignore_groups="audit", **nothing)
        kafka.expect_messages("t", 0, ignore_topics=["t"], **nothing)


@pytest.mark.parametrize(
    "call, text",
    [
        (lambda kafka: kafka.wait_for_idle(ignore_groups=[1]), "wait_for_idle: ignore_groups must"),
        (lambda kafka: kafka.messages("t", from_offsets={0: -1}), "messages: from_offsets must"),
        (lambda kafka: kafka.wait_for_messages("t", 0), "expect_messages("),
        (lambda kafka: kafka.inject(api="Produce"), "latency, lose_response"),
        (lambda kafka: kafka.inject(latency=1, client_id=1), "inject: client_id must"),
        (lambda kafka: kafka.requests(api="Fetch", group="g"), "the option client_id"),
        (lambda kafka: kafka.move_coordinator(), "group and transactional_id"),
        (
            lambda kafka: kafka.expect_messages("t", 0, where=bool, during=0, groups=[""]),
            "expect_messages('t', 0): groups must",
        ),
    ],
)
def test_an_invalid_argument_is_named_as_in_python(kafka, call, text):
    with pytest.raises(ArgumentError, match=re.escape(text)):
        call(kafka)


def test_a_wait_with_a_function_refuses_a_count_of_0(kafka):
    with pytest.raises(ArgumentError, match="always reached"):
        kafka.wait_for_messages("t", 0, where=lambda _: True)


def test_a_fault_ends_with_its_block(kafka):
    producer, errors = Producer({"bootstrap.servers": kafka.bootstrap_servers}), []

    def send():
        producer.produce("t", b"a", on_delivery=lambda error, _: errors.append(error))
        producer.flush()

    with kafka.inject(api="Produce", error="INVALID_RECORD") as fault:
        send()
    send()
    assert (fault.hits(), [error is None for error in errors]) == (1, [False, True])


def test_an_unused_fault_fails_its_block_but_hides_no_other_error(kafka):
    with pytest.raises(FailedError, match="latency=0.2.*never hit"), kafka.inject(latency=0.2):
        pass
    with pytest.raises(KeyError), kafka.inject(latency=0.2):
        raise KeyError
    with pytest.raises(FailedError):
        kafka._check_faults()


def test_threads_can_share_a_broker(kafka):
    with ThreadPoolExecutor(8) as threads:
        waiting = threads.submit(kafka.wait_for_messages, "t", 40)
        list(threads.map(lambda number: kafka.produce("t", value=number), range(40)))
    assert sorted(one.json() for one in waiting.result()) == list(range(40))


def test_the_loop_runs_during_many_waits(kafka):
    async def main():
        waits = [asyncio.ensure_future(kafka.aio.wait_for_messages("t")) for _ in range(40)]
        await asyncio.sleep(0)
        await asyncio.get_running_loop().run_in_executor(None, print)
        await kafka.aio.produce("t", value="a")
        return await asyncio.gather(*waits)

    assert {messages[0].text for messages in asyncio.run(main())} == {"a"}


@pytest.mark.parametrize(
    "name, arguments",
    [
        ("wait_for_messages", ["t"]),
        ("expect_messages", ["t", 0]),
        ("wait_for_group", ["g"]),
        ("wait_for_idle", ["g"]),
        ("restore", ["id"]),
        ("redeliver", ["g"]),
        ("rebalance", ["g"]),
    ],
)
def test_a_wait_that_would_block_the_loop_names_the_other_way(kafka, name, arguments):
    async def main():
        getattr(kafka, name)(*arguments)

    with pytest.raises(ArgumentError, match=f"await kafka.aio.{name}"):
        asyncio.run(main())


def test_a_missing_await_is_reported(kafka):
    kafka.aio.wait_for_messages("t").close()
    with pytest.raises(FailedError, match="aio.wait_for_messages.*'await' missing"):
        kafka._check_faults()


def test_each_helper_can_be_awaited(kafka):
    others = {"start", "connect", "stop", "log", "get_bootstrap_server"}
    helpers = {name for name in vars(type(kafka)) if not name.startswith("_")} - others
    assert helpers == {name for name in dir(kafka.aio) if not name.startswith("_")}


def test_a_broker_has_at_most_29_methods_besides_the_getter_of_testcontainers(kafka):
    methods = {name for name in dir(kafka) if name[0] != "_" and callable(getattr(kafka, name))}
    assert len(methods - {"start", "connect", "get_bootstrap_server"}) <= 29


def test_a_topic_that_an_open_consumer_has_kept_names_that_consumer(kafka):
    servers = {"bootstrap.servers": kafka.bootstrap_servers}
    config = {"group.id": "audit", "client.id": "forgotten", "auto.offset.reset": "earliest"}
    kafka.produce("kept", value="a")
    with closing(Consumer({**servers, **config})) as consumer:
        consumer.subscribe(["kept"])
        assert consumer.poll(60).value() == b"a"
        kafka.reset(delete_topics=True, quiet_period=0)
    readers = 'client "forgotten", group "audit"'
    with pytest.raises(FailedError, match=readers):
        kafka.create_topics(["kept"])
    admin = AdminClient(servers)
    with pytest.raises(KafkaException, match=readers):
        admin.create_topics([NewTopic("kept", 1)])["kept"].result()
