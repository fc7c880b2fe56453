"""The options of a broker. The command validates their values."""

from __future__ import annotations

import os
from datetime import timedelta
from typing import Any, Iterable, Literal, Mapping, TypedDict

from ._arguments import milliseconds, to_json
from ._errors import ArgumentError
from ._types import camel_case

__tracebackhide__ = True
RUNNER_OPTIONS = ("shared", "reset_before_each")
_MAX_SECONDS = {"wait_timeout": 600, "reset_quiet_period": 60}
_LISTS = "topics users acls groups ignore_groups ignore_topics duplicate export".split()


class BrokerOptions(TypedDict, total=False):
    """The arguments of `Broker.start()`. ottla's docs/reference/options.md has the details.

    Durations are seconds or a timedelta. A string stands for a list with one item.
    """

    topics: Iterable[str | Mapping[str, object]]
    """Topics that exist from the start and after each reset. Each is like "orders:6", with six
    partitions, or a dict with "topic", "partitions", "replication_factor" and "settings".
    """
    nodes: int
    """The number of brokers, by default 1."""
    controllers: int
    """How many of the `nodes` are also controllers: by default 3, or 1 if there are fewer."""
    node_id: int
    """The id of the first node, by default 1. The others count up from it."""
    port: int | Iterable[int]
    """The port of the first node, from which the others count up, or the port of each node. By
    default, it is a free port, or that of the `file`.
    """
    host: str
    """The host on which a single node listens, by default localhost."""
    advertised_host: str
    """The host that a single node tells its clients to connect to, by default `host`."""
    data_dir: str | os.PathLike[str]
    """The directory for the data, which is otherwise in memory. A cluster needs an empty one."""
    settings: Mapping[str, str | float]
    """Kafka's broker settings, such as "num.partitions". An unknown name is an error."""
    file: str | os.PathLike[str]
    """A server.properties or docker-compose.yml. The other options override it."""
    env: bool
    """Reads settings from `KAFKA_*` variables, as the Docker images of Kafka do."""
    strict: bool
    """Turns off the differences that could let a test pass with ottla and fail with Kafka."""
    users: Iterable[str] | Mapping[str, str]
    """Clients must log in as one of these users, with PLAIN or SCRAM. "alice" gets a generated
    password, and "alice=secret" that one. A dict has the passwords by name.
    """
    users_file: str | os.PathLike[str]
    """A file with more users, each in a line `name=password`."""
    acls: Iterable[str]
    """Switches the authorizer on, even if it is empty, and grants only these operations. Each
    resource has a line like "billing read,describe topic orders".
    """
    tls: bool
    """Clients must use TLS. The certificate is generated."""
    client_files: str | os.PathLike[str]
    """The directory for the client properties of `users` and the certificate of `tls`."""
    registry: bool
    """Runs a schema registry on a free port, and sets `SCHEMA_REGISTRY_URL`."""
    registry_port: int
    """Runs a schema registry on this port."""
    registry_url: str
    """An external schema registry, which the helpers and the console then use."""
    console: bool
    """Serves the web console. Its link is `Broker.console_url`."""
    http_port: int
    """The port for the console, metrics and health checks."""
    groups: Iterable[str]
    """The groups for which the helpers wait, by default all that run. `[]` turns the wait off."""
    ignore_groups: Iterable[str]
    """Groups for which the helpers do not wait. `*` matches any characters."""
    ignore_topics: Iterable[str]
    """Topics for which the helpers do not wait. `*` matches any characters."""
    wait_timeout: float | timedelta
    """The time after which a wait or an assertion fails. The default is OTTLA_WAIT_TIMEOUT, or else
    12 seconds, or 20 with `strict`.
    """
    reset_quiet_period: float | timedelta
    """A reset stops waiting after this time without a commit or a write, by default 1 second."""
    seed: int
    """Decides which requests a fault with a `probability` hits."""
    duplicate: Iterable[str]
    """Appends each record of these topics twice, also after a reset."""
    export: Iterable[str]
    """More variables for `Broker.env`: "NAME" for the brokers, or like "NAME={host}:{port}"."""
    log_level: Literal["debug", "info", "warn", "error", "silent"]
    """The lowest level that is logged: by default "warn", or "info" with `log_file`."""
    log_file: str | os.PathLike[str]
    """The file to which the log is appended, as JSON lines."""


def encode_options(options: Mapping[str, object]) -> str:
    """Returns the value of OTTLA_OPTIONS. None means unset. Raises ArgumentError."""
    fields = {}
    for name, value in options.items():
        if name not in BrokerOptions.__annotations__:
            raise ArgumentError(_describe_unknown(name))
        if value is not None:
            fields[camel_case(name)] = _encode_value(name, value)
    return to_json(fields, "", allows_bytes=False)


def _describe_unknown(name: str) -> str:
    from difflib import get_close_matches

    if name in RUNNER_OPTIONS:
        return f"The option {name} is only for pytest's fixtures and for KafkaTestCase."
    known = list(BrokerOptions.__annotations__)
    similar = get_close_matches(name, [*known, *RUNNER_OPTIONS], n=1, cutoff=0.75)
    advice = f"Did you mean {similar[0]}?" if similar else f"It has {', '.join(known)}."
    return f"ottla has no option {name}. {advice}"


def _encode_value(name: str, value: Any) -> object:
    if name in _MAX_SECONDS:
        return milliseconds(name, value, _MAX_SECONDS[name])
    if isinstance(value, os.PathLike):
        return os.fspath(value)
    if isinstance(value, str):
        return [value] if name in _LISTS else value
    if isinstance(value, Iterable) and not isinstance(value, (Mapping, bytes)):
        return [_encode_item(item) for item in value]
    return value


def _encode_item(item: object) -> object:
    if isinstance(item, Mapping):
        return {camel_case(field): value for field, value in item.items()}
    return item
