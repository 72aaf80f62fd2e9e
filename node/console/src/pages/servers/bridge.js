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
import { allServers, commandLine, isOutOfReach, lacksBridge, needsOtherCommand, plainCause, shortTargetOf } from "./state.js";

const TOKEN_MINUTES = 15;

export const mayStartBridge = () => may("runtime.admit");

async function registrations() {
  return allItems("registrations", (page) => host("GET /v1/runtime-registrations", page));
}

/** Returns the name of the server's own bridge, if that is to be started again. @param {Server} server */
const ownBridge = ({ statuses, cause }) =>
  statuses.find(needsOtherCommand)?.runtime_id ?? /^the bridge (\S+) is not connected/.exec(cause)?.[1];

async function freeName() {
  const taken = new Set((await registrations()).map((one) => one.runtime_id));
  const first = `${param("tenant") || me.tenant}-bridge`;
  let name = first;
  for (let count = 2; taken.has(name); count++) name = `${first}-${count}`;
  return name;
}

/**
 * Registers the bridge unless it is registered, and returns whether it is new. Registering it again would lift a revocation, quarantines and key pins.
 * @param {string} runtime_id
 * @param {Server} server
 */
async function register(runtime_id, { tenant_id, definition }) {
  const labels = definition?.labels ?? {};
  const stored = (await registrations()).find((one) => one.runtime_id === runtime_id);
  if (!stored) {
    const certificate_identity = `spiffe://aesp.local/runtime/${runtime_id}`;
    const request = { runtime_id, certificate_identity, tenant_ids: [tenant_id], contracts: ["*"], bridge: { labels } };
    await host("POST /v1/runtime-registrations", request);
    return true;
  }
  const refusal = (/** @type {string} */ why) => new Error(`${runtime_id} ${why}; choose another name`);
  if (stored.revoked) throw refusal("is revoked");
  if (stored.tenant_ids.join() !== tenant_id) throw refusal("serves other tenants");
  if (!stored.bridge) throw refusal("is a Runtime, and no bridge");
  if (Object.entries(labels).some(([key, value]) => stored.bridge?.labels[key] !== value)) throw refusal("lacks this server's labels");
  return false;
}

/** @typedef {{ programs?: boolean, networks: string[], endpoint?: string }} Flags */

/** @param {string} runtime_id */
const storageKey = (runtime_id) => `bridge ${param("tenant") || me.tenant} ${runtime_id}`;

/** The Host doesn't know a bridge's flags, so they come from its last command here and from its servers. @param {string} runtime_id */
async function flagsOf(runtime_id) {
  /** @type {Flags} */
  const flags = JSON.parse(localStorage.getItem(storageKey(runtime_id)) ?? '{"networks":[]}');
  const unknown = [];
  for (const { name, definition, statuses } of await allServers()) {
    const status = statuses.find((one) => one.runtime_id === runtime_id);
    if (!status?.revision || needsOtherCommand(status) || status.cause.includes("--allow-programs")) continue;
    if (definition?.program) flags.programs = true;
    if (!definition?.remote) continue;
    const [, address] = /^\[?([\d.]+|.*:[^\]]*)\]?$/.exec(shortTargetOf(definition)) ?? [];
    if (address && status.state === "SERVER_STATE_SERVING") flags.networks.push(address);
    else unknown.push(name);
  }
  return { ...flags, unknown };
}

/** @param {string[]} unknown The servers whose networks it may need. */
const replacing = (unknown) =>
  callout("warning", "Stop the old bridge first", [
    note("Check that this command has all its flags, such as --secret, --file, and those chosen in another browser."),
    unknown.length > 0 && note(`It also has ${unknown.join(", ")}. Any that are in a private network need it listed.`),
  ]);

/** @param {string} name A server's. */
function arrival(name) {
  const hasBridge = (/** @type {Server} */ server) => !lacksBridge(server) && !isOutOfReach(server) && !needsOtherCommand(server);
  const hasArrived = async () => (await allServers()).some((server) => server.name === name && hasBridge(server));
  const show = (/** @type {boolean} */ has) =>
    has ? callout("good", "The bridge is connected") : callout("info", "Waiting for the bridge…");
  return html`<div role="status">${load(hasArrived, show, { every: (has) => (has ? 0 : 1500) })}</div>`;
}

/**
 * @param {Server} server
 * @param {Values} value
 * @param {string} proposed
 */
async function admit(server, value, proposed) {
  const runtime_id = value("name");
  const isNew = await register(runtime_id, server);
  const old = isNew ? undefined : await flagsOf(runtime_id);
  // The form has shown those of the proposed bridge, and the user may have changed them.
  const unseen = runtime_id === proposed ? undefined : old;
  const programs = Boolean(server.definition?.program) || old?.programs;
  const networks = [...new Set([...(unseen?.networks ?? []), ...items(value("networks"))])];
  const endpoint = value("endpoint") || unseen?.endpoint;
  const token = await host("POST /v1/runtime-registrations/{runtime_id}/join-tokens", { runtime_id, ttl_seconds: TOKEN_MINUTES * 60 });
  localStorage.setItem(storageKey(runtime_id), JSON.stringify({ programs, networks, endpoint }));
  const words = [
    ...["aesp", "runtime", "mcp"],
    ...["--endpoint", endpoint || `https://${location.hostname}:${token.grpc_port}`],
    ...["--enrolled", `aesp-bridge-${runtime_id}`],
    ...["--ca-fingerprint", token.ca_fingerprint],
    ...["--token", token.join_token],
    ...["--tenant", server.tenant_id],
    ...(programs ? ["--allow-programs"] : []),
    ...networks.flatMap((network) => ["--private-network", network]),
  ];
  return html`
    <p>Run this within ${TOKEN_MINUTES} minutes, on a machine that has <code>aesp</code>. Later, the same command starts the bridge again.</p>
    ${copyable(commandLine(words), "the command")}
    ${old && replacing(old.unknown)}
    ${arrival(server.name)}`;
}

/**
 * @param {Server} server
 * @param {string} name
 * @param {Flags} [old]
 * @returns {Field[]}
 */
const fieldsOf = (server, name, old) => [
  { name: "name", label: "Bridge's name", value: name, required: true },
  {
    name: "networks",
    label: "Private networks",
    value: [...new Set(old?.networks)].join(", "),
    placeholder: "10.0.0.0/8",
    required: isOutOfReach(server) || server.cause.includes("--private-network"),
    hint: "The bridge also gets the tenant's servers that have a URL and no other labels. At a private or loopback address, they fail there unless you list it.",
  },
  {
    name: "endpoint",
    label: "Host's gRPC address",
    type: "url",
    value: old?.endpoint,
    hint: "Only if the bridge reaches the Host under another name or port than this node's.",
  },
];

/** @param {Server} server */
async function prepare(server) {
  const own = ownBridge(server);
  const name = own ?? (await freeName());
  const old = own ? await flagsOf(own) : undefined;
  return { fields: fieldsOf(server, name, old), run: (/** @type {Values} */ value) => admit(server, value, name) };
}

/**
 * @param {Server} server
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
      needsOtherCommand(server) && note(plainCause(server.cause)),
    ],
    prepare: () => prepare(server),
    confirm: "Show the command",
    shows: true,
  });
