// What a server's owner changes: its settings and secrets, and whether it runs.
import { allPages, api } from "../../api.js";
import { number } from "../../format.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { action } from "../../ui/form.js";
import { list } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { selectionWarnings, withOwnNames } from "./selection.js";
import { grantOf, settingsFields, settingsOf, unfilled } from "./settings.js";

/** @typedef {import("./settings.js").Settings} Settings */

/** The names of a program's secrets that the Host takes for credentials, and not for options. */
const CREDENTIAL = /(token|secret|password|apikey|(^|_)(key|pat|pass|auth|credentials?))$/i;

/**
 * @param {Definition} definition
 * @returns {Field}
 */
function targetField({ remote, program }) {
  if (remote) return { name: "target", label: "URL", value: remote.url, required: true };
  return {
    name: "target",
    label: "Command",
    type: "area",
    value: program?.command.join("\n"),
    required: true,
    hint: "One argument a line.",
  };
}

/**
 * @param {Definition} definition
 * @param {string} target
 * @returns {Definition}
 */
function withTarget(definition, target) {
  const { remote, program } = definition;
  // An argument may have a line break of its own.
  if (program && target !== program.command.join("\n").trim())
    return { ...definition, program: { ...program, command: target.split("\n") } };
  if (!remote || target === remote.url) return definition;
  return { ...definition, remote: { ...remote, url: target, openapi: remote.openapi && { ...remote.openapi, follows_document: false } } };
}

/** Where a server's secrets go, in a form to compare. @param {Settings["definition"]} definition */
function destination({ remote, program } = {}) {
  const variables = Object.entries(program?.env ?? {}).sort();
  return JSON.stringify([remote?.url, remote?.ca_pem, program?.command, program?.folder, variables]);
}

/**
 * Returns the stored secrets that the Host would drop with a change, because it could send them elsewhere.
 * @param {Server} server
 * @param {Settings} settings
 */
function secretsAtRisk({ definition: old, secret_names }, { definition = {}, secrets }) {
  const command = definition.program?.command?.join(" ");
  const given = Object.keys(secrets);
  const added = given.filter((name) => !secret_names.includes(name));
  const steersProgram = command && added.some((name) => !CREDENTIAL.test(name) || command.includes(`\${${name}}`));
  const isMoved = steersProgram || destination(old) !== destination(definition);
  const isRelabelled = Object.entries(old?.labels ?? {}).some(([label, value]) => definition.labels?.[label] !== value);
  const hasOtherIssuer = old?.remote?.oauth?.issuer !== definition.remote?.oauth?.issuer;
  const isDropped = (/** @type {string} */ name) => isMoved || (name.startsWith("oauth:") ? hasOtherIssuer : isRelabelled);
  // The letter case of a header doesn't count.
  const key = (/** @type {string} */ name) => (command ? name : name.toLowerCase());
  return secret_names.filter((name) => isDropped(name) && !given.map(key).includes(key(name)));
}

/**
 * Returns what a change has lost, or left without effect.
 * @param {Server} before
 * @param {Server} stored
 */
async function warningsAbout(before, stored) {
  const secrets = (/** @type {Server} */ one) => [...one.secret_names, ...Object.keys(one.definition?.secret_references ?? {})];
  const dropped = secrets(before).filter((secret) => !secrets(stored).includes(secret));
  return [
    ...(dropped.length ? [`The change dropped secrets. Add these again: ${dropped.join(", ")}.`] : []),
    ...unfilled(stored).filter((one) => !unfilled(before).includes(one)),
    ...(await selectionWarnings(stored)),
  ];
}

/**
 * @param {Server} server
 * @param {string} label
 * @param {Definition} definition What the fields begin with.
 * @param {"primary"} [tone]
 */
