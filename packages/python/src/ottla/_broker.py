"""The test helpers. Each one is a request to the control port of the broker."""

from __future__ import annotations

import functools
import json
import math
import os
import sys
import threading
from concurrent.futures import Future
from contextlib import closing, contextmanager, suppress
from datetime import timedelta
from http.client import HTTPConnection, HTTPException
from typing import (
    TYPE_CHECKING,
    Any,
    Awaitable,
    Callable,
    Coroutine,
    Iterable,
    Iterator,
    Literal,
    Mapping,
    Union,
)
from urllib.parse import urlsplit

from ._arguments import milliseconds, new_message, selector, to_json, with_timestamp
from ._check import Check, Sink
from ._errors import ArgumentError, FailedError, NotRunningError, OttlaError, WaitTimeoutError
from ._options import BrokerOptions, encode_options
from ._process import Process
from ._types import (
    Explanation,
    FaultEvent,
    Group,
    GuaranteeReport,
    Message,
    NewMessage,
    Position,
    Request,
    RequestFilter,
    SchemaVersion,
    T,
    camel_case,
    message,
    result,
)

if TYPE_CHECKING:
    from typing_extensions import Concatenate, ParamSpec, Unpack

    P = ParamSpec("P")

__tracebackhide__ = True
Seconds = Union[float, timedelta, None]
Where = Union[Mapping[str, object], Callable[[Message], object], None]
Isolation = Literal["read_committed", "read_uncommitted"]
_API_VERSION = 1
_ERRORS = {400: ArgumentError, 409: FailedError, 413: ArgumentError, 504: WaitTimeoutError}
# These continue as long as a service makes progress, for example with its second deliveries.
_WITHOUT_TIMEOUT = (
    *("messages", "waitForMessages", "expectMessages", "waitForIdle", "prepareAssertion"),
    *("checkFaults", "redeliver", "rebalance", "startCheck", "continueCheck"),
)


