"""A Kafka-compatible broker for tests. Use pytest's fixture `kafka`, or `Broker.start()`."""

from ._broker import AsyncHelpers, Broker, Fault, Hold
from ._check import Sink
from ._errors import ArgumentError, FailedError, NotRunningError, OttlaError, WaitTimeoutError
from ._options import BrokerOptions
from ._types import (
    Diagnosis,
    Explanation,
    FaultEvent,
    Group,
    GuaranteeReport,
    Member,
    Message,
    NewMessage,
    PartitionLag,
    Position,
    Request,
    SchemaVersion,
)

__all__ = [
    "ArgumentError",
    "AsyncHelpers",
    "Broker",
    "BrokerOptions",
    "Diagnosis",
    "Explanation",
    "FailedError",
    "Fault",
    "FaultEvent",
    "Group",
    "GuaranteeReport",
    "Hold",
    "Member",
    "Message",
    "NewMessage",
    "NotRunningError",
    "OttlaError",
    "PartitionLag",
    "Position",
    "Request",
    "SchemaVersion",
    "Sink",
    "WaitTimeoutError",
]
