// One tool: its documentation, versions, usage and callers, a draft's changes, and a form to try it.
import { api, host } from "../api.js";
import { DAY, number, time } from "../format.js";
import { html } from "../html.js";
import { Problem } from "../http.js";
import { pretty } from "../json.js";
import { isOwnTenant, may, me } from "../me.js";
import { param, to } from "../route.js";
import { diff } from "../ui/diff.js";
import { form } from "../ui/form.js";
import { titled } from "../ui/heading.js";
import { badge, block, card, code, columns, empty, facts, inline, link, note, table, text } from "../ui/layout.js";
import { load, paged } from "../ui/load.js";
import { who } from "../ui/names.js";
import { callout } from "../ui/panels.js";
import { callTable, searchCalls } from "./access/callable.js";
import { allPrincipals } from "./access/choices.js";
import { grant } from "./access/grant.js";
import { readLimits } from "./access/standing.js";
import { eventLink, eventsLink } from "./events.js";
import { ownTools } from "./mine/lists.js";
import { DENIED } from "./outcomes.js";
import { isBarred, obstacles, readRestrictions, restrictionNotice } from "./restrictions.js";
import { argumentsOf, fieldsOf, parameters, resultText } from "./schema.js";
import { activate, edit, makeDefault, reject, retire } from "./tools/review.js";
import { EFFECTS, isFingerprint, isInService, isUnserved, serverOf, state, unservedWarning } from "./tools/state.js";

/**
 * Returns all that an administrator answers for in a contract, as text to compare.
 * @param {Contract} contract
 */
function written({
  approval_status,
  approved_by,
  approved_at,
  digest,
  share_percent,
  retire_at_ms,
  successor,
  governance_metadata,
  origin,
  ...rest
}) {
  return pretty(rest);
}

/** @param {Contract} tool */
const callOf = (tool) => ({ tool: tool.name, version: tool.contract_version });

/** Returns the version that a call gets which names none, if there is one. @param {string} name */
const defaultOf = (name) =>
  api("GET /v1/contracts/{name}", { name }).catch((error) => {
    if (error instanceof Problem && error.body.status === 404) return undefined;
    throw error;
  });

/**
 * @param {Contract} draft
 * @param {Contract[]} [listed]
 */
const changes = (draft, listed) =>
  load(
    // Reading a new tool's default version would be audited as a failure.
    async () => (listed?.every((one) => one.name !== draft.name || !isInService(one)) ? undefined : defaultOf(draft.name)),
    (active) => {
      if (active) return card(`Changes from ${active.contract_version}`, diff(written(active), written(draft)));
      return card("A new tool", html`<details><summary>The whole definition</summary>${block(written(draft))}</details>`);
    },
  );

/**
 * @param {Contract} tool
 * @param {string} [defaultVersion]
 */
function actions(tool, defaultVersion) {
  if (tool.approval_status === "DRAFT") return [edit(tool), reject(tool), activate(tool)];
  return isInService(tool) && [tool.contract_version !== defaultVersion && makeDefault(tool), retire(tool, defaultVersion)];
}

/**
 * Says which calls get a version in service.
 * @param {Contract} tool
 * @param {string} [defaultVersion]
 */
function audience({ contract_version: version, share_percent }, defaultVersion) {
  if (version === defaultVersion) return "The default version";
  const named = share_percent ? `${share_percent} % of the sessions, and calls that name it` : "Only calls that name it";
  return defaultVersion ? `${named}; the default is ${defaultVersion}` : named;
}

/**
 * @param {string} name
 * @param {Api.ListContractsResponse} listed
 * @param {Restrictions} restrictions
 */
const versions = (name, { contracts, unserved }, restrictions) =>
  table(
    contracts.filter((one) => one.name === name),
    [
      ["Version", (one) => link(to(["tools", "tool", name], { version: one.contract_version }), one.contract_version)],
      ["State", (one) => state(one, restrictions, unserved)],
      ["Activated", (one) => time(one.approved_at, "")],
      ["By", (one) => who(one.approved_by)],
    ],
    "It has no versions.",
  );