class Broker:
    """A broker or cluster with its test helpers. Threads can share it.

    Durations are seconds or a timedelta, and `timeout` is `wait_timeout` by default. The helpers
    raise ArgumentError, FailedError or WaitTimeoutError, and NotRunningError without a broker.
    """

    def __init__(self, url: str, token: str, *, _process: Process | None = None) -> None:
        """Use `Broker.start()` or `Broker.connect()`."""
        self.control_url = url
        """The URL of the control port, for `Broker.connect()`."""
        self.control_token = token
        """The token of the control port, for `Broker.connect()`."""
        self._process = _process
        self._broker_timeout_ms = 0
        info = _process.ready if _process else self._call("info")
        if info.get("apiVersion") != _API_VERSION:
            versions = f"version {info.get('apiVersion')} of the control API, not {_API_VERSION}"
            raise OttlaError(f"The broker at {url} has {versions}. Use the same version of ottla.")
        self.bootstrap_servers: str = info["bootstrapServers"]
        """The value for a client's `bootstrap.servers`."""
        self.brokers: list[str] = info["brokers"]
        """The address of each node, as "host:port"."""
        self.cluster_id: str = info["clusterId"]
        """The id of the cluster."""
        self.env: dict[str, str] = info["env"]
        """Environment variables for the application, such as KAFKA_BOOTSTRAP_SERVERS."""
        self.users: dict[str, str] = info["security"]["users"]
        """The passwords by user name, with the option `users`."""
        self.ca: str | None = info["security"].get("ca")
        """The certificate to trust as PEM, or None without TLS."""
        self.registry_url: str | None = info.get("registryUrl")
        """The URL of the schema registry, or None if there is none."""
        self.console_url: str | None = info.get("consoleUrl")
        """The link to the web console, or None if it is off."""
        self.pid: int | None = info.get("pid")
        """The id of the broker's process, or None after `connect()`."""
        self.wait_timeout: float | timedelta = timedelta(milliseconds=info["waitTimeout"])
        """The default `timeout` of the helpers. You can change it."""
        self.aio = AsyncHelpers(self)
        """The same helpers for `await`."""
        self._broker_timeout_ms = info["waitTimeout"]

    @classmethod
    def start(cls, **options: Unpack[BrokerOptions]) -> Broker:
        """Starts a broker as a child process. Use it in `with`, or call `stop()`.

        `help(ottla.BrokerOptions)` lists the options. It inherits none from `ottla exec`. Raises
        ArgumentError for an unknown option, and NotRunningError with the broker's own message.

        Example::

            with Broker.start(topics=["orders:6"]) as kafka:
                run_service(kafka.bootstrap_servers)
        """
        return cls._from_process(Process(encode_options(options)))

    @classmethod
    def _from_process(cls, process: Process) -> Broker:
        return cls(process.ready["controlUrl"], process.ready["controlToken"], _process=process)

    @classmethod
    def connect(cls, url: str | None = None, token: str | None = None) -> Broker:
        """Connects to a running control port, by default with OTTLA_URL and OTTLA_TOKEN."""
        url, token = url or os.environ.get("OTTLA_URL"), token or os.environ.get("OTTLA_TOKEN")
        if not (url and token and url.startswith("http://")):
            wanted = "a url like http://127.0.0.1:4000 and a token, or OTTLA_URL and OTTLA_TOKEN"
            raise ArgumentError(f"connect() needs {wanted}. Broker.start() starts a new broker.")
        return cls(url, token)

    def stop(self) -> None:
        """Stops a broker that this process started. Raises FailedError if a fault never hit."""
        if self._process and self._process.is_owned:
            try:
                with suppress(NotRunningError):  # A broker that has died has no faults.
                    self._check_faults()
            finally:
                self._process.stop()

    def __enter__(self) -> Broker:
        return self

    def __exit__(self, error: object, *_: object) -> None:
        if error and self._process:
            self._process.stop()  # An unused fault must not hide that error.
        self.stop()

    def __repr__(self) -> str:
        return f"<ottla.Broker {self.bootstrap_servers}>"

    def get_bootstrap_server(self) -> str:
        """Returns `bootstrap_servers`, for tests that were written for Testcontainers."""
        return self.bootstrap_servers

    @property
    def host(self) -> str:
        """The host of the first node. An IPv6 address has no brackets."""
        return self.brokers[0].rpartition(":")[0].strip("[]")

    @property
    def port(self) -> int:
        """The Kafka port of the first node."""
        return int(self.brokers[0].rpartition(":")[2])

    @property
    def log(self) -> str:
        """What the broker has logged, by default its warnings. It is empty after `connect()`."""
        return self._process.log() if self._process else ""

    def create_topics(
        self,
        topics: Iterable[str],
        *,
        partitions: int | None = None,
        replication_factor: int | None = None,
        settings: Mapping[str, str | float] | None = None,
        if_not_exists: bool = False,
    ) -> None:
        """Creates topics like "orders", or "orders:6" with six partitions."""
        shared = _fields(replication_factor=replication_factor, settings=settings)
        each = []
        for text in _listed(topics):
            name, _, count = str(text).rpartition(":")
            if not (name and count.isdecimal()):
                name, count = text, ""
            size = int(count) if count else partitions
            each.append(_fields(topic=name, partitions=size, if_not_exists=if_not_exists, **shared))
        self._call("createTopics", topics=each)

    def produce(
        self,
        topic: str,
        messages: Iterable[NewMessage] | None = None,
        *,
        schema: bool | Mapping[str, object] = False,
        key_schema: bool | Mapping[str, object] = False,
        timeout: Seconds = None,
        **single: Unpack[NewMessage],
    ) -> list[Position]:
        """Writes `messages`, or a single one, and returns the position of each.

        Bytes stay as they are, a str becomes UTF-8, None is a tombstone, and the rest becomes JSON.
        Times and UUIDs become strings, and a Decimal becomes a number with all its digits.
        `schema=True` encodes values with the latest schema of the subject `<topic>-value`, and a
        dict chooses its "subject", "version" and "message". `key_schema` is for keys.

        Example::

            kafka.produce("orders", key="a", value={"id": 1})
            kafka.produce("orders", [{"value": "tea"}, {"value": "milk"}])
        """
        if (messages is None) != bool(single) or isinstance(messages, (str, bytes, Mapping)):
            raise ArgumentError("produce() needs either value=... or a list like [{'value': 'a'}].")
        each = [
            new_message(one, f"messages[{at}]", {"key": key_schema, "value": schema})
            for at, one in enumerate([single] if messages is None else messages)
        ]
        options = {"schema": schema, "key_schema": key_schema, "timeout": timeout}
        positions = self._call("produce", topic=topic, messages=each, **options)
        return [result(Position, one) for one in positions]

    def register_schema(
        self,
        subject: str,
        schema: str | Mapping[str, object],
        *,
        type: Literal["AVRO", "PROTOBUF", "JSON"] = "AVRO",
        references: Iterable[Mapping[str, object]] = (),
    ) -> SchemaVersion:
        """Registers a schema. A reference has a "name", a "subject" and optionally a "version"."""
        fields = {"subject": subject, "schema": schema, "references": list(references)}
        return result(SchemaVersion, self._call("registerSchema", type=type, **fields))

    def messages(
        self,
        topic: str,
        *,
        where: Where = None,
        isolation: Isolation = "read_committed",
        from_offsets: Mapping[int, int] | None = None,
        timeout: Seconds = None,
    ) -> list[Message]:
        """The topic's current messages, by partition and offset. The topic must exist.

        `where` is a function that returns True or False for a Message, or fields that must match:
        `{"key": "a", "value": {"paid": True}}`. A dict matches JSON that may have more fields, and
        `{"value": None}` matches tombstones. `from_offsets` has the first offset by partition.
        """
        read = self._reader(topic, where, isolation, from_offsets)
        return read("messages", timeout=timeout)

    def wait_for_messages(
        self,
        topic: str,
        count: int = 1,
        *,
        where: Where = None,
        isolation: Isolation = "read_committed",
        from_offsets: Mapping[int, int] | None = None,
        timeout: Seconds = None,
    ) -> list[Message]:
        """Waits for at least `count` messages that match as in `messages()`. Returns them all.

        Example::

            invoices = kafka.wait_for_messages("invoices", where={"key": "a"})
            assert invoices[0].json() == {"amount": 5}
        """
        _must_not_block("wait_for_messages")
        read = self._reader(topic, where, isolation, from_offsets)
        if not callable(where) or count < 1:
            return read("waitForMessages", count=count, timeout=timeout)
        return self._poll(f"wait_for_messages({topic!r}, {count})", read, count, timeout)

    def expect_messages(
        self,
        topic: str,
        count: int,
        *,
        where: Where = None,
        during: float | timedelta = 0.5,
        groups: Iterable[str] | None = None,
        ignore_groups: Iterable[str] = (),
        ignore_topics: Iterable[str] = (),
        isolation: Isolation = "read_committed",
        from_offsets: Mapping[int, int] | None = None,
        timeout: Seconds = None,
    ) -> list[Message]:
        """Expects exactly `count` matching messages, which can be 0, once the service is idle.

        It watches for at least `during`. `groups`, `ignore_groups` and `ignore_topics` are as in
        `wait_for_idle()`.

        Example::

            kafka.produce("orders", key="a", value={"cancelled": True})
            kafka.expect_messages("invoices", 0, where={"key": "a"})
        """
        _must_not_block("expect_messages")
        pause = milliseconds("during", during, limit=60)
        scope = _idle_scope(groups, ignore_groups, ignore_topics)
        read = self._reader(topic, where, isolation, from_offsets)
        if not callable(where) or count < 0:
            return read("expectMessages", count=count, during=pause, timeout=timeout, **scope)
        call = f"expect_messages({topic!r}, {count})"
        if count > 0:
            self._poll(call, read, count, timeout)
        threading.Event().wait(0.5 if pause is None else pause / 1000)
        self._call("prepareAssertion", call=call, timeout=timeout, **scope)
        with _timing_out_as(call):
            found = read("messages", timeout=timeout)
        if len(found) != count:
            lines = "".join(f"\n  {one!r:.500}" for one in found[:10])
            raise FailedError(f"{call}: {len(found)} messages match 'where':{lines}")
        return found

    def groups(self, *, timeout: Seconds = None) -> list[Group]:
        """All groups with their members and lag, sorted by id."""
        return [result(Group, one) for one in self._call("groups", timeout=timeout)]

    def wait_for_group(
        self, group: str, *, members: int | None = None, timeout: Seconds = None
    ) -> Group:
        """Waits until the group is stable and has fetched, with exactly `members` if given."""
        _must_not_block("wait_for_group")
        found = self._call("waitForGroup", group=group, members=members, timeout=timeout)
        return result(Group, found)

    def wait_for_idle(
        self,
        groups: Iterable[str] | None = None,
        *,
        ignore_groups: Iterable[str] = (),
        ignore_topics: Iterable[str] = (),
        allow_no_input: bool = False,
        timeout: Seconds = None,
    ) -> None:
        """Waits until all running groups, or the named ones, have committed all their records.

        Call it before you check an effect outside Kafka. `groups` is one name or several, and by
        default the broker's option. `[]` turns the wait off. All names can contain `*`. It
        fails if the test's messages have reached no topic of the groups, unless `allow_no_input`
        is set.

        Example::

            kafka.produce("orders", value={"id": 1})
            kafka.wait_for_idle("billing")
            assert count_invoices_in_database() == 1
        """
        _must_not_block("wait_for_idle")
        scope = _idle_scope(groups, ignore_groups, ignore_topics)
        self._call("waitForIdle", allow_no_input=allow_no_input, timeout=timeout, **scope)

    def explain(self, group: str | None = None, *, timeout: Seconds = None) -> list[Explanation]:
        """Explains why the consumers of a group, or of all groups, receive nothing."""
        found = self._call("explain", group=group, timeout=timeout)
        return [result(Explanation, one) for one in found]

    def requests(self, **match: Unpack[RequestFilter]) -> list[Request]:
        """The requests of clients that have all the given fields, oldest first."""
        return [result(Request, one) for one in self._call("requests", **match)]

    def inject(
        self,
        *,
        error: str | None = None,
        latency: Seconds = None,
        throttle: Seconds = None,
        lose_response: bool = False,
        truncate_response: bool = False,
        reset_connection: bool = False,
        stale_metadata: bool = False,
        duplicate: bool = False,
        nth: int | None = None,
        times: int | None = None,
        probability: float | None = None,
        seed: int | None = None,
        optional: bool = False,
        **match: Unpack[RequestFilter],
    ) -> Fault:
        """Injects a fault into the matching requests of clients.

        Pass exactly one of the first eight arguments. The fault starts with the `nth` match, and
        hits `times` requests: by default one with `nth`, and otherwise all. A fault that never
        hits fails the test, unless it is `optional`. `duplicate` appends each non-transactional
        record of a `topic` twice, also those of `produce()`.

        Example::

            with kafka.inject(api="Produce", nth=1, error="NOT_LEADER_OR_FOLLOWER"):
                place_order()
                kafka.expect_messages("orders", 1)
        """
        fault = self._call(
            "inject",
            error=error,
            latency=milliseconds("latency", latency, limit=30),
            throttle=milliseconds("throttle", throttle, limit=30),
            lose_response=lose_response or None,
            truncate_response=truncate_response or None,
            reset_connection=reset_connection or None,
            stale_metadata=stale_metadata or None,
            duplicate=duplicate or None,
            **_fields(nth=nth, times=times, probability=probability, seed=seed),
            optional=optional or None,
            **match,
        )
        return Fault(self, fault["id"])

    def _check_faults(self) -> None:
        """Raises FailedError once for faults that never hit, and for a missing `await` of `aio`."""
        try:
            self._call("checkFaults")
        finally:
            self.aio._check_awaits()

    def remove_faults(self) -> None:
        """Removes all faults."""
        self._call("removeFaults")

    def faults(self) -> list[FaultEvent]:
        """The history of fault hits, oldest first."""
        return [result(FaultEvent, one) for one in self._call("faults")]

    def check_guarantee(
        self,
        group: str,
        *,
        guarantee: Literal["at-least-once", "exactly-once"],
        produce: Callable[[int], object],
        outputs: Iterable[str] | None = None,
        sink: Sink | None = None,
        dead_letters: Iterable[str] | None = None,
        client_id: str | None = None,
        fail_for: Seconds = None,
        timeout: Seconds = None,
    ) -> GuaranteeReport:
        """Checks that the running service of `group` keeps its guarantee.

        Pass where it writes: the topics `outputs`, a `sink` such as a table, or both. `produce`
        gets 1, 2, 3 and so on. It writes one message, and does not wait for its effects. A message
        in one of the topics `dead_letters` is not lost. `client_id` is that of the service's
        producer, if others also write to the outputs. Writes keep failing for `fail_for`, which is
        30 seconds by default. `timeout` is for each step, and 45 seconds by default.

        Raises FailedError with a timeline if the service loses or repeats messages, and if the
        check is inconclusive. It makes writes fail, so the service may stop.

        Example::

            kafka.check_guarantee(
                "billing",
                guarantee="at-least-once",
                produce=lambda n: kafka.produce("orders", value={"id": n}),
                outputs=["invoices"],
            )
        """
        _must_not_block("check_guarantee")
        options = _check_options(outputs, dead_letters, fail_for, timeout)
        options.update(group=group, guarantee=guarantee, client_id=client_id)
        return Check(produce, sink, self._call).run_blocking(options)

    def redeliver(self, group: str, *, timeout: Seconds = None) -> None:
        """Redelivers what the group received in this test, and waits until it commits again.

        If it has received nothing yet, this applies to the rest of the test, which fails if nothing
        is redelivered. For transactions and share groups, call it before you produce the input.
        `timeout` is 45 seconds by default. Raises FailedError if nothing is redelivered.
        """
        _must_not_block("redeliver")
        self._call("redeliver", group=group, **_fields(timeout=timeout))

    def hold(
        self,
        *,
        nth: int | None = None,
        times: int | None = None,
        optional: bool = False,
        **match: Unpack[RequestFilter],
    ) -> Hold:
        """Makes the matching requests of clients wait without any effect: `hold(api="Produce")`.

        Later requests of the same connection wait behind them. The arguments are as in `inject()`.
        """
        hold = self._call("hold", nth=nth, times=times, optional=optional or None, **match)
        return Hold(self, hold["id"])

    def rebalance(self, group: str, *, wait: bool = True, timeout: Seconds = None) -> Group:
        """Expires each member's session, so that the group continues at its committed offsets.

        With `wait`, it returns when they have rejoined. `timeout` is 45 seconds by default.
        """
        if wait:
            _must_not_block("rebalance")
        found = self._call("rebalance", group=group, wait=wait, **_fields(timeout=timeout))
        return result(Group, found)

    def move_leader(
        self, topic: str, partition: int = 0, *, to: int | None = None, timeout: Seconds = None
    ) -> int:
        """Returns the id of the new leader. A single broker only sends the error of a move."""
        options = {"partition": partition, "to": to, "timeout": timeout}
        return int(self._call("moveLeader", topic=topic, **options))

    def move_coordinator(
        self,
        *,
        group: str | None = None,
        transactional_id: str | None = None,
        to: int | None = None,
        timeout: Seconds = None,
    ) -> int:
        """The same as `move_leader()` for the coordinator of a group or a transactional id."""
        options = {"transactional_id": transactional_id, "to": to, "timeout": timeout}
        return int(self._call("moveCoordinator", group=group, **options))

    def reset(
        self,
        *,
        delete_topics: bool | Literal["new"] = False,
        delete_subjects: bool = False,
        quiet_period: Seconds = None,
    ) -> None:
        """Empties all topics, and restores settings, nodes and the clock. Clients can keep running.

        It first waits for idle, but gives up after `quiet_period` without a commit or a write.
        `delete_topics` keeps the initial topics and those that a consumer reads. With "new"
        it also keeps those from before the test. `delete_subjects` empties the registry.
        """
        _must_not_block("reset")
        deleted = {"delete_topics": delete_topics, "delete_subjects": delete_subjects}
        self._call("reset", quiet_period=milliseconds("quiet_period", quiet_period, 60), **deleted)

    def _start_test(self) -> None:
        self._call("startTest")

    def snapshot(self) -> str:
        """Saves topics, messages, offsets and settings, and returns an id for `restore()`.

        It first waits for idle, as `reset()` does.
        """
        return str(self._call("snapshot")["id"])

    def restore(self, snapshot: str) -> None:
        """Returns to a snapshot, and waits until running consumers have rejoined."""
        _must_not_block("restore")
        self._call("restore", snapshot={"id": snapshot})

    def advance_time(self, duration: float | timedelta | str, *, sessions: bool = False) -> None:
        """Moves the broker's clock by seconds, or by a string like "8d", so that old data expires.

        With `sessions`, the members of groups time out too.
        """
        ms = duration if isinstance(duration, str) else milliseconds("duration", duration, math.inf)
        self._call("advanceTime", duration=ms, sessions=sessions)

    def kill(self, node: int | None = None) -> None:
        """Breaks all connections until `restart()`. In a cluster, pass the id of a node."""
        self._call("kill", node=node)

    def restart(self, node: int | None = None) -> None:
        """Starts the node again, with the same port and data."""
        self._call("restart", node=node)

    def pause(self, node: int | None = None) -> None:
        """Keeps connections open, but sends no responses until `resume()`."""
        self._call("pause", node=node)

    def resume(self, node: int | None = None) -> None:
        """Resumes a paused node."""
        self._call("resume", node=node)

    def _reader(
        self, topic: str, where: Where, isolation: str, offsets: Mapping[int, int] | None
    ) -> Callable[..., list[Message]]:
        matches = selector(where) if callable(where) else lambda _: True
        fields: dict[str, Any] = {"topic": topic, "isolation": isolation, "decoded": True}
        fields["where"] = None if callable(where) else with_timestamp(where)
        is_dict = isinstance(offsets, Mapping)
        fields["from"] = {str(k): v for k, v in offsets.items()} if offsets and is_dict else offsets

        def read(method: str, is_filtered: bool = True, **more: object) -> list[Message]:
            every = map(message, self._call(method, **fields, **more))
            return [one for one in every if not is_filtered or matches(one)]

        return read

    def _poll(
        self, call: str, read: Callable[..., list[Message]], count: int, timeout: Seconds
    ) -> list[Message]:
        """Waits for messages that match a function, which the broker cannot run."""
        # Tests often freeze or mock the module `time`. That does not affect a Timer.
        seconds, is_over = self._timeout(timeout) / 1000, threading.Event()
        timer = threading.Timer(seconds, is_over.set)
        timer.start()
        try:
            while True:
                is_last = is_over.is_set()
                with _timing_out_as(call):
                    found = read("waitForMessages", count=count, timeout=timeout)
                if len(found) >= count:
                    return found
                if is_last:
                    break
                is_over.wait(0.02)
        finally:
            timer.cancel()
        every = read("messages", is_filtered=False)
        lines = [f"{len(found)} of {count} messages match 'where'. Latest ({len(every)} in total):"]
        lines += [f"  {one!r:.500}" for one in every[-3:]]
        lines += self._call("diagnose")
        raise WaitTimeoutError(f"{call} timed out after {seconds:g} s: " + "\n".join(lines))

    def _timeout(self, timeout: Seconds) -> int:
        return milliseconds("timeout", self.wait_timeout if timeout is None else timeout) or 0

    def _call(self, method: str, /, **fields: Any) -> Any:
        if "timeout" in fields:
            fields["timeout"] = self._timeout(fields["timeout"])
        body = to_json(_fields(**fields), "").encode()
        # The broker ends each wait itself. This limit is only for one that hangs.
        limit = fields.get("timeout", self._broker_timeout_ms) / 1000 + 120
        if method in _WITHOUT_TIMEOUT:
            limit = None
        url = urlsplit(self.control_url)
        headers = {"Authorization": f"Bearer {self.control_token}", "Ottla-Language": "python"}
        try:
            # Unlike urllib, http.client never uses a proxy.
            with closing(HTTPConnection(url.netloc, timeout=limit)) as connection:
                connection.request("POST", f"{url.path.rstrip('/')}/{method}", body, headers)
                response = connection.getresponse()
                payload = json.load(response)
        except (OSError, HTTPException, ValueError) as error:
            exit_reason = self._process and self._process.exit_reason(wait=1)
            problem = f"Cannot reach ottla's control port at {self.control_url}: {error}"
            raise NotRunningError(exit_reason or problem) from None
        if response.status != 200:
            problem = str(payload.get("error", payload))
            failure = _ERRORS.get(response.status, OttlaError)(problem)
            if isinstance(failure, WaitTimeoutError):
                failure._outcome = payload.get("outcome", problem)
            raise failure
        return payload


