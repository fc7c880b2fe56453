"""The plugin for pytest. It imports ottla and starts a broker only if a test needs one."""

from __future__ import annotations

import json
import os
import sys
from contextlib import ExitStack, contextmanager, suppress
from importlib.machinery import ModuleSpec, PathFinder
from typing import TYPE_CHECKING, Any, Generator, Iterator, Sequence

import pytest

if TYPE_CHECKING:
    from ottla import Broker

__tracebackhide__ = True
_EARLY = pytest.StashKey["Broker"]()
_RUNNING = pytest.StashKey["Broker"]()
_LOG_START = pytest.StashKey[int]()
_USES_KAFKA = pytest.StashKey[bool]()


class _WithoutAssertionRewriting:
    """Finds ottla's modules before pytest does, which would save its own .pyc files for them.

    `pip uninstall` leaves such files and their directory, so `import ottla` would still succeed.
    pytest writes them even for a module that opts out of the rewriting in its docstring.
    """

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: object = None
    ) -> ModuleSpec | None:
        return PathFinder.find_spec(name, path) if name.partition(".")[0] == "ottla" else None


sys.meta_path.insert(0, _WithoutAssertionRewriting())


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("ottla_args", "options of the broker, as for `ottla exec`", "args")
    parser.addini("ottla_node_id", "the id of the first node, 1 by default")
    parser.addini("ottla_wait_timeout", "seconds after which the waits of the helpers fail")
    parser.addini("ottla_ignore_groups", "groups that waits for idle ignore: audit,metrics-*")
    parser.addini("ottla_ignore_topics", "topics that waits for idle ignore")
    parser.addini("ottla_reset_quiet_period", "seconds without progress until a reset gives up")
    parser.addini("ottla_clean", "what `kafka` removes: topics (default), messages or nothing")
    parser.addini("ottla_early", "start the broker before conftest.py is imported", "bool", False)
    parser.getgroup("ottla").addoption(
        "--ottla-duplicate", metavar="TOPICS", help="append each record twice: orders,payments"
    )


@contextmanager
def _broker(config: pytest.Config, options: dict[str, Any]) -> Iterator[Broker]:
    from ottla import Broker

    options = {**_ini_options(config), **options}
    args = config.getini("ottla_args")
    of_exec = os.environ.get("OTTLA_EXEC_OPTIONS")
    timeout = config.getini("ottla_wait_timeout")
    if of_exec and not _needs_own_broker(config) and not options:
        broker = Broker.connect()
        if timeout:
            broker.wait_timeout = float(timeout)
    else:
        # The broker of `ottla exec` already has the ports that its options may name.
        inherited = json.loads(of_exec or "[]")
        for port in ("--port", "--registry-port", "--http-port"):
            if of_exec and (port == "--port" or any(word.startswith(port) for word in inherited)):
                inherited.append(f"{port}=0")
        options.setdefault("wait_timeout", float(timeout) if timeout else None)
        broker = Broker.start(**{**options, "args": [*inherited, *args, *options.get("args", ())]})
    with broker, pytest.MonkeyPatch.context() as patch:
        for name, value in broker.env.items():
            patch.setenv(name, value)
        config.stash[_RUNNING], config.stash[_LOG_START] = broker, 0
        yield broker


def _ini_options(config: pytest.Config) -> dict[str, Any]:
    options: dict[str, Any] = {}
    for name in ("ignore_groups", "ignore_topics"):
        if names := config.getini(f"ottla_{name}"):
            options[name] = names.replace(",", " ").split()
    if seconds := config.getini("ottla_reset_quiet_period"):
        options["reset_quiet_period"] = float(seconds)
    if node_id := config.getini("ottla_node_id"):
        options["node_id"] = node_id
    return options


def _needs_own_broker(config: pytest.Config) -> bool:
    """If workers shared a broker, one would empty the topics of the other."""
    has_options = bool(config.getini("ottla_args") or _ini_options(config))
    return "PYTEST_XDIST_WORKER" in os.environ or "OTTLA_DUPLICATE" in os.environ or has_options


