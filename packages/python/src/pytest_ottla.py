"""The plugin for pytest. It imports ottla and starts a broker only if a test needs one."""

from __future__ import annotations

import inspect
import json
import os
import re
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any, Generator, Iterable, Iterator

import pytest

if TYPE_CHECKING:
    from ottla import Broker
    from ottla._runner import RunnerBroker

__tracebackhide__ = True
_RUNNING = pytest.StashKey["RunnerBroker"]()
_CLEANUP = pytest.StashKey[ExitStack]()
_LOG_START = pytest.StashKey[int]()
_USES_KAFKA = pytest.StashKey[bool]()
_HAS_CALLED_FIXTURE = pytest.StashKey[bool]()
# The options of test runners, by their names in Python.
_OPTIONS = {
    re.sub("[A-Z]", r"_\g<0>", option["name"]).lower(): option
    for option in json.loads((Path(__file__).parent / "ottla.libs/options.json").read_bytes())
    if "runner" in option["entryPoints"]
}
# pytest 7 replaces a default of None with an empty value, but an empty list has a meaning.
_UNSET = object()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addini("ottla_early", "start the broker before conftest.py is imported", "bool", False)
    for name, option in _OPTIONS.items():
        unit = " (in seconds)" if option["type"] == "duration" else ""
        ini_type: Any = "string"
        if option["type"] == "boolean":
            ini_type = "bool"
        elif option["type"] in ("list", "lines", "topics", "users", "settings"):
            ini_type = "linelist"
        parser.addini(f"ottla_{name}", option["description"] + unit, ini_type, _UNSET)


def _read_ini(config: pytest.Config) -> dict[str, Any]:
    """Returns the options that the ini file or `-o` sets, as arguments of `Broker.start()`."""
    directory = config.inipath.parent if config.inipath else config.invocation_params.dir
    options = {}
    for name, option in _OPTIONS.items():
        try:
            value = config.getini(f"ottla_{name}")
            if value is not _UNSET and value != "":
                options[name] = _parse_ini_value(option["type"], value, directory)
        except (TypeError, ValueError, pytest.UsageError) as error:
            raise pytest.UsageError(f"ottla_{name} is invalid: {error}") from None
    return options


def _parse_ini_value(option_type: str, value: Any, directory: Path) -> object:
    if option_type == "integer":
        return int(value)
    if option_type == "duration":
        return float(value)
    if option_type == "path":
        return directory / value
    if option_type == "ports":
        ports = [int(port) for port in _split_list(value)]
        return ports[0] if len(ports) == 1 else ports
    if option_type == "users":
        return [user for line in value for user in _split_users(line)]
    if option_type in ("list", "topics"):
        return _split_list(value)
    if option_type == "settings":
        return _parse_settings(value)
    return value


def _split_list(value: str | list[object]) -> list[str]:
    text = value if isinstance(value, str) else " ".join(map(str, value))
    return text.replace(",", " ").split()


def _split_users(line: str) -> list[str]:
    """The rest of a password must become neither a user nor a part of the error message."""
    users = _split_list(line)
    for previous, user in zip(users, users[1:]):
        if "=" in previous and "=" not in user:
            raise ValueError(
                "put the names without a password first, or in their own lines. A password with "
                "a comma or a space needs ottla_users_file or the fixture ottla_options."
            )
    return users


def _parse_settings(lines: list[str]) -> dict[str, str]:
    settings = {}
    for line in lines:
        name, separator, value = line.partition("=")
        if not separator:
            raise ValueError(f"write one name=value in each line, not {line!r}.")
        settings[name.strip()] = value.strip()
    return settings


def _reject_unknown_keys(config: pytest.Config) -> None:
    """pytest would only warn. It has no public list of these keys."""
    for key in sorted(getattr(config, "_get_unknown_ini_keys", list)()):
        if key.startswith(("ottla_", "ottla-")):
            from difflib import get_close_matches

            similar = get_close_matches(key[len("ottla_") :], [*_OPTIONS, "early"], cutoff=0.75)
            advice = f"Did you mean ottla_{similar[0]}?" if similar else "See `pytest --help`."
            raise pytest.UsageError(f"ottla has no option {key}. {advice}")


