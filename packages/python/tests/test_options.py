"""The options of `Broker.start()`, of the ini file, of the fixture and of the base class."""

import json
import socket
import sys
from datetime import timedelta
from pathlib import Path

import pytest

from ottla import ArgumentError, Broker, BrokerOptions, NotRunningError
from ottla._options import RUNNER_OPTIONS, encode_options
from ottla._process import Process
from ottla._runner import check_options
from ottla._types import camel_case
from pytest_ottla import _read_ini

pytestmark = pytest.mark.usefixtures("without_the_outer_broker")
OPTIONS = json.loads((Path(__file__).parents[2] / "options.json").read_bytes())
TWO_WORKERS = ["-n", "2", "--dist", "each"]
# For each type: the text in an ini file, the value in Python, and what the command must get.
SAMPLES = {
    "boolean": ("false", False, False),
    "integer": ("0", 0, 0),
    "duration": ("1.5", timedelta(seconds=1.5), 1500),
    "string": ("a b", "a b", "a b"),
    "path": (sys.prefix, Path(sys.prefix), sys.prefix),
    "ports": ("1, 2", range(1, 3), [1, 2]),
    "list": ("a", "a", ["a"]),
    "lines": ("a b,c", "a b,c", ["a b,c"]),
    "topics": ("a:2, b\n  c", ("a:2", "b", "c"), ["a:2", "b", "c"]),
    "users": ("a=b", "a=b", ["a=b"]),
    "settings": ("a = b,c=d\n  e=", {"a": "b,c=d", "e": ""}, {"a": "b,c=d", "e": ""}),
}


def list_names(entry_point):
    return {option["name"] for option in OPTIONS if entry_point in option["entryPoints"]}


def find_free_port():
    with socket.create_server(("localhost", 0)) as server:
        return server.getsockname()[1]


def run_under_exec(pytester, *command):
    flags = ["--nodes=2", "--export=MINE"]
    python = [sys.executable, "-m"]
    return pytester.run(*python, "ottla", "exec", *flags, "--", *python, *command)


def write_options_fixture(pytester, options):
    pytester.makeconftest(f"""
        import pytest

        @pytest.fixture(scope="session")
        def ottla_options():
            return {options!r}
    """)


def test_python_has_exactly_the_options_of_the_table():
    names = list(BrokerOptions.__annotations__)
    assert set(map(camel_case, names)) == list_names("command")
    assert set(map(camel_case, [*names, *RUNNER_OPTIONS])) == list_names("runner")


@pytest.mark.parametrize("name", BrokerOptions.__annotations__)
def test_an_argument_and_a_line_of_the_ini_file_send_only_their_option(pytester, name):
    [option] = [option for option in OPTIONS if option["name"] == camel_case(name)]
    text, value, expected = SAMPLES[option["type"]]
    (pytester.path / "pytest.ini").write_text(f"[pytest]\nottla_{name} = {text}")
    for options in ({name: value}, _read_ini(pytester.parseconfig())):
        assert json.loads(encode_options(options)) == {option["name"]: expected}


def test_the_ini_file_has_empty_lists_and_paths_relative_to_itself(pytester, monkeypatch):
    pytester.makeini("[pytest]\nottla_groups =\nottla_acls =\nottla_file = a.yml")
    monkeypatch.chdir(pytester.mkdir("tests"))
    expected = {"groups": [], "acls": [], "file": pytester.path / "a.yml"}
    assert _read_ini(pytester.parseconfig()) == expected


@pytest.mark.parametrize("name", ["args", "brokers", "nodeId", "shared", "reset_before_each"])
def test_start_refuses_another_option_by_name(name):
    with pytest.raises(ArgumentError, match=f"option {name}"):
        Broker.start(**{name: True})


def test_an_error_of_the_command_has_the_names_of_python():
    with pytest.raises(NotRunningError, match="registry_url"):
        Broker.start(registry=True, registry_url="http://localhost:1")


