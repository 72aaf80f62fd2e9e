// Contains a threat, and lists what is contained.

import { api } from "../../api.js";
import { time, words } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { action } from "../../ui/form.js";
import { table } from "../../ui/layout.js";
import { who } from "../../ui/names.js";
import { searchTools } from "../../ui/tool-search.js";
import { allPrincipals } from "../access/choices.js";

/**
 * The responses by the kind of their target.
 * @type {Record<string, Record<string, string>>}
 */
const RESPONSES = {
  principal: {
    suspend: "Suspend a principal",
    require_approval: "Hold each call of a principal for approval",
    throttle: "Throttle a principal to 10 calls a minute",
    revoke_tokens: "Revoke a principal's tokens",
    capture: "Record the content of a principal's calls",
    legal_hold: "Put a legal hold on a principal's events",
  },
  session: { end_session: "End a session" },
  tool: { quarantine_tool: "Quarantine a tool" },
  runtime: { quarantine_runtime: "Quarantine a Runtime" },
  address: { block_address: "Block an address or network" },
};
const WITHOUT_DURATION = ["revoke_tokens", "legal_hold"];

/** @param {string} response */
const kindOf = (response) => Object.keys(RESPONSES).find((kind) => RESPONSES[kind]?.[response]) ?? "";

export async function principalOptions() {
  const principals = await allPrincipals();
  return principals.map(({ name }) => ({ value: name }));
}

async function runtimeOptions() {
  if (!may("runtime.list")) return [];
  const { runtimes } = await api("GET /v1/runtimes");
  return [...new Set(runtimes.map((one) => one.runtime_id))].map((value) => ({ value }));
}

const PICKER = /** @type {const} */ ({ type: "picker", single: true, free: true });

/** @type {Field[]} */
const TARGETS = [
  { ...PICKER, name: "principal", label: "Principal", options: principalOptions, listedWith: "principal.list" },
  { name: "session", label: "Session", hint: "Its id. A session's own page has this button too." },
  { ...PICKER, name: "tool", label: "Tool", search: searchTools, listedWith: "contract.list" },
  { ...PICKER, name: "runtime", label: "Runtime", options: runtimeOptions, listedWith: "runtime.list" },
  { name: "address", label: "Address or network", placeholder: "192.0.2.0/24" },
];

/**
 * The button asks for a target only if the response is not one against the subject.
 * @param {string} subject Such as principal:ID.
 * @param {string} [incident_id]
 */
export function contain(subject, incident_id) {
  const [, kind = "", given = ""] = /^(principal|session|runtime|address):(.*)$/.exec(subject) ?? [];
  const options = Object.assign({}, RESPONSES[kind], ...Object.values(RESPONSES));
  /** @type {Field[]} */
  const targets = TARGETS.map((field) => ({ ...field, required: true, when: (value) => kindOf(value("action")) === field.name }));
  /** @type {Field} */
  const duration = {
    name: "for",
    label: "For",
    options: { 3600: "an hour", 86400: "a day", 604800: "a week", 2592000: "30 days" },
    when: (value) => !WITHOUT_DURATION.includes(value("action")),
  };
  const named = kind && kind !== "session" && html`The ${kind} is ${who(given, true)}. `;
  return action({
    label: "Contain",
    needs: "incident.contain",
    tone: "danger",
    icon: "shield",
    about: html`${named}A response holds on every node at once, and cancels the calls that it forbids.`,
    fields: [{ name: "action", label: "Response", options }, ...targets.filter((field) => field.name !== kind), duration],
    run: (value) => {
      const wanted = kindOf(value("action"));
      return api("POST /v1/threats/actions", {
        action: value("action"),
        target: wanted === kind ? given : value(wanted),
        duration_seconds: Number(value("for")),
        calls_per_minute: value("action") === "throttle" ? 10 : 0,
        incident_id,
      });
    },
  });
}

/** @param {string} by A principal's id, or playbook:NAME. */
export const actor = (by) => who(by.replace(/^playbook:/, "the playbook "));

/** @param {Api.ResponseAction[]} actions */
export const inForce = (actions, advice = "Nothing is contained.") =>
  table(
    actions,
    [
      ["Response", (one) => words(one.action) + (one.calls_per_minute ? ` to ${one.calls_per_minute} calls a minute` : "")],
      ["Target", (one) => who(one.target)],
      ["By", (one) => actor(one.by)],
      ["Until", (one) => time(one.until_ms, "it is undone")],
      [
        "Actions",
        ({ action_id, action: kind }) =>
          action({
            label: "Undo",
            title: `Undo: ${words(kind)}`,
            needs: "incident.undo",
            run: () => api("POST /v1/threats/actions/{action_id}:undo", { action_id }),
          }),
        "buttons",
      ],
    ],
    advice,
  );
