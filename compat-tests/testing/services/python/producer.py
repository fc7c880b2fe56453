"""Sends one record and stays connected. See diagnoses/fixture.ts."""
from clients import create_producer


def run(service):
    options = service.options
    producer = create_producer(options["servers"], options["settings"])
    if "transaction" in options:
        producer.init_transactions()
        producer.begin_transaction()
    report = lambda error, _: error and service.emit("failed", error)
    producer.produce(options["topic"], "x" * options["size"], on_delivery=report)
    producer.flush()
    if options.get("transaction") == "commit":
        producer.commit_transaction()
    service.emit("done")
    service.stop_requested.wait()