function editing(server, label, definition, tone) {
  const { name, revision, secret_names, definition: before } = server;
  const run = async (/** @type {Values} */ value) => {
    const settings = settingsOf(withTarget(definition, value("target")), value);
    const atRisk = secretsAtRisk(server, settings).join(", ");
    if (atRisk && !confirm(`This change drops the secrets ${atRisk}. Save without them?`))
      throw new Error(`Nothing was saved. To keep ${atRisk}, enter the values again.`);
    const named = await withOwnNames(name, settings.definition);
    const stored = await api("PUT /v1/servers/{name}", { name, expected_revision: revision, ...settings, definition: named });
    const warnings = await warningsAbout(server, stored);
    return warnings.length > 0 && callout("warning", "Saved, with warnings", list(warnings));
  };
  const drops =
    " Another URL, command, argument, variable, working directory, authority or label drops the stored secrets, so give them again with it.";
  const isPersonal = grantOf(before ?? {}) === "OAUTH_GRANT_AUTHORIZATION_CODE";
  const ends = " Another URL, authority, login, client id or issuer, or narrower scopes, disconnects everybody's account at this server.";
  return action({
    label,
    title: `Settings of ${name}`,
    needs: "server.update",
    tone,
    about: `A change restarts the server.${secret_names.length ? drops : ""}${isPersonal ? ends : ""}`,
    fields: [targetField(definition), ...settingsFields(definition)],
    confirm: "Save",
    shows: true,
    run,
  });
}

/** @param {Server} server */
export const editSettings = (server) => editing(server, "Settings", server.definition ?? {});

/**
 * Opens the settings with OAuth chosen.
 * @param {Server} server
 * @param {"primary"} [tone]
 */
export function setUpLogin(server, tone) {
  const oauth = /** @type {Api.ServerOauth} */ ({ scopes: /** @type {string[]} */ ([]) });
  const remote = server.definition?.remote;
  return editing(server, "Set up the login", { ...server.definition, remote: remote && { ...remote, oauth } }, tone);
}

/**
 * @param {Server} server
 * @param {string} secret
 */
export const rotateSecret = ({ name }, secret) =>
  action({
    label: "Rotate",
    title: `Rotate ${secret}`,
    needs: "server.update",
    about: "The server restarts with the new value. Give all of it: for a header Authorization, that includes “Bearer”.",
    fields: [{ name: "value", label: "New value", type: secret === "oauth:private_key" ? "area" : "password", required: true }],
    run: (value) => api("PUT /v1/servers/{name}", { name, secrets: { [secret]: value("value") } }),
  });

/**
 * @param {Server} server
 * @param {string} secret
 */
export const deleteSecret = ({ name }, secret) =>
  action({
    label: "Delete",
    title: `Delete ${secret}`,
    needs: "server.update",
    tone: "danger",
    about: "The server restarts without it.",
    run: () => api("PUT /v1/servers/{name}", { name, remove_secrets: [secret] }),
  });

/** @param {Server} server */
export const restart = ({ name }) =>
  action({
    label: "Restart",
    title: `Restart ${name}`,
    icon: "refresh",
    needs: "server.restart",
    about: "Every bridge ends the server's instances, starts it again and reads its tools.",
    run: () => api("POST /v1/servers/{name}:restart", { name }),
  });

/** @param {Server} server */
async function hasIrrevocable({ name, definition }) {
  if (!grantOf(definition ?? {}) || !may("connection.list")) return false;
  const pages = await allPages((page) => api("GET /v1/connections", { ...page, server: name, all: true })).catch(() => []);
  return pages.some((page) => page.connections.some((one) => one.irrevocable));
}

/** @param {Server} server */
export function remove(server) {
  const { name, active_tools } = server;
  const about = `Agents lose its tools (${number(active_tools)} in service), and its secrets and people's connections are deleted. Roles that grant its tools stay. A server in a bridge's file runs until you take it out of that file.`;
  const staying = " Its provider has no revocation endpoint, so people's grants stay valid until they are revoked there.";
  return action({
    label: "Remove",
    title: `Remove ${name}`,
    icon: "remove",
    needs: "server.delete",
    tone: "danger",
    prepare: async () => ({ about: (await hasIrrevocable(server)) ? about + staying : about }),
    run: () => api("DELETE /v1/servers/{name}", { name }),
    next: () => to(["servers"]),
  });
}
