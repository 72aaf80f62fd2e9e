"""A stateful MCP server on standard input and output, for `tests/tests/host/servers/isolation.rs`.

`put` keeps a note. The tool `get`, the resource, the prompt and its completions return it, and `place` says where the process runs.
"""

import json
import os
import stat
import sys
from pathlib import Path
from typing import Any

URI = "notes://current"
RESULTS: dict[str, dict[str, Any]] = {
    "initialize": {
        "protocolVersion": "2025-11-25",
        "capabilities": {"tools": {}, "prompts": {}, "completions": {}, "resources": {"subscribe": True}},
        "serverInfo": {"name": "notes", "version": "1"},
    },
    "ping": {},
    "tools/list": {"tools": [{"name": name, "description": name, "inputSchema": {"type": "object"}} for name in ["put", "get", "place"]]},
    "prompts/list": {"prompts": [{"name": "recall", "description": "The note.", "arguments": [{"name": "topic"}]}]},
    "resources/list": {"resources": [{"name": "current", "uri": URI}]},
    "resources/templates/list": {"resourceTemplates": []},
}
state = {"note": "nothing", "subscribed": "no"}


def send(message: dict[str, Any]) -> None:
    """Writes one message."""
    print(json.dumps({"jsonrpc": "2.0", **message}), flush=True)


def place(arguments: dict[str, str]) -> dict[str, Any]:
    """Describes the process, and tries to write a file into the folder `write`, if that is given."""
    home = os.environ.get("HOME", "/")
    found: dict[str, Any] = {
        "pid": os.getpid(),
        "bridge": os.getppid(),
        "folders": [home, os.environ.get("TMPDIR"), str(Path.cwd())],
        "mode": oct(stat.S_IMODE(Path(home).stat().st_mode)),
        "subscribed": state["subscribed"],
    }
    if "write" in arguments:
        try:
            (Path(arguments["write"]) / "file").write_text("x")
            found["written"] = True
        except OSError:
            found["written"] = False
    return found


def call(name: str, arguments: dict[str, str]) -> str:
    """Runs a tool."""
    if name == "place":
        return json.dumps(place(arguments))
    if name == "put":
        state["note"] = arguments["note"]
    return state["note"]


def result_of(method: str, params: dict[str, Any]) -> dict[str, Any] | None:
    """Returns the result of a request, or None for an unknown method."""
    if method == "tools/call":
        return {"content": [{"type": "text", "text": call(params["name"], params.get("arguments", {}))}]}
    if method == "resources/read":
        return {"contents": [{"uri": URI, "text": state["note"]}]}
    if method == "resources/subscribe":
        state["subscribed"] = "yes"
        return {}
    if method == "prompts/get":
        return {"messages": [{"role": "user", "content": {"type": "text", "text": state["note"]}}]}
    if method == "completion/complete":
        return {"completion": {"values": [state["note"]]}}
    return RESULTS.get(method)


for line in sys.stdin:
    request = json.loads(line)
    if "id" in request:
        result = result_of(request["method"], request.get("params") or {})
        unknown = {"error": {"code": -32601, "message": "method not found"}}
        send({"id": request["id"], **(unknown if result is None else {"result": result})})
