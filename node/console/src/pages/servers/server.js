// One server: its state and cause, definition, secrets, tools, users and log.
import { api } from "../../api.js";
import { MINUTE, number, time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { titled } from "../../ui/heading.js";
import { badge, card, code, facts, inline, linkButton, note, table, text } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { callout, log } from "../../ui/panels.js";
import { readRestrictions, restrictionNotice, targetsOf } from "../restrictions.js";
import { isInService } from "../tools/state.js";
import { deleteSecret, editSettings, remove, restart, rotateSecret } from "./change.js";
import { needOf } from "./next.js";
import { cutOff, unservedTools } from "./outage.js";
import { replaceDocument, review } from "./review.js";
import { GRANTS, grantOf, ISOLATIONS } from "./settings.js";
import { bridgeName, isManaged, kindOf, pace, plainCause, stateBadge, targetOf, toolsOf } from "./state.js";
import { callsByUser, toolsTable, toolUsage, usersTable } from "./usage.js";

/** @param {Record<string, string>} [map] */
const pairs = (map = {}) => inline(Object.entries(map).map(([name, value]) => code(`${name}=${value}`)));

/**
 * @param {Server} server
 * @param {Restrictions} restrictions
 */
function summary(server, restrictions) {
  const { definition } = server;
  const grant = grantOf(definition ?? {});
  const about = facts([
    ["State", cutOff(server, restrictions) ? badge("gets no calls", "bad") : stateBadge(server)],
    [definition?.remote ? "URL" : "Command", code(targetOf(definition))],
    ["Login", grant && GRANTS[grant]],
    ["Each caller's token in", code(definition?.credential_in ?? "")],
    ["Secrets from the bridge", pairs(definition?.secret_references)],
    ["Isolation", new Map(Object.entries(ISOLATIONS)).get(definition?.isolation ?? "SERVER_ISOLATION_SHARED")],
    ["Headers", pairs(definition?.remote?.headers)],
    ["Variables", pairs(definition?.program?.env)],
    ["Labels", pairs(definition?.labels)],
    ["Only these tools", inline(definition?.include ?? [])],
    ["Never these tools", inline(definition?.exclude ?? [])],
    ["Changed", server.updated_at_ms > 0 && time(server.updated_at_ms)],
  ]);
  return card(kindOf(definition).label, about, [isManaged(server) && editSettings(server), definition && restart(server), remove(server)]);
}

/** @param {Server} server */
const secrets = (server) =>
  table(
    server.secret_names,
    [
      ["Secret", code, "wide"],
      ["Actions", (name) => html`<div class="actions">${rotateSecret(server, name)}${deleteSecret(server, name)}</div>`, "buttons"],
    ],
    may("server.update") ? "It has none. Add one under Settings." : "It has none.",
  );

/**
 * @param {Server} server
 * @param {string[]} quarantined Runtimes.
 */
const bridges = ({ statuses }, quarantined) =>
  table(
    statuses,
    [
      ["Bridge", (status) => html`${text(bridgeName(status.runtime_id))}${note(plainCause(status.cause))}`, "wide"],
      ["State", (status) => (quarantined.includes(status.runtime_id) ? badge("in quarantine", "bad") : stateBadge(status))],
      ["Since", (status) => time(status.since_ms, "")],
      ["Instances", (status) => number(status.instances), "number"],
    ],
    "No bridge reports it.",
  );

/** @param {Api.GetServerLogsResponse} logs */
function logLines({ statuses }) {
  const linesOf = (/** @type {Api.ServerStatus} */ status) =>
    status.log_lines.map((line) => (statuses.length > 1 ? `${bridgeName(status.runtime_id)}: ${line}` : line));
  const none = statuses.length ? "It has written nothing to its standard error." : "No bridge reports it, so its log can't be read.";
  return log(statuses.flatMap(linesOf), none);
}

/**
 * @param {Server} server
 * @param {string} address Changes when the server's tools may have.
 * @param {Restrictions} restrictions
 */
function use(server, address, restrictions) {
  const isDown = ["SERVER_STATE_FAILING", "SERVER_STATE_NO_BRIDGE"].includes(server.state);
  const show = (/** @type {Contract[]} */ tools) => {
    const listed = load(toolUsage, (usage) => toolsTable(tools.filter(isInService), usage, isDown, restrictions), { address });
    const users = load(() => callsByUser(tools), usersTable, { address: tools });
    const grant = may("role.assign") && linkButton(to(["access"]), "Give access");
    return html`
      ${card(may("contract.usage") ? "Tools, last 7 days" : "Tools", listed, [replaceDocument(server), review(server, "Check for changes")])}
      ${may("audit.query") && card("Users, last 7 days", users, grant)}`;
  };
  return load(() => toolsOf(server.name), show, { address });
}

/**
 * @param {Awaited<ReturnType<typeof read>>} found
 * @param {Restrictions} restrictions
 */
function show({ server, unserved }, restrictions) {
  const { name } = server;
  const need = cutOff(server, restrictions) ?? needOf(server, "primary", unserved);
  const address = [server.tenant_id, name, server.state, server.cause, server.active_tools, server.changed_tools].join();
  const logs = load(() => api("GET /v1/servers/{name}/logs", { name }), logLines, { address, every: 30_000 });
  return html`
    ${titled(name)}
    ${need && callout(need.tone, need.title, need.about, need.button)}
    ${restrictionNotice(restrictions)}
    ${summary(server, restrictions)}
    ${card("Where it runs", bridges(server, targetsOf(restrictions, "quarantine_runtime")))}
    ${isManaged(server) && card("Secrets", secrets(server))}
    ${!server.definition?.remote && may("server.logs") && card("Log", logs)}
    ${may("contract.list") && use(server, address, restrictions)}`;
}

/** @param {string} name */
async function read(name) {
  const server = await api("GET /v1/servers/{name}", { name });
  const { unserved } = await unservedTools([server]);
  return { server, unserved };
}

/** @param {string} name */
export const showServer = (name) =>
  load(
    readRestrictions,
    (restrictions) =>
      load(
        () => read(name),
        (found) => show(found, restrictions),
        { every: ({ server }) => pace([server]) },
      ),
    { every: 5 * MINUTE },
  );
