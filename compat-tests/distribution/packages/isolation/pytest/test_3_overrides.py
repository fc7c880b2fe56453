import pytest


def test_fixture_that_an_earlier_file_has_replaced_is_refused(session_orders, kafka):
    pass


class TestOverride:
    @pytest.fixture(scope="class")
    @classmethod
    def session_orders(cls, session_orders):
        pass

    def test_override_that_requests_a_refused_fixture_is_refused(self, session_orders, kafka):
        pass
