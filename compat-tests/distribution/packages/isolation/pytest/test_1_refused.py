import pytest
from steps import assert_finds, seed


@pytest.fixture(scope="module")
def orders(kafka_session):
    kafka_session.produce("orders", value="module")


@pytest.fixture(scope="module")
def saved_orders(orders, kafka_session):
    assert kafka_session.messages("orders") != []
    return kafka_session.snapshot()


@pytest.fixture(scope="module")
def catalog(kafka_session):
    return seed(kafka_session, "catalog")


def test_snapshot_of_another_fixtures_messages_is_refused(saved_orders, kafka):
    pass


def test_session_fixture_that_produces_is_refused(session_orders, kafka):
    pass


def test_snapshot_after_a_refused_fixture_passes(catalog, kafka):
    kafka.restore(catalog)
    assert_finds(kafka, "catalog")


@pytest.mark.flaky(reruns=1)
def test_retry_after_an_unrelated_snapshot_is_refused(orders, kafka):
    pass


@pytest.fixture(scope="module")
def values(kafka_session, request):
    for value in request.param:
        kafka_session.produce("orders", value=value)


@pytest.mark.parametrize("values", [["tea"], []], ids=["is_refused", "passes"], indirect=True)
def test_parameter(values, kafka):
    assert_finds(kafka)
