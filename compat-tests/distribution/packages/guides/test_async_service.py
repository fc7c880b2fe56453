"""Runs the guide's fixtures for an asyncio service that outlives each test."""
import asyncio

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer

billed = []


class Billing:
    def __init__(self, servers):
        self.producer = AIOKafkaProducer(bootstrap_servers=servers)
        self.consumer = AIOKafkaConsumer(
            "orders",
            bootstrap_servers=servers,
            group_id="billing",
            auto_offset_reset="earliest",
            enable_auto_commit=False,
        )

    async def run(self):
        async for order in self.consumer:
            await self.producer.send_and_wait("invoices", order.value)
            billed.append(order.value)
            await self.consumer.commit()

    async def stop(self):
        self.task.cancel()
        await self.consumer.stop()
        await self.producer.stop()


async def start_billing(servers):
    service = Billing(servers)
    await service.producer.start()
    await service.consumer.start()
    service.task = asyncio.create_task(service.run())
    return service


# include docs/guides/pytest.md: def finish_billing(


def test_leaves_work_because_the_loop_does_not_run(kafka):
    kafka.produce("orders", value="tea")


async def test_starts_after_that_work_and_without_its_output(kafka):
    assert billed == [b"tea"]
    await kafka.aio.produce("orders", value="cake")
    [invoice] = await kafka.aio.expect_messages("invoices", 1)
    assert invoice.value == b"cake"


async def test_needs_no_input():
    pass