/**
 * @param {string} tool
 * @param {Restrictions} restrictions
 */
const usage = (tool, restrictions) =>
  load(
    () => api("POST /v1/rpc/CatalogService/GetToolUsage", { tool, start_ms: Date.now() - 7 * DAY }),
    ({ tools: [used] }) => {
      const calls = (/** @type {string} */ outcome, count = 0) =>
        eventsLink({ action: "tool.invoke", tool, outcome, range: "7d" }, number(count));
      const health = used?.state ?? "unused";
      // Past calls say nothing of a tool that can't be called now.
      const isOut = health === "unavailable" || isBarred(obstacles(restrictions, { tool }));
      const isUnsure = health === "healthy" && !restrictions.responses;
      return html`
        ${facts([
          ["Health in this period", !isOut && badge(health, isUnsure ? "plain" : undefined)],
          ["Succeeded", calls("OUTCOME_SUCCESS", used?.succeeded)],
          ["Failed", calls("OUTCOME_FAILURE", used?.failed)],
          [DENIED, calls("OUTCOME_DENIED", used?.denied)],
        ])}
        ${table(
          used?.versions ?? [],
          [
            ["Version", (one) => one.version],
            ["Callers", (one) => one.callers, "number"],
            ["Median, ms", (one) => one.median_ms, "number"],
            ["p95, ms", (one) => one.p95_ms, "number"],
            ["Off schema", (one) => one.schema_violations, "number"],
            ["Answered, %", (one) => one.availability_percent, "number"],
            ["Score", (one) => one.score, "number"],
          ],
          "None of these calls ran.",
        )}
        ${note("The figures by version cover the period's last 1,000 calls.")}`;
    },
  );

/** @param {Awaited<ReturnType<typeof read>>} found */
function callers({ tool, listed, restrictions }) {
  const get = async (/** @type {Paging} */ page) => {
    const [answer, principals] = await Promise.all([searchCalls(page, { tool: `${tool.name}@${tool.contract_version}` }), allPrincipals()]);
    const limits = await readLimits(principals[0]);
    return { ...answer, limits, accounts: new Map(principals.map((one) => [one.principal_id, one])) };
  };
  return paged(get, ({ accounts, limits, ...answer }) => {
    const isWhole = !answer.next_cursor && !param("cursor");
    const advice = isBarred(obstacles(restrictions, callOf(tool))) ? "" : " Give an agent a role that grants it.";
    return callTable(answer, limits, {
      column: ["Principal", (one) => who(one.id)],
      advice: isWhole ? `No role or policy grants this tool to anybody.${advice}` : "Nobody on this page.",
      callOf: (principal) => ({
        ...callOf(tool),
        principal,
        account: accounts.get(principal),
        isUnserved: isUnserved(tool, listed?.unserved),
      }),
    });
  });
}

/** @param {Contract} tool */
function tryIt({ name, contract_version: version, parameters: schema }) {
  const all = parameters(schema);
  const run = async (/** @type {Values} */ value) => {
    const args = argumentsOf(all, value);
    // In one session and without a name, a call that had to be approved finds its approval when it is repeated.
    const { session_id } = await host("POST /v1/sessions", { standing: true });
    const { result, event_id } = await host("POST /v1/sessions/{session_id}/tools/{name}:call", {
      session_id,
      name,
      version,
      args,
      unnamed: true,
    });
    return html`<p>${badge(result?.status ?? "")} ${may("audit.query") && eventLink(event_id, "Audit event")}</p>${block(resultText(result?.content ?? result?.error))}`;
  };
  return html`<p>This is a real call in your name, with all its effects.</p>${form(fieldsOf(all), { label: "Call", tone: "primary", shows: true, run })}`;
}

