"""An MCP server over stdio. The fixture's contracts are pinned to what it lists, so that must never change."""

import json
import sys
from pathlib import Path
from typing import Any

READ = {
    "name": "read",
    "title": "Read a file",
    "description": "Returns the first lines of a file.",
    "inputSchema": {
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "type": "object",
        "properties": {"path": {"type": "string", "title": "Path"}, "lines": {"type": "integer", "default": 10, "examples": [5]}},
        "required": ["path"],
    },
    "annotations": {"readOnlyHint": True},
}
STAT = {
    "name": "stat",
    "description": "Returns the size of a file.",
    "inputSchema": {"type": "object", "properties": {"path": {"type": "string"}}},
    "outputSchema": {
        "type": "object",
        "properties": {"size": {"$ref": "#/$defs/size"}},
        "required": ["size"],
        "$defs": {"size": {"type": "integer", "minimum": 0, "default": 0}},
    },
}
GREET = {"name": "greet", "title": "Greeting", "description": "Greets somebody.", "arguments": [{"name": "who", "required": True}]}
LISTS = {
    "tools/list": {"tools": [READ, STAT]},
    "prompts/list": {"prompts": [GREET]},
    "resources/list": {"resources": [{"name": "motd", "uri": "note://motd", "mimeType": "text/plain"}]},
    "resources/templates/list": {"resourceTemplates": [{"name": "page", "uriTemplate": "note://pages/{name}"}]},
}
if "--hang" in sys.argv:
    LISTS["tools/list"] = {"tools": [{"name": "hang", "inputSchema": {"type": "object"}}]}


def answer(method: str, params: dict[str, Any]) -> dict[str, Any]:
    """Returns the `result` or `error` member of the response."""
    match method:
        case "initialize":
            capabilities: dict[str, Any] = {"tools": {}, "prompts": {}, "resources": {}}
            result = {"protocolVersion": "2025-11-25", "capabilities": capabilities, "serverInfo": {"name": "notes", "version": "1"}}
        case "tools/call" if params["name"] == "hang":
            Path("called").touch()
            sys.stdin.read()
            sys.exit()
        case "tools/call" if params["name"] == "stat":
            result = {"content": [], "structuredContent": {"size": 42}}
        case "tools/call":
            result = {"content": [{"type": "text", "text": "the lines of " + params["arguments"]["path"]}]}
        case "prompts/get":
            result = {"messages": [{"role": "user", "content": {"type": "text", "text": "Greet " + params["arguments"]["who"]}}]}
        case "resources/read":
            result = {"contents": [{"uri": params["uri"], "text": "the text of " + params["uri"]}]}
        case _ if method in LISTS:
            result = LISTS[method]
        case _:
            return {"error": {"code": -32601, "message": "method not found"}}
    return {"result": result}


for line in sys.stdin:
    request = json.loads(line)
    if "id" in request:
        response = {"jsonrpc": "2.0", "id": request["id"], **answer(request["method"], request.get("params") or {})}
        sys.stdout.write(json.dumps(response) + "\n")
        sys.stdout.flush()
