import pytest
from aiokafka import AIOKafkaProducer


@pytest.mark.asyncio
async def test_the_loop_runs_while_the_test_waits(kafka):
    async with AIOKafkaProducer(bootstrap_servers=kafka.bootstrap_servers) as producer:
        await producer.send("orders", b"tea")
        [order] = await kafka.aio.wait_for_messages("orders")
    assert order.value == b"tea"
