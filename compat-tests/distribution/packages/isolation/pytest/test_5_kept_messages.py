import pytest
from steps import assert_finds


@pytest.fixture(scope="module")
def late(kafka_session):
    pass


def test_input_before_getfixturevalue_passes(kafka, request):
    kafka.produce("orders", value="input")
    request.getfixturevalue("late")
    assert_finds(kafka, "input")


@pytest.fixture(scope="module")
def first(kafka_session):
    kafka_session.produce("kept", value="first")


@pytest.fixture(scope="module")
def second(kafka_session):
    kafka_session.produce("kept", value="second")


def test_input_of_two_fixtures_without_a_reset_passes(first, second, kafka_session):
    assert [message.text for message in kafka_session.messages("kept")] == ["first", "second"]
