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
    """The arguments of `Broker.start()`. ottla's docs/reference/options.md describes them.

    Durations are seconds or a timedelta. A string stands for a list with one item. A topic is like
    "orders:6", or a dict with "topic", "partitions", "replication_factor" and "settings".
    An empty `groups` or `acls` differs from a missing one.
    """

    topics: Iterable[str | Mapping[str, object]]
    nodes: int
    controllers: int
    node_id: int
    port: int | Iterable[int]
    host: str
    advertised_host: str
    data_dir: str | os.PathLike[str]
    settings: Mapping[str, str | float]
    file: str | os.PathLike[str]
    env: bool
    strict: bool
    users: Iterable[str] | Mapping[str, str]
    users_file: str | os.PathLike[str]
    acls: Iterable[str]
    tls: bool
    client_files: str | os.PathLike[str]
    registry: bool
    registry_port: int
    registry_url: str
    console: bool
    http_port: int
    groups: Iterable[str]
    ignore_groups: Iterable[str]
    ignore_topics: Iterable[str]
    wait_timeout: float | timedelta
    reset_quiet_period: float | timedelta
    seed: int
    duplicate: Iterable[str]
    export: Iterable[str]
    log_level: Literal["debug", "info", "warn", "error", "silent"]
    log_file: str | os.PathLike[str]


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
