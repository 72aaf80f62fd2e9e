// The calls of one session, with their findings.

import { api, namesOf } from "../../api.js";
import { time } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { param, to } from "../../route.js";
import { titled } from "../../ui/heading.js";
import { badge, card, code, empty, facts, inline, link, text } from "../../ui/layout.js";
import { paged } from "../../ui/load.js";
import { who } from "../../ui/names.js";
import { eventLink, eventsLink, reasonNote } from "../events.js";
import { outcomeBadge } from "../outcomes.js";
import { contain } from "./responses.js";

const ACTIONS = ["tool.invoke", "threat.provenance", "threat.indicator"];

/** @param {Api.AuditEvent} event */
function step(event) {
  const { event_id, timestamp_ms, action: kind, resource, reason, metadata } = event;
  const isFinding = kind !== "tool.invoke";
  const { finding = "", destination = "", source_tool = "", source_event = "", threat_flags = "", approval = "" } = metadata;
  const unnamed = metadata.destination_withheld ? `A target that is withheld (${metadata.destination_withheld})` : "It";
  const origin =
    source_event &&
    html`<div>${code(destination) || unnamed} came from ${eventLink(source_event, `the result of ${source_tool || "an earlier call"}`)}.</div>`;
  const flags = isFinding ? finding : threat_flags;
  const held = isFinding && approval && may("approval.read") && link(to(["approvals", "approval", approval]), "The held call");
  return html`
    <li class=${(isFinding || threat_flags) && "flagged"}>
      <div class="note">${time(timestamp_ms)}${metadata.duration_ms && ` · ${metadata.duration_ms} ms`}</div>
      <div>${eventLink(event_id, resource.replace(/^tool:/, "") || kind, timestamp_ms)} ${isFinding ? badge("flagged") : outcomeBadge(event)} ${flags && html`<span class="note">Flagged for: ${text(flags)}</span>`}</div>
      ${origin}${reasonNote(reason)}${held}
    </li>`;
}

/**
 * @param {string} session_id
 * @param {Paging} page
 */
async function read(session_id, page) {
  const found = await api("GET /v1/audit/events", { ...page, session_id, "filter.actions": ACTIONS });
  const ids = [...new Set(found.events.map((event) => event.principal_id))];
  const names = await namesOf(ids);
  return { ...found, ids, owner: names[ids[0] ?? ""] };
}

/** @param {string} session_id */
export const showSession = (session_id) =>
  paged(
    (page) => read(session_id, page),
    ({ events, ids, owner, next_cursor }) => {
      if (!events.length && (next_cursor || param("cursor"))) return empty("No calls on this page. The list has other pages.");
      if (!events.length) return empty("This tenant's log has no calls of that session.");
      const about = facts([
        ["Principal", inline(ids.map((id) => who(id)))],
        ["See also", eventsLink({ session: session_id, range: "all" }, "All events of the session")],
      ]);
      return html`
        ${titled(owner ? `Session of ${owner}` : "Session")}
        ${card("Calls", html`${about}<ol class="timeline">${events.map(step)}</ol>`, contain(`session:${session_id}`))}`;
    },
    { limit: 200 },
  );
