"""What the plugin for pytest and the base class for unittest have in common."""

from __future__ import annotations

import os
from contextlib import suppress
from typing import Any, Mapping

from ._broker import Broker
from ._errors import ArgumentError, FailedError
from ._options import RUNNER_OPTIONS, encode_options
from ._process import Process

__tracebackhide__ = True


def check_options(options: Mapping[str, Any], workers: int) -> None:
    """Raises ArgumentError for what only the runner can know to be wrong."""
    for name in RUNNER_OPTIONS:
        if not isinstance(options.get(name), (bool, type(None))):
            raise ArgumentError(f"The option {name} must be True or False, not {options[name]!r}.")
    if options.get("shared") and options.get("reset_before_each"):
        raise ArgumentError(
            "Remove ottla's option shared or reset_before_each: "
            "a reset would delete the data of tests that run in other workers."
        )
    if workers == 1 or options.get("shared"):
        return
    for name in ("port", "registry_port", "http_port", "data_dir", "client_files"):
        value = options.get(name)
        is_fixed = any(value) if isinstance(value, (list, tuple)) else bool(value)
        if is_fixed:
            raise ArgumentError(
                f"Each of the {workers} workers has its own broker, so they cannot all use "
                f"{name} {value}. Set ottla's option shared (ottla_shared = true) to give them "
                "one broker, or run pytest with -n 0."
            )


class RunnerBroker:
    """The broker of a test runner. The command decides whether it is that of `ottla exec`."""

    def __init__(self, runner: str, options: Mapping[str, Any]) -> None:
        workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
        check_options(options, workers)
        self.options = options
        self.is_shared = bool(options.get("shared"))
        self._resets = not self.is_shared and options.get("reset_before_each") is not False
        flags = [f"--runner={runner}"]
        if workers > 1 and self.is_shared:
            flags.append(f"--shared={os.environ['PYTEST_XDIST_TESTRUNUID']}")
        elif workers > 1:
            flags.append("--several-workers")
        broker_options = {name: options[name] for name in options if name not in RUNNER_OPTIONS}
        self._process = Process(encode_options(broker_options), flags)
        self.broker = Broker._from_process(self._process)

    def start_test(self) -> None:
        if self._resets:
            self.broker.reset()
        if not self.is_shared:
            self.broker._start_test()

    def check_faults(self) -> None:
        """A fault of a shared broker may belong to a test that another worker is still running."""
        if self.is_shared:
            self.broker.aio._check_awaits()
        else:
            self.broker._check_faults()

    def end_test(self) -> None:
        # A test that has failed or was skipped must not pass its unused faults on to the next one.
        with suppress(FailedError):
            self.check_faults()
        if not self.is_shared:
            self.broker.remove_faults()
        # Fixtures with a wider scope run before the next test, and must find a clean broker too.
        if self._resets:
            self.broker.reset(delete_topics="new")

    def stop(self) -> None:
        if self.is_shared:
            self._process.stop()
        else:
            self.broker.stop()
