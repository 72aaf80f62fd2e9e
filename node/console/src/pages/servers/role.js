// The role that grants a server's tools. `aesp server add` makes the same.
import { allItems, api } from "../../api.js";
import { warned } from "../../http.js";

/**
 * Creates the role unless it exists, and returns its name and whether it is new. One of that name with other grants is refused.
 * @param {string} server
 */
export async function ensureRole(server) {
  const name = `mcp-${server}`;
  const grants = [{ actions: ["tool.invoke"], resources: [`tag:server:${server}`] }];
  const listed = await allItems("roles", (page) => api("GET /v1/roles", page));
  const stored = listed.find((role) => role.name === name);
  if (!stored) {
    await api("POST /v1/roles", { role: { name, description: `Calls the tools of the MCP server ${server}.`, grants } });
    // That no contract has the tag yet is expected.
    warned.set(warned.value.filter((warning) => !warning.includes("names the tag")));
    return { name, isNew: true };
  }
  const held = stored.grants.map(({ actions, resources }) => ({ actions, resources }));
  if (stored.inherits.length || JSON.stringify(held) !== JSON.stringify(grants)) {
    throw new Error(`the role ${name} exists with other grants; grant the tools of ${server} under Access`);
  }
  return { name, isNew: false };
}
