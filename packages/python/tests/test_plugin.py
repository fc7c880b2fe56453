"""The fixtures and the base class, each in a project of its own."""

import sys

import pytest

pytestmark = pytest.mark.usefixtures("without_the_outer_broker")


def test_other_tests_neither_import_ottla_nor_lose_their_own_fixture_kafka(pytester):
    pytester.makepyfile("""
        import sys, pytest

        @pytest.fixture
        def kafka():
            return "mine"

        def test(kafka):
            assert kafka == "mine" and "ottla" not in sys.modules
    """)
    pytester.runpytest_subprocess().assert_outcomes(passed=1)


def test_each_test_starts_clean_and_wider_fixtures_keep_working(pytester):
    pytester.makepyfile("""
        import os, pytest
        from confluent_kafka import Consumer, Producer

        @pytest.fixture(scope="module")
        def clients(kafka_session):
            kafka_session.create_topics(["wide:3", "read"])
            config = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
            consumer = Consumer({**config, "group.id": "g", "auto.offset.reset": "earliest"})
            consumer.subscribe(["read"])
            yield Producer({**config, "enable.idempotence": True}), consumer
            consumer.close()

        @pytest.fixture
        def seeded(kafka_session):
            kafka_session.produce("wide", value="seed", partition=2)

        @pytest.mark.parametrize("value", [b"a", b"b", b"c"])
        def test(clients, seeded, kafka, value):
            producer, consumer = clients
            kafka.create_topics(["own"])
            assert [one.text for one in kafka.messages("wide")] == ["seed"]
            for topic in ("read", "own", "automatic"):
                producer.produce(topic, value)
                assert producer.flush(60) == 0
                assert [one.value for one in kafka.messages(topic)] == [value]
            assert consumer.poll(60).value() == value
    """)
    pytester.runpytest().assert_outcomes(passed=3)


def test_only_the_tests_whose_wider_fixture_has_produced_fail(pytester):
    pytester.makepyfile("""
        import pytest

        @pytest.fixture(scope="module")
        def seeded(kafka_session):
            kafka_session.produce("orders", value="a")

        @pytest.fixture(scope="class")
        def at_teardown(kafka_session):
            yield
            kafka_session.produce("orders", value="a")

        @pytest.fixture(scope="module")
        def snapshot(kafka_session):
            kafka_session.produce("catalog", value="a")
            return kafka_session.snapshot()

        def test_right_without_a_reset(seeded, kafka_session):
            kafka_session.produce("orders", value="b")

        def test_wrong(seeded, kafka): pass
        def test_right_without_the_fixture(kafka): pass
        def test_wrong_again(seeded, kafka): pass

        class TestFirst:
            def test_right(self, at_teardown, kafka):
                kafka.produce("orders", value="b")

        class TestSecond(TestFirst): pass

        def test_right_with_a_snapshot(snapshot, kafka):
            kafka.restore(snapshot)
            assert len(kafka.messages("catalog")) == 1
    """)
    result = pytester.runpytest()
    result.assert_outcomes(passed=5, errors=2)
    result.stdout.fnmatch_lines(["E*to orders*function scope*snapshot()*reset()*"])
    result.stdout.no_fnmatch_line("ERROR*test_right*")


def test_a_fixture_that_requests_another_one_still_counts_as_setup(pytester):
    pytester.makepyfile("""
        import pytest

        @pytest.fixture(scope="module")
        def inner(kafka_session): pass

        @pytest.fixture(scope="module")
        def outer(kafka_session, request):
            request.getfixturevalue("inner")
            kafka_session.produce("orders", value="a")

        def test_wrong(outer, kafka): pass
    """)
    pytester.runpytest().assert_outcomes(errors=1)


def test_the_base_class_fails_the_tests_whose_set_up_class_has_produced(pytester):
    pytester.makepyfile("""
        from ottla import unittest

        class Wrong(unittest.KafkaTestCase):
            @classmethod
            def setUpClass(cls):
                super().setUpClass()
                cls.kafka_class.produce("orders", value="a")

            def test_first(self): pass
            def test_second(self): pass

        class Right(Wrong):
            kafka_options = {"reset_before_each": False}
    """)
    result = pytester.run(sys.executable, "-m", "unittest")
    result.stderr.fnmatch_lines(["*Produce them in setUp.*", "Ran 4 tests*", "FAILED (*=2)"])


