"""Writes an invoice for each order, unless it has a bug. See false-passes/invoicer.ts."""
import functools
import json
import threading

from clients import consume, create_producer

# One producer for each service would open too many connections.
shared_producer = functools.cache(create_producer)


def send(producer, topic, invoice):
    producer.produce(topic, json.dumps(invoice))
    producer.flush()


def send_and_abort(servers, topic, invoice):
    producer = create_producer(servers, {"transactional.id": invoice["id"]})
    producer.init_transactions()
    producer.begin_transaction()
    send(producer, topic, invoice)
    producer.abort_transaction()


def run(service):
    servers, name = service.options["servers"], service.options["name"]
    producer = shared_producer(servers)

    def handle(_, message):
        order, bug = json.loads(message.value()), service.options.get("bug")
        if bug == "hangs":
            service.emit("hanging")
            threading.Event().wait()
        factor = 1 if bug == "miscalculates" else 2
        invoice = {"id": order["id"], "total": factor * order["amount"]}
        if bug == "leaks":
            invoice["card"] = order["card"]
            send(producer, f"{name}.audit", invoice)
        if bug == "repeats" and order["amount"] == 3:
            send(producer, f"{name}.invoices", invoice)
        if bug == "aborts":
            send_and_abort(servers, f"{name}.invoices", invoice)
        elif bug != "drops" or order["amount"] != 3:
            send(producer, f"{name}.invoices", invoice)
        service.emit("handled", order["id"])

    consume(service, handle, lambda error: service.emit("log", error))
