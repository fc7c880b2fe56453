"""Checks a service that writes to a table, and interrupts that check in several ways."""

import asyncio
import signal
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest
from confluent_kafka import Consumer

from ottla import ArgumentError, FailedError, Sink


class Wallet:
    """A service with its table. `calls` has each block, fail and undo."""

    def __init__(self, kafka):
        self.kafka, self.rows, self.calls = kafka, [], []
        self.state, self.ignores_errors = "working", False
        self.write_failed, self.stopping = threading.Event(), threading.Event()

    def run(self):
        own = {"group.id": "wallet", "enable.auto.commit": False, "heartbeat.interval.ms": 100}
        consumer = Consumer({"bootstrap.servers": self.kafka.bootstrap_servers, **own})
        consumer.subscribe(["deposits"])
        while not self.stopping.is_set():
            if (message := consumer.poll(0.01)) is not None:
                self.insert(int(message.value()))
                consumer.commit(message)
        consumer.close()

    def insert(self, number):
        while self.state != "working" and not self.stopping.wait(0.01):
            if self.state == "fail":
                self.write_failed.set()
                if self.ignores_errors:
                    return
        self.rows.append(number)

    def enter(self, state):
        self.state = state
        self.calls.append(state)
        return self.undo

    def undo(self):
        self.state = "working"
        self.calls.append("undo")

    def assert_undone(self, last):
        assert self.calls[-2:] == [last, "undo"]
        assert self.calls.count("undo") * 2 == len(self.calls)

    def check(self, helpers, guarantee="at-least-once", fail_for=0.3, **functions):
        functions.setdefault("count", self.rows.count)
        functions.setdefault("block", lambda: self.enter("block"))
        functions.setdefault("fail", lambda: self.enter("fail"))
        return helpers.check_guarantee(
            "wallet",
            guarantee=guarantee,
            produce=lambda n: helpers.produce("deposits", value=n),
            sink=Sink(**functions),
            fail_for=fail_for,
        )

    async def enter_async(self, state):
        async def undo():
            await asyncio.sleep(0)
            self.undo()

        self.enter(state)
        return undo


@pytest.fixture
def wallet(kafka):
    wallet = Wallet(kafka)
    kafka.create_topics(["deposits"])
    with ThreadPoolExecutor() as threads:
        running = threads.submit(wallet.run)
        try:
            kafka.wait_for_group("wallet")
            yield wallet
        finally:
            wallet.stopping.set()
            running.result()


def test_async_functions_run_in_the_loop_of_the_test(kafka, wallet):
    loops = set()

    async def count(number):
        loops.add(asyncio.get_running_loop())
        return wallet.rows.count(number)

    async def main():
        report = await wallet.check(kafka.aio, count=count, fail=lambda: wallet.enter_async("fail"))
        assert report.summary.startswith("wallet kept its guarantee")
        assert loops == {asyncio.get_running_loop()}

    asyncio.run(main())
    wallet.assert_undone("fail")


def test_a_sink_without_fail_finds_a_repeated_write(kafka, wallet):
    with pytest.raises(FailedError, match="^wallet repeats messages"):
        wallet.check(kafka, "exactly-once", fail=None, fail_for=None)
    wallet.assert_undone("block")


def test_a_sink_finds_a_swallowed_error(kafka, wallet):
    wallet.ignores_errors = True
    with pytest.raises(FailedError, match="^wallet loses messages"):
        wallet.check(kafka, fail_for=60)
    wallet.assert_undone("fail")


def test_an_error_of_the_undo_does_not_hide_that_of_the_broker(kafka, wallet):
    def block():
        kafka.reset()
        return lambda: 1 / 0

    with pytest.raises(FailedError, match="is not running") as caught:
        wallet.check(kafka, block=block)
    assert isinstance(caught.value.__cause__, ZeroDivisionError)


@contextmanager
def locked():
    yield


@pytest.mark.parametrize(
    "functions, text",
    [
        ({"block": lambda: None}, "sink.block must return the function that undoes it"),
        ({"block": locked}, "sink.block must return the function that undoes it"),
        ({"count": asyncio.sleep}, "sink.count is async"),
        ({"count": lambda _: (0,)}, "count"),
    ],
)
def test_a_function_with_the_wrong_result_is_rejected(kafka, wallet, functions, text):
    with pytest.raises(ArgumentError, match=text):
        wallet.check(kafka, **functions)


# pytest-timeout calls pytest.fail() in a signal handler.
@pytest.mark.skipif(not hasattr(signal, "pthread_kill"), reason="Windows has no such signals.")
@pytest.mark.parametrize("error", [KeyboardInterrupt, pytest.fail.Exception])
def test_a_signal_undoes_the_failure(kafka, wallet, error, request):
    def handle(*_):
        raise error

    def interrupt():
        wallet.write_failed.wait()
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)

    previous = signal.signal(signal.SIGUSR1, handle)
    request.addfinalizer(lambda: signal.signal(signal.SIGUSR1, previous))
    threading.Thread(target=interrupt, daemon=True).start()
    with pytest.raises(error):
        wallet.check(kafka, fail_for=600)
    wallet.assert_undone("fail")


def test_a_cancelled_task_undoes_the_failure_before_it_ends(kafka, wallet):
    async def main():
        check = wallet.check(kafka.aio, fail_for=600, fail=lambda: wallet.enter_async("fail"))
        task = asyncio.create_task(check)
        await asyncio.get_running_loop().run_in_executor(None, wallet.write_failed.wait, 60)
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task
        wallet.assert_undone("fail")

    asyncio.run(main())


def assert_cancelled(kafka, wallet, name, function):
    """`function` replaces block or fail. Its argument cancels the check."""

    async def main():
        task = asyncio.current_task()
        await wallet.check(kafka.aio, **{name: lambda: function(task.cancel)})

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(main())


def test_a_cancellation_does_not_interrupt_the_undo(kafka, wallet):
    async def block(cancel):
        unblock = await wallet.enter_async("block")

        async def undo():
            cancel()
            await unblock()

        return undo

    assert_cancelled(kafka, wallet, "block", block)
    wallet.assert_undone("block")


@pytest.mark.parametrize("name", ["block", "fail"])
def test_a_cancellation_waits_for_block_or_fail_and_undoes_it(kafka, wallet, name):
    async def enter(cancel):
        undo = wallet.enter(name)
        cancel()
        await kafka.aio.groups()  # This stands for the response of a database.
        return undo

    assert_cancelled(kafka, wallet, name, enter)
    wallet.assert_undone(name)


def test_a_cancellation_interrupts_a_block_that_never_returns(kafka, wallet, monkeypatch):
    async def block(cancel):
        cancel()
        await asyncio.Event().wait()

    monkeypatch.setattr("ottla._check._GRACE_SECONDS", 0)
    assert_cancelled(kafka, wallet, "block", block)