def test_a_failure_is_short_has_the_log_and_spares_the_next_test(pytester):
    pytester.makepyfile("""
        import asyncio

        def test_unused_fault(kafka):
            kafka.inject(api="Produce", latency=1)

        def test_timeout(kafka):
            kafka.inject(api="Fetch", latency=1)
            kafka.produce("t", value={"orderId": 1})
            kafka.messages("t", where={"value": {"order_id": 1}})
            kafka.wait_for_messages("t", 2)

        def test_timeout_in_a_loop(kafka):
            asyncio.run(kafka.aio.wait_for_group("g"))

        def test_unused_fault_of_a_late_fixture(request):
            request.getfixturevalue("kafka").inject(api="Produce", latency=1)

        def test_missing_await(kafka_session):
            kafka_session.aio.wait_for_group("g").close()

        def test_next(kafka):
            pass
    """)
    result = pytester.runpytest("-o", "ottla_wait_timeout=0.05")
    result.assert_outcomes(failed=5, passed=1)
    result.stdout.fnmatch_lines(
        ["The fault*Produce*never hit*", "E*after 0.05 s: 1 of 2*", "*log of ottla*", "*orderId*"]
    )
    result.stdout.no_fnmatch_line("*_broker.py*")
    result.stdout.no_fnmatch_line("FAILED*test_next*")


def test_wrong_options_show_the_message_of_the_broker(pytester):
    pytester.makepyfile("def test(kafka): pass")
    result = pytester.runpytest("-o", "ottla_nodes=500")
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines(["E*nodes*500*"])


def test_ottla_node_id_can_be_0_also_for_an_early_broker(pytester):
    pytester.makepyprojecttoml("[tool.pytest.ini_options]\nottla_node_id = 0\nottla_early = true")
    pytester.makepyfile("""
        from confluent_kafka import Producer

        def test(kafka):
            producer = Producer({"bootstrap.servers": f"{kafka.host}:{kafka.port}"})
            assert list(producer.list_topics(timeout=60).brokers) == [0]
    """)
    pytester.runpytest().assert_outcomes(passed=1)


READS_AT_IMPORT = """
    import os, pathlib
    AT_IMPORT = os.environ["KAFKA_BOOTSTRAP_SERVERS"]

    def test(kafka):
        assert kafka.bootstrap_servers == AT_IMPORT
        kafka.produce("orders", value="a", partition=5)
        pathlib.Path(f"broker-{kafka.brokers[0].split(':')[1]}").touch()
"""
TWO_WORKERS = ["-n", "2", "--dist", "each"]


def test_each_worker_has_its_own_broker_before_the_imports(pytester):
    pytester.makeini("[pytest]\nottla_early = true\nottla_topics = orders:6")
    pytester.makeconftest("import os; os.environ['KAFKA_BOOTSTRAP_SERVERS']")
    pytester.makepyfile(READS_AT_IMPORT)
    pytester.runpytest_subprocess(*TWO_WORKERS).assert_outcomes(passed=2)
    assert len(list(pytester.path.glob("broker-*"))) == 2


@pytest.mark.parametrize("workers, count", [([], 1), (TWO_WORKERS, 2)])
def test_the_options_of_ottla_exec_apply(pytester, workers, count):
    pytester.makeini("[pytest]\nottla_early = true")
    pytester.makepyfile(READS_AT_IMPORT)
    ottla = [sys.executable, "-m", "ottla", "exec", "--topics", "orders:6", "--"]
    pytester.run(*ottla, sys.executable, "-m", "pytest", *workers).assert_outcomes(passed=count)
    assert len(list(pytester.path.glob("broker-*"))) == count


@pytest.mark.parametrize("workers, count", [([], 1), (TWO_WORKERS, 2)])
@pytest.mark.parametrize(
    "line, parameter", [("ottla_shared = true", "kafka"), ("", "kafka=ottla.Broker.connect()")]
)
def test_tests_can_use_the_broker_of_ottla_exec(pytester, workers, count, line, parameter):
    pytester.makeini(f"[pytest]\n{line}")
    pytester.makepyfile(f"""
        import json, os, ottla

        def test({parameter}):
            assert kafka.bootstrap_servers == os.environ["KAFKA_BOOTSTRAP_SERVERS"]
            of_exec = json.loads(os.environ["OTTLA_EXEC_OPTIONS"])["controlUrl"]
            assert os.environ["OTTLA_URL"] == of_exec
    """)
    ottla = [sys.executable, "-m", "ottla", "exec", "--"]
    pytester.run(*ottla, sys.executable, "-m", "pytest", *workers).assert_outcomes(passed=count)


@pytest.mark.parametrize(
    "command",
    [
        "pytest -o ottla_duplicate=orders,other",
        "pytest -o ottla_duplicate=orders -n 1 -o ottla_early=true",
        "ottla exec -- PYTHON -m pytest -o ottla_duplicate=orders",
        "ottla exec --duplicate orders -- PYTHON -m pytest",
        "ottla exec --duplicate orders -- PYTHON -m pytest -n 1",
    ],
)
def test_only_the_broker_of_the_fixtures_duplicates_records_and_says_so(pytester, command):
    pytester.makepyfile("""
        from ottla import Broker

        def test_fixture(kafka):
            kafka.produce("orders", value="tea")
            assert len(kafka.messages("orders")) == 2

        def test_own_broker():
            with Broker.start() as kafka:
                kafka.produce("orders", value="tea")
                assert len(kafka.messages("orders")) == 1

        def test_without_records(kafka):
            pass
    """)
    words = [word.replace("PYTHON", sys.executable) for word in command.split()]
    result = pytester.run(sys.executable, "-m", *words)
    result.assert_outcomes(passed=3)
    result.stderr.fnmatch_lines(["ottla: duplicated 1 record*"])
    assert result.ret == 0


