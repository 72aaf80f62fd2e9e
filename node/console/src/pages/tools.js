import { api } from "../api.js";
import { html } from "../html.js";
import { Problem } from "../http.js";
import { members, typed } from "../json.js";
import { may } from "../me.js";
import { param, to } from "../route.js";
import { action, filters } from "../ui/form.js";
import { badge, block, card, link, list, note, problem, table, text } from "../ui/layout.js";
import { paged } from "../ui/load.js";
import { useState } from "../vendor/hooks.js";
import { showTool } from "./tool.js";

/** @typedef {Api.EnterpriseToolContract} Contract */

const addServer = () =>
  action({
    label: "Add a server",
    needs: "contract.create",
    tone: "primary",
    about: html`
      <p>The Host starts no programs and calls no servers, so it takes the list of an MCP server's tools. They become drafts to review.</p>
      <p>With the command line, <code>aesp server add URL</code> asks the server itself.</p>`,
    fields: [
      { name: "server", label: "Server's name", required: true, hint: "Its tools get the prefix NAME_ and the tag server:NAME." },
      { name: "version", label: "Version", value: "1.0.0", required: true },
      {
        name: "list",
        label: "Result of tools/list",
        type: "file",
        required: true,
        hint: "JSON, as printed by: npx @modelcontextprotocol/inspector --cli SERVER --method tools/list",
      },
    ],
    shows: true,
    run: async (value) => {
      const [server, given] = [value("server"), typed(value("list"), "the file")];
      const request = {
        tools: members(given).result ?? given,
        version: value("version"),
        name_prefix: `${server}_`,
        tags: [`server:${server}`],
      };
      const { drafts, refused } = await api("POST /v1/contracts:import-mcp", request);
      return html`
        <p>${drafts.length} stored, ${refused.length} refused. ${link(to(["tools", "drafts"], { tag: `server:${server}` }), "Review the drafts")}</p>
        ${list(refused.map(({ name, reason }) => `${name}: ${reason}`))}
        <p>Then run the bridge beside the server, with a Runtime's certificate:</p>
        ${block(`aesp runtime mcp --enrolled FOLDER --prefix ${server.replace(/[^\w.-]/g, "")}_ -- COMMAND`)}`;
    },
  });

/** @param {Contract} tool */
function title(tool) {
  const page = to(["tools", "tool", tool.name], { version: tool.contract_version });
  const about = tool.description.length > 160 ? `${tool.description.slice(0, 160)}…` : tool.description;
  return html`${may("contract.read") ? link(page, tool.name) : text(tool.name)}${note(about)}`;
}

/** @type {Array<[string, (tool: Contract) => import("../html.js").View, "wide"?]>} */
const COLUMNS = [
  ["Tool", title, "wide"],
  ["Version", (tool) => tool.contract_version],
  ["Effects", (tool) => badge(tool.effects)],
  ["Risk", (tool) => badge(tool.risk_assessment)],
];

/** @type {import("../ui/form.js").Field[]} */
const SEARCH = [
  { name: "text", label: "Name or description", type: "search" },
  { name: "tag", label: "Tag" },
];

/**
 * @param {Api.ContractStatus} status
 * @param {(contracts: Contract[]) => import("../html.js").View} show
 * @param {number} limit
 */
const contracts = (status, show, limit = 50) =>
  paged(
    (page) => api("GET /v1/contracts", { ...page, status, text: param("text"), tag: param("tag") }),
    (found) => show(found.contracts),
    { limit },
  );

function catalogue() {
  const status = /** @type {Api.ContractStatus} */ (param("status") || "ACTIVE");
  const options = { ACTIVE: "active", DEPRECATED: "deprecated", RETIRED: "retired" };
  const advice =
    param("text") || param("tag") ? "No tool matches. Remove a filter." : "No tools here. Add a server, then activate its drafts.";
  const tools = contracts(status, (found) =>
    table(found, [...COLUMNS, ["Classification", (tool) => tool.security_classification.toLowerCase()]], advice),
  );
  return html`${filters([...SEARCH, { name: "status", label: "Status", options }])}${card("Catalogue", tools, addServer())}`;
}

/** @param {Contract[]} chosen */
const activate = (chosen) =>
  action({
    label: "Activate selected",
    title: `Activate ${chosen.length} selected`,
    needs: "contract.activate",
    tone: "primary",
    about: "Each is activated exactly as it was listed. One that needs an approval gets a request; activate it again after that.",
    shows: true,
    run: async () => {
      const wanted = chosen.map((one) => ({ name: one.name, version: one.contract_version, expected_digest: one.digest }));
      const { results } = await api("POST /v1/contracts:activate", { contracts: wanted });
      const refusals = results.flatMap(({ name, error }) =>
        error
          ? [problem(new Problem({ detail: `${name}: ${error.message}`, details: error.details, next: error.remediation_steps[0] }))]
          : [],
      );
      return html`<p>${results.length - refusals.length} of ${results.length} activated.</p>${refusals}`;
    },
  });

/** @param {{ found: Contract[] }} props */
function Drafts({ found }) {
  // By digest, so that a draft that was replaced since is no longer selected.
  const [digests, setDigests] = useState(/** @type {string[]} */ ([]));
  const chosen = found.filter((one) => digests.includes(one.digest));
  const toggle = (/** @type {Contract} */ { digest }) =>
    setDigests(digests.includes(digest) ? digests.filter((one) => one !== digest) : [...digests, digest]);
  const box = (/** @type {Contract} */ one) =>
    html`<input type="checkbox" aria-label="Select ${one.name}" checked=${chosen.includes(one)} onChange=${() => toggle(one)} />`;
  const isAll = chosen.length === found.length;
  const all = html`<button type="button" onClick=${() => setDigests(isAll ? [] : found.map((one) => one.digest))}>${isAll ? "Select none" : "Select all"}</button>`;
  const selects = may("contract.activate") && found.length > 0;
  const rows = table(
    found,
    selects ? [["Select", box], ...COLUMNS] : COLUMNS,
    "No drafts. Add a server, and its tools wait here for your review.",
  );
  return card("Drafts", rows, selects ? [all, chosen.length > 0 && activate(chosen)] : addServer());
}

/** @type {import("../main.js").Page} */
export const tools = {
  title: "Tools",
  about: "What agents can call, as the Host's contracts define it.",
  views: {
    catalogue: { label: "Catalogue", needs: "contract.list", show: catalogue },
    drafts: {
      label: "Drafts",
      needs: "contract.list",
      show: () => html`${filters(SEARCH)}${contracts("DRAFT", (found) => html`<${Drafts} found=${found} />`, 200)}`,
    },
    tool: { needs: "contract.read", show: showTool },
  },
};
