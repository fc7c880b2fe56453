"""These fixtures write with their own client, because produce() would be refused."""

import pytest
from steps import load, send


@pytest.fixture(scope="module")
def seed(kafka_session):
    send(kafka_session, "orders", "seed")


@pytest.fixture(scope="module")
def unrelated():
    pass


@pytest.fixture(scope="class")
def service(seed, unrelated, kafka_session):
    return load(kafka_session, "orders")


class TestAfterTheSeed:
    def test_fixture_finds_the_seed_passes(self, service, kafka):
        assert service == ["seed"]
        assert kafka.messages("orders") == []


class TestAfterATest:
    def test_fixture_finds_no_seed_passes(self, service, kafka):
        assert service == []


@pytest.fixture(scope="module", params=["first_passes", "second_passes"])
def variant(kafka_session):
    """pytest runs the first teardown among the setups of the second test."""
    yield load(kafka_session, "probe")
    send(kafka_session, "probe", "teardown")


@pytest.fixture(scope="class")
def with_teardown(kafka_session):
    yield
    send(kafka_session, "probe", "teardown")


@pytest.fixture(scope="class")
def missing_database(with_teardown):
    pytest.skip()


def test_fixture_finds_nothing_of_its_own_teardown(variant, kafka):
    assert variant == []


class TestThatNeverStarts:
    def test_is_skipped(self, missing_database, kafka):
        pass


class TestAfterATeardownWithoutATest:
    @pytest.fixture(scope="class")
    @classmethod
    def values(cls, kafka_session):
        return load(kafka_session, "probe")

    def test_fixture_finds_nothing_passes(self, values, kafka):
        assert values == []


@pytest.fixture(scope="session")
def session_seed(kafka_session):
    send(kafka_session, "probe", "seed")


@pytest.fixture(scope="session")
def missing_server(session_seed):
    pytest.skip()


def test_without_any_teardown_is_skipped(missing_server, kafka):
    pass


class TestAfterTheSetupsOfASkippedTest(TestAfterATeardownWithoutATest):
    pass
