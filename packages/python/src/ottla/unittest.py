"""A base class for tests with unittest."""

from __future__ import annotations

import os
import sys
import unittest
from typing import Any, ClassVar, Mapping
from unittest import mock

from ._broker import Broker
from ._process import is_advice


def _print_log(broker: Broker) -> None:
    """Leaves out the advice, which is printed when Python exits."""
    sys.stderr.writelines(line for line in broker.log.splitlines(True) if not is_advice(line))


class KafkaTestCase(unittest.TestCase):
    """Gives the class a broker, `kafka_class`, and each test the same one as a clean `kafka`.

    `kafka_options` are the arguments of `Broker.start()`. Call `super()` first in `setUpClass` and
    `setUp`. For asyncio, write `class Tests(KafkaTestCase, unittest.IsolatedAsyncioTestCase)`.
    """

    kafka_options: ClassVar[Mapping[str, Any]] = {}
    kafka_class: ClassVar[Broker]

    @classmethod
    def setUpClass(cls) -> None:
        cls.kafka_class = Broker.start(**cls.kafka_options)
        cls.addClassCleanup(_print_log, cls.kafka_class)
        cls.addClassCleanup(cls.kafka_class.stop)
        variables = mock.patch.dict(os.environ, cls.kafka_class.env)
        variables.start()
        cls.addClassCleanup(variables.stop)
        super().setUpClass()

    def setUp(self) -> None:
        self.kafka = self.kafka_class
        self.kafka.reset()
        self.kafka._start_test()
        self.addCleanup(self.kafka.reset, delete_topics="new")
        self.addCleanup(self.kafka._check_faults)
        super().setUp()
