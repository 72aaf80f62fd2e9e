"""Lists, finds and calls through a toolset in search mode with MCP's newest Python SDK, and prints what it saw as one line of JSON.

Usage: mcp_search.py QUERY NAME,NAME… URL. It calls what it finds as the result says, and tries each name in every way.
"""

import asyncio
import json
import sys
from typing import Any

import mcp
from mcp_client import connect

ARGUMENTS = {"text": "ran"}


async def outcome(client: mcp.Client, name: str, arguments: dict[str, Any]) -> str:
    """Returns the tool's answer, or the code of the Host's refusal."""
    result = await client.call_tool(name, arguments)
    return result.meta["aesp/error"]["code"] if result.is_error else result.structured_content["text"]


async def main() -> None:
    """Does what the module says."""
    query, names, url = sys.argv[1:]
    async with connect(url) as client:
        tools = [tool.name for tool in (await client.list_tools()).tools]
        found = json.loads((await client.call_tool("find_tools", {"query": query})).content[0].text)["tools"]
        calls = {tool["name"]: await outcome(client, tool["callWith"], {"name": tool["name"], "arguments": ARGUMENTS}) for tool in found}
        tried = set()
        for name in names.split(","):
            tried.add(await outcome(client, name, ARGUMENTS))
            for wrapper in ("call_tool", "call_read_only_tool"):
                tried.add(await outcome(client, wrapper, {"name": name, "arguments": ARGUMENTS}))
    print(json.dumps({"tools": tools, "calls": calls, "tried": sorted(tried)}))


if __name__ == "__main__":
    asyncio.run(main())
