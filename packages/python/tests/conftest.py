import os

import pytest


@pytest.fixture(scope="session")
def ottla_options():
    return {"registry": True, "wait_timeout": 60}


@pytest.fixture
def without_the_outer_broker(monkeypatch):
    for name in list(os.environ):
        if name.startswith(("KAFKA_", "OTTLA_", "PYTEST_XDIST")) and name != "OTTLA_NODE":
            monkeypatch.delenv(name)
    monkeypatch.setenv("OTTLA_WAIT_TIMEOUT", "60000")