class Fault:
    """A fault that `inject()` has returned.

    The end of a `with` block removes it, and raises FailedError if it has never hit.
    """

    def __init__(self, broker: Broker, id: int) -> None:
        self._broker = broker
        self.id = id
        """Its id in `Broker.faults()`."""

    def hits(self) -> int:
        """How many requests the fault has hit."""
        return int(self._broker._call("faultHits", id=self.id))

    def check(self) -> None:
        """Raises FailedError if the fault has never hit and is not optional."""
        self._broker._call("checkFaults", id=self.id)

    def remove(self) -> None:
        """Ends the fault, and sends the responses that it delays."""
        self._broker._call("removeFaults", id=self.id)

    def __enter__(self) -> Fault:
        return self

    def __exit__(self, error: object, *_: object) -> None:
        self.remove()
        if error is None:
            self.check()


class Hold:
    """The requests that `hold()` holds. The end of a `with` block releases them."""

    def __init__(self, broker: Broker, id: int) -> None:
        self._broker = broker
        self.id = id
        """Its id in `Broker.faults()`."""

    def wait_for_requests(self, count: int = 1, *, timeout: Seconds = None) -> list[Request]:
        """Waits until `count` requests have been held, and returns all of them."""
        instead = "asyncio.get_running_loop().run_in_executor(None, hold.wait_for_requests)"
        _must_not_block("wait_for_requests", instead)
        found = self._broker._call("waitForHeld", id=self.id, count=count, timeout=timeout)
        return [result(Request, one) for one in found]

    def release(self) -> None:
        """Lets the requests take effect, and ends the hold. It is idempotent."""
        self._broker._call("release", id=self.id)

    def drop(self) -> None:
        """Closes their connections, as if the requests had never arrived, and ends the hold."""
        self._broker._call("release", id=self.id, drop=True)

    def __enter__(self) -> Hold:
        return self

    def __exit__(self, *_: object) -> None:
        self.release()


