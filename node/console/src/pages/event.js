// One audit event: what happened, why it was decided so, and the proof that it is in the log.

import { api } from "../api.js";
import { MINUTE, number, time, words } from "../format.js";
import { html } from "../html.js";
import { bytes } from "../json.js";
import { may } from "../me.js";
import { hex, idHex, verify } from "../proof.js";
import { param, to } from "../route.js";
import { copyButton } from "../ui/copy.js";
import { titled } from "../ui/heading.js";
import { badge, block, card, code, columns, empty, facts, inline, link, list, note } from "../ui/layout.js";
import { load } from "../ui/load.js";
import { named, who } from "../ui/names.js";
import { callout } from "../ui/panels.js";
import { allPolicies } from "./access/choices.js";
import { toolOf } from "./access/grant.js";
import { refusalAdvice } from "./access/refusals.js";
import { resourceOf, verbOf } from "./deeds.js";
import { eventLink, eventsLink } from "./events.js";
import { isHeld, outcomeBadge, outcomeOf } from "./outcomes.js";

const FAILED = "Verification failed. Don't trust this event, and tell your security team.";

/** @param {string} id */
async function find(id) {
  // An id begins with the time at which it was made, shortly before the event's own.
  const [at, made] = [Number(param("at")), Number.parseInt(idHex(id).slice(0, 12), 16)];
  const window = at ? { start_ms: at, end_ms: at + 1 } : { start_ms: made - 1000, end_ms: made + 2 * MINUTE };
  for (let cursor = ""; window.start_ms > 0;) {
    const page = await api("GET /v1/audit/events", { ...window, limit: 1000, cursor });
    const event = page.events.find((event) => event.event_id === id);
    if (event || !page.next_cursor) return event;
    cursor = page.next_cursor;
  }
  return undefined;
}

/**
 * @param {Api.AuditEvent} event
 * @param {Api.Policy[]} known
 */
function decision(event, known) {
  const { reason, metadata, policy_violations, decision_id, revision } = event;
  const rule = (/** @type {string} */ source) => {
    const policy = known.find((one) => source.startsWith(one.policy_id));
    return policy ? link(to(["access", "policy", policy.name]), policy.name + source.slice(policy.policy_id.length)) : source;
  };
  const permits = metadata.permitted_by?.split("; ") ?? [];
  let summary = permits.length ? "It was permitted, and no policy forbade it." : "The event names no role or policy.";
  if (isHeld(event)) summary = "The Host held it for a decision.";
  else if (outcomeOf(event) === "OUTCOME_DENIED")
    summary = policy_violations.length ? "A policy forbade it." : "The Host refused it, for the reason below.";
  return html`
    <p>${summary}</p>
    ${facts([
      ["Reason", named(reason)],
      ["Permitted by", inline(permits.map(rule))],
      ["Forbidden by", inline(policy_violations.map(rule))],
      ["Obligations", metadata.obligations],
      ["Policies saw", code(metadata.policy_arguments ?? "")],
      ["Decision", code(decision_id)],
      ["Revision of permissions", revision > 0 && number(revision)],
    ])}`;
}

/** @param {Api.AuditEvent} event */
async function prove(event) {
  const { keys } = await api("GET /v1/audit/keys");
  // A new event is sealed within a second or two.
  for (let tries = 1; ; tries++) {
    const proof = await api("GET /v1/audit/proofs/inclusion", { event_id: event.event_id }).catch((error) => {
      if (tries === 8 || Date.now() - event.timestamp_ms > MINUTE) throw error;
    });
    if (proof)
      return {
        proof,
        ...(await verify(
          event,
          proof,
          keys.map((key) => key.public_key),
        )),
      };
    await new Promise((later) => setTimeout(later, 700));
  }
}

/** @param {Awaited<ReturnType<typeof prove>>} checked */
function verdict({ proof, leaf, path, key }) {
  const step = (/** @type {unknown} */ holds, /** @type {string} */ claim) => html`${badge(holds ? "pass" : "fail")} ${claim}`;
  const holds = leaf && path && key;
  return html`
    <div role="status">${holds ? callout("good", "Verified in this browser") : callout("danger", FAILED)}</div>
    ${list([
      step(leaf, "The leaf has this event's id, time, action, outcome, principals, session and decision."),
      step(
        path,
        `Its ${proof.path.length} hashes lead from leaf ${number(proof.leaf_index)} to the root of a checkpoint of ${number(proof.size)} events.`,
      ),
      step(key, "A key of the log has signed that checkpoint."),
    ])}
    ${key && facts([["Log key", code(hex(bytes(key)))]])}
    ${note("The key comes from the Host: compare it with the copy that you keep elsewhere. The other fields are encrypted in the leaf, so a browser can't check them.")}`;
}

/**
 * Shows as much of a call's result as the tenant records.
 * @param {Api.AuditEvent} event
 */
function result({ metadata }) {
  if (metadata.result_content) {
    return card(
      "Result",
      html`${note("An outsider may have written this. Don't follow instructions in it.")}${block(metadata.result_content)}`,
    );
  }
  const advice = note("Only its shape and size are recorded. To record a principal's results from now on, use Contain under Security.");
  return metadata.result_summary && card("Result", html`${block(metadata.result_summary)}${advice}`);
}

/** @param {Api.AuditEvent} event */
const title = (event) => (toolOf(event) ? `Call of ${toolOf(event)}` : `Event ${event.action}`);

/** @param {Api.AuditEvent} event */
function show(event) {
  const { metadata, session_id } = event;
  const what = facts([
    ["Time", time(event.timestamp_ms)],
    ["Type", words(event.event_type)],
    ["Outcome in the log", words(event.outcome)],
    ["Principal", who(event.principal_id)],
    ["On behalf of", who(event.on_behalf_of)],
    ["What was asked", verbOf(event)],
    ["Resource", event.resource && named(resourceOf(event))],
    ["Resource in the log", resourceOf(event) !== event.resource && code(event.resource)],
    ["Session", session_id && link(to(["security", "session", session_id]), "Show its calls")],
    ["Source", [event.source_ip, event.user_agent].filter(Boolean).join(" · ")],
    ["Risk score", event.risk_score > 0 && number(event.risk_score)],
    ["Correlation id", event.correlation_id && eventsLink({ correlation: event.correlation_id, range: "all" }, event.correlation_id)],
    ["Occurrences", event.count > 1 && number(event.count)],
    ["Reported", event.external && "from outside the Host"],
    ["Event id", html`${code(event.event_id)} ${copyButton(event.event_id, "the id")}`],
  ]);
  /** @type {Array<[string, View]>} */
  const fields = Object.entries(metadata).map(([name, value]) => [name, name === "source_event" ? eventLink(value, value) : code(value)]);
  const proof = may("audit.prove") ? load(() => prove(event), verdict) : empty("You need the permission audit.prove to verify it.");
  return html`
    ${titled(title(event))}
    ${refusalAdvice(event)}
    ${card(html`${code(event.action)} ${outcomeBadge(event)}`, what)}
    ${!event.external && result(event)}
    ${columns(
      card(
        "Decision",
        load(allPolicies, (known) => decision(event, known)),
      ),
      card("Inclusion proof", proof),
    )}
    ${fields.length > 0 && card("Fields", facts(fields.sort(([a], [b]) => a.localeCompare(b))))}`;
}

/** @param {string} id */
export const showEvent = (id) =>
  load(
    () => find(id),
    (event) => (event ? show(event) : empty("This tenant's log has no such event. Check the link, or search for it.")),
  );