@pytest.mark.parametrize(
    "lines, message",
    [
        ("ottla_topic = a", "no option ottla_topic. Did you mean ottla_topics?"),
        ("ottla_args = --strict", "no option ottla_args"),
        ("ottla_nodes = many", "ottla_nodes is invalid"),
        ("ottla_strict = perhaps", "ottla_strict is invalid"),
        ("ottla_settings = a", "ottla_settings is invalid"),
        ("ottla_shared = true\nottla_reset_before_each = true", "shared or reset_before_each"),
    ],
)
def test_a_wrong_ini_file_fails_before_the_workers_start(pytester, lines, message):
    pytester.makeini(f"[pytest]\n{lines}")
    result = pytester.runpytest(*TWO_WORKERS)
    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines([f"*{message}*"])


@pytest.mark.parametrize("line", ["alice=a,secret", "alice=a secret", "bob, alice = secret"])
def test_the_rest_of_a_password_does_not_become_a_user(pytester, line):
    pytester.makeini(f"[pytest]\nottla_users = {line}")
    with pytest.raises(pytest.UsageError, match="ottla_users is invalid") as caught:
        _read_ini(pytester.parseconfig())
    assert "secret" not in str(caught.value)


def test_a_user_without_a_password_can_start_a_line(pytester):
    pytester.makeini("[pytest]\nottla_users = a, b=1 c=2\n  d")
    assert _read_ini(pytester.parseconfig()) == {"users": ["a", "b=1", "c=2", "d"]}


@pytest.mark.parametrize("name", ["topics", "users", "groups"])
def test_the_fixture_cannot_repeat_an_option_of_the_ini_file(pytester, name):
    pytester.makeini(f"[pytest]\nottla_{name} = a")
    write_options_fixture(pytester, {name: ["b"]})
    pytester.makepyfile("def test(kafka): pass")
    result = pytester.runpytest()
    result.assert_outcomes(errors=1)
    result.stdout.fnmatch_lines([f"*Both ottla_{name} and the fixture*"])


@pytest.mark.parametrize(
    "line, options, workers, outcomes",
    [
        ("ottla_acls = alice read topic t", {"users": ["alice"]}, [], {"passed": 1}),
        ("ottla_acls = alice read topic t", {}, [], {"errors": 1}),
        ("ottla_port = {port}", {"shared": True}, TWO_WORKERS, {"passed": 2}),
    ],
)
def test_under_exec_the_fixture_can_complete_the_ini_file(
    pytester, line, options, workers, outcomes
):
    pytester.makeini("[pytest]\n" + line.format(port=f"{find_free_port()},0"))
    write_options_fixture(pytester, options)
    pytester.makepyfile("def test(kafka): pass")
    run_under_exec(pytester, "pytest", *workers).assert_outcomes(**outcomes)


@pytest.mark.parametrize("reset", [{}, {"delete_topics": False}])
def test_arguments_of_reset_can_keep_the_topics_without_their_messages(pytester, reset):
    write_options_fixture(pytester, {"reset_before_each": reset})
    pytester.makepyfile(f"""
        from ottla.unittest import KafkaTestCase

        def test_first(kafka):
            kafka.create_topics("t:3")
            kafka.produce("t", value="a")

        def test_second(kafka):
            assert kafka.messages("t") == []
            kafka.produce("t", value="a", partition=2)

        class Tests(KafkaTestCase):
            kafka_options = dict(reset_before_each={reset})

            def test_first(self):
                test_first(self.kafka)

            def test_second(self):
                test_second(self.kafka)
    """)
    pytester.runpytest_subprocess().assert_outcomes(passed=4)


@pytest.mark.parametrize("reset, shared", [("messages", False), ({"topics": 1}, False), ({}, True)])
def test_wrong_arguments_of_reset_are_refused(reset, shared):
    with pytest.raises(ArgumentError, match="reset_before_each"):
        check_options({"reset_before_each": reset, "shared": shared})


