"""The command `ottla`."""

import os
import signal
import subprocess
import sys

from ._errors import NotRunningError
from ._process import command


def main() -> None:
    if "NODE_OPTIONS" in os.environ:  # Restored only for the command of `ottla exec`.
        os.environ["OTTLA_EXEC_NODE_OPTIONS"] = os.environ.pop("NODE_OPTIONS")
    try:
        argv = command(*sys.argv[1:])
        if sys.platform != "win32":
            os.execv(argv[0], argv)
        # Windows cannot replace a process. Ctrl-C reaches Node.js too, which decides when to exit.
        for name in ("SIGINT", "SIGBREAK"):
            signal.signal(getattr(signal, name), lambda *_: None)
        sys.exit(subprocess.call(argv))
    except (NotRunningError, OSError) as error:
        sys.exit(f"ottla: {error}")


if __name__ == "__main__":
    main()
