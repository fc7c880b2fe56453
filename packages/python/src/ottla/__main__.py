"""The command `ottla`."""

import os
import signal
import subprocess
import sys

from ._errors import NotRunningError
from ._process import command


def main() -> None:
    if sys.argv[1:2] != ["exec"]:  # The command of `ottla exec` may need the variable.
        os.environ.pop("NODE_OPTIONS", None)
    try:
        words = command(*sys.argv[1:])
        if sys.platform != "win32":
            os.execv(words[0], words)
        # Windows cannot replace a process. Ctrl-C reaches Node.js too, which decides when to end.
        for name in ("SIGINT", "SIGBREAK"):
            signal.signal(getattr(signal, name), lambda *_: None)
        sys.exit(subprocess.call(words))
    except (NotRunningError, OSError) as error:
        sys.exit(f"ottla: {error}")


if __name__ == "__main__":
    main()
