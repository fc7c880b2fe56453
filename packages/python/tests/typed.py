"""mypy checks that the helpers have these types, and that it notices wrong calls."""

from asyncio import sleep
from typing import List

from typing_extensions import assert_type

from ottla import Broker, Group, GuaranteeReport, Message, Sink


async def types(kafka: Broker) -> None:
    Broker.start(topics=["orders"], wait_timeout=1)
    Broker.start(brokers=3)  # type: ignore[call-arg]
    kafka.produce("orders", [{"key": "a", "value": {"id": 1}}])
    assert_type(await kafka.aio.wait_for_messages("a", where=lambda m: m.offset > 0), List[Message])
    assert_type(await kafka.aio.wait_for_group("billing", timeout=1), Group)
    await kafka.aio.wait_for_group("billing", 5000)  # type: ignore[call-arg]
    await kafka.aio.produce("orders", vaule="a")  # type: ignore[call-arg]
    kafka.inject(client_id=1)  # type: ignore[arg-type]
    sink = Sink(count=lambda n: sleep(0, n), block=lambda: kafka.resume)
    check = kafka.aio.check_guarantee("a", guarantee="exactly-once", produce=print, sink=sink)
    assert_type(await check, GuaranteeReport)
    Sink(count=int, block=kafka.pause)  # type: ignore[arg-type]
