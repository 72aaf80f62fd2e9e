// Makes an agent's account, and calls a tool with its key. An administrator's own role calls no tool.

import { api } from "../../api.js";
import { html } from "../../html.js";
import { json, send } from "../../http.js";
import { pretty } from "../../json.js";
import { may } from "../../me.js";
import { action, form, opened } from "../../ui/form.js";
import { block, note, problem, text } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { newKey } from "../access/keys.js";
import { isBarred, obstacles, readRestrictions } from "../restrictions.js";
import { argumentsOf, fieldsOf, parameters, resultText } from "../schema.js";
import { unservedNames } from "./outage.js";
import { loginLink } from "./review.js";
import { ensureRole } from "./role.js";
import { toolsOf } from "./state.js";

/** The tenants in which a call was made here. The audit log's index has it a moment later. */
export const called = new Set();

const mayMakeCall = () => may("principal.create") && may("role.list") && may("contract.list");

/**
 * @param {string} key
 * @param {Contract} tool
 * @param {unknown} args
 */
async function call(key, tool, args) {
  const post = async (/** @type {string} */ path, /** @type {object} */ body) => json(await send("POST", path, body, undefined, key));
  const { session_id, tenant_id } = await post("/v1/sessions", { standing: true });
  const path = `/v1/sessions/${encodeURIComponent(session_id)}/tools/${encodeURIComponent(tool.name)}:call`;
  /** @type {Api.InvokeResponse} */
  const { result } = await post(path, { args, unnamed: true });
  if (result?.status !== "SUCCESS")
    throw new Error(`the tool answered with an error: ${result?.error?.message ?? pretty(result?.content)}`);
  called.add(tenant_id);
  return html`${callout("good", "The call succeeded", "The Host checked it, and it is in the audit log.")}${block(resultText(result.content))}`;
}

/**
 * Shows why the call failed, with a form to repeat it as the same agent.
 * @param {string} key
 * @param {Contract} tool
 * @param {unknown} error
 */
function retry(key, tool, error) {
  const all = parameters(tool.parameters);
  const connect = loginLink(error);
  const why = connect
    ? callout(
        "info",
        "The agent needs an account at the server",
        "Open the link in a private window, and log in with the key below.",
        connect,
      )
    : problem(error);
  const run = (/** @type {Values} */ value) => call(key, tool, argumentsOf(all, value));
  return html`${why}${form(fieldsOf(all), { label: "Call again", tone: "primary", shows: true, run })}`;
}

/**
 * @param {string} server
 * @param {Contract[]} tools
 */
function chooseAnother(server, tools) {
  const options = tools.map((tool) => ({ value: tool.name, about: tool.description.slice(0, 120) }));
  const run = async (/** @type {Values} */ value) => {
    const tool = tools.find(({ name }) => name === value("tool"));
    if (tool) opened.set(calling(server, tools, tool));
    return true;
  };
  /** @type {Field} */
  const field = { name: "tool", label: "Tool", type: "picker", single: true, open: true, required: true, options };
  return tools.length > 1 && action({ label: "Choose another tool", fields: [field], confirm: "Continue", shows: true, run });
}

/**
 * @param {string} server
 * @param {Contract[]} tools
 * @param {Contract} tool
 * @returns {Action}
 */
function calling(server, tools, tool) {
  const all = parameters(tool.parameters);
  const run = async (/** @type {Values} */ value) => {
    const args = argumentsOf(all, value);
    const role = await ensureRole(server);
    const roles = ["agent", role.name];
    const { api_key: key } = await api("POST /v1/service-accounts", { name: value("agent"), roles });
    const outcome = await call(key, tool, args).catch((error) => retry(key, tool, error));
    return html`${outcome}${newKey({ api_key: key })}`;
  };
  const about = html`
    <p><strong>${text(tool.name)}</strong></p>
    ${note(tool.description)}
    ${tool.effects !== "READ_ONLY" && callout("warning", "This tool may change things", "It is a real call, with all its effects.")}
    <p>${chooseAnother(server, tools)}</p>`;
  const hint = `A new account makes the call. It may call all tools of ${server}.`;
  const agent = { name: "agent", label: "Agent's name", value: `${server.toLowerCase()}-agent`, required: true, hint };
  return { label: "Call", title: "Make a first call", wide: true, about, fields: [...fieldsOf(all), agent], shows: true, run };
}

/** Harmless tools with few required arguments come first. @param {Contract} tool */
const effort = (tool) => (tool.effects === "READ_ONLY" ? 0 : 100) + parameters(tool.parameters).filter((one) => one.required).length;

/**
 * @param {Server} server
 * @param {"primary"} [tone]
 */
export function firstCall({ name }, tone) {
  const prepare = async () => {
    const [contracts, restrictions, unserved] = await Promise.all([toolsOf(name, "ACTIVE"), readRestrictions(), unservedNames()]);
    const active = contracts.filter((one) => !/PROMPT|RESOURCE/.test(one.traits?.kind ?? ""));
    if (!active[0]) throw new Error(`${name} has no active tool`);
    const inTheWay = (/** @type {Contract} */ tool) => obstacles(restrictions, { tool: tool.name });
    // A tool that was activated a moment ago may not run yet, so those that don't run only come last.
    const rank = (/** @type {Contract} */ tool) => effort(tool) + (unserved.has(tool.name) ? 1000 : 0);
    const tools = active.filter((one) => !isBarred(inTheWay(one))).sort((left, right) => rank(left) - rank(right));
    if (!tools[0]) throw new Error(`no tool of ${name} can be called now. ${inTheWay(active[0])[0]?.about}`);
    return calling(name, tools, tools[0]);
  };
  return action({ label: "Make a first call", icon: "play", needs: mayMakeCall, tone, prepare });
}