def _start(config: pytest.Config, fixture_options: dict[str, Any]) -> RunnerBroker:
    """Keeps a broker that was started early if it has these options, and replaces it otherwise."""
    from ottla._runner import RunnerBroker

    options = _read_ini(config)
    for name, value in fixture_options.items():
        if name in options:
            raise pytest.UsageError(
                f"Both ottla_{name} and the fixture ottla_options set {name}. Remove one of them."
            )
        options[name] = value
    if _RUNNING in config.stash and config.stash[_RUNNING].options == options:
        return config.stash[_RUNNING]
    _stop(config)
    running = RunnerBroker("pytest", options)
    cleanup = ExitStack()
    cleanup.callback(running.stop)
    config.add_cleanup(cleanup.close)
    patch = cleanup.enter_context(pytest.MonkeyPatch.context())
    for name, value in running.broker.env.items():
        patch.setenv(name, value)
    config.stash[_RUNNING] = running
    config.stash[_CLEANUP] = cleanup
    config.stash[_LOG_START] = 0
    return running


def _stop(config: pytest.Config) -> None:
    if _RUNNING in config.stash:
        del config.stash[_RUNNING]
        config.stash[_CLEANUP].close()


@pytest.hookimpl(tryfirst=True)
def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    # Under `ottla exec`, the application may read the variables as soon as it is imported. A suite
    # without options may not use our fixtures at all, and then needs the broker of `exec`.
    may_replace_exec = "OTTLA_EXEC_OPTIONS" in os.environ and _read_ini(early_config)
    if may_replace_exec or early_config.getini("ottla_early"):
        from ottla import OttlaError

        try:
            _start(early_config, {})
        except OttlaError as error:
            # Without ottla_early, `ottla_options` may complete the options. If it does not,
            # `kafka_session` gets the same error and reports it.
            if early_config.getini("ottla_early"):
                raise pytest.UsageError(error) from None


def pytest_configure(config: pytest.Config) -> None:
    _reject_unknown_keys(config)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_setupnodes(config: pytest.Config) -> None:
    """Runs in xdist's main process, which has no tests, before it starts the workers."""
    # A worker may need the port of this broker.
    _stop(config)
    if options := _read_ini(config):
        from ottla import ArgumentError
        from ottla._runner import check_options

        try:
            check_options(options)
        except ArgumentError as error:
            raise pytest.UsageError(error) from None


def _find_options_fixtures(config: pytest.Config) -> list[Any]:
    """Returns the functions that override `ottla_options` in the conftest.py files so far."""
    modules = filter(inspect.ismodule, config.pluginmanager.get_plugins())
    fixtures = [getattr(module, "ottla_options", ottla_options) for module in modules]
    return [inspect.unwrap(fixture) for fixture in fixtures if fixture is not ottla_options]


def pytest_collectstart(collector: pytest.Collector) -> None:
    """Under `ottla exec`, starts the broker of `ottla_options` before the tests are imported."""
    config = collector.config
    if "OTTLA_EXEC_OPTIONS" not in os.environ or not isinstance(collector, pytest.Module):
        return
    functions = _find_options_fixtures(config)
    if len(functions) != 1 or _HAS_CALLED_FIXTURE in config.stash or config.getini("ottla_early"):
        return
    # pytest runs fixtures only after the collection, but a plain function does not need pytest.
    [function] = functions
    if inspect.signature(function).parameters or inspect.isgeneratorfunction(function):
        return
    config.stash[_HAS_CALLED_FIXTURE] = True
    # `kafka_session` repeats both calls, and then pytest reports the error with its test.
    with suppress(Exception, pytest.skip.Exception):
        _start(config, function())


@pytest.fixture(scope="session")
def ottla_options() -> dict[str, Any]:
    """The arguments of `ottla.Broker.start()`, and also `shared` and `reset_before_each`.

    Override this fixture in your top conftest.py. It must not repeat an option of the ini file.
    """
    return {}


