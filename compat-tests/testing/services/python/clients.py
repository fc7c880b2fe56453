"""Client code for confluent-kafka that the services share. ../host.ts describes the options."""
from confluent_kafka import OFFSET_END, Consumer, KafkaException, Producer, TopicPartition


def create_producer(servers, settings={}):
    return Producer({"bootstrap.servers": servers, **settings})


def create_consumer(options, settings={}):
    common = {"bootstrap.servers": options["servers"], "group.id": options["group"]}
    if options.get("start", "default") != "default":
        common["auto.offset.reset"] = "earliest"
    return Consumer({**common, **options["settings"], **settings})


def seek_to_end(consumer, partitions):
    consumer.assign([TopicPartition(each.topic, each.partition, OFFSET_END) for each in partitions])


def assign_paused(consumer, partitions):
    consumer.assign(partitions)
    consumer.pause(partitions)


def consume(service, handle, on_error=None):
    """Calls handle(consumer, message) until the service is asked to stop.

    Without on_error, an error of the consumer raises an exception.
    """
    options = service.options
    topics, behavior = options["topics"], options.get("behavior")
    consumer = create_consumer(options)
    if "partitions" in options:
        consumer.assign([TopicPartition(topics[0], number) for number in options["partitions"]])
    elif options.get("start") == "end":
        consumer.subscribe(topics, on_assign=seek_to_end)
    elif behavior == "pauses":
        consumer.subscribe(topics, on_assign=assign_paused)
    else:
        consumer.subscribe(topics)
    service.emit("started")
    if behavior == "never polls":
        service.stop_requested.wait()
    while not service.stop_requested.is_set():
        message = consumer.poll(0.2)
        if message is None:
            continue
        if not message.error():
            handle(consumer, message)
        elif on_error:
            on_error(message.error())
        else:
            raise KafkaException(message.error())
    consumer.close()
