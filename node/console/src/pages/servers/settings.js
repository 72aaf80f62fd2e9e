// The fields for a server's definition, when it is added and when it is changed.
import { items } from "../../format.js";

/** @typedef {{ definition: Api.Routes["POST /v1/servers"][0]["definition"], secrets: Record<string, string> }} Settings */

export const ISOLATIONS = {
  SERVER_ISOLATION_USER: "An instance for each user",
  SERVER_ISOLATION_SESSION: "An instance for each session",
  SERVER_ISOLATION_SHARED: "One instance for everybody",
};

const NAMES = "Whole names, separated by spaces. Once the server is added, they may have its prefix.";

export const GRANTS = {
  OAUTH_GRANT_AUTHORIZATION_CODE: "OAuth: each person logs in",
  OAUTH_GRANT_CLIENT_CREDENTIALS: "OAuth: one client for everybody",
};

/** @param {Definition} definition */
export function grantOf({ remote }) {
  if (!remote?.oauth) return "";
  return remote.oauth.grant === "OAUTH_GRANT_CLIENT_CREDENTIALS" ? remote.oauth.grant : "OAUTH_GRANT_AUTHORIZATION_CODE";
}

/**
 * @param {string} name
 * @param {string} label
 * @param {string} item
 * @param {Record<string, string>} [map]
 * @returns {Field}
 */
function pairs(name, label, item, map = {}) {
  /** @type {Field[]} */
  const fields = [
    { name: "key", label: "Name", required: true },
    { name: "value", label: "Value", verbatim: true },
  ];
  return { name, label, item, type: "rows", fields, value: Object.entries(map).map(([key, value]) => ({ key, value })) };
}

/** @param {Values[]} rows */
const mapOf = (rows) => Object.fromEntries(rows.map((row) => [row("key"), row("value")]));

/**
 * @param {Definition} definition
 * @returns {Field[]}
 */
function loginFields(definition) {
  const oauth = definition.remote?.oauth;
  const when = (/** @type {Values} */ value) => value("grant") !== "";
  const options = { "": "None, or a secret in a header", ...GRANTS };
  return [
    { name: "grant", label: "Login", options, value: grantOf(definition) },
    {
      name: "client",
      label: "Client id",
      value: oauth?.client_id,
      when,
      hint: "Leave it empty, and the Host registers itself at the provider.",
    },
    {
      name: "clientSecret",
      label: "Client secret",
      type: "password",
      when,
      hint: "Leave it empty if there is none, or to keep the present one.",
    },
    { name: "scopes", label: "Scopes", value: oauth?.scopes.join(" "), when, hint: "By default, those that the server names." },
    { name: "issuer", label: "Issuer", type: "url", value: oauth?.issuer, when, hint: "By default, the one that the server names." },
  ];
}

/**
 * @param {Definition} definition
 * @returns {Field[]}
 */
function moreFields({ remote, program, isolation = "SERVER_ISOLATION_UNSPECIFIED", labels, include = [], exclude = [], timeout_ms }) {
  const shared = remote?.openapi ? "SERVER_ISOLATION_SHARED" : "SERVER_ISOLATION_USER";
  /** @type {Field[]} */
  const ofRemote = [
    pairs("plain", "Headers that are not secret", "header", remote?.headers),
    { name: "ca", label: "Certificate authority", type: "area", value: remote?.ca_pem, hint: "PEM. Only for a private one." },
  ];
  /** @type {Field[]} */
  const ofProgram = [
    pairs("plain", "Variables that are not secret", "variable", program?.env),
    { name: "folder", label: "Working directory", value: program?.folder, hint: "On the bridge's machine." },
  ];
  return [
    { name: "isolation", label: "Isolation", options: ISOLATIONS, value: isolation in ISOLATIONS ? isolation : shared },
    ...(remote ? ofRemote : ofProgram),
    { ...pairs("labels", "Labels", "label", labels), hint: "Only a bridge with all of these runs it, such as one in another network." },
    { name: "include", label: "Only these tools", value: include.join(" "), hint: NAMES },
    { name: "exclude", label: "Never these tools", value: exclude.join(" "), hint: NAMES },
    {
      name: "timeout",
      label: "Timeout in seconds",
      type: "number",
      value: timeout_ms ? String(timeout_ms / 1000) : "",
      placeholder: "300",
    },
  ];
}

/**
 * @param {Definition} definition
 * @returns {Field[]}
 */
export function settingsFields(definition) {
  const secrets = pairs("secrets", "Secrets to add", "secret");
  /** @type {Field[]} */
  const fields = [
    { name: "key", label: definition.remote ? "Header" : "Variable", required: true },
    { name: "value", label: "Secret value", type: "password", required: true },
  ];
  const hint = definition.remote ? "Such as the header Authorization with the value “Bearer KEY”." : "Such as the variable API_KEY.";
  const when = (/** @type {Values} */ value) => value.on("more");
  return [
    ...(definition.remote ? loginFields(definition) : []),
    { ...secrets, fields, hint },
    { name: "more", label: "Change more settings", type: "checkbox" },
    ...moreFields(definition).map((field) => ({ ...field, when })),
  ];
}

/**
 * @param {Definition} definition
 * @param {Values} value
 */
function oauthOf({ remote }, value) {
  const grant = /** @type {Api.OauthGrant | ""} */ (value("grant"));
  if (!grant) return undefined;
  return {
    ...remote?.oauth,
    grant,
    client_id: value("client"),
    scopes: value("scopes").split(/\s+/).filter(Boolean),
    issuer: value("issuer"),
  };
}

/**
 * @param {Definition} definition
 * @param {Values} value
 * @returns {Definition}
 */
function withMore(definition, value) {
  const { remote, program } = definition;
  const plain = mapOf(value.rows("plain"));
  // The field trims its text, and a changed authority would drop the secrets.
  const ca_pem = value("ca") === remote?.ca_pem.trim() ? remote.ca_pem : value("ca");
  return {
    ...definition,
    remote: remote && { ...remote, headers: plain, ca_pem },
    program: program && { ...program, env: plain, folder: value("folder") },
    isolation: /** @type {Api.ServerIsolation} */ (value("isolation")),
    labels: mapOf(value.rows("labels")),
    include: items(value("include")),
    exclude: items(value("exclude")),
    timeout_ms: Math.round(Number(value("timeout")) * 1000),
  };
}

/**
 * Returns a sentence for each placeholder in a program's arguments that no secret fills. The Host accepts those: they may be for a shell.
 * @param {Server} server
 */
export function unfilled({ definition, secret_names }) {
  const filled = [...secret_names, ...Object.keys(definition?.secret_references ?? {})];
  const placeholders = new Set(definition?.program?.command.flatMap((word) => word.match(/\$\{[\w.-]+\}/g) ?? []));
  const left = [...placeholders].filter((one) => !filled.includes(one.slice(2, -1)));
  return left.map((one) => `No secret fills ${one}, so the program gets it as written.`);
}

/**
 * Returns the definition with what the fields say, and the secrets that they add. What has no field stays.
 * @param {Definition} given
 * @param {Values} value
 * @returns {Settings}
 */
export function settingsOf(given, value) {
  const definition = value.on("more") ? withMore(given, value) : given;
  const secrets = mapOf(value.rows("secrets"));
  if (value("clientSecret")) secrets["oauth:client_secret"] = value("clientSecret");
  const remote = definition.remote && { ...definition.remote, oauth: oauthOf(definition, value) };
  return { definition: { ...definition, remote }, secrets };
}
