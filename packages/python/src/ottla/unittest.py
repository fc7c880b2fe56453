"""A base class for tests with unittest."""

from __future__ import annotations

import atexit
import os
import sys
import unittest
from typing import Any, ClassVar, Mapping
from unittest import mock

from ._broker import Broker
from ._process import is_advice
from ._runner import RunnerBroker

# These brokers run until Python exits.
_shared_brokers: list[RunnerBroker] = []


def _find_or_start_shared(options: Mapping[str, Any]) -> RunnerBroker:
    for running in _shared_brokers:
        if running.options == options:
            return running
    running = RunnerBroker("unittest", options)
    _shared_brokers.append(running)
    atexit.register(_print_log, running.broker)
    return running


def _print_log(broker: Broker) -> None:
    """Leaves out the advice, which is printed when Python exits."""
    sys.stderr.writelines(line for line in broker.log.splitlines(True) if not is_advice(line))


class KafkaTestCase(unittest.TestCase):
    """Gives the class a broker, `kafka_class`, and each test the same one as a clean `kafka`.

    `kafka_options` are the arguments of `Broker.start()`, and also `reset_before_each` and
    `shared`. The first is True by default, except with `data_dir`, and can be a dict with arguments
    of `reset()`. The second gives all classes with equal options one broker without resets.
    Call `super()` first in `setUpClass` and `setUp`. For asyncio, write
    `class Tests(KafkaTestCase, unittest.IsolatedAsyncioTestCase)`.
    """

    kafka_options: ClassVar[Mapping[str, Any]] = {}
    """The options of the broker. Set them in your subclass."""
    kafka_class: ClassVar[Broker]
    """The broker, for use in `setUpClass`."""
    _ottla: ClassVar[RunnerBroker]

    @classmethod
    def setUpClass(cls) -> None:
        """Starts the broker, and sets its environment variables until the class has finished."""
        if cls.kafka_options.get("shared"):
            cls._ottla = _find_or_start_shared(cls.kafka_options)
        else:
            cls._ottla = RunnerBroker("unittest", cls.kafka_options)
            cls.addClassCleanup(_print_log, cls._ottla.broker)
            cls.addClassCleanup(cls._ottla.stop)
        cls.kafka_class = cls._ottla.broker
        variables = mock.patch.dict(os.environ, cls.kafka_class.env)
        variables.start()
        cls.addClassCleanup(variables.stop)
        super().setUpClass()

    def setUp(self) -> None:
        """Sets `kafka` and by default resets it. A fault that never hits fails the test."""
        self.kafka = self.kafka_class
        # The broker is new, so `setUpClass` has run as its outermost suite.
        self._ottla.start_test([""], "setUp")
        self.addCleanup(self._ottla.end_test)
        self.addCleanup(self._ottla.check_faults)
        super().setUp()
