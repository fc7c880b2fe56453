import json
import os
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

OPTIONS = json.loads(Path("options.json").read_text())


def report(step, env, broker):
    """Sends the variables of a broker to the suite, and waits until the suite has used it."""
    wait_timeout = round(broker.wait_timeout.total_seconds() * 1000)
    url = f"{os.environ['SUITE_URL']}/{step}?pid={os.getpid()}&waitTimeout={wait_timeout}"
    build_opener(ProxyHandler({})).open(url, urlencode(env).encode()).close()
