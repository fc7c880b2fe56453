import logging

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import CommitFailedError


async def run(servers, handle):
    producer = AIOKafkaProducer(bootstrap_servers=servers, acks="all")
    consumer = AIOKafkaConsumer(
        "orders",
        bootstrap_servers=servers,
        group_id="billing",
        auto_offset_reset="earliest",
        enable_auto_commit=False,
    )
    async with producer, consumer:
        async for message in consumer:
            await handle(message.value, producer.send_and_wait)
            try:
                await consumer.commit()
            except CommitFailedError as error:
                logging.warning("The message will come again after the rebalance: %r", error)
