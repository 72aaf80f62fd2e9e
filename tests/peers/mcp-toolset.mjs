// Uses a toolset with version 1 of MCP's TypeScript SDK, before and after its list changes, and prints what it saw as one line of JSON each time.
// Usage: mcp-toolset.mjs NAME,NAME… URL, or NAME,NAME… COMMAND ARGUMENT… for stdio. It calls each name, whether or not it is listed.
import { createRequire } from "node:module";

const [names, target, ...args] = process.argv.slice(2);
const require = createRequire(`${process.env.MODULES}/`);
const { Client } = require("@modelcontextprotocol/sdk/client/index.js");
const { StreamableHTTPClientTransport } = require("@modelcontextprotocol/sdk/client/streamableHttp.js");
const { StdioClientTransport } = require("@modelcontextprotocol/sdk/client/stdio.js");
const { ToolListChangedNotificationSchema } = require("@modelcontextprotocol/sdk/types.js");

const { AESP_API_KEY, AESP_CA } = process.env;
const isHttp = target.startsWith("https:");
// The SDK opens its stream of notifications in the background, and would miss a change before that.
const listening = Promise.withResolvers();
async function notingFetch(url, request) {
  const response = await fetch(url, request);
  if (request.method === "GET") listening.resolve();
  return response;
}
const options = { fetch: notingFetch, requestInit: { headers: { Authorization: `Bearer ${AESP_API_KEY}` } } };
const transport = isHttp
  ? new StreamableHTTPClientTransport(new URL(target), options)
  : new StdioClientTransport({ command: target, args, env: { AESP_API_KEY, AESP_CA } });
const client = new Client({ name: "test", version: "1" });
const changed = new Promise((resolve) => client.setNotificationHandler(ToolListChangedNotificationSchema, resolve));

/** Returns the tool's answer, or the code of the Host's refusal. */
async function outcome(name) {
  try {
    const result = await client.callTool({ name, arguments: { text: "ran" } });
    return result.isError ? result._meta["aesp/error"].code : result.structuredContent.text;
  } catch (error) {
    return error.data?.code ?? error.message;
  }
}

async function report(moment) {
  const { tools } = await client.listTools();
  const calls = {};
  for (const name of names.split(",")) calls[name] = await outcome(name);
  console.log(moment, JSON.stringify({ tools: tools.map((tool) => tool.name), calls }));
}

await client.connect(transport);
if (isHttp) await listening.promise;
await report("before");
await changed;
await report("after");
await client.close();
