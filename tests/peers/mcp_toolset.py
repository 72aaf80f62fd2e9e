"""Uses a toolset with MCP's newest Python SDK, before and after its list changes, and prints what it saw as one line of JSON each time.

Usage: mcp_toolset.py NAME,NAME… URL. It calls each name, whether or not it is listed.
"""

import asyncio
import json
import sys

import mcp
from mcp_client import connect


async def outcome(client: mcp.Client, name: str) -> str:
    """Returns the tool's answer, or the code of the Host's refusal."""
    try:
        result = await client.call_tool(name, {"text": "ran"})
    except mcp.MCPError as error:
        return error.data["code"]
    return result.meta["aesp/error"]["code"] if result.is_error else result.structured_content["text"]


async def report(client: mcp.Client, moment: str) -> None:
    """Lists, calls and prints."""
    tools = [tool.name for tool in (await client.list_tools()).tools]
    calls = {name: await outcome(client, name) for name in sys.argv[1].split(",")}
    print(moment, json.dumps({"tools": tools, "calls": calls}), flush=True)


async def main() -> None:
    """Does what the module says."""
    async with connect(sys.argv[2]) as client, client.listen(tools_list_changed=True) as changes:
        await report(client, "before")
        await anext(changes)
        await report(client, "after")


if __name__ == "__main__":
    asyncio.run(main())
