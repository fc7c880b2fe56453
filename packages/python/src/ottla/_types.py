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
    """A message for `produce`. It needs a `value`."""

    value: object
    """Bytes stay as they are, a str becomes UTF-8, None is a tombstone, and the rest is JSON."""
    key: object
    """The key, which is encoded like the value."""
    headers: Mapping[str, object]
    """The headers by name. A list repeats the header for each of its items."""
    partition: int
    """By default, the partition that Kafka's Java client chooses for the key."""
    timestamp: int | datetime
    """Milliseconds since 1970 or a datetime, by default the time of the broker."""


class RequestFilter(TypedDict, total=False):
    """Selects requests for `requests`, `inject` and `hold`. All given fields must match."""

    api: str
    """The name of one of Kafka's APIs, like "Produce"."""
    topic: str
    """A topic that the request refers to."""
    group: str
    """A group that the request refers to."""
    transactional_id: str
    """The `transactional.id` of the producer."""
    client_id: str
    """The `client.id` of the client."""
    node: int
    """The id of the node that receives the request."""


@dataclass(frozen=True)
class Position:
    """Where `produce` has written a message."""

    partition: int
    """The number of the partition."""
    offset: int
    """The offset in that partition."""


@dataclass(frozen=True)
class Message:
    """A message that was read from a topic."""

    key: bytes | None
    """The bytes of the key, or None without a key."""
    value: bytes | None
    """The bytes of the value, or None for a tombstone. `text` and `json()` decode them."""
    headers: dict[str, Any]
    """The bytes of each header by name. A header that occurs several times is a list."""
    partition: int
    """The number of the partition."""
    offset: int
    """The offset in that partition."""
    timestamp: int
    """Milliseconds since 1970."""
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
    """A schema that `register_schema` has registered or found."""

    id: int
    """The id in the registry, which encoded messages contain."""
    version: int
    """The version in the subject."""


@dataclass(frozen=True)
class Member:
    """A member of a group."""

    member_id: str
    """The id that it has in the group."""
    client_id: str
    """The `client.id` of its client."""
    assignment: dict[str, list[int]]
    """Its partitions by topic."""


@dataclass(frozen=True)
class PartitionLag:
    """The progress of a group in one partition."""

    topic: str
    """The name of the topic."""
    partition: int
    """The number of the partition."""
    committed_offset: int | None
    """The offset at which the group continues, or None if it has committed none."""
    end_offset: int
    """The offset at which the partition ends."""
    lag: int | None
    """The lag as in Kafka, which includes transaction markers."""
    unread: int | None
    """How many messages the group still has to process, or None if that is not certain."""
    skipped: int
    """How many messages the group never received."""
    unknown_reason: str | None
    """Why `unread` is None."""


@dataclass(frozen=True)
class Group:
    """A group with its members and its progress."""

    group_id: str
    """The `group.id` of its clients."""
    type: str
    """One of "classic", "consumer", "share" and "streams"."""
    state: str
    """Kafka's name for its state, such as "Stable" or "Empty"."""
    members: list[Member]
    """Its current members."""
    partitions: list[PartitionLag]
    """Its progress in each partition."""
    lag: int | None
    """The lag as in Kafka, which includes transaction markers."""
    unread: int | None
    """How many messages it still has to process, or None if that is not certain."""
    skipped: int
    """How many messages it never received."""
    archived: int | None
    """How many messages a share group has rejected."""


@dataclass(frozen=True)
class Diagnosis:
    """One finding of `explain`."""

    cause: str
    """Identifies the finding, like "backlog". ottla's docs/reference/diagnoses.md lists all."""
    is_problem: bool
    """False if a healthy consumer can be in this state, for example during a rebalance."""
    sentence: str
    """The evidence and the remedy."""


@dataclass(frozen=True)
class Explanation(Diagnosis):
    """The main finding of `explain` about a group or a client."""

    group: str | None
    """The id of the group, or None for a client that has failed before it named one."""
    others: list[Diagnosis]
    """Further findings."""
    facts: list[str]
    """What the broker has seen."""


@dataclass(frozen=True)
class Request:
    """A request that a client has sent."""

    timestamp: int
    """Milliseconds since 1970."""
    node: int
    """The id of the node that received it."""
    api: str
    """The name of its API, like "Produce"."""
    version: int
    """The version of that API."""
    client_id: str
    """The `client.id` of the client."""
    topics: list[str]
    """The topics that it refers to."""
    groups: list[str]
    """The groups that it refers to."""
    transactional_id: str | None
    """Its transactional id, if it has one."""
    error: str | None
    """The name of the first error in the response, if any."""
    fault: str | None
    """What injected faults did to it, if anything."""


@dataclass(frozen=True)
class FaultEvent:
    """An entry in the history that `faults` returns."""

    timestamp: int
    """Milliseconds since 1970."""
    id: int | None
    """The id of the fault, or None for a moved leader or coordinator."""
    description: str
    """What has happened, in one line."""


@dataclass(frozen=True)
class GuaranteeReport:
    """What `check_guarantee` returns if the service has passed."""

    summary: str
    """What the check tested, and how the service behaved."""
    duration_ms: float
    """How long the check took, in milliseconds."""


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
