"""The billing services of suite.ts with confluent-kafka and its default settings.

billing.ts describes the commands and the output.
"""
import json
import os
import sys
import threading
import traceback

from confluent_kafka import Consumer, Producer

common = {"bootstrap.servers": sys.argv[1]}
producer = Producer(common)
bugs = {}
stoppers = {}


def say(line):
    os.write(1, f"{line}\n".encode())


def send(topic, value):
    producer.produce(topic, value)
    producer.flush()


def send_and_abort(transactional_id, topic, value):
    transactional = Producer({**common, "transactional.id": transactional_id})
    transactional.init_transactions()
    transactional.begin_transaction()
    transactional.produce(topic, value)
    transactional.flush()
    transactional.abort_transaction()


def bill(name, order):
    bug = bugs.get(name)
    if bug == "hangs":
        say(f"{name} hangs at {order['id']}")
        threading.Event().wait()
    invoice = {"id": order["id"], "total": order["amount"] * (1 if bug == "miscalculates" else 2)}
    if bug == "leaks":
        invoice["card"] = order["card"]
        send(f"{name}.audit", json.dumps(invoice))
    if bug == "repeats" and order["amount"] == 3:
        send(f"{name}.invoices", json.dumps(invoice))
    if bug == "aborts":
        send_and_abort(order["id"], f"{name}.invoices", json.dumps(invoice))
    elif bug != "drops" or order["amount"] != 3:
        send(f"{name}.invoices", json.dumps(invoice))
    say(f"{name} handled {order['id']}")


def assign_paused(consumer, partitions):
    consumer.assign(partitions)
    consumer.pause(partitions)


def consume(name, group, stopping):
    consumer = Consumer({**common, "group.id": group})
    if bugs.get(name) == "never-reads":
        consumer.subscribe([f"{name}.orders"], on_assign=assign_paused)
    else:
        consumer.subscribe([f"{name}.orders"])
    while not stopping.is_set():
        message = consumer.poll(0.2)
        if message is None:
            continue
        if message.error():
            say(f"{name} got the error {message.error()}")
        else:
            bill(name, json.loads(message.value()))
    consumer.close()


def carry_out(line):
    _, name, verb, argument = line.split(" ")
    if verb == "bug":
        bugs[name] = argument
    elif verb == "stop":
        stopping, thread = stoppers[name]
        stopping.set()
        thread.join()
    else:
        stopping = threading.Event()
        thread = threading.Thread(target=consume, args=(name, argument, stopping), daemon=True)
        stoppers[name] = (stopping, thread)
        thread.start()
    say(f"done {line}")


def end_process(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)


threading.excepthook = end_process
for command in sys.stdin:
    threading.Thread(target=carry_out, args=(command.rstrip("\n"),)).start()