def _listed(items: Iterable[str]) -> list[str]:
    if isinstance(items, Mapping):
        raise ArgumentError(f"Pass a list of strings, not a dict with the keys {list(items)}.")
    return [items] if isinstance(items, str) else list(items)


def _idle_scope(
    groups: Iterable[str] | None, ignore_groups: Iterable[str], ignore_topics: Iterable[str]
) -> dict[str, object]:
    return {
        "groups": None if groups is None else _listed(groups),
        "ignore_groups": _listed(ignore_groups) or None,
        "ignore_topics": _listed(ignore_topics) or None,
    }


def _check_options(
    outputs: Iterable[str] | None,
    dead_letters: Iterable[str] | None,
    fail_for: Seconds,
    timeout: Seconds,
) -> dict[str, Any]:
    return _fields(
        outputs=None if outputs is None else _listed(outputs),
        dead_letters=None if dead_letters is None else _listed(dead_letters),
        fail_for=milliseconds("fail_for", fail_for),
        timeout=timeout,
    )


@contextmanager
def _timing_out_as(call: str) -> Iterator[None]:
    """Makes the timeout of a request name the user's call, of which the request is one step."""
    try:
        yield
    except WaitTimeoutError as error:
        error.args = (f"{call} {error._outcome}",)
        raise


