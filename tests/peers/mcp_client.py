"""Connects with MCP's Python SDK, lists, calls `media` and `steps`, and prints what it saw as JSON.

Usage: mcp_client.py URL, or COMMAND ARGUMENT… for stdio.
"""

import asyncio
import json
import os
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any

import mcp
from mcp.client import stdio, streamable_http


@asynccontextmanager
async def connect(target: str, *args: str) -> AsyncIterator[Any]:
    """Yields a client that is ready. Version 2 has `Client`; version 1 has only the session."""
    headers = {"Authorization": f"Bearer {os.environ['AESP_API_KEY']}"}
    if not target.startswith("https:"):
        env = {name: os.environ[name] for name in ("AESP_API_KEY", "AESP_CA")}
        transport = stdio.stdio_client(mcp.StdioServerParameters(command=target, args=list(args), env=env))
    elif hasattr(mcp, "Client"):
        transport = streamable_http.streamable_http_client(target, http_client=streamable_http.create_mcp_http_client(headers))
    else:
        transport = streamable_http.streamablehttp_client(target, headers)
    if hasattr(mcp, "Client"):
        async with mcp.Client(transport) as client:
            yield client
    else:
        async with transport as streams, mcp.ClientSession(*streams[:2]) as session:
            await session.initialize()
            yield session


async def main() -> None:
    """Does what the module says."""
    progress: list[int] = []

    async def note(done: float, _total: float | None, _message: str | None) -> None:
        progress.append(int(done))

    async with connect(*sys.argv[1:]) as client:
        tools = [tool.name for tool in (await client.list_tools()).tools]
        media = [block.type for block in (await client.call_tool("media", {})).content]
        steps = await client.call_tool("steps", {}, progress_callback=note)
    json.dump({"tools": tools, "media": media, "progress": progress, "steps": steps.content[0].text}, sys.stdout)


if __name__ == "__main__":
    asyncio.run(main())
