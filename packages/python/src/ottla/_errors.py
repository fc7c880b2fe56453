"""The exceptions. Their text is the broker's explanation."""


class OttlaError(Exception):
    """The base of all errors of ottla."""


class ArgumentError(OttlaError, TypeError, ValueError):
    """An argument is wrong, or could let a wrong test pass."""


class FailedError(OttlaError, AssertionError):
    """A helper cannot do its work, or what it expects is not true."""


class WaitTimeoutError(FailedError, TimeoutError):
    """A wait has timed out. The text says what was there."""


class NotRunningError(OttlaError):
    """The broker could not start, has ended, or does not answer."""
