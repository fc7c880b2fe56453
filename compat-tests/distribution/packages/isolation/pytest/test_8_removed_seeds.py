"""A setup's warning and its reset depend on all fixtures that it requests, and on no others."""

import pytest
from steps import load, send


@pytest.fixture(scope="module")
def seed(kafka_session):
    kafka_session.create_topics(["indirect"])
    send(kafka_session, "indirect", "seed")


@pytest.fixture(scope="module")
def config(seed):
    pass


@pytest.fixture(scope="class")
def service(config, kafka_session):
    return load(kafka_session, "indirect")


def test_with_the_seed_passes(seed, kafka):
    pass


def test_service_that_misses_an_indirect_seed_passes(service, kafka):
    assert service == []


@pytest.fixture(scope="class")
def reader(kafka_session):
    kafka_session.create_topics(["later"], if_not_exists=True)
    load(kafka_session, "later")


@pytest.fixture(scope="class")
def writer(reader, kafka_session):
    """This runs after the reader, so the reader does not miss its messages."""
    send(kafka_session, "later", "input")


class TestWriteAfterTheStart:
    def test_reader_needs_no_seed_passes(self, writer, kafka):
        pass


class TestWriteAfterAnotherStart(TestWriteAfterTheStart):
    """Runs both fixtures again, after a reset has removed what the writer wrote."""


@pytest.fixture(scope="module")
def refused(kafka_session):
    kafka_session.produce("orders", value="refused")


@pytest.fixture(scope="module")
def found_orders(kafka_session):
    """This gets its reset, even if its test also has a fixture that is refused."""
    return kafka_session.messages("orders")


def test_leftovers_without_a_reset_passes(refused, kafka_session):
    pass


def test_setup_beside_a_fixture_that_has_produced_is_refused(found_orders, refused, kafka):
    pass


def test_that_setup_has_found_no_leftovers_passes(found_orders, kafka):
    assert found_orders == []