def _fields(**given: object) -> dict[str, Any]:
    return {camel_case(name): value for name, value in given.items() if value is not None}


def _must_not_block(name: str, instead: str = "") -> None:
    # Importing asyncio takes as long as the start of Node.js. Without it, no loop can run.
    if "asyncio" not in sys.modules:
        return
    import asyncio

    if asyncio._get_running_loop() is not None and asyncio.current_task() is not None:
        problem = "would block the event loop, so your asyncio code could not run"
        instead = instead or f"kafka.aio.{name}(...)"
        raise ArgumentError(f"{name}() {problem}. Write `await {instead}`.")


def _awaitable(
    helper: Callable[Concatenate[Broker, P], T],
) -> Callable[Concatenate[AsyncHelpers, P], Coroutine[Any, Any, T]]:
    @functools.wraps(helper)
    def start(self: AsyncHelpers, /, *args: P.args, **kwargs: P.kwargs) -> Coroutine[Any, Any, T]:
        import asyncio

        future: Future[T] = Future()

        def work() -> None:
            try:
                future.set_result(helper(self._broker, *args, **kwargs))
            except BaseException as error:
                future.set_exception(error)

        async def wait() -> T:
            future.set_running_or_notify_cancel()
            # Waits could exhaust the loop's small default executor and block the service.
            threading.Thread(target=work, daemon=True).start()
            return await asyncio.wrap_future(future)

        return self._expect_await(helper.__name__, wait)

    return start


