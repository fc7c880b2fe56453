"""The host for Python. See ../README.md for the protocol."""
import importlib
import json
import os
import sys
import threading

import confluent_kafka  # noqa: F401 (the host is ready once the library is loaded)


class Service:
    def __init__(self, id, options):
        self.id = id
        self.options = options
        self.stop_requested = threading.Event()

    def emit(self, event, detail=""):
        line = f"{self.id} {event} {detail}".replace("\n", " ")
        # Unlike print(), one write does not interleave with those of other threads.
        os.write(1, f"{line}\n".encode())

    def run(self, name):
        try:
            importlib.import_module(name.replace("-", "_")).run(self)
        except Exception as error:
            self.emit("failed", repr(error))
        self.emit("exited")


services = {}

print("0 ready", flush=True)
for request in map(json.loads, sys.stdin):
    id, command = request["id"], request["command"]
    if command == "run":
        services[id] = Service(id, request["options"])
        threading.Thread(target=services[id].run, args=[request["name"]]).start()
    elif command == "stop":
        services[id].stop_requested.set()
    else:
        services[id].options.update(request["options"])
        services[id].emit("updated")
os._exit(0)
