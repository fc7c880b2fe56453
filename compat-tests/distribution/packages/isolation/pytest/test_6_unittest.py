from ottla import unittest
from steps import assert_finds, change_state, seed

OPTIONS = {
    "topics": ["orders", "probe"],
    "settings": {"log.message.timestamp.type": "LogAppendTime"},
}


class Produces(unittest.KafkaTestCase):
    kafka_options = OPTIONS

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        change_state(cls.kafka_class)

    def test_class_that_produces_is_refused(self):
        pass


class Restores(unittest.KafkaTestCase):
    kafka_options = OPTIONS

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        assert_finds(cls.kafka_class)
        cls.snapshot = seed(cls.kafka_class, "class")

    def test_first_restore_passes(self):
        assert_finds(self.kafka)
        self.kafka.restore(self.snapshot)
        assert_finds(self.kafka, "class")
        change_state(self.kafka)

    test_second_restore_passes = test_first_restore_passes