/** The Host lists no prompts and resources for a caller, so those count as callable. @param {Contract} tool */
async function mayCall({ name, traits }) {
  if (!may("self.read") || /PROMPT|RESOURCE/.test(traits?.kind ?? "")) return true;
  const { tools } = await ownTools();
  return tools.some((one) => one.name === name);
}

/** @param {Contract} tool */
function trial(tool) {
  const refused = {
    action: "tool.invoke",
    resource: `tool:${tool.name}@${tool.contract_version}`,
    principal_id: me.id,
    on_behalf_of: "",
    reason: "",
  };
  const advice = "You may not call this tool from here and now. That takes a role that grants it, and no policy or quarantine against it.";
  return load(
    () => mayCall(tool),
    (isAllowed) => (isAllowed ? tryIt(tool) : empty(advice, grant(refused), "key")),
  );
}

/** @param {Awaited<ReturnType<typeof read>>} found */
function show(found) {
  const { tool, listed, status, restrictions, defaultVersion } = found;
  const inService = isInService(tool);
  const isTriable = inService && isOwnTenant() && may("session.create") && !isBarred(obstacles(restrictions, callOf(tool)));
  const server = serverOf(tool);
  const about = html`
    <p class="prose">${text(tool.description)}</p>
    ${facts([
      ["State", state(tool, restrictions, listed?.unserved, !defaultVersion)],
      ["Use", inService && audience(tool, defaultVersion)],
      ["Server", server],
      ["Effects", EFFECTS[tool.effects]],
      ["Risk", badge(tool.risk_assessment)],
      ["Classification", tool.security_classification.toLowerCase()],
      ["Tags", inline(tool.compliance_tags.filter((tag) => !isFingerprint(tag)))],
      ["Timeout", `${number(tool.timeout_ms / 1000)} s`],
      ["Successor", tool.successor],
      ["Retires", inService && time(tool.retire_at_ms, "")],
    ])}`;
  const takes = table(
    parameters(tool.parameters),
    [
      ["Name", (one) => code(one.name)],
      ["Type", (one) => `${one.type}${one.required ? "" : ", optional"}`],
      ["Description", (one) => one.description, "wide"],
    ],
    "It declares no parameters.",
  );
  return html`
    ${titled(tool.name)}
    ${isUnserved(tool, listed?.unserved) && unservedWarning(tool, listed?.contracts ?? [], status)}
    ${inService && !defaultVersion && callout("danger", "This tool has no default version", "Agents don't get it until a version is made the default.")}
    ${inService && restrictionNotice(restrictions, callOf(tool))}
    ${card(text(`Version ${tool.contract_version}`), about, actions(tool, defaultVersion))}
    ${tool.approval_status === "DRAFT" && changes(tool, listed?.contracts)}
    ${columns(card("Parameters", takes), isTriable && card("Try it", trial(tool)))}
    ${inService && may("contract.usage") && card("Usage and quality, last 7 days", usage(tool.name, restrictions))}
    ${columns(listed && card("Versions", versions(tool.name, listed, restrictions)), inService && may("authorization.search") && card("Who can call this", callers(found)))}`;
}

/** @param {string} name */
async function read(name) {
  const [tool, listed, restrictions] = await Promise.all([
    api("GET /v1/contracts/{name}", { name, version: param("version"), allow_draft: !param("version") }),
    // By name, so that this name's versions come before those of longer names.
    may("contract.list") ? api("GET /v1/contracts", { name_prefix: name, limit: 200 }) : undefined,
    readRestrictions(),
  ]);
  const server = isUnserved(tool, listed?.unserved) && may("server.read") && serverOf(tool);
  const status = server ? await api("GET /v1/servers/{name}", { name: server }).catch(() => undefined) : undefined;
  const found = param("version") && isInService(tool) ? await defaultOf(name) : tool;
  const defaultVersion = found && isInService(found) ? found.contract_version : undefined;
  return { tool, listed, status, restrictions, defaultVersion };
}

/** @param {string} name */
export const showTool = (name) => load(() => read(name), show);
