// Connects with MCP's TypeScript SDK, lists, calls `media` and `steps`, and prints what it saw as JSON.
// Usage: mcp-client.mjs PACKAGE URL, or PACKAGE COMMAND ARGUMENT… for stdio. MODULES names the folder in which PACKAGE is installed.
import { createRequire } from "node:module";

const [name, target, ...args] = process.argv.slice(2);
const require = createRequire(`${process.env.MODULES}/`);
// Version 2 is a package of its own, with another layout.
const split = name === "@modelcontextprotocol/client";
const { Client } = require(split ? name : `${name}/client/index.js`);
const { StreamableHTTPClientTransport } = require(split ? name : `${name}/client/streamableHttp.js`);
const { StdioClientTransport } = require(split ? `${name}/stdio` : `${name}/client/stdio.js`);

const { AESP_API_KEY, AESP_CA } = process.env;
const transport = target.startsWith("https:")
  ? new StreamableHTTPClientTransport(new URL(target), { requestInit: { headers: { Authorization: `Bearer ${AESP_API_KEY}` } } })
  : new StdioClientTransport({ command: target, args, env: { AESP_API_KEY, AESP_CA } });
const client = new Client({ name: "test", version: "1" }, { versionNegotiation: { mode: "auto" } });
await client.connect(transport);

const { tools } = await client.listTools();
const media = await client.callTool({ name: "media", arguments: {} });
const progress = [];
const options = { onprogress: (step) => progress.push(step.progress) };
const steps = await client.callTool({ name: "steps", arguments: {} }, ...(split ? [options] : [undefined, options]));
await client.close();
console.log(
  JSON.stringify({
    tools: tools.map((tool) => tool.name),
    media: media.content.map((block) => block.type),
    progress,
    steps: steps.content[0].text,
  }),
);
