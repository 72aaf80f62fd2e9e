// Measures how long pages take with 10,000 tools and a million events. The events are calls that their schema refuses.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { setTimeout as sleep } from "node:timers/promises";
import { Cluster } from "../test/cluster.js";
import { tool } from "../test/tenant.js";
import { launch, User } from "../test/user.js";

const [TOOLS, EVENTS] = [10_000, Number(process.env.EVENTS ?? 1_000_000)];
const cluster = await Cluster.start(1);
await cluster.request("POST /v1/tenants", { name: "acme", quotas: { calls_per_second: 100_000, calls_in_flight: 1000 } });
await cluster.request("POST /v1/roles", {
  tenant_id: "acme",
  role: { name: "caller", grants: [{ actions: ["tool.invoke"], resources: ["*"] }] },
});
const made = await cluster.request("POST /v1/service-accounts", {
  tenant_id: "acme",
  name: "dana",
  roles: ["tenant-admin", "agent", "caller"],
});
const ask = (route, body) => cluster.request(route, body, made.api_key);
for (let first = 0; first < TOOLS; first += 500) {
  const tools = Array.from({ length: 500 }, (_, at) => tool(`tool_${first + at}`, { count: { type: "integer" } }));
  await ask("POST /v1/contracts:import-mcp", { tools: { tools }, version: "1.0.0" });
  await ask("POST /v1/contracts:activate", { contracts: tools.map(({ name }) => ({ name, version: "1.0.0" })) });
}

const { session_id } = await ask("POST /v1/sessions", {});
const connection = connect(cluster.nodes[0].url, { ca: readFileSync(cluster.ca) });
let sent = 0;
async function caller() {
  while (sent < EVENTS) {
    const path = `/v1/sessions/${session_id}/tools/tool_${sent++ % TOOLS}:call`;
    const request = connection.request({
      ":method": "POST",
      ":path": path,
      "content-type": "application/json",
      authorization: `Bearer ${made.api_key}`,
    });
    const [{ ":status": status }] = await once(request.end('{"args": {"count": "x"}}').resume(), "response");
    if (status !== 400) throw new Error(`a call got ${status}`);
  }
}
await Promise.all(Array.from({ length: 200 }, caller));
connection.close();
// The newest events are read from the log, and are indexed later.
for (let indexed = 0; indexed < 0.99 * EVENTS; await sleep(5000)) {
  indexed = (await ask("GET /v1/audit/index")).events;
  console.log(`${indexed} events are indexed`);
}

const browser = await launch();
const user = await (await User.arrive({ after() {} }, browser, cluster.nodes[0].url)).logIn(made.api_key);
const pages = ["overview", "audit", "audit?tool=tool_77", "audit?text=tool_7777", "tools", "tools?text=tool_9999", "tools/tool/tool_77"];
console.log("page: ms until its first table, and until all is loaded (medians of three)");
for (const page of [...pages, `access/principal/${made.principal.principal_id}`, "security", "compliance"]) {
  const rounds = [];
  for (let round = 0; round < 3; round++) {
    await user.page.goto("about:blank");
    const begun = performance.now();
    await user.open(page);
    await user.page.waitForFunction(() => document.querySelector("main :is(table, .empty, .problem)"));
    const first = performance.now() - begun;
    await user.page.waitForFunction(() => !document.querySelector(".loading"));
    rounds.push([first, performance.now() - begun]);
  }
  const median = (at) => Math.round(rounds.map((round) => round[at]).sort((a, b) => a - b)[1]);
  console.log(`${page}: ${median(0)}, ${median(1)}`, ...(await user.page.locator(".problem").allInnerTexts()));
}
await browser.close();
