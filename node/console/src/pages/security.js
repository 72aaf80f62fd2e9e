import { api } from "../api.js";
import { number, time, words } from "../format.js";
import { html } from "../html.js";
import { may } from "../me.js";
import { param, to } from "../route.js";
import { meter } from "../ui/chart.js";
import { action, filters } from "../ui/form.js";
import { badge, card, code, empty, facts, inline, link, list, note, table, text } from "../ui/layout.js";
import { load, paged } from "../ui/load.js";
import { named, who } from "../ui/names.js";
import { eventLink, eventsLink } from "./events.js";

const LIVE = { every: 10_000 };
const RESPONSES = {
  suspend: "Suspend a principal",
  require_approval: "Hold each call of a principal for approval",
  throttle: "Throttle a principal to 10 calls a minute",
  revoke_tokens: "Revoke a principal's tokens",
  capture: "Record the content of a principal's calls",
  legal_hold: "Put a legal hold on a principal's events",
  end_session: "End a session",
  quarantine_tool: "Quarantine a tool",
  quarantine_runtime: "Quarantine a Runtime",
  block_address: "Block an address or network",
};

/**
 * @param {string} subject Such as principal:ID, which the dialog starts from.
 * @param {string} [incident_id]
 */
function contain(subject, incident_id) {
  const [, kind = "", target = ""] = /^(principal|session|runtime|address):(.*)$/.exec(subject) ?? [];
  const first = { session: "end_session", runtime: "quarantine_runtime", address: "block_address" }[kind] ?? "suspend";
  return action({
    label: "Contain",
    needs: "incident.contain",
    tone: "danger",
    about: "It holds on every node at once, and cancels the calls that it forbids.",
    fields: [
      { name: "action", label: "Response", options: RESPONSES, value: first },
      { name: "target", label: "Target", value: target, required: true },
      { name: "for", label: "For", options: { 3600: "an hour", 86400: "a day", 604800: "a week", 2592000: "30 days" } },
    ],
    run: (value) =>
      api("POST /v1/threats/actions", {
        action: value("action"),
        target: value("target"),
        duration_seconds: Number(value("for")),
        calls_per_minute: value("action") === "throttle" ? 10 : 0,
        incident_id,
      }),
  });
}

