import pytest
from steps import assert_finds, change_state, seed


@pytest.fixture(scope="module")
def outer(kafka_session):
    assert_finds(kafka_session)
    yield seed(kafka_session, "outer")
    change_state(kafka_session)


@pytest.fixture(scope="class")
def inner(outer, kafka_session, request):
    assert_finds(kafka_session, *getattr(request.cls, "values_before_setup", ()))
    kafka_session.restore(outer)
    yield seed(kafka_session, "inner")
    change_state(kafka_session)


class UsesInner:
    def test_inner_setup_passes(self, inner, kafka):
        assert_finds(kafka)
        kafka.restore(inner)
        assert_finds(kafka, "outer", "inner")


class TestAfterTheOuterSetup(UsesInner):
    values_before_setup = ("outer",)


class TestAfterATeardown(UsesInner):
    pass


def test_change_without_a_reset_passes(kafka_session):
    change_state(kafka_session)


class TestAfterATestWithoutAReset:
    class TestNested(UsesInner):
        pass


def test_change_that_is_skipped(kafka):
    change_state(kafka)
    pytest.skip()


@pytest.mark.flaky(reruns=1)
def test_retry_passes(inner, kafka, request):
    assert_finds(kafka)
    change_state(kafka)
    assert request.node.execution_count == 2


def test_kill_that_fails(kafka):
    assert_finds(kafka)
    change_state(kafka)
    kafka.kill(2)
    pytest.fail("on purpose")


class TestAfterAKill(UsesInner):
    pass
