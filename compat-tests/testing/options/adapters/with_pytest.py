import os

import pytest
from report import report


@pytest.mark.parametrize("step", ["prepare", "probe"])
def test_step(kafka, step):
    report(step, os.environ, kafka)
