"""Makes a release's evidence bundle, for the tests in tests/tests/host/released/controls.rs. README.md says how to run it.

usage: make_bundle.py AESP_BINARY OUTPUT_FOLDER
"""

import contextlib
import sys
import tarfile
import tempfile
from pathlib import Path

from stage import Stage, write


def make(stage: Stage, output: Path) -> None:
    """Packs the bundle of a new Host, and the log key that verifies it."""
    stage.initialise()
    stage.node("n1")
    stage.aesp("compliance check")
    stage.aesp("compliance report --framework soc2 --format bundle --file bundle")
    write("log-key.txt", stage.aesp("audit key status")["keys"][0]["public_key"])
    with tarfile.open(output / "bundle.tar.xz", "w:xz") as archive:
        for name in ["bundle", "log-key.txt"]:
            archive.add(name)


if __name__ == "__main__":
    binary, output = (Path(argument).resolve() for argument in sys.argv[1:])
    with tempfile.TemporaryDirectory() as scratch, contextlib.chdir(scratch):
        stage = Stage(binary)
        try:
            make(stage, output)
        finally:
            stage.close()
