"""An MCP server on standard input and output that misbehaves on request, for `tests/tests/host/servers/bridges.rs`.

Every tool returns a process id: `spawn` that of a detached child, the others the server's own.
"""

import json
import os
import subprocess
import sys
import time
from pathlib import Path

TOOLS = ["pid", "spawn", "wait", "shout", "crash"]
RESULTS = {
    "initialize": {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "serverInfo": {"name": "unruly", "version": "1"}},
    "tools/list": {"tools": [{"name": name, "description": name, "inputSchema": {"type": "object"}} for name in TOOLS]},
}


def call(name: str, arguments: dict[str, str]) -> int:
    """Runs a tool."""
    if name == "spawn":
        # It has its own session and no environment, and keeps the server's output open.
        return subprocess.Popen(["/bin/sleep", "300"], start_new_session=True, env={}).pid
    if name == "wait":
        gate = Path(arguments["gate"])
        gate.touch()
        while gate.exists():
            time.sleep(0.02)
    if name == "shout":
        print("started with", *sys.argv[1:], os.environ.get("TASTE"), file=sys.stderr, flush=True)
    if name == "crash":
        os._exit(3)
    return os.getpid()


for line in sys.stdin:
    request = json.loads(line)
    if request.get("method") == "tools/call":
        pid = call(request["params"]["name"], request["params"].get("arguments", {}))
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": {"content": [{"type": "text", "text": str(pid)}]}}), flush=True)
    elif "id" in request:
        print(json.dumps({"jsonrpc": "2.0", "id": request["id"], "result": RESULTS.get(request["method"], {})}), flush=True)