class AsyncHelpers:
    """`broker.aio` has the helpers for `await`. They let the event loop run while they wait."""

    def __init__(self, broker: Broker) -> None:
        self._broker = broker
        self._unawaited: dict[object, str] = {}

    @property
    def host(self) -> str:
        """As in `Broker`."""
        return self._broker.host

    @property
    def port(self) -> int:
        """As in `Broker`."""
        return self._broker.port

    def _expect_await(self, name: str, start: Callable[[], Awaitable[T]]) -> Coroutine[Any, Any, T]:
        async def run() -> T:
            self._unawaited.pop(start, None)
            return await start()

        self._unawaited[start] = f"aio.{name}()"
        return run()

    def _check_awaits(self) -> None:
        calls, self._unawaited = ", ".join(self._unawaited.values()), {}
        if calls:
            raise FailedError(f"The test did not wait for {calls}. Is an 'await' missing?")

    def check_guarantee(
        self,
        group: str,
        *,
        guarantee: Literal["at-least-once", "exactly-once"],
        produce: Callable[[int], object],
        outputs: Iterable[str] | None = None,
        sink: Sink | None = None,
        dead_letters: Iterable[str] | None = None,
        client_id: str | None = None,
        fail_for: Seconds = None,
        timeout: Seconds = None,
    ) -> Coroutine[Any, Any, GuaranteeReport]:
        """As in `Broker`, but your functions run in the event loop, and can be async."""
        options = _check_options(outputs, dead_letters, fail_for, timeout)
        options.update(group=group, guarantee=guarantee, client_id=client_id)
        check = Check(produce, sink, self._broker._call, self._call)
        return self._expect_await("check_guarantee", lambda: check.run(options))

    _call = _awaitable(Broker._call)
    create_topics = _awaitable(Broker.create_topics)
    produce = _awaitable(Broker.produce)
    register_schema = _awaitable(Broker.register_schema)
    messages = _awaitable(Broker.messages)
    wait_for_messages = _awaitable(Broker.wait_for_messages)
    expect_messages = _awaitable(Broker.expect_messages)
    groups = _awaitable(Broker.groups)
    wait_for_group = _awaitable(Broker.wait_for_group)
    wait_for_idle = _awaitable(Broker.wait_for_idle)
    explain = _awaitable(Broker.explain)
    requests = _awaitable(Broker.requests)
    inject = _awaitable(Broker.inject)
    remove_faults = _awaitable(Broker.remove_faults)
    faults = _awaitable(Broker.faults)
    redeliver = _awaitable(Broker.redeliver)
    hold = _awaitable(Broker.hold)
    rebalance = _awaitable(Broker.rebalance)
    move_leader = _awaitable(Broker.move_leader)
    move_coordinator = _awaitable(Broker.move_coordinator)
    reset = _awaitable(Broker.reset)
    snapshot = _awaitable(Broker.snapshot)
    restore = _awaitable(Broker.restore)
    advance_time = _awaitable(Broker.advance_time)
    kill = _awaitable(Broker.kill)
    restart = _awaitable(Broker.restart)
    pause = _awaitable(Broker.pause)
    resume = _awaitable(Broker.resume)
