"""What the helpers take and return. Timestamps are milliseconds since 1970, as in Kafka."""

from __future__ import annotations

import json
from base64 import b64decode
from dataclasses import dataclass, field, fields
from datetime import datetime
from typing import Any, Mapping, TypedDict, TypeVar

from ._errors import FailedError

__tracebackhide__ = True
T = TypeVar("T")


class NewMessage(TypedDict, total=False):
    """A message for `produce`. It needs a `value`. A list as a header repeats that header."""

    value: object
    key: object
    headers: Mapping[str, object]
    partition: int
    timestamp: int | datetime


class RequestFilter(TypedDict, total=False):
    """Selects requests for `requests`, `inject` and `hold`. `api` is a name like "Produce"."""

    api: str
    topic: str
    group: str
    transactional_id: str
    client_id: str
    node: int


@dataclass(frozen=True)
class Position:
    partition: int
    offset: int


@dataclass(frozen=True)
class Message:
    """The value of a tombstone is None. A header that occurs several times is a list."""

    key: bytes | None
    value: bytes | None
    headers: dict[str, Any]
    partition: int
    offset: int
    timestamp: int
    _decoded: dict[str, Any] = field(default_factory=dict, repr=False, compare=False)

    @property
    def text(self) -> str | None:
        """The value as UTF-8. Raises UnicodeDecodeError for other bytes."""
        return None if self.value is None else self.value.decode()

    def json(self, **options: Any) -> Any:
        """The value as JSON, or its fields if it has a schema id. Raises FailedError otherwise.

        `options` are those of `json.loads`. The times and decimals of a schema are strings.
        """
        return self._parse("value", self.value, options)

    def key_json(self, **options: Any) -> Any:
        """The same as `json()` for the key."""
        return self._parse("key", self.key, options)

    def _parse(self, part: str, content: bytes | None, options: dict[str, Any]) -> Any:
        decoded = self._decoded.get(part, {})
        if "json" in decoded:
            return json.loads(decoded["json"], **{"object_hook": _with_bytes, **options})
        try:
            return None if content is None else json.loads(content.decode(), **options)
        except ValueError:
            problem = decoded.get("problem", f"It is not JSON: {content!r:.200}")
        position = f"offset {self.offset} of partition {self.partition}"
        raise FailedError(f"The {part} at {position} cannot be decoded. {problem}")


@dataclass(frozen=True)
class SchemaVersion:
    id: int
    version: int


@dataclass(frozen=True)
class Member:
    member_id: str
    client_id: str
    assignment: dict[str, list[int]]


@dataclass(frozen=True)
class PartitionLag:
    """The counts of `Group` for one partition. `unknown_reason` says why `unread` is None."""

    topic: str
    partition: int
    committed_offset: int | None
    end_offset: int
    lag: int | None
    unread: int | None
    skipped: int
    unknown_reason: str | None


@dataclass(frozen=True)
class Group:
    """`unread` counts the messages that the group still has to process, if that is certain.

    `skipped` counts those it never received, and `archived` those a share group rejected.
    `lag` is defined as in Kafka, so it includes transaction markers.
    """

    group_id: str
    type: str
    state: str
    members: list[Member]
    partitions: list[PartitionLag]
    lag: int | None
    unread: int | None
    skipped: int
    archived: int | None


@dataclass(frozen=True)
class Diagnosis:
    cause: str
    is_problem: bool
    sentence: str


@dataclass(frozen=True)
class Explanation(Diagnosis):
    """The main finding. `group` is None for a client that has failed before it named one."""

    group: str | None
    others: list[Diagnosis]
    facts: list[str]


@dataclass(frozen=True)
class Request:
    """`error` is the first one in the response, and `fault` is what injected faults did."""

    timestamp: int
    node: int
    api: str
    version: int
    client_id: str
    topics: list[str]
    groups: list[str]
    transactional_id: str | None
    error: str | None
    fault: str | None


@dataclass(frozen=True)
class FaultEvent:
    """`id` is that of the fault, or None for a moved leader or coordinator."""

    timestamp: int
    id: int | None
    description: str


@dataclass(frozen=True)
class GuaranteeReport:
    """`summary` describes what the check tested and how the service behaved."""

    summary: str
    duration_ms: float


_LISTS: dict[str, type] = {"members": Member, "partitions": PartitionLag, "others": Diagnosis}


def camel_case(name: str) -> str:
    first, *others = name.split("_")
    return first + "".join(word.title() for word in others)


def result(kind: type[T], given: dict[str, Any]) -> T:
    """Ignores fields that it does not know, because a newer broker may have more."""
    values: dict[str, Any] = {}
    for name in (one.name for one in fields(kind)):  # type: ignore[arg-type]
        value: Any = given.get(camel_case(name))
        values[name] = [result(_LISTS[name], one) for one in value] if name in _LISTS else value
    return kind(**values)


def message(given: dict[str, Any]) -> Message:
    def content(part: Any) -> Any:
        if isinstance(part, list):
            return [content(one) for one in part]
        if part is None:
            return None
        return part.encode() if isinstance(part, str) else _with_bytes(part)

    headers = {name: content(value) for name, value in given["headers"].items()}
    position = given["partition"], given["offset"], given["timestamp"]
    key, value = content(given["key"]), content(given["value"])
    return Message(key, value, headers, *position, given.get("decoded", {}))


def _with_bytes(part: dict[str, Any]) -> Any:
    is_bytes = len(part) == 1 and isinstance(part.get("$base64"), str)
    return b64decode(part["$base64"]) if is_bytes else part
