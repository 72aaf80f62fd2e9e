"""Calls tools one after the other with MCP's Python SDK, and prints the list of their results as JSON.

Usage: call_tools.py URL CALLS, where CALLS is a JSON list of tools' names with their arguments.
"""

import asyncio
import json
import sys

from mcp_client import connect


async def main(url: str, calls: str) -> None:
    """Does what the module says."""
    async with connect(url) as client:
        results = [await client.call_tool(tool, arguments) for tool, arguments in json.loads(calls)]
    json.dump([result.model_dump(mode="json", by_alias=True) for result in results], sys.stdout)


asyncio.run(main(*sys.argv[1:]))