def test_the_base_class_cleans_and_checks_also_with_asyncio(pytester):
    pytester.makepyfile("""
        import os, unittest
        from ottla.unittest import KafkaTestCase

        class Tests(KafkaTestCase, unittest.IsolatedAsyncioTestCase):
            kafka_options = {"topics": ["orders"]}

            async def test_first(self):
                self.assertEqual(os.environ["KAFKA_BROKERS"], self.kafka.bootstrap_servers)
                self.kafka.create_topics(["own"])
                self.kafka.produce("orders", value="a")
                await self.kafka.aio.expect_messages("orders", 1, during=0)

            test_second = test_first

            def test_unused_fault(self):
                self.kafka.inject(latency=1)
    """)
    result = pytester.run(sys.executable, "-m", "unittest")
    result.stderr.fnmatch_lines(["FAIL: test_unused_fault*", "Ran 3 tests*", "FAILED (failures=1)"])


NEVER_COMMITS = """
    import pytest
    from confluent_kafka import Consumer
    from ottla import unittest

    def audit(broker):
        broker.create_topics(["orders"])
        config = {"group.id": "audit", "enable.auto.commit": False}
        consumer = Consumer({"bootstrap.servers": broker.bootstrap_servers, **config})
        consumer.subscribe(["orders"])
        broker.wait_for_group("audit")
        return consumer

    class Steps:
        def test_1(self):
            self.kafka.produce("orders", value="a")
            raise KeyError("first")

        def test_2(self):
            raise KeyError("second")

        def test_3(self):
            raise KeyError("third")

    @pytest.fixture(scope="module")
    def service(kafka_session):
        consumer = audit(kafka_session)
        yield
        consumer.close()

    class TestWithFixtures(Steps):
        @pytest.fixture(autouse=True)
        def prepare(self, service, kafka):
            self.kafka = kafka

    class WithBaseClass(Steps, unittest.KafkaTestCase):
        kafka_options = {"reset_quiet_period": 0.02}

        @classmethod
        def setUpClass(cls):
            super().setUpClass()
            cls.addClassCleanup(audit(cls.kafka_class).close)
"""
GAVE_UP = "a reset gave up waiting, so output may reach later tests: group audit"


@pytest.mark.parametrize("runner", ["pytest -k Fixtures -n 1", "pytest -k BaseClass", "unittest"])
def test_a_reset_that_gives_up_warns_once(pytester, runner):
    pytester.makeini("[pytest]\nottla_reset_quiet_period = 0.02")
    pytester.makepyfile(NEVER_COMMITS)
    result = pytester.run(sys.executable, "-m", *runner.split())
    # On standard output, the report of a failed test also quotes the broker's log.
    lines = result.errlines
    pytest.LineMatcher(lines).fnmatch_lines([f"*{GAVE_UP}*reset_quiet_period*"])
    assert "".join(lines).count(GAVE_UP) == 1


@pytest.mark.parametrize(
    "setting", ["ignore_groups=other,au*", "ignore_topics=orders", "reset_quiet_period=0"]
)
def test_a_setting_keeps_the_reset_from_waiting_for_a_group(pytester, setting):
    pytester.makepyfile(NEVER_COMMITS)
    result = pytester.runpytest("-k", "Fixtures", "-o", f"ottla_{setting}")
    result.assert_outcomes(failed=3)
    result.stdout.no_fnmatch_line(f"*{GAVE_UP}*")


OLD_CLIENT = """
    import socket, struct

    def use_removed_version(broker):
        host, port = broker.brokers[0].split(":")
        describe_configs = struct.pack(">hhih3si", 32, 0, 1, 3, b"old", 0)
        with socket.create_connection((host, int(port))) as connection:
            connection.sendall(struct.pack(">i", len(describe_configs)) + describe_configs)
            assert connection.recv(1)

    def test(kafka):
        use_removed_version(kafka)

    if __name__ == "__main__":
        import unittest
        from ottla.unittest import KafkaTestCase

        class Tests(KafkaTestCase):
            def test(self):
                use_removed_version(self.kafka)

        unittest.main()
"""


@pytest.mark.parametrize(
    "runner",
    ["-m pytest -W error -p no:asyncio", "-m pytest -n 1", "-m pytest -o ottla_early=true", ""],
)
def test_a_run_that_passes_shows_once_that_a_client_uses_a_removed_version(pytester, runner):
    result = pytester.run(sys.executable, *runner.split(), pytester.makepyfile(OLD_CLIENT))
    output = "\n".join(result.outlines + result.errlines)
    assert result.ret == 0
    assert output.count('the client "old" uses version 0 of DescribeConfigs') == 1