def _export_duplicate(config: pytest.Config, topics: str | None) -> None:
    """The variable also reaches the brokers that tests start themselves."""
    if topics:
        patch = pytest.MonkeyPatch()
        patch.setenv("OTTLA_DUPLICATE", topics)
        config.add_cleanup(patch.undo)


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    _export_duplicate(early_config, early_config.known_args_namespace.ottla_duplicate)
    # Under `ottla exec`, the application may read the variables as soon as it is imported.
    replaces_exec = "OTTLA_EXEC_OPTIONS" in os.environ and _needs_own_broker(early_config)
    if replaces_exec or early_config.getini("ottla_early"):
        from ottla import OttlaError

        stack = ExitStack()
        early_config.add_cleanup(stack.close)
        try:
            early_config.stash[_EARLY] = stack.enter_context(_broker(early_config, {}))
        except OttlaError as error:
            raise pytest.UsageError(error) from None


def pytest_configure(config: pytest.Config) -> None:
    # If a conftest.py loads this plugin, the hook above does not run.
    _export_duplicate(config, config.option.ottla_duplicate)


@pytest.fixture(scope="session")
def ottla_options() -> dict[str, Any]:
    """The arguments of `ottla.Broker.start()`. Override this fixture in your top conftest.py."""
    return {}


@pytest.fixture(scope="session")
def kafka_session(pytestconfig: pytest.Config, ottla_options: dict[str, Any]) -> Iterator[Broker]:
    """The broker of this process, never cleaned. Sets KAFKA_BOOTSTRAP_SERVERS and the like."""
    early = pytestconfig.stash.get(_EARLY, None)
    if early and not ottla_options:
        yield early
        early._check_faults()
    elif pytestconfig.getini("ottla_early"):
        raise pytest.UsageError("ottla_options cannot be used with ottla_early. Use ottla_args.")
    else:
        with _broker(pytestconfig, ottla_options) as broker:
            yield broker


@pytest.fixture
def kafka(kafka_session: Broker, _ottla_clean: None) -> Broker:
    """The broker, without the messages, groups, faults and topics of earlier tests.

    The topics of fixtures with a wider scope stay, but are empty. Their clients can keep running.
    """
    return kafka_session


@pytest.fixture
def _ottla_clean(kafka_session: Broker, request: pytest.FixtureRequest) -> Iterator[None]:
    from ottla import FailedError

    clean = request.config.getini("ottla_clean") or "topics"
    if clean not in ("topics", "messages", "nothing"):
        raise pytest.UsageError(f"ottla_clean must be topics, messages or nothing, not {clean}.")
    if clean != "nothing":
        kafka_session.reset()
    kafka_session._start_test()
    request.node.stash[_USES_KAFKA] = True
    yield
    # A test that has failed or was skipped must not pass its unused faults on to the next one.
    with suppress(FailedError):
        kafka_session._check_faults()
    kafka_session.remove_faults()
    # Fixtures with a wider scope run before the next `kafka`, and must find a clean broker too.
    if clean != "nothing":
        kafka_session.reset(delete_topics="new" if clean == "topics" else False)


@pytest.fixture(autouse=True)
def _ottla_clean_first(request: pytest.FixtureRequest) -> None:
    """Otherwise `test(seeded, kafka)` would lose what the fixture `seeded` has produced."""
    if "_ottla_clean" in request.fixturenames:
        request.getfixturevalue("_ottla_clean")


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Runs after a test that has passed. In a fixture, this would count as an error."""
    __tracebackhide__ = False  # Otherwise pytest adds a note that the whole traceback is hidden.
    broker = item.config.stash.get(_RUNNING, None)
    if broker is None:
        return
    from ottla import FailedError

    try:
        if _USES_KAFKA in item.stash:
            broker._check_faults()
        broker.aio._check_awaits()
    except FailedError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, Any, None]:
    """Adds the broker's log to a failure."""
    stash = item.config.stash
    if _RUNNING in stash:
        log = stash[_RUNNING].log
        item.add_report_section(call.when, "log of ottla", log[stash[_LOG_START] :])
        stash[_LOG_START] = len(log)
    yield
