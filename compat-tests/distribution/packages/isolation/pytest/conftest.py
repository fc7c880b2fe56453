"""The name of each test ends with its verdict, which earlier tests must not change."""

import pytest

pytest.register_assert_rewrite("steps")


@pytest.fixture(scope="session")
def session_orders(kafka_session):
    kafka_session.produce("orders", value="session")
