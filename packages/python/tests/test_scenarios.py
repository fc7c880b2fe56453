"""Runs packages/scenarios.json, which packages/README.md describes."""

import json
import re
from base64 import b64decode
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import is_dataclass
from pathlib import Path
from threading import Event

import pytest
from confluent_kafka import Consumer, Producer

from ottla import ArgumentError, FailedError, Message, WaitTimeoutError

SCENARIOS = json.loads((Path(__file__).parents[2] / "scenarios.json").read_text("utf-8"))
DURATIONS = {"timeout", "during", "latency", "throttle", "duration", "quiet_period"}
ERRORS = {"argument": ArgumentError, "failed": FailedError, "timeout": WaitTimeoutError}


def snake_case(name):
    return re.sub("[A-Z]", lambda letter: f"_{letter[0].lower()}", name)


def with_bytes(value):
    def convert(part):
        return b64decode(part["$base64"]) if "$base64" in part else part

    return json.loads(json.dumps(value), object_hook=convert)


def compare(actual, expected, as_json):
    if isinstance(expected, list):
        assert len(actual) == len(expected)
        for one, wanted in zip(actual, expected):
            compare(one, wanted, as_json)
    elif isinstance(expected, dict):
        for name, wanted in expected.items():
            if as_json and isinstance(actual, Message) and name == "value":
                part = actual.json()
            else:
                part = getattr(actual, snake_case(name)) if is_dataclass(actual) else actual[name]
            compare(part, wanted, as_json)
    elif isinstance(actual, bytes) and isinstance(expected, str):
        assert actual == expected.encode()
    else:
        assert (type(actual), actual) == (type(expected), expected)


class Runner:
    def __init__(self, kafka, stack):
        self.kafka, self.stack, self.latest = kafka, stack, {}
        self.config = {"bootstrap.servers": kafka.bootstrap_servers}

    def call(self, name, given):
        arguments = {snake_case(key): value for key, value in given.items() if key != "as"}
        for key in DURATIONS & set(arguments):
            arguments[key] /= 1000
        if "from" in arguments:
            arguments["from_offsets"] = {int(k): v for k, v in arguments.pop("from").items()}
        helper = getattr(self, name, None) or getattr(self.kafka, name)
        self.latest[name] = helper(**arguments)
        return self.latest[name]

    def create_topics(self, topics):
        for topic in topics:
            options = {"topic": topic} if isinstance(topic, str) else topic
            options = {snake_case(key): value for key, value in options.items()}
            self.kafka.create_topics([options.pop("topic")], **options)

    def start_test(self):
        self.kafka._start_test()

    def check_faults(self):
        self.kafka._check_faults()

    def fault_hits(self):
        return self.latest["inject"].hits()

    def wait_for_held(self, **arguments):
        return self.latest["hold"].wait_for_requests(**arguments)

    def release(self, drop=False):
        self.latest["hold"].drop() if drop else self.latest["hold"].release()

    def check_guarantee(self, input, **options):
        self.kafka.check_guarantee(produce=lambda n: self.kafka.produce(input, value=n), **options)

    def restore(self):
        self.kafka.restore(self.latest["snapshot"])

    def send(self, topic, value):
        producer, errors = Producer(self.config), []
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
        producer.flush(60)
        assert errors == [None]

    def consumer(self, topic, group, output=None, commits=True):
        def read():
            own = {"group.id": group, "auto.offset.reset": "earliest", "heartbeat.interval.ms": 100}
            own["enable.auto.commit"] = False
            consumer = Consumer({**self.config, **own, "fetch.wait.max.ms": 50})
            producer = Producer(self.config)
            consumer.subscribe([topic])
            while not stopping.is_set():
                message = consumer.poll(0.01)
                if message is not None and commits:
                    if output:
                        producer.produce(output, message.value())
                    consumer.commit(message)
            consumer.close()
            producer.flush(60)

        stopping = Event()
        self.stack.callback(self.stack.enter_context(ThreadPoolExecutor()).submit(read).result)
        self.stack.callback(stopping.set)


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario["name"])
def test_scenario(kafka, scenario):
    kafka.reset(delete_topics=True, delete_subjects=True)
    with ExitStack() as stack:
        runner = Runner(kafka, stack)
        for step in with_bytes(scenario["steps"]):
            name, given = snake_case(step["call"]), step.get("with", {})
            if "fails" in step:
                with pytest.raises(ERRORS[step["fails"]]) as caught:
                    runner.call(name, given)
                assert caught.type is ERRORS[step["fails"]]
                says = step.get("saysIn", {}).get("python", step.get("says", ""))
                assert says in str(caught.value)
                continue
            result = runner.call(name, given)
            if "returns" in step:
                compare(result, step["returns"], given.get("as") == "json")