@pytest.mark.parametrize("name, value", [("reset_before_each", False), ("shared", True)])
def test_messages_stay_without_resets(pytester, name, value):
    pytester.makepyfile(f"""
        from ottla.unittest import KafkaTestCase

        def test_first(kafka):
            kafka.produce("t", value="a")

        def test_second(kafka):
            assert len(kafka.messages("t")) == 1

        class Tests(KafkaTestCase):
            kafka_options = dict({name}={value})

            def test_first(self):
                test_first(self.kafka)

            def test_second(self):
                test_second(self.kafka)
    """)
    pytester.runpytest_subprocess("-o", f"ottla_{name}={value}").assert_outcomes(passed=4)


@pytest.mark.parametrize("workers, shared", [(1, False), (2, True)])
def test_one_worker_or_a_shared_broker_can_have_a_fixed_port(pytester, workers, shared):
    port = find_free_port()
    pytester.makeini(f"[pytest]\nottla_port={port}\nottla_shared={shared}\nottla_early=true")
    pytester.makepyfile(f"""
        def test(kafka):
            assert kafka.port == {port}
            kafka.produce("t", value="a")
            kafka.wait_for_messages("t", {workers})
    """)
    pytester.runpytest_subprocess(f"-n{workers}", "--dist=each").assert_outcomes(passed=workers)


@pytest.mark.parametrize("early", [False, True])
def test_workers_that_collide_on_a_port_say_what_to_do(pytester, early):
    port = find_free_port()
    pytester.makeini(f"[pytest]\nottla_port={port}\nottla_early={early}")
    pytester.makepyfile("def test(kafka): pass")
    with socket.create_server(("localhost", port)):
        result = pytester.runpytest_subprocess(*TWO_WORKERS)
    assert result.ret != 0
    pytest.LineMatcher(result.outlines + result.errlines).fnmatch_lines([f"*{port}*shared*-n 0*"])


def test_a_shared_broker_outlives_the_worker_that_started_it(tmp_path, monkeypatch):
    flags = ["--runner=pytest", f"--shared={tmp_path}"]
    first = Process("{}", flags)
    with Broker._from_process(Process("{}", flags)) as second:
        with monkeypatch.context() as patch:
            patch.setattr("ottla._process._STOP_TIMEOUT_SECONDS", 0.01)
            first.stop()
        second.produce("t", value="a")
    first._child.stdout.close()
    assert first._child.wait() == 0


@pytest.mark.parametrize("workers, count", [([], 1), (TWO_WORKERS, 2)])
def test_under_exec_imports_see_the_broker_of_the_options_fixture(pytester, workers, count):
    pytester.makeini("[pytest]\nottla_settings = num.partitions=4")
    write_options_fixture(pytester, {"topics": ["orders"], "nodes": 1})
    pytester.makepyfile("""
        import os, ottla
        AT_IMPORT = os.environ["MINE"]

        def test(kafka):
            assert kafka.bootstrap_servers == AT_IMPORT and len(kafka.brokers) == 2
            assert kafka.messages("orders") == []
            kafka.produce("orders", value="a", partition=3)
            with ottla.Broker.start() as independent:
                assert len(independent.brokers) == 1
    """)
    run_under_exec(pytester, "pytest", *workers).assert_outcomes(passed=count)


def test_under_exec_only_a_class_that_is_just_shared_uses_the_broker_of_exec(pytester):
    pytester.makepyfile("""
        import os
        from ottla.unittest import KafkaTestCase
        OF_EXEC = os.environ["MINE"]

        class Plain(KafkaTestCase):
            def test(self):
                assert len(self.kafka.brokers) == 2
                assert os.environ["MINE"] == self.kafka.bootstrap_servers
                assert (self.kafka.bootstrap_servers == OF_EXEC) == (type(self) is Shared)

        class Shared(Plain):
            kafka_options = {"shared": True, "reset_before_each": False}

        class WithTopics(Plain):
            kafka_options = {"shared": True, "topics": [{"topic": "a", "replication_factor": 1}]}
    """)
    run_under_exec(pytester, "unittest").stderr.fnmatch_lines(["Ran 3 tests*", "OK"])
