"""The slow service with Quix Streams. Its state has a changelog. See idle/frameworks.ts."""
import threading
import time

from quixstreams import Application


class ThreadApplication(Application):
    def _setup_signal_handlers(self):
        """Python allows signal handlers only in the main thread, which the host uses."""


def bill(delay_ms, state):
    time.sleep(delay_ms / 1000)
    number = state.get("invoices", 0) + 1
    state.set("invoices", number)
    return {"number": number}


def run(service):
    options = service.options
    app = ThreadApplication(
        options["servers"], consumer_group=options["group"], state_dir=options["stateDir"]
    )
    delays = app.dataframe(app.topic("orders")).apply(lambda order: order["delaysMs"], expand=True)
    delays.apply(bill, stateful=True).to_topic(app.topic("invoices"))

    def stop_on_request():
        service.stop_requested.wait()
        app.stop()

    threading.Thread(target=stop_on_request).start()
    service.emit("started")
    app.run()
