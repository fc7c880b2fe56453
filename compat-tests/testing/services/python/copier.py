"""Copies each record to `atomic` in a transaction, and then to `plain`. See reset/suite.ts."""
from clients import consume, create_producer


def run(service):
    plain = create_producer(service.options["servers"], {"enable.idempotence": True})
    atomic = create_producer(service.options["servers"], {"transactional.id": "x"})
    atomic.init_transactions()
    previous = None

    def handle(_, message):
        nonlocal previous
        if previous == b"commit-later":
            atomic.produce("atomic", b"+")
            atomic.commit_transaction()
        if previous == b"abort-later":
            atomic.abort_transaction()
        previous = value = message.value()
        atomic.begin_transaction()
        atomic.produce("atomic", value)
        atomic.flush()
        if not value.endswith(b"-later"):
            atomic.commit_transaction()
        plain.produce("plain", value)
        plain.flush()

    consume(service, handle)
