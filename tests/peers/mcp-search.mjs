// Lists, finds and calls through a toolset in search mode with version 1 of MCP's TypeScript SDK, and prints what it saw as one line of JSON.
// Usage: mcp-search.mjs QUERY NAME,NAME… URL. It calls what it finds as the result says, and tries each name in every way.
import { createRequire } from "node:module";

const [query, names, url] = process.argv.slice(2);
const require = createRequire(`${process.env.MODULES}/`);
const { Client } = require("@modelcontextprotocol/sdk/client/index.js");
const { StreamableHTTPClientTransport } = require("@modelcontextprotocol/sdk/client/streamableHttp.js");

const headers = { Authorization: `Bearer ${process.env.AESP_API_KEY}` };
const client = new Client({ name: "test", version: "1" });
await client.connect(new StreamableHTTPClientTransport(new URL(url), { requestInit: { headers } }));

/** Returns the tool's answer, or the code of the Host's refusal. */
async function outcome(name, args) {
  const result = await client.callTool({ name, arguments: args });
  return result.isError ? result._meta["aesp/error"].code : result.structuredContent.text;
}

// As some models write them.
const quoted = JSON.stringify({ text: "ran" });
const { tools } = await client.listTools();
const { content } = await client.callTool({ name: "find_tools", arguments: { query } });
const calls = {};
for (const { name, callWith } of JSON.parse(content[0].text).tools) calls[name] = await outcome(callWith, { name, arguments: quoted });
const tried = new Set();
for (const name of names.split(",")) {
  tried.add(await outcome(name, { text: "ran" }));
  for (const wrapper of ["call_tool", "call_read_only_tool"]) tried.add(await outcome(wrapper, { name, arguments: quoted }));
}
console.log(JSON.stringify({ tools: tools.map((tool) => tool.name), calls, tried: [...tried].sort() }));
await client.close();
