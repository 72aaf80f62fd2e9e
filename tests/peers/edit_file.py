"""Reads a file through the Host with MCP's Python SDK, replaces a text and writes it back. Prints what it had read, as JSON.

It repeats a call that waits for an approval, as an agent does. Usage: edit_file.py URL PATH OLD NEW
"""

import asyncio
import json
import sys
from typing import Any

from mcp_client import connect

ATTEMPTS = 200


async def call(client: Any, tool: str, arguments: dict[str, str]) -> str:
    """Returns the text of a tool's result."""
    for _ in range(ATTEMPTS):
        result = (await client.call_tool(tool, arguments)).model_dump(by_alias=True)
        text: str = result["content"][0]["text"]
        if not result["isError"]:
            return text
        if "must be approved" not in text:
            break
        await asyncio.sleep(0.1)
    sys.exit(f"{tool}: {text}")


async def main(url: str, path: str, old: str, new: str) -> None:
    """Does what the module says."""
    async with connect(url) as client:
        seen = await call(client, "read_text_file", {"path": path})
        await call(client, "write_file", {"path": path, "content": seen.replace(old, new)})
    json.dump(seen, sys.stdout)


asyncio.run(main(*sys.argv[1:]))
