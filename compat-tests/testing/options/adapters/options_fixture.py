import pytest
from report import OPTIONS


@pytest.fixture(scope="session")
def ottla_options():
    return OPTIONS
