"""Turns arguments into the JSON of the control port. It rejects what JSON cannot represent."""

from __future__ import annotations

import inspect
import json
import math
from base64 import b64encode
from dataclasses import asdict, is_dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any, Callable, Mapping
from uuid import UUID

from ._errors import ArgumentError
from ._types import Message

__tracebackhide__ = True
_BYTES = (bytes, bytearray, memoryview)
_NOT_A_PREDICATE = "The function in where must return True or False, and cannot be async."


def milliseconds(name: str, duration: object, limit: float = 600) -> int | None:
    """A number above `limit` is probably in milliseconds, as in the settings of Kafka's clients."""
    if duration is None:
        return None
    if isinstance(duration, timedelta):
        duration, limit = duration.total_seconds(), math.inf
    if not isinstance(duration, (int, float)) or duration is True or not 0 <= duration < math.inf:
        raise ArgumentError(f"{name} must be seconds or a timedelta, at least 0, not {duration!r}.")
    if duration > limit:
        advice = f"Write {name}={duration / 1000:g}, or timedelta(seconds={duration}) if intended."
        raise ArgumentError(
            f"{name} is in seconds, but {duration} looks like milliseconds. {advice}"
        )
    return math.ceil(round(duration * 1000, 6))


def _plain(value: Any) -> Any:
    if isinstance(value, Enum):
        return _plain(value.value)
    if isinstance(value, (date, time)):
        return value.isoformat()
    if is_dataclass(value) and not isinstance(value, type):
        return asdict(value)
    return str(value) if isinstance(value, UUID) else value


def to_json(given: Any, path: str, allows_bytes: bool = True) -> str:
    value = _plain(given)
    if isinstance(value, (float, Decimal)) and not Decimal(value).is_finite():
        advice = "With a schema, write 'NaN', 'Infinity' or '-Infinity'."
        raise ArgumentError(f"{path} is {value}, which is not JSON-serializable. {advice}")
    if value is None or isinstance(value, (str, int, float)):
        return json.dumps(value, ensure_ascii=False)
    if isinstance(value, Decimal):
        # The broker reads a fraction in `where` as a float, but a string with all its digits.
        if path.startswith("where") and value == int(value):
            return str(int(value))
        is_rounded = path.startswith("where") and Decimal(str(float(value))) != value
        return f'"{value:f}"' if is_rounded else f"{value:f}"
    if isinstance(value, _BYTES) and allows_bytes:
        return json.dumps({"$base64": b64encode(bytes(value)).decode()})
    if isinstance(value, (list, tuple)):
        items = (to_json(item, f"{path}[{at}]", allows_bytes) for at, item in enumerate(value))
        return f"[{','.join(items)}]"
    if isinstance(value, Mapping) and all(isinstance(name, str) for name in value):
        texts = (to_json(value[name], f"{path}.{name}".lstrip("."), allows_bytes) for name in value)
        return "{" + ",".join(f"{to_json(k, path)}:{v}" for k, v in zip(value, texts)) + "}"
    advice = "Use a function as where." if path.startswith("where") else "Serialize it yourself."
    raise ArgumentError(f"{path} is {value!r:.100}, which is not JSON-serializable. {advice}")


def with_timestamp(fields: Any) -> Any:
    if isinstance(fields, Mapping) and isinstance(fields.get("timestamp"), datetime):
        return {**fields, "timestamp": math.floor(round(fields["timestamp"].timestamp() * 1000, 3))}
    return fields


def new_message(given: Any, path: str, with_schema: Mapping[str, object]) -> dict[str, Any]:
    def content(part: Any, name: str) -> Any:
        value = _plain(part)
        is_ready = value is None or isinstance(value, (str, *_BYTES))
        return value if is_ready else to_json(value, f"{path}.{name}", allows_bytes=False)

    if not isinstance(given, Mapping):
        raise ArgumentError(f"{path} must be a dict like {{'value': 'a'}}, not {given!r:.100}.")
    fields = dict(with_timestamp(given))
    for name in ("key", "value"):
        if name in fields and not with_schema[name]:
            fields[name] = content(fields[name], name)
    if isinstance(fields.get("headers"), Mapping):
        fields["headers"] = {
            name: [content(one, name) for one in (part if isinstance(part, list) else [part])]
            for name, part in fields["headers"].items()
        }
    return fields


def selector(where: Callable[[Message], object]) -> Callable[[Message], bool]:
    kinds = inspect.iscoroutinefunction, inspect.isasyncgenfunction, inspect.isgeneratorfunction
    if any(is_kind(where) for is_kind in kinds):
        raise ArgumentError(_NOT_A_PREDICATE)

    def matches(message: Message) -> bool:
        result = where(message)
        if inspect.iscoroutine(result):
            result.close()
        is_late = inspect.isawaitable(result) or inspect.isgenerator(result) or callable(result)
        if result is None or is_late:
            raise ArgumentError(f"{_NOT_A_PREDICATE} It returned {result!r}.")
        return bool(result)

    return matches
