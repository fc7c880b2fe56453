"""The exceptions. Their message is the broker's explanation."""


class OttlaError(Exception):
    """The base of all errors of ottla."""


class ArgumentError(OttlaError, TypeError, ValueError):
    """An argument is invalid, or could let a wrong test pass."""


class FailedError(OttlaError, AssertionError):
    """A helper failed, or its expectation was not met."""


class WaitTimeoutError(FailedError, TimeoutError):
    """A wait has timed out. The message describes the last state."""

    _outcome = "timed out"
    """The broker's message without the name of the call."""


class NotRunningError(OttlaError):
    """The broker could not start, has exited, or does not respond."""