@pytest.fixture(scope="session")
def kafka_session(pytestconfig: pytest.Config, ottla_options: dict[str, Any]) -> Iterator[Broker]:
    """The broker of this process, never cleaned. Sets KAFKA_BOOTSTRAP_SERVERS and the like."""
    if ottla_options and pytestconfig.getini("ottla_early"):
        raise pytest.UsageError("With ottla_early, move ottla_options to the ini file.")
    early = pytestconfig.stash.get(_RUNNING, None)
    running = _start(pytestconfig, ottla_options)
    yield running.broker
    # Clients that were created during the imports need an early broker until the end.
    if running is early:
        running.check_faults()
    else:
        _stop(pytestconfig)


@pytest.fixture
def kafka(kafka_session: Broker, _ottla_clean: None) -> Broker:
    """The broker, without the messages, groups, faults and topics of earlier tests.

    The topics of fixtures with a wider scope stay, but are empty. Their clients can keep running.
    """
    return kafka_session


def _find_setup_ids(request: pytest.FixtureRequest, names: Iterable[str]) -> Iterator[str]:
    """Yields the ids of these fixtures, and of all that they request, directly or not.

    A name can mean another fixture in each file. pytest has no public way to look it up.
    """
    all_names = list(names)
    # The loop also visits the names that it appends.
    for name in all_names:
        for fixturedef in reversed(request._arg2fixturedefs.get(name) or ()):
            yield str(id(fixturedef))
            all_names += [other for other in fixturedef.argnames if other not in all_names]
            # An overridden fixture runs only if the overriding one requests it.
            if name not in fixturedef.argnames:
                break


@pytest.fixture
def _ottla_clean(kafka_session: Broker, request: pytest.FixtureRequest) -> Iterator[None]:
    running = request.config.stash[_RUNNING]
    setup_ids = _find_setup_ids(request, request.fixturenames)
    running.start_test(setup_ids, "a fixture with function scope")
    request.node.stash[_USES_KAFKA] = True
    running.is_in_test = True
    yield
    running.is_in_test = False
    running.end_test()


@pytest.fixture(autouse=True)
def _ottla_clean_first(request: pytest.FixtureRequest) -> None:
    """Otherwise `test(seeded, kafka)` would lose what the fixture `seeded` has produced."""
    if "_ottla_clean" in request.fixturenames:
        request.getfixturevalue("_ottla_clean")


@pytest.hookimpl(hookwrapper=True)
def pytest_fixture_setup(
    fixturedef: Any, request: pytest.FixtureRequest
) -> Generator[None, Any, None]:
    """Prepares the broker for a fixture with a wider scope, and tells it when that runs."""
    running = request.config.stash.get(_RUNNING, None)
    is_wide = fixturedef.scope != "function" and fixturedef.argname != "kafka_session"
    uses_broker = is_wide and "kafka_session" in request.fixturenames
    # With getfixturevalue(), a fixture can run during the setup of another one.
    if running is None or not uses_broker or running.is_in_setup:
        yield
        return
    # A test with only `kafka_session` needs the messages of all its fixtures.
    may_reset = "_ottla_clean" in request.fixturenames
    running.prepare_setup(_find_setup_ids(request, fixturedef.argnames), may_reset)
    running.start_setup(str(id(fixturedef)))
    yield
    running.end_setup()


def _require_reset_before_setup(config: pytest.Config) -> None:
    """Any test or teardown counts, because all code can reach the broker through its variables."""
    if _RUNNING in config.stash:
        config.stash[_RUNNING].needs_reset_before_setup = True


def pytest_runtest_teardown(item: pytest.Item) -> None:
    _require_reset_before_setup(item.config)


def pytest_fixture_post_finalizer(request: pytest.FixtureRequest) -> None:
    _require_reset_before_setup(request.config)


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Runs after a test that has passed. In a fixture, this would count as an error."""
    __tracebackhide__ = False  # Otherwise pytest adds a note that the whole traceback is hidden.
    running = item.config.stash.get(_RUNNING, None)
    if running is None:
        return
    from ottla import FailedError

    try:
        if _USES_KAFKA in item.stash:
            running.check_faults()
        running.broker.aio._check_awaits()
    except FailedError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, Any, None]:
    """Adds the broker's log to a failure."""
    stash = item.config.stash
    if _RUNNING in stash:
        log = stash[_RUNNING].broker.log
        item.add_report_section(call.when, "log of ottla", log[stash[_LOG_START] :])
        stash[_LOG_START] = len(log)
    yield
