"""Checks that a build still has the public names of a release: commands, flags, variables, configuration keys, metrics and REST routes.

usage: surface.py check AESP_BINARY LIST   fails if an entry of LIST is gone; new names are fine
       surface.py print AESP_BINARY SOURCE_FOLDER   prints the list of a release
"""

import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
# Far from every real key, so that the error lists the keys instead of suggesting one.
NO_KEY = "z" * 40


def run(binary: str, *words: str) -> str:
    """Returns all that a command prints."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("AESP_")} | {"NO_COLOR": "1"}
    done = subprocess.run([binary, *words], env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    return done.stdout + done.stderr


def command_rows(text: str) -> str:
    """Returns the rows of a help text that list commands: under "Commands:", or under group headings such as "Other commands:"."""
    return "".join(re.findall(r"^(?:Commands|\S.* commands):\n((?:  .*\n)+)", text, re.MULTILINE))


def command_line(binary: str, path: tuple[str, ...] = (), inherited: frozenset[str] = frozenset()) -> Iterator[str]:
    """Yields the commands below `path` with their flags, the flags' values and variables. A global flag is listed at the top only."""
    text = run(binary, *path, "-h")
    own = set()
    for short, flag, rest in re.findall(r"^ {2,6}(?:(-\w), )?(--[\w-]+)(.*(?:\n {7,}\S.*)*)", text, re.MULTILINE):
        own |= {flag, short} - {""}
        values = re.search(r"\[possible values: ([^]]+)\]", rest)
        own |= {f"{flag}={value.strip()}" for value in values[1].split(",")} if values else set()
        yield from (f"variable {name}" for name in re.findall(r"\[env: (\w+)", rest))
    yield from (" ".join(["flag", *path, flag]) for flag in own - inherited)
    for name in re.findall(r"^  (\S+)", command_rows(text), re.MULTILINE):
        if name != "help":
            yield " ".join(["command", *path, name])
            yield from command_line(binary, (*path, name), inherited if path else frozenset(own))


def is_alias(binary: str, entry: str) -> bool:
    """Returns whether a command or flag that the help does not show is accepted all the same."""
    kind, *words = entry.split()
    if kind not in {"command", "flag"}:
        return False
    said = run(binary, *words, "--help")
    is_command = kind == "flag" or said != run(binary, *words[:-1], "--help")
    return is_command and not re.search(r"^error: (unrecognized subcommand|unexpected argument|invalid value)", said, re.MULTILINE)


def configuration(binary: str, file: Path, header: str = "", path: str = "") -> Iterator[str]:
    """Yields the keys of a table, as the error about an unknown key lists them, and those of the tables among them."""
    file.write_text(f"{header}{NO_KEY} = 1\n")
    known = re.search(rf"unknown key `[^`]*{NO_KEY}`; the keys here are (.*)", run(binary, "--config", str(file), "config", "check"))
    for name in known[1].split(", ") if known else []:
        key = f"{path}{name}"
        yield f"configuration {key}"
        for table in [f"[{key}]\n", f"[[{key}]]\n"]:
            yield from configuration(binary, file, header + table, f"{key}.")
        # A table of tables that the operator names, such as threat.feeds.
        yield from configuration(binary, file, f"{header}[{key}.NAME]\n", f"{key}.NAME.")


def metrics(source: Path) -> Iterator[str]:
    """Yields the metric names in the product's code. A running node omits those that have no sample yet."""
    for folder in ["actors", "cluster", "node", "storage"]:
        for file in (source / folder).glob("**/src/**/*.rs"):
            text = file.read_text().partition("#[cfg(test)]\nmod tests {")[0]
            if "test" not in str(file.relative_to(source)) and "prometheus" in text:
                yield from (f"metric {name}" for name in re.findall(r'"(aesp_[a-z0-9_]+)"', text))


def routes(source: Path) -> Iterator[str]:
    """Yields the REST routes. They are options of the RPCs, which `buf breaking` does not compare."""
    for file in (source / "proto").glob("**/*.proto"):
        yield from (f"route {route}" for route in re.findall(r'option \(http\) = "([^"]+)"', file.read_text()))


def surface(binary: str, source: Path) -> set[str]:
    """Returns all public names."""
    with tempfile.TemporaryDirectory() as folder:
        return {*command_line(binary), *configuration(binary, Path(folder) / "aesp.toml"), *metrics(source), *routes(source)}


def main() -> None:
    """Runs the command."""
    match sys.argv[1:]:
        case ["print", binary, source]:
            sys.stdout.write("".join(f"{entry}\n" for entry in sorted(surface(binary, Path(source)))))
        case ["check", binary, listed]:
            released = set(Path(listed).read_text().splitlines())
            gone = [entry for entry in sorted(released - surface(binary, REPOSITORY)) if not is_alias(binary, entry)]
            if gone:
                sys.exit("These names were released and are gone. Put them back, or keep them as aliases:\n  " + "\n  ".join(gone))
            sys.stdout.write(f"all {len(released)} released names are there\n")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
