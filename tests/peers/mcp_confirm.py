"""Reads a text with MCP's Python SDK and mails the address in it. Prints each link that it is asked to open, and then the result.

Usage: mcp_confirm.py URL MODE ARGUMENTS. MODE is `auto` for the newest revision, or `legacy` for one with sessions.
"""

import asyncio
import json
import os
import sys

import mcp
from mcp import types
from mcp.client import streamable_http


async def open_link(_context: object, params: types.ElicitRequestURLParams) -> types.ElicitResult:
    """Agrees at once, as clients do when the browser opens."""
    print(params.url, flush=True)
    return types.ElicitResult(action="accept")


async def main(url: str, mode: str, arguments: str) -> None:
    """Does what the module says."""
    http = streamable_http.create_mcp_http_client({"Authorization": f"Bearer {os.environ['AESP_TOKEN']}"})
    transport = streamable_http.streamable_http_client(url, http_client=http)
    async with mcp.Client(transport, mode=mode, elicitation_callback=open_link) as client:
        await client.call_tool("office_read", {})
        result = await client.call_tool("office_mail", json.loads(arguments))
        print(client.protocol_version, "refused:" if result.is_error else "ran:", result.content[0].text)


asyncio.run(main(*sys.argv[1:]))
