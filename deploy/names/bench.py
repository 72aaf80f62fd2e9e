"""Starts aesp-names and measures it on labelled sentences. Usage: bench.py SENTENCES.jsonl COMMAND [OPTION...]. Needs Linux."""

import json
import os
import subprocess
import sys
import time
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

SENTENCES_PER_REQUEST = 100


def cpu_seconds(pid: int) -> float:
    """Returns the user and system time of a process."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def overlapping(these: list[tuple[int, int]], those: list[tuple[int, int]]) -> int:
    """Counts the spans of `these` that overlap one of `those`."""
    return sum(any(start < other_end and other_start < end for other_start, other_end in those) for start, end in these)


def measure(sentences: list[dict[str, Any]], address: str, pid: int) -> dict[str, float]:
    """Sends the sentences joined by line feeds, as the Host sends the strings of a document."""
    connection = HTTPConnection(address)
    found: list[tuple[int, int]] = []
    labelled: list[tuple[int, int]] = []
    position = size = 0
    cpu, began = cpu_seconds(pid), time.monotonic()
    for first in range(0, len(sentences), SENTENCES_PER_REQUEST):
        document = sentences[first : first + SENTENCES_PER_REQUEST]
        text = "\n".join(sentence["text"] for sentence in document)
        size += len(text.encode())
        connection.request("POST", "/analyze", json.dumps({"text": text, "language": "en", "entities": ["PERSON"]}))
        found += [(position + name["start"], position + name["end"]) for name in json.load(connection.getresponse())]
        for sentence in document:
            labelled += [(position + span["start"], position + span["end"]) for span in sentence["spans"] if span["type"] == "PERSON"]
            position += len(sentence["text"]) + 1
    cpu, seconds = cpu_seconds(pid) - cpu, time.monotonic() - began
    precision, recall = overlapping(found, labelled) / len(found), overlapping(labelled, found) / len(labelled)
    peak_kib = int(Path(f"/proc/{pid}/status").read_text().partition("VmHWM:")[2].split()[0])
    return {
        "persons": len(labelled),
        "findings": len(found),
        "precision": round(precision, 3),
        "recall": round(recall, 3),
        "f1": round(2 * precision * recall / (precision + recall), 3),
        "kb": round(size / 1000),
        "seconds": round(seconds, 1),
        "kb_per_cpu_second": round(size / 1000 / cpu, 1),
        "peak_memory_mib": peak_kib // 1024,
    }


def main() -> None:
    """Prints the figures as JSON."""
    sentences = [json.loads(line) for line in Path(sys.argv[1]).read_bytes().splitlines()]
    # With one thread, no CPU time goes to threads that spin while they wait.
    environment = os.environ | {"OMP_NUM_THREADS": "1"}
    with subprocess.Popen([*sys.argv[2:], "--listen", "127.0.0.1:0"], stdout=subprocess.PIPE, text=True, env=environment) as service:
        try:
            assert service.stdout
            address = service.stdout.readline().strip().removeprefix("listening on http://") or sys.exit("aesp-names did not start")
            print(json.dumps(measure(sentences, address, service.pid), indent=2))
        finally:
            service.terminate()


if __name__ == "__main__":
    main()
