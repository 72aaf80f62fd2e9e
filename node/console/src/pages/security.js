import { api } from "../api.js";
import { number } from "../format.js";
import { html } from "../html.js";
import { to } from "../route.js";
import { meter } from "../ui/chart.js";
import { card, link, list, note, table, text } from "../ui/layout.js";
import { load, paged } from "../ui/load.js";
import { who } from "../ui/names.js";
import { callout } from "../ui/panels.js";
import { eventsLink, reasonNote, timeLink } from "./events.js";
import { incidents, showIncident } from "./security/incidents.js";
import { contain, inForce } from "./security/responses.js";
import { showSession } from "./security/session.js";

const LIVE = { every: 30_000 };

/** What the setting threat.provenance means for a flagged call. @type {Record<string, string>} */
const MODES = {
  off: "The setting threat.provenance is off, so no call is flagged or held for its target.",
  record: "Flagged calls are only recorded, and they run. The setting threat.provenance can hold them.",
  approve: "Flagged calls wait for an approver. People can't confirm their agents' held calls in this tenant.",
  confirm: "People can allow their agents a target for a day.",
};

/** @param {Api.IntelligenceFeed[]} feeds */
function failingFeeds(feeds) {
  const lines = feeds.filter((feed) => feed.failing).map((feed) => `${feed.name}: ${feed.cause}`);
  return lines.length > 0 && callout("warning", "These feeds of indicators can't be read, so findings may be missing", list(lines));
}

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
        "Nobody has a risk score. Scores come from feeds, and from behaviour if the setting threat.behaviour is on.",
      );
      const mode = note(MODES[status.provenance] ?? "");
      return html`
        ${failingFeeds(status.feeds)}
        ${card("Responses in force", inForce(status.actions), contain(""))}
        ${card("Risky principals", risky)}
        ${card("Allowed targets", html`${mode}${inForce(status.allowed_targets, "Nobody has allowed a target.")}`)}`;
    },
    LIVE,
  );

const flagged = () =>
  card(
    "Flagged calls",
    paged(
      (page) => api("GET /v1/audit/events", { ...page, "filter.actions": ["threat.provenance", "threat.indicator"], newest_first: true }),
      ({ events }) =>
        table(
          events,
          [
            ["Time", timeLink],
            ["Principal", (event) => who(event.principal_id)],
            ["Call", (event) => html`${text(event.resource.replace(/^tool:/, ""))}${reasonNote(event.reason)}`, "wide"],
            ["Session", (event) => event.session_id && link(to(["security", "session", event.session_id]), "Show its calls")],
          ],
          "The log has no flagged call. Unless the setting threat.provenance is off, one is flagged if its target came from untrusted text or a feed lists it.",
        ),
      LIVE,
    ),
  );

/** @type {Page} */
export const security = {
  title: "Security",
  about: "Notice a hijacked agent, see how it happened, and stop it.",
  guide: "threats",
  views: {
    incidents: { label: "Incidents", needs: "incident.read", show: incidents },
    flagged: { label: "Flagged calls", needs: "audit.query", show: flagged },
    risks: { label: "Risks and responses", needs: "incident.read", show: risks },
    incident: { needs: "incident.read", show: showIncident },
    session: { needs: "audit.query", parent: "flagged", show: showSession },
  },
};
