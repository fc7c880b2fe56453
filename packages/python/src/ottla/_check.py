"""Calls the test's functions for `check_guarantee()`. The broker chooses each step."""

from __future__ import annotations

import inspect
from dataclasses import dataclass
from typing import Any, Awaitable, Callable

from ._errors import ArgumentError
from ._types import GuaranteeReport, result

__tracebackhide__ = True
Undo = Callable[[], object]
# How long a cancellation waits for block() or fail(), which may wait forever for a lock.
_GRACE_SECONDS = 10


@dataclass(frozen=True)
class Sink:
    """Where a service writes outside Kafka, such as a table. With `aio`, functions can be async.

    `block()` and `fail()` return a function that undoes them. The check calls it once, also after
    an error, a timeout or a cancellation, and does not call `count` until then.
    """

    count: Callable[[int], int | Awaitable[int]]
    """Returns how many effects the input with this number has had."""
    block: Callable[[], Undo | Awaitable[Undo]]
    """Makes the service's writes wait."""
    fail: Callable[[], Undo | Awaitable[Undo]] | None = None
    """Makes the service's writes fail. That must look like an outage, not like bad data. It must
    stop only the effect, not the mark that deduplicates it.
    """


class Check:
    """Calls the functions in the test's own thread, to which a database connection may be bound."""

    def __init__(
        self,
        produce: Callable[[int], object],
        sink: Sink | None,
        call: Callable[..., Any],
        call_async: Callable[..., Awaitable[Any]] | None = None,
    ) -> None:
        """`call` sends a request to the control port. `call_async` does that in an event loop."""
        if sink is not None and not isinstance(sink, Sink):
            raise ArgumentError(f"sink must be an ottla.Sink, not {sink!r:.100}.")
        self._produce = produce
        self._sink = sink
        self._call = call
        self._call_async = call_async
        self._is_async = call_async is not None
        self._pending_undo: Undo | None = None

    def run_blocking(self, options: dict[str, Any]) -> GuaranteeReport:
        """Without `call_async`, `run()` never suspends, so it needs no event loop."""
        try:
            self.run(options).send(None)
        except StopIteration as end:
            report: GuaranteeReport = end.value
        return report

    async def run(self, options: dict[str, Any]) -> GuaranteeReport:
        sink = self._sink and {"canFail": self._sink.fail is not None}
        step = await self._request("startCheck", sink=sink, **options)
        try:
            while "action" in step:
                count = await self._perform(step["action"], step.get("input"))
                step = await self._request("continueCheck", id=step["id"], count=count)
        except BaseException as error:
            try:
                await self._cancel(step["id"])
            except Exception as cleanup_error:
                raise error from cleanup_error  # It must not hide the verdict.
            raise
        await self._undo()
        return result(GuaranteeReport, step["report"])

    async def _perform(self, action: str, number: Any) -> object:
        """Returns the count if the action asks for one."""
        if action == "produce":
            await self._resolve("produce", self._produce(number))
        elif action == "count":
            assert self._sink is not None
            return await self._resolve("sink.count", self._sink.count(number))
        elif action == "undo":
            await self._undo()
        elif self._is_async:
            # An interrupted call could take effect without returning its undo function.
            await _despite_cancellation(self._block_or_fail(action), _GRACE_SECONDS)
        else:
            await self._block_or_fail(action)
        return None

    async def _block_or_fail(self, action: str) -> None:
        undo = await self._resolve(f"sink.{action}", getattr(self._sink, action)())
        # What @contextmanager returns is callable too, but it has not done anything yet.
        if not callable(undo) or hasattr(undo, "__enter__") or hasattr(undo, "__aenter__"):
            problem = f"must return the function that undoes it, not {undo!r:.100}"
            raise ArgumentError(f"sink.{action} {problem}.")
        self._pending_undo = undo

    async def _cancel(self, id: int) -> None:
        try:
            await self._undo()
        finally:
            self._call("continueCheck", id=id, cancel=True)

    async def _undo(self) -> None:
        undo, self._pending_undo = self._pending_undo, None
        if undo is not None:
            undoing = self._resolve("The function that undoes block or fail", undo())
            await (_despite_cancellation(undoing) if self._is_async else undoing)

    async def _request(self, method: str, **fields: object) -> Any:
        if self._call_async is not None:
            return await self._call_async(method, **fields)
        return self._call(method, **fields)

    async def _resolve(self, name: str, outcome: object) -> Any:
        if not inspect.isawaitable(outcome):
            return outcome
        if self._is_async:
            return await outcome
        if inspect.iscoroutine(outcome):
            outcome.close()
        raise ArgumentError(f"{name} is async. Write `await kafka.aio.check_guarantee(...)`.")


async def _despite_cancellation(work: Awaitable[object], seconds: float | None = None) -> None:
    """Finishes the work before it passes on a cancellation, but waits at most `seconds`."""
    import asyncio

    task = asyncio.ensure_future(work)
    try:
        await asyncio.shield(task)
    except asyncio.CancelledError:
        if seconds is not None:
            asyncio.get_running_loop().call_later(seconds, task.cancel)
        await asyncio.shield(task)
        raise
