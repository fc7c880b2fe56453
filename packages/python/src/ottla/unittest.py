"""A base class for tests with unittest."""

from __future__ import annotations

import os
import sys
import unittest
from typing import Any, ClassVar, Mapping
from unittest import mock

from ._broker import Broker
from ._process import is_warning
from ._redelivery import Run


def _print_log(broker: Broker) -> None:
    """Leaves out the warnings, which `stop()` has already shown."""
    sys.stderr.writelines(line for line in broker.log().splitlines(True) if not is_warning(line))


class KafkaTestCase(unittest.TestCase):
    """Gives the class a broker, `kafka_class`, and each test the same one as a clean `kafka`.

    `kafka_options` are the arguments of `Broker.start()`. Call `super()` first in `setUpClass` and
    `setUp`. For asyncio, write `class Tests(KafkaTestCase, unittest.IsolatedAsyncioTestCase)`.

    With the variable OTTLA_REDELIVER, which is "true" or groups like "billing,mailer", each record
    comes twice. The run then ends with one more test, which fails if nothing was repeated.
    """

    kafka_options: ClassVar[Mapping[str, Any]] = {}
    kafka_class: ClassVar[Broker]

    @classmethod
    def setUpClass(cls) -> None:
        Run.current = Run.current or Run.from_text(os.environ.get("OTTLA_REDELIVER", ""))
        cls.kafka_class = Broker.start(**cls.kafka_options)
        cls.addClassCleanup(_print_log, cls.kafka_class)
        cls.addClassCleanup(cls.kafka_class.stop)
        variables = mock.patch.dict(os.environ, cls.kafka_class.env)
        variables.start()
        cls.addClassCleanup(variables.stop)
        super().setUpClass()

    def run(self, result: Any = None) -> Any:
        # This method of the result is the only place in unittest that sees the end of all tests.
        stop = getattr(result, "stopTestRun", None)
        if Run.current and stop and "stopTestRun" not in vars(result):
            last = unittest.FunctionTestCase(Run.current.finish, description="OTTLA_REDELIVER")
            result.stopTestRun = lambda: (last.run(result), stop())
        return super().run(result)

    def setUp(self) -> None:
        self.kafka = self.kafka_class
        self.kafka.reset()
        self.kafka.start_test()
        self.addCleanup(self.kafka.reset, delete_topics="new")
        self.addCleanup(self.kafka.check_faults)
        super().setUp()
