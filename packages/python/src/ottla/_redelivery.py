"""Judges a run that delivers records twice, in the words of src/testing/delivery/summary.ts."""

from __future__ import annotations

import sys
from typing import TYPE_CHECKING, ClassVar, Iterable

from ._errors import ArgumentError, FailedError, OttlaError
from ._types import Redelivery, result

if TYPE_CHECKING:
    from ._broker import Broker

__tracebackhide__ = True
_ADVICE = (
    "reads from a broker that redelivers, commits its offsets, and runs until the test has waited "
    "for its lag. In Node.js, startBroker() redelivers only with its own option"
)


class Run:
    """Adds up what its brokers deliver twice, to these groups, or without any to all groups."""

    current: ClassVar[Run | None] = None
    """The run of pytest or unittest. Each broker that starts joins it."""

    def __init__(self, groups: Iterable[str]) -> None:
        self.groups = list(dict.fromkeys(groups))
        self.counts: list[Redelivery] = []
        self.problems: list[str] = []
        self._brokers: list[Broker] = []

    @staticmethod
    def from_text(text: str) -> Run | None:
        """The text is "true", "false" or groups like "billing,mailer"."""
        if text.lower() in ("", "false", "0"):
            return None
        return Run([] if text.lower() in ("true", "1") else text.replace(",", " ").split())

    @staticmethod
    def from_argument(redeliver: bool | Iterable[str]) -> Run | None:
        """Takes that argument of `Broker.start()`."""
        if isinstance(redeliver, bool):
            return Run([]) if redeliver else None
        run = Run([redeliver] if isinstance(redeliver, str) else redeliver)
        if not run.groups:
            raise ArgumentError("redeliver must be True, False, or at least one group.")
        return run

    def add(self, broker: Broker) -> None:
        broker._call("startRedelivery", groups=self.groups or None)
        self._brokers.append(broker)

    def collect(self, *brokers: Broker) -> None:
        """Takes the final counts of these brokers, by default of all that still run."""
        for broker in [one for one in self._brokers if one in brokers or not brokers]:
            self._brokers.remove(broker)
            try:
                self.counts += [result(Redelivery, one) for one in broker._call("redeliveries")]
            except OttlaError as error:
                self.problems.append(str(error))

    def finish(self) -> None:
        """Prints the last line of the run, and raises it as a FailedError if it is a failure."""
        line, is_failure = self.judge()
        print(line, file=sys.stderr)
        if is_failure:
            raise FailedError(line)

    def judge(self) -> tuple[str, bool]:
        """Returns the last line of the run, and whether it is a failure."""
        self.collect()
        if self.problems:
            return "\n".join(f"ottla: {problem}" for problem in self.problems), True
        groups = sorted({one.group for one in self.counts if one.repeated})
        total = sum(one.repeated for one in self.counts)
        line = "ottla: delivered no record twice."
        if total:
            records = "1 record" if total == 1 else f"{total} records"
            line = f"ottla: delivered {records} twice: {', '.join(map(self._describe, groups))}."
        missing = ", ".join(group for group in self.groups if group not in groups)
        if missing:
            advice = f"Check the name of each chosen group, and that it {_ADVICE}."
            return f"{line} No record was redelivered to {missing}. {advice}", True
        return (line, False) if total else (f"{line} Check that a consumer group {_ADVICE}.", True)

    def _describe(self, group: str) -> str:
        own = [one for one in self.counts if one.group == group]
        aborted = sum(one.aborted for one in own)
        note = f" ({aborted} after an aborted transaction)" if aborted else ""
        return f"{group} {sum(one.repeated for one in own)}{note}"
