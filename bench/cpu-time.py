"""Runs a command, and prints the wall time and the CPU time of it and all its descendants as JSON.

Nobody waits for the broker of a test file, so the usual tools would miss its CPU time. On Linux, a
subreaper becomes the parent of such orphans. Node.js cannot make that system call.
"""

import ctypes
import json
import os
import resource
import subprocess
import sys
import time

PR_SET_CHILD_SUBREAPER = 36

if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
    sys.exit("This system has no subreapers.")

before = resource.getrusage(resource.RUSAGE_CHILDREN)
started_at = time.monotonic()
subprocess.run(sys.argv[1:], stdout=sys.stderr, check=True)
wall = time.monotonic() - started_at

try:
    while True:
        os.wait()
except ChildProcessError:
    after = resource.getrusage(resource.RUSAGE_CHILDREN)

cpu = (after.ru_utime + after.ru_stime) - (before.ru_utime + before.ru_stime)
print(json.dumps({"wall": wall * 1000, "cpu": cpu * 1000}))
