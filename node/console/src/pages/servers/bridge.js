// Registers a bridge, and shows the command that enrols and starts it. `aesp server bridge` does the same.
import { allItems, host } from "../../api.js";
import { items } from "../../format.js";
import { html } from "../../html.js";
import { may, me } from "../../me.js";
import { param } from "../../route.js";
import { copyable } from "../../ui/copy.js";
import { action } from "../../ui/form.js";
import { note } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { allServers, commandLine, isOutOfReach, lacksBridge, needsOtherCommand, plainCause } from "./state.js";

const TOKEN_MINUTES = 15;

export const mayStartBridge = () => may("runtime.admit");

async function registrations() {
  return allItems("registrations", (page) => host("GET /v1/runtime-registrations", page));
}

/** Returns the name of the server's own bridge if that is to be started again, and else a free one. @param {Api.Server} server */
async function proposedName({ statuses, cause }) {
  const own = statuses.find(needsOtherCommand)?.runtime_id ?? /^the bridge (\S+) is not connected/.exec(cause)?.[1];
  if (own) return own;
  const taken = new Set((await registrations()).map((one) => one.runtime_id));
  const first = `${param("tenant") || me.tenant}-bridge`;
  let name = first;
  for (let count = 2; taken.has(name); count++) name = `${first}-${count}`;
  return name;
}

/**
 * Registers the bridge unless it is registered. Registering it again would lift a revocation, quarantines and key pins.
 * @param {string} runtime_id
 * @param {Api.Server} server
 */
async function register(runtime_id, { tenant_id, definition }) {
  const labels = definition?.labels ?? {};
  const stored = (await registrations()).find((one) => one.runtime_id === runtime_id);
  if (!stored) {
    const certificate_identity = `spiffe://aesp.local/runtime/${runtime_id}`;
    const request = { runtime_id, certificate_identity, tenant_ids: [tenant_id], contracts: ["*"], bridge: { labels } };
    await host("POST /v1/runtime-registrations", request);
    return;
  }
  const refusal = (/** @type {string} */ why) => new Error(`${runtime_id} ${why}; choose another name`);
  if (stored.revoked) throw refusal("is revoked");
  if (stored.tenant_ids.join() !== tenant_id) throw refusal("serves other tenants");
  if (!stored.bridge) throw refusal("is a Runtime, and no bridge");
  if (Object.entries(labels).some(([key, value]) => stored.bridge?.labels[key] !== value)) throw refusal("lacks this server's labels");
}

/** @param {string} name A server's. */
function arrival(name) {
  const hasBridge = (/** @type {Api.Server} */ server) => !lacksBridge(server) && !isOutOfReach(server) && !needsOtherCommand(server);
  const hasArrived = async () => (await allServers()).some((server) => server.name === name && hasBridge(server));
  const show = (/** @type {boolean} */ has) =>
    has ? callout("good", "The bridge is connected") : callout("info", "Waiting for the bridge…");
  return html`<div role="status">${load(hasArrived, show, { every: (has) => (has ? 0 : 1500) })}</div>`;
}

/**
 * @param {Api.Server} server
 * @param {Values} value
 */
async function admit(server, value) {
  const runtime_id = value("name");
  await register(runtime_id, server);
  const token = await host("POST /v1/runtime-registrations/{runtime_id}/join-tokens", { runtime_id, ttl_seconds: TOKEN_MINUTES * 60 });
  const words = [
    ...["aesp", "runtime", "mcp"],
    ...["--endpoint", value("endpoint") || `https://${location.hostname}:${token.grpc_port}`],
    ...["--enrolled", `aesp-bridge-${runtime_id}`],
    ...["--ca-fingerprint", token.ca_fingerprint],
    ...["--token", token.join_token],
    ...["--tenant", server.tenant_id],
    ...(server.definition?.program ? ["--allow-programs"] : []),
    ...items(value("networks")).flatMap((network) => ["--private-network", network]),
  ];
  return html`
    <p>Run this within ${TOKEN_MINUTES} minutes, on a machine that has <code>aesp</code>. Later, the same command starts the bridge again.</p>
    ${copyable(commandLine(words), "the command")}
    ${arrival(server.name)}`;
}

/**
 * @param {Api.Server} server
 * @returns {Promise<Field[]>}
 */
const fieldsOf = async (server) => [
  { name: "name", label: "Bridge's name", value: await proposedName(server), required: true },
  {
    name: "networks",
    label: "Private networks",
    placeholder: "10.0.0.0/8",
    required: isOutOfReach(server) || server.cause.includes("--private-network"),
    hint: "The bridge also gets the tenant's servers that have a URL and no other labels. At a private or loopback address, they fail there unless you list it.",
  },
  {
    name: "endpoint",
    label: "Host's gRPC address",
    type: "url",
    hint: "Only if the bridge reaches the Host under another name or port than this node's.",
  },
];

/**
 * @param {Api.Server} server
 * @param {"primary"} [tone]
 */
export const startBridge = (server, tone) =>
  action({
    label: "Start a bridge",
    icon: "play",
    needs: mayStartBridge,
    tone,
    about: [
      server.definition?.program
        ? "The Host runs no programs; a bridge on a machine of yours does. Whoever may add a server to this tenant can then run code there."
        : "A bridge on a machine of yours reaches servers at public addresses, and in the private networks that you list.",
      needsOtherCommand(server) &&
        note(`${plainCause(server.cause)}. Stop that bridge, and run the new command with any flags that it had.`),
    ],
    prepare: async () => ({ fields: await fieldsOf(server) }),
    confirm: "Show the command",
    shows: true,
    run: (value) => admit(server, value),
  });
