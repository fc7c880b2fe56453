"""The start and the end of a broker, and the command."""

import json
import os
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

import pytest
from confluent_kafka import Producer

import ottla
from ottla import Broker, FailedError, NotRunningError, OttlaError

posix = pytest.mark.skipif(os.name == "nt", reason="Windows has no fork and no signals")
COMMAND = str(Path(sys.executable).with_name("ottla"))


def python(code):
    pipe = subprocess.PIPE
    return subprocess.Popen([sys.executable, "-c", code], stdin=pipe, stdout=pipe, text=True)


def is_listening(address):
    host, port = address.split(":")
    try:
        socket.create_connection((host, int(port))).close()
    except ConnectionError:
        return False
    return True


def test_the_options_reach_the_broker(monkeypatch):
    monkeypatch.setenv("NODE_OPTIONS", "--require missing")
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    options = {"users": ["alice"], "tls": True, "console": True, "export": ["MINE"], "nodes": 2}
    settings = {"auto.create.topics.enable": False}
    with Broker.start(topics=["t:3"], settings=settings, wait_timeout=60, **options) as kafka:
        config = {
            "bootstrap.servers": kafka.env["MINE"],
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "PLAIN",
            "sasl.username": "alice",
            "sasl.password": kafka.users["alice"],
            "ssl.ca.pem": kafka.ca,
        }
        assert len(Producer(config).list_topics(timeout=60).topics["t"].partitions) == 3
        assert len(kafka.brokers) == 2 and kafka.console_url.startswith("http")
        with pytest.raises(FailedError, match="does not exist"):
            kafka.produce("other", value="a")
    assert not is_listening(kafka.brokers[0])
    kafka.stop()
    with pytest.raises(NotRunningError, match="was stopped"):
        kafka.groups()


@pytest.mark.parametrize("ids", [[0], [5, 6]])
def test_node_id_host_and_port_are_those_of_the_first_node(ids):
    with Broker.start(node_id=ids[0], nodes=len(ids)) as kafka:
        config = {"bootstrap.servers": kafka.bootstrap_servers}
        nodes = Producer(config).list_topics(timeout=60).brokers
        assert sorted(nodes) == ids
        first = nodes[ids[0]]
        assert (kafka.host, kafka.port) == (first.host, first.port)
        assert (kafka.aio.host, kafka.aio.port) == (first.host, first.port)


def test_an_invalid_node_id_is_rejected():
    with pytest.raises(NotRunningError, match="node_id must be an integer"):
        Broker.start(node_id="first")


def test_a_failed_start_has_the_message_of_the_broker():
    with pytest.raises(NotRunningError, match=r"(?s)could not start.*num\.partitions"):
        Broker.start(settings={"num.partitons": 3})


def test_ottla_node_names_another_node(monkeypatch):
    monkeypatch.setenv("OTTLA_NODE", "/missing/node")
    with pytest.raises(NotRunningError, match="executable /missing/node"):
        Broker.start()


def test_stop_reports_an_unused_fault_and_ends_the_broker():
    with pytest.raises(FailedError, match="never hit"), Broker.start() as kafka:
        kafka.inject(latency=1)
    assert not is_listening(kafka.bootstrap_servers)


def test_connect_uses_the_variables_and_never_stops_the_broker(kafka, monkeypatch):
    with Broker.connect() as other:
        other.produce("t", value="a")
    assert len(kafka.messages("t")) == 1
    with pytest.raises(OttlaError, match="token"):
        Broker.connect(token="wrong")
    monkeypatch.setattr(ottla._broker, "_API_VERSION", 2)
    with pytest.raises(OttlaError, match="version 1 of the control API, not 2"):
        Broker.connect()


@posix
def test_a_long_log_does_not_block_the_broker_and_is_shown_after_its_death(monkeypatch):
    monkeypatch.setattr(ottla._process, "_advice", [])
    with Broker.start() as kafka:
        kafka.inject(latency=1, client_id="x" * 300_000)
        kafka.remove_faults()
        assert len(kafka.log) > 300_000
        os.kill(kafka.pid, signal.SIGKILL)
        with pytest.raises(NotRunningError, match="(?s)exited with signal 9.*never hit"):
            kafka.groups()


@posix
def test_the_broker_ends_with_a_killed_process_although_a_forked_child_lives():
    code = "import ottla, os; b = ottla.Broker.start()\n"
    code += "if os.fork(): print(b.bootstrap_servers, flush=True)\ninput()"
    with python(code) as parent:
        address = parent.stdout.readline().strip()
        assert is_listening(address)
        parent.kill()
        deadline = time.monotonic() + 60
        while is_listening(address):
            assert time.monotonic() < deadline
            time.sleep(0.02)


@posix
def test_a_forked_child_can_use_the_broker_and_does_not_stop_it():
    code = """if True:
        import ottla, os, sys
        with ottla.Broker.start() as broker:
            if os.fork() == 0:
                broker.produce("t", value="of the child")
                sys.exit()
            os.wait()
            print(broker.messages("t")[0].text)
    """
    with python(code) as parent:
        assert (parent.stdout.read(), parent.wait()) == ("of the child\n", 0)


def test_the_command_passes_on_the_exit_code():
    words = ["exec", "--", sys.executable, "-c", "raise SystemExit(7)"]
    assert subprocess.call([sys.executable, "-m", "ottla", *words]) == 7


def test_node_options_reach_the_command_of_exec_but_not_the_broker(monkeypatch):
    monkeypatch.setenv("NODE_OPTIONS", "--require missing")
    words = ["exec", "--", sys.executable, "-c", "import os; print(os.environ['NODE_OPTIONS'])"]
    assert subprocess.check_output([COMMAND, *words], text=True) == "--require missing\n"


@posix
def test_the_command_is_the_process_of_the_broker_so_that_signals_reach_it():
    words = [COMMAND, "start", "--test"]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as command:
        assert json.loads(command.stdout.readline())["pid"] == command.pid
        command.terminate()
        assert command.wait() == 0
