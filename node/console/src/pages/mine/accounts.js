// A person's own accounts at servers: a connection by OAuth, or a token that they store.
import { host } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { action, form } from "../../ui/form.js";
import { badge, card, list, note, table, text } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { ownConnections, ownCredentials, ownTools } from "./lists.js";

/**
 * @typedef {object} Account
 * @property {string} name
 * @property {string[]} servers Those whose tools need it.
 * @property {"connected" | "expired" | "not connected" | "unknown"} state
 * @property {string} about
 * @property {number} since
 * @property {View} connect
 * @property {View} remove
 */

/** The Host's own page asks for consent, and sends the browser on to the provider. */
const openLink = async (/** @type {string} */ server) => {
  const { url } = await host("POST /v1/servers/{server}/connection:open", { server });
  location.assign(url);
};

/** Without the permission to list them, an account that is not listed may still exist. @param {Permission} listing */
const absent = (listing) => (may(listing) ? "not connected" : "unknown");

/** @param {Account} account */
export const isLacking = ({ state }) => state === "expired" || state === "not connected";

/** @param {string} server */
const disconnect = (server) =>
  action({
    label: "Disconnect",
    title: `Disconnect your account at ${server}`,
    needs: "connection.delete",
    tone: "danger",
    about: "Your agents can't use its tools until you connect again. Their running calls end.",
    shows: true,
    run: async () => {
      const { warnings } = await host("DELETE /v1/servers/{server}/connection", { server });
      return list(warnings);
    },
  });

/**
 * @param {string} server
 * @param {boolean} isNeeded
 * @param {Api.Connection} [connection]
 * @returns {Account}
 */
function connected(server, isNeeded, connection) {
  const isValid = connection?.state === "CONNECTION_STATE_CONNECTED";
  const label = connection ? "Connect again" : "Connect";
  const run = () => openLink(server);
  const lacking = connection ? "expired" : absent("connection.list");
  return {
    name: server,
    servers: isNeeded ? [server] : [],
    state: isValid ? "connected" : lacking,
    about: connection?.cause || connection?.scopes.join(", ") || "You log in at its provider.",
    since: connection?.connected_at_ms ?? 0,
    connect: isNeeded && may("connection.open") && form([], { label, tone: isValid ? undefined : "primary", run }),
    remove: connection && disconnect(server),
  };
}

/**
 * @param {string} name
 * @param {string[]} servers
 * @param {Api.Credential} [credential]
 * @returns {Account}
 */
function stored(name, servers, credential) {
  const hasExpired = Boolean(credential?.expires_at_ms && credential.expires_at_ms <= Date.now());
  const present = hasExpired ? "expired" : "connected";
  const connect = action({
    label: credential ? "Replace token" : "Add token",
    title: `Your token for ${name}`,
    needs: "credential.put",
    tone: credential && !hasExpired ? undefined : "primary",
    about: "Create an access token in your account at that service. It goes with each of your calls there, and nobody can read it back.",
    fields: [{ name: "secret", label: "Token", type: "password", required: true }],
    confirm: "Save",
    run: (value) => host("PUT /v1/credentials/{name}", { name, secret: value("secret") }),
  });
  const remove = action({
    label: "Remove",
    title: `Remove your token for ${name}`,
    needs: "credential.delete",
    tone: "danger",
    about: "Your agents can't use the tools that need it. It stays valid at that service until you revoke it there.",
    run: () => host("DELETE /v1/credentials/{name}", { name }),
  });
  return {
    name,
    servers,
    state: credential ? present : absent("credential.list"),
    about: "A token that you paste.",
    since: credential?.stored_at_ms ?? 0,
    connect,
    remove: credential && remove,
  };
}

/**
 * Returns the accounts that these tools need, and those that the person has anyway.
 * @param {Api.OwnTool[]} tools
 */
export async function accountsFor(tools) {
  const [connections, credentials] = await Promise.all([ownConnections(), ownCredentials()]);
  const needed = new Set(tools.filter((tool) => tool.needs_connection).map((tool) => tool.server));
  const byServer = new Map(connections.map((one) => [one.server, one]));
  const byName = new Map(credentials.map((one) => [one.name, one]));
  const servers = new Set([...needed, ...byServer.keys()]);
  const names = new Set([...tools.map((tool) => tool.credential).filter(Boolean), ...byName.keys()]);
  const users = (/** @type {string} */ name) => tools.filter((tool) => tool.credential === name).map((tool) => tool.server);
  return [
    ...[...servers].map((server) => connected(server, needed.has(server), byServer.get(server))),
    ...[...names].map((name) => stored(name, users(name), byName.get(name))),
  ];
}

/** @param {Account} account */
export const accountBadge = ({ state }) => badge(state, state === "connected" ? "good" : "warn");

/** @type {Column<Account>[]} */
const COLUMNS = [
  ["Account", (one) => html`${text(one.name)}${note(one.servers.length ? one.about : "None of your tools needs it.")}`, "wide"],
  ["State", accountBadge],
  ["Since", (one) => time(one.since, "")],
  ["Actions", (one) => [one.connect, one.remove], "buttons"],
];

export const accounts = () =>
  load(
    async () => accountsFor((await ownTools()).tools),
    (all) => card("My accounts", table(all, COLUMNS, "None of your servers needs an account of your own.")),
  );
