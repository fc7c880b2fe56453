import pytest


@pytest.fixture(scope="session")
def ottla_options():
    return {"registry": True, "wait_timeout": 60}
