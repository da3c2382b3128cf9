"""The command `swarmoracle`, which replaces itself with the executable."""

import os
import shutil
import signal
import sys
from typing import NoReturn


def main() -> NoReturn:
    # Python ignores these signals, and the executable would inherit that.
    for number in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(number, signal.SIG_DFL)
    if sys.argv[1:2] == ["demo"]:
        # The detectors are in this environment, which need not be active.
        os.environ.setdefault("SWARMORACLE_PYTHON", sys.executable)
    executable = os.path.join(os.path.dirname(__file__), "bin", "swarmoracle")
    # The executable repeats its name in the commands that it suggests.
    name = "swarmoracle" if shutil.which("swarmoracle") == sys.argv[0] else sys.argv[0]
    os.execv(executable, [executable if __name__ == "__main__" else name, *sys.argv[1:]])


if __name__ == "__main__":
    main()
