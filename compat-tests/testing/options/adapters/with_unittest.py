import os

from ottla.unittest import KafkaTestCase
from report import OPTIONS, report


class Steps(KafkaTestCase):
    kafka_options = OPTIONS

    def test_prepare(self):
        report("prepare", os.environ, self.kafka)

    def test_probe(self):
        report("probe", os.environ, self.kafka)
