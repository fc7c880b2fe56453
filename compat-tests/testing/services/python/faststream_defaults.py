"""Handlers with the default settings of FastStream. See sinks/frameworks.ts."""
import asyncio

import psycopg
from faststream import AckPolicy
from faststream.kafka import KafkaBroker


async def serve(service):
    options = service.options
    database = await psycopg.AsyncConnection.connect(options["database"], autocommit=True)
    broker = KafkaBroker(options["servers"], logger=None, **options["settings"])
    settings = {"ack_policy": AckPolicy[options["ackPolicy"]]} if "ackPolicy" in options else {}
    subscriber = broker.subscriber("deposits", group_id=options["group"], **settings)

    if options["handler"] == "insert":

        @subscriber
        async def credit(deposit: dict):
            await database.execute(options["insert"].replace("?", "%s"), [deposit["id"]])

    else:

        @subscriber
        @broker.publisher("receipts")
        async def confirm(deposit: dict):
            return deposit

    await broker.start()
    service.emit("started")
    await asyncio.to_thread(service.stop_requested.wait)
    await broker.stop()
    await database.close()


def run(service):
    asyncio.run(serve(service))
