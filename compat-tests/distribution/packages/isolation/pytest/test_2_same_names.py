import pytest
from steps import assert_finds


@pytest.fixture
def orders(kafka):
    kafka.produce("orders", value="function")


def test_function_fixture_with_the_name_of_a_refused_one_passes(orders, kafka):
    assert_finds(kafka, "function")


@pytest.mark.parametrize("session_orders", ["passes"])
def test_parameter_with_the_name_of_a_refused_fixture(session_orders, kafka):
    assert_finds(kafka)


@pytest.fixture(scope="module")
def session_orders():
    pass


def test_override_that_replaces_a_refused_fixture_passes(session_orders, kafka):
    assert_finds(kafka)
