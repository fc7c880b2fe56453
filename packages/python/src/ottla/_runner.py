"""What the plugin for pytest and the base class for unittest have in common."""

from __future__ import annotations

import inspect
import os
from contextlib import suppress
from typing import Any, Iterable, Mapping

from ._broker import Broker
from ._errors import ArgumentError, FailedError
from ._options import RUNNER_OPTIONS, encode_options
from ._process import Process

__tracebackhide__ = True


def check_options(options: Mapping[str, Any]) -> None:
    """Raises ArgumentError for what only the runner can know to be wrong."""
    shared = options.get("shared")
    if not isinstance(shared, (bool, type(None))):
        raise ArgumentError(f"The option shared must be True or False, not {shared!r}.")
    reset = options.get("reset_before_each")
    _check_reset_option(reset)
    if shared and reset not in (None, False):
        raise ArgumentError(
            "Remove ottla's option shared or reset_before_each: "
            "a reset would delete the data of tests that run in other workers."
        )


def _check_reset_option(value: Any) -> None:
    if value is None or isinstance(value, bool):
        return
    try:
        inspect.signature(Broker.reset).bind(None, **value)
    except TypeError:
        raise ArgumentError(
            "The option reset_before_each must be True, False or a dict with arguments of "
            f"reset(), not {value!r}."
        ) from None


class RunnerBroker:
    """The broker of a test runner. The command decides whether it is that of `ottla exec`."""

    def __init__(self, runner: str, options: Mapping[str, Any]) -> None:
        check_options(options)
        self.options = options
        self.is_shared = bool(options.get("shared"))
        self.is_in_setup = False
        self.is_in_test = False
        # A data directory can hold what the tests of an earlier run have left.
        self.needs_reset_before_setup = options.get("data_dir") is not None
        reset = options.get("reset_before_each")
        if reset is None:
            reset = not self.is_shared and options.get("data_dir") is None
        self._resets = reset is not False
        self._reset_before: Mapping[str, Any] = {}
        self._reset_after: Mapping[str, Any] = {"delete_topics": "new"}
        if isinstance(reset, Mapping):
            self._reset_before = reset
            self._reset_after = reset
        flags = [f"--runner={runner}"]
        if self.is_shared:
            run_id = os.environ.get("PYTEST_XDIST_TESTRUNUID") or os.urandom(16).hex()
            flags.append(f"--shared={run_id}")
        broker_options = {name: options[name] for name in options if name not in RUNNER_OPTIONS}
        self._process = Process(encode_options(broker_options), flags)
        self.broker = Broker._from_process(self._process)

    def prepare_setup(self, outer_suites: Iterable[str], may_reset: bool) -> None:
        """Removes what tests and teardowns have left, unless a running test requests the setup."""
        if not self._resets:
            return
        # pytest cannot handle an error here. The test repeats the check, and reports it.
        with suppress(FailedError):
            if may_reset and self.needs_reset_before_setup and not self.is_in_test:
                self.start_test(outer_suites, "each test")
                self.needs_reset_before_setup = False
            else:
                # This tells the broker whose messages the setup may miss.
                self.broker._call("checkSetup", suites=list(outer_suites), hook="each test")

    def start_setup(self, suite: str) -> None:
        """Marks the start of a setup that runs once for several tests."""
        self.is_in_setup = True
        if self._resets:
            self.broker._call("startSetup", suite=suite)

    def end_setup(self) -> None:
        self.is_in_setup = False
        if self._resets:
            self.broker._call("endSetup")

    def start_test(self, suites: Iterable[str], hook: str) -> None:
        """Raises FailedError, which recommends `hook`, if a setup in `suites` has produced."""
        if self._resets:
            self.broker._call("checkSetup", suites=list(suites), hook=hook)
            self.broker.reset(**self._reset_before)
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
            self.broker.reset(**self._reset_after)

    def stop(self) -> None:
        if self.is_shared:
            self._process.stop()
        else:
            self.broker.stop()