/** @param {Api.ResponseAction[]} actions */
const inForce = (actions, advice = "Nothing is contained.") =>
  table(
    actions,
    [
      ["Response", (one) => words(one.action)],
      ["Target", (one) => who(one.target)],
      ["By", (one) => who(one.by)],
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

const incidents = () => html`
  ${filters([{ name: "closed", label: "Show", options: { "": "open incidents", yes: "closed ones too" } }])}
  ${card(
    "Incidents",
    paged(
      (page) => api("GET /v1/incidents", { ...page, include_closed: param("closed") !== "" }),
      ({ incidents }) =>
        table(
          incidents,
          [
            ["Incident", (one) => link(to(["security", "incident", one.incident_id]), named(one.title)), "wide"],
            ["Severity", (one) => badge(one.severity)],
            ["State", (one) => badge(one.state)],
            ["Subject", (one) => who(one.subject)],
            ["Alerts", (one) => one.alerts, "number"],
            ["Updated", (one) => time(one.updated_at_ms)],
          ],
          "No incidents. One opens by itself when an alert about a threat fires.",
        ),
      LIVE,
    ),
  )}`;

/** @param {Api.Incident} incident */
const update = ({ incident_id, state }) =>
  action({
    label: "Update",
    title: "Update the incident",
    needs: "incident.update",
    fields: [
      { name: "state", label: "State", value: state, options: { open: "open", investigating: "investigating", closed: "closed" } },
      { name: "owner", label: "New owner", hint: "A principal's name." },
      { name: "note", label: "Note", type: "area" },
    ],
    run: (value) =>
      api("POST /v1/incidents/{incident_id}:update", {
        incident_id,
        state: value("state") === state ? "" : value("state"),
        owner: value("owner"),
        note: value("note"),
      }),
  });

/** @param {Api.IncidentEntry} entry */
const entry = ({ at_ms, kind, text: said, by, event_ids }) => html`
  <li class=${["alert", "finding"].includes(kind) && "flagged"}>
    <div class="note">${time(at_ms)} · ${kind}${by && html` by ${who(by)}`}</div>
    <div>${named(said)}</div>
    ${may("audit.query") && html`<div class="links">${event_ids.map((id, index) => eventLink(id, `Event ${index + 1}`))}</div>`}
  </li>`;

/** @param {Api.IncidentFinding} one */
function finding(one) {
  const { approval_id, approval_state, source_event_id, source_tool } = one;
  const request = may("approval.read") ? link(to(["approvals", "approval", approval_id]), approval_id) : code(approval_id);
  const source = source_tool ? `the result of ${source_tool}` : "an earlier event";
  const about = facts([
    ["Who", one.principal_id && who(one.principal_id)],
    ["On behalf of", one.on_behalf_of && who(one.on_behalf_of)],
    ["Tool", code(one.tool)],
    ["Target", code(one.target)],
    ["From", source_event_id ? eventLink(source_event_id, source) : source_tool && source],
    ["Held call", approval_id && html`${request} ${badge(approval_state)}`],
    ["Session", one.session_id && link(to(["security", "session", one.session_id]), "Show its calls")],
  ]);
  return html`
    <li class="flagged">
      <div class="note">${time(one.at_ms)} · ${eventLink(one.event_id, words(one.finding), one.at_ms)}</div>
      ${about}${note(one.reason)}
    </li>`;
}

/** @param {Api.Incident} incident */
const story = ({ findings, findings_note }) =>
  (findings.length > 0 || findings_note !== "") &&
  card("What happened", html`${findings.length > 0 && html`<ol class="timeline">${findings.map(finding)}</ol>`}${note(findings_note)}`);

/** @param {string} incident_id */
const incident = (incident_id) =>
  load(
    () => Promise.all([api("GET /v1/incidents/{incident_id}", { incident_id }), api("GET /v1/threats")]),
    ([one, { actions }]) => {
      const [, principal] = /^principal:(.*)/.exec(one.subject) ?? [];
      const about = facts([
        ["Severity", badge(one.severity)],
        ["State", badge(one.state)],
        ["Subject", who(one.subject)],
        ["Owner", who(one.owner_id) || "nobody yet"],
        ["Opened", time(one.opened_at_ms)],
        ["Findings", principal && eventsLink({ principal, type: "SECURITY_ALERT", range: "30d" }, "The subject's security events")],
      ]);
      return html`
        ${card(named(one.title), about, [update(one), contain(one.subject, incident_id)])}
        ${story(one)}
        ${card("Timeline", html`<ol class="timeline">${one.timeline.map(entry)}</ol>`)}
        ${card("In force", inForce(actions.filter((taken) => taken.incident_id === incident_id)))}`;
    },
    LIVE,
  );

const risks = () =>
  load(
    () => api("GET /v1/threats"),
    (status) => {
      const risky = table(
        status.risks,
        [
          ["Principal", (one) => who(one.principal_id)],
          [
            "Risk",
            (one) =>
              html`${eventsLink({ principal: one.principal_id, type: "SECURITY_ALERT" }, number(one.risk_score))}${meter(one.risk_score, 100, "bad")}`,
          ],
          ["Reasons", (one) => list(one.reasons), "wide"],
          ["Actions", (one) => contain(`principal:${one.principal_id}`), "buttons"],
        ],
        "Nobody departs from their usual behaviour.",
      );
      const mode = note(`threat.provenance is ${status.provenance}. With confirm, people can allow their agents a target for a day.`);
      return html`
        ${card("Risky principals", risky)}
        ${card("In force", inForce(status.actions), contain(""))}
        ${card("Allowed targets", html`${mode}${inForce(status.allowed_targets, "Nobody has allowed a target.")}`)}`;
    },
    LIVE,
  );

/** @param {Api.AuditEvent} event */
function step({ event_id, timestamp_ms, action: kind, outcome, resource, reason, metadata }) {
  const isFinding = kind !== "tool.invoke";
  const { finding = "", destination = "", source_tool = "", source_event = "", threat_flags = "" } = metadata;
  const unnamed = metadata.destination_withheld ? `A target that is withheld (${metadata.destination_withheld})` : "It";
  const origin =
    source_event &&
    html`<div>${code(destination) || unnamed} came from ${eventLink(source_event, `the result of ${source_tool || "an earlier call"}`)}.</div>`;
  return html`
    <li class=${(isFinding || threat_flags) && "flagged"}>
      <div class="note">${time(timestamp_ms)}${metadata.duration_ms && ` · ${metadata.duration_ms} ms`}</div>
      <div>${eventLink(event_id, resource.replace(/^tool:/, "") || kind, timestamp_ms)} ${badge(isFinding ? "flagged" : outcome)} ${text(isFinding ? finding : threat_flags)}</div>
      ${origin}${note(reason)}
    </li>`;
}

/** @param {string} session_id */
const session = (session_id) =>
  paged(
    (page) =>
      api("GET /v1/audit/events", { ...page, session_id, "filter.actions": ["tool.invoke", "threat.provenance", "threat.indicator"] }),
    ({ events }) => {
      const about = facts([
        ["Session", eventsLink({ session: session_id, range: "all" }, session_id)],
        ["Principal", inline([...new Set(events.map((event) => event.principal_id))].map((id) => who(id)))],
      ]);
      const steps = events.length
        ? html`${about}<ol class="timeline">${events.map(step)}</ol>`
        : empty("This tenant's log has no calls of that session.");
      return card("Calls of a session", steps, events.length > 0 && contain(`session:${session_id}`));
    },
    { limit: 200 },
  );

const flagged = () =>
  card(
    "Flagged calls",
    paged(
      (page) => api("GET /v1/audit/events", { ...page, action: "threat.provenance", newest_first: true }),
      ({ events }) =>
        table(
          events,
          [
            ["Time", (event) => eventLink(event.event_id, time(event.timestamp_ms), event.timestamp_ms)],
            ["Principal", (event) => who(event.principal_id)],
            ["Call", (event) => html`${text(event.resource)}${note(event.reason)}`, "wide"],
            ["Session", (event) => link(to(["security", "session", event.session_id]), "Show its calls")],
          ],
          "No call was flagged. One is when its destination came from untrusted text.",
        ),
      LIVE,
    ),
  );

/** @type {import("../main.js").Page} */
export const security = {
  title: "Security",
  about: "Notice a hijacked agent, see how it happened, and stop it.",
  views: {
    incidents: { label: "Incidents", needs: "incident.read", show: incidents },
    flagged: { label: "Flagged calls", needs: "audit.query", show: flagged },
    risks: { label: "Risks and responses", needs: "incident.read", show: risks },
    incident: { needs: "incident.read", show: incident },
    session: { needs: "audit.query", show: session },
  },
};
