"""Checks a real service, and gives it each record twice."""

import asyncio
import sys
from contextlib import contextmanager
from inspect import getsource

import pytest
from test_plugin import without_the_outer_broker  # noqa: F401

from ottla import ArgumentError, Broker, FailedError

NOTHING = "ottla: delivered no record twice. Check that a consumer group reads*"


@contextmanager
def service(kafka, group="billing"):
    """Passes orders on to the topic with the name of its group at least once."""
    from concurrent.futures import ThreadPoolExecutor
    from threading import Event

    from confluent_kafka import Consumer, Producer

    config, stopping = {"bootstrap.servers": kafka.bootstrap_servers}, Event()
    own = {"group.id": group, "enable.auto.commit": False, "heartbeat.interval.ms": 100}
    producer, consumer = Producer(config), Consumer({**config, **own})

    def write(value):
        errors = []
        producer.produce(group, value, on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        return errors[0] is None

    def run():
        consumer.subscribe(["orders"])
        while not stopping.is_set():
            message = consumer.poll(0.01)
            if message is not None:
                while not write(message.value()):
                    stopping.wait(0.1)
                consumer.commit(message)
        consumer.close()

    kafka.create_topics(["orders", group], if_not_exists=True)
    with ThreadPoolExecutor() as threads:
        running = threads.submit(run)
        try:
            kafka.wait_for_group(group)
            yield
        finally:
            stopping.set()
            running.result()


def bills_once(kafka, group="billing"):
    with service(kafka, group):
        kafka.produce("orders", value="tea")
        kafka.wait_for_idle(group)
        assert len(kafka.messages(group)) == 1


def bills(kafka, group="billing"):
    with service(kafka, group):
        kafka.produce("orders", value="tea")
        kafka.wait_for_messages(group)


@pytest.fixture
def project(pytester):
    sources = "\n".join(getsource(one) for one in (service, bills_once, bills))
    pytester.makepyfile(shop=f"from contextlib import contextmanager\n{sources}")
    pytester.makepyfile("""
        import shop

        def test_billing(kafka):
            shop.bills(kafka)

        def test_mailer(kafka):
            shop.bills(kafka, "mailer")

        def test_without_a_consumer(kafka):
            kafka.produce("orders", value="tea")
    """)
    return pytester


CHECK = {"outputs": ["billing"], "guarantee": "at-least-once"}


def test_a_correct_service_passes_the_check_with_async_input(kafka):
    async def produce(number):
        await kafka.aio.produce("orders", value=number)

    with service(kafka):
        report = asyncio.run(kafka.aio.check_guarantee("billing", produce=produce, **CHECK))
    assert report.summary.startswith("billing kept its guarantee")


def test_an_error_of_the_input_reaches_the_test(kafka):
    def produce(number):
        if number == 2:
            raise KeyError
        kafka.produce("orders", value=number)

    with service(kafka):
        with pytest.raises(KeyError):
            kafka.check_guarantee("billing", produce=produce, **CHECK)
        with pytest.raises(ArgumentError, match="await kafka.aio.check_guarantee"):
            kafka.check_guarantee("billing", produce=asyncio.sleep, **CHECK)


def test_a_hold_ends_with_its_block(kafka):
    with service(kafka):
        with kafka.hold(api="Produce") as hold:
            kafka.produce("orders", value="tea")
            hold.wait_for_requests()
        kafka.wait_for_messages("billing")


@pytest.mark.parametrize("end", ["drop", "reset"])
def test_a_hold_that_has_ended_can_leave_its_block(kafka, end):
    with service(kafka):
        with kafka.hold(api="Produce") as hold:
            kafka.produce("orders", value="tea")
            hold.wait_for_requests()
            hold.drop() if end == "drop" else kafka.reset()
        kafka.produce("orders", value="cake")
        kafka.wait_for_messages("billing", where={"value": "cake"})


def test_a_broker_judges_its_own_argument_when_it_stops(capsys):
    with Broker.start(redeliver=True) as kafka:
        bills(kafka)
    assert capsys.readouterr().err == "ottla: delivered 1 record twice: billing 1.\n"
    with pytest.raises(FailedError, match="No record was redelivered to biling"):
        Broker.start(redeliver=["biling"]).stop()


@pytest.mark.parametrize(
    "use, code, line", [("shop.bills", 0, "*1 record twice: billing 1."), ("print", 1, NOTHING)]
)
def test_a_broker_that_nobody_stops_is_judged_when_python_ends(project, use, code, line):
    result = project.runpython_c(f"import ottla, shop; {use}(ottla.Broker.start(redeliver=True))")
    result.stderr.fnmatch_lines([line])
    assert result.ret == code


@pytest.mark.parametrize("options", [{"redeliver": []}, {"args": ["--redeliver"]}])
def test_options_that_nobody_would_judge_are_rejected(options):
    with pytest.raises(ArgumentError, match="redeliver"):
        Broker.start(**options)


def test_the_option_fails_a_test_of_a_handler_that_is_not_idempotent(project):
    test = project.makepyfile(test_once="from shop import bills_once as test_once")
    project.runpytest_subprocess(test).assert_outcomes(passed=1)
    result = project.runpytest_subprocess("--ottla-redeliver", test)
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["E*AssertionError*"])


BOTH = "ottla: delivered 2 records twice: billing 1, mailer 1."


@pytest.mark.parametrize(
    "options, code, line",
    [
        (["--ottla-redeliver", "-n", "3"], 0, BOTH),
        (["-o", "ottla_redeliver=true", "-o", "ottla_early=true"], 0, BOTH),
        (["--ottla-redeliver-groups", "mailer,typo"], 1, "*1 record twice: mailer 1.*to typo.*"),
        (["--ottla-redeliver", "-k", "without_a_consumer", "-n", "1"], 1, NOTHING),
    ],
)
def test_the_last_line_of_pytest_judges_the_whole_run(project, options, code, line):
    result = project.runpytest_subprocess(*options)
    assert (result.ret, list(result.parseoutcomes())[0]) == (code, "passed")
    pytest.LineMatcher(result.outlines[-1:]).fnmatch_lines([line])


def test_the_fixture_with_the_options_also_judges_the_whole_run(project):
    project.makeconftest("""
        import pytest

        @pytest.fixture(scope="session")
        def ottla_options():
            return {"redeliver": True}
    """)
    result = project.runpytest_subprocess("-n", "3")
    assert (result.ret, result.outlines[-1]) == (0, BOTH)


def test_unittest_judges_all_classes_together(project, monkeypatch):
    project.makepyfile(test_classes="""
        import ottla.unittest, shop

        class Idle(ottla.unittest.KafkaTestCase):
            def test(self):
                pass

        class Billing(ottla.unittest.KafkaTestCase):
            def test(self):
                shop.bills(self.kafka)
    """)  # fmt: skip
    monkeypatch.setenv("OTTLA_REDELIVER", "true")
    result = project.run(sys.executable, "-m", "unittest", "test_classes")
    result.stderr.fnmatch_lines(["*ottla: delivered 1 record twice: billing 1.", "OK"])
    result = project.run(sys.executable, "-m", "unittest", "test_classes.Idle")
    result.stderr.fnmatch_lines([f"*{NOTHING}", "FAILED (failures=1)"])
    assert result.ret == 1
