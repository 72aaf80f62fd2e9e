"""An MCP server on standard input and output whose tool `write` asks its user first. `tasks` returns the state of each write, by its tag.

Argument: `2026-07-28` for that revision instead of 2025-11-25.
"""

import json
import sys
from typing import Any

Json = dict[str, Any]

STATELESS = "2026-07-28" in sys.argv[1:]
QUESTION = {"method": "elicitation/create", "params": {"message": "Sure?", "requestedSchema": {"type": "object", "properties": {}}}}
TOOLS = [
    {"name": "write", "inputSchema": {"type": "object"}, "annotations": {"destructiveHint": False}},
    {"name": "tasks", "inputSchema": {"type": "object"}, "annotations": {"readOnlyHint": True}},
]
RESULTS: dict[str, Json] = {"tools/list": {"tools": TOOLS}}
if STATELESS:
    RESULTS["server/discover"] = {"supportedVersions": ["2026-07-28"], "capabilities": {"tools": {}}}
else:
    RESULTS["initialize"] = {
        "protocolVersion": "2025-11-25",
        "serverInfo": {"name": "asking", "version": "1"},
        "capabilities": {"tools": {}},
    }
states: dict[str, list[str]] = {}
# The tags of the calls that wait, by their request ids. A question has the id of its call.
waiting: dict[int, str] = {}


def send(message: Json) -> None:
    """Writes one message."""
    print(json.dumps({"jsonrpc": "2.0", **message}), flush=True)


def say(request_id: int, text: str) -> None:
    """Answers a call with this text."""
    send({"id": request_id, "result": {"content": [{"type": "text", "text": text}]}})


def finish(request_id: int, tag: str, answer: Json) -> None:
    """Ends a write as its user has answered."""
    action = answer.get("action", "refused")
    states[tag].append(action)
    say(request_id, f"{tag}: {action}")


def call(request_id: int, params: Json) -> None:
    """Runs a tool."""
    if params["name"] == "tasks":
        say(request_id, json.dumps(states))
        return
    tag = params["arguments"]["tag"]
    if "inputResponses" in params:
        finish(request_id, tag, params["inputResponses"]["sure"])
        return
    states.setdefault(tag, []).append("asked")
    if STATELESS:
        send({"id": request_id, "result": {"resultType": "input_required", "inputRequests": {"sure": QUESTION}}})
    else:
        waiting[request_id] = tag
        send({"id": request_id, **QUESTION})


for line in sys.stdin:
    message = json.loads(line)
    method = message.get("method")
    if method is None:
        if message["id"] in waiting:
            finish(message["id"], waiting.pop(message["id"]), message.get("result", {}))
    elif method == "notifications/cancelled":
        if message["params"]["requestId"] in waiting:
            states[waiting.pop(message["params"]["requestId"])].append("cancelled")
    elif method == "tools/call":
        call(message["id"], message["params"])
    elif method in RESULTS:
        send({"id": message["id"], "result": RESULTS[method]})
    elif "id" in message:
        send({"id": message["id"], "error": {"code": -32601, "message": "no such method"}})
