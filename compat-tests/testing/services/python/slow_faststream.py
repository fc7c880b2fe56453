"""The slow service with FastStream and aiokafka. See idle/frameworks.ts."""
import asyncio

from faststream import AckPolicy
from faststream.kafka import KafkaBroker


async def serve(service):
    options = service.options
    broker = KafkaBroker(options["servers"])
    settings = {"ack_policy": AckPolicy[options["ackPolicy"]]} if "ackPolicy" in options else {}

    @broker.subscriber("orders", group_id=options["group"], **settings)
    async def bill(order: dict):
        for delay_ms in order["delaysMs"]:
            await asyncio.sleep(delay_ms / 1000)
            await broker.publish(order, "invoices")

    await broker.start()
    service.emit("started")
    await asyncio.to_thread(service.stop_requested.wait)
    await broker.stop()


def run(service):
    asyncio.run(serve(service))
