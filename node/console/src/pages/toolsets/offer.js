// What a toolset offers, or would offer once it is saved.
import { api } from "../../api.js";
import { counted, sentence } from "../../format.js";
import { html } from "../../html.js";
import { empty, list, note, table } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { plainly } from "../../ui/remedies.js";
import { matchesTool } from "../../ui/tool-search.js";
import { useEffect, useState } from "../../vendor/hooks.js";
import { obstacleBadges } from "../restrictions.js";
import { callObstacles, toolLink } from "../tools/state.js";

/** Each preview is an audit event, so it waits for a pause in the typing. */
const TYPING_MS = 400;
const PREVIEW_ROWS = 200;

/** What clients list: default versions, without a server's instructions and completions. */
const listed = (/** @type {Api.OfferedContract[]} */ all) => all.filter((one) => one.is_default && one.kind !== "auxiliary");

/** @param {{ tools: number, prompts: number, resources: number }} counts */
export function summary({ tools, prompts, resources }) {
  return [counted(tools, "tool"), prompts && counted(prompts, "prompt"), resources && counted(resources, "resource")]
    .filter(Boolean)
    .join(", ");
}

/** @param {string[]} all The Host's. */
export const warnings = (all) => all.length > 0 && callout("warning", "Check this toolset", list(all.map((one) => sentence(plainly(one)))));

/**
 * @param {Api.ToolsetOffer} offer
 * @param {Restrictions} restrictions
 * @param {Set<string>} unserved The names of the tools that nothing runs.
 */
export const offered = ({ contracts, next_cursor }, restrictions, unserved) =>
  table(
    listed(contracts),
    [
      ["Clients see", (one) => one.name, "wide"],
      ["In the catalogue", (one) => toolLink(one.contract), "wide"],
      ["Version", (one) => one.version],
      ["Kind", (one) => one.kind],
      ["Problems", ({ contract: tool }) => obstacleBadges(callObstacles(restrictions, { tool }, unserved.has(tool)))],
    ],
    "It offers nothing now.",
    { partial: Boolean(next_cursor) },
  );

/** @param {Api.ToolsetPreview} found */
function previewed(found) {
  const all = listed(found.contracts);
  const count = (/** @type {string} */ kind) => all.filter((one) => one.kind === kind).length;
  const counts = summary({ tools: count("tool"), prompts: count("prompt"), resources: count("resource") });
  const partial = all.length > PREVIEW_ROWS;
  const rows = table(
    all.slice(0, PREVIEW_ROWS),
    [
      ["Clients see", (one) => one.name, "wide"],
      ["In the catalogue", (one) => one.contract, "wide"],
    ],
    "No active tool matches.",
    { partial },
  );
  return html`
    ${warnings(found.warnings)}
    <p role="status">It offers ${found.abridged && "at least "}${counts}.</p>
    ${rows}${partial && note(`The first ${PREVIEW_ROWS} are shown.`)}`;
}

/** @param {{ definition: Partial<Api.ToolsetDefinition> }} props */
export function Preview({ definition }) {
  const [settled, setSettled] = useState(definition);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(definition), TYPING_MS);
    return () => clearTimeout(timer);
  }, [JSON.stringify(definition)]);
  const choosesSome = [settled.servers, settled.tools, settled.tags].some((entries) => entries?.length);
  if (!choosesSome) return empty("Choose servers, tools or tags to see what the toolset offers.");
  const overruled = (settled.tools ?? []).filter((tool) => matchesTool(settled.exclude ?? [], tool));
  const own = overruled.map((tool) => `${tool} is chosen and also left out, so it is not offered.`);
  const show = (/** @type {Api.ToolsetPreview} */ found) => previewed({ ...found, warnings: [...own, ...found.warnings] });
  return load(() => api("POST /v1/toolsets:preview", { definition: settled }), show, { address: JSON.stringify(settled) });
}
