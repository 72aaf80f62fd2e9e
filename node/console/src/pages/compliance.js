import { api } from "../api.js";
import { DAY, time } from "../format.js";
import { html } from "../html.js";
import { may, me } from "../me.js";
import { here, param, to } from "../route.js";
import { copyable } from "../ui/copy.js";
import { action, filters } from "../ui/form.js";
import { titled } from "../ui/heading.js";
import { badge, card, code, link, list, note, save, table, text } from "../ui/layout.js";
import { load } from "../ui/load.js";
import { remedy } from "../ui/remedies.js";
import { eventLink } from "./events.js";

const ORDER = ["fail", "gap", "excepted", "pass", "by_design", "not_applicable", "not_assessed"];
const PROFILES = { soc2: "SOC 2", gdpr: "GDPR", hipaa: "HIPAA", pci: "PCI DSS", fedramp: "FedRAMP" };
const UNMET = ["fail", "not_assessed"];
const CHECK_STATES = ["fail", "not_assessed", "excepted", "pass", "not_applicable"];

/** @param {string[]} states */
const statusFilter = (states) => ({
  name: "status",
  label: "Status",
  options: { "": "any", ...Object.fromEntries(states.map((state) => [state, state.replace("_", " ")])) },
});

/**
 * Applies the filter, and puts the worst first.
 * @template {{ status: string }} T
 * @param {T[]} all
 */
const worstFirst = (all) =>
  all.filter((one) => [one.status, ""].includes(param("status"))).sort((a, b) => ORDER.indexOf(a.status) - ORDER.indexOf(b.status));

/** @param {Api.ComplianceCheck} check */
const except = ({ id, title }) =>
  action({
    label: "Accept",
    title: `Accept for a time: ${title}`,
    needs: "compliance.configure",
    about: "Reports show the exception with its owner and reason.",
    fields: [
      { name: "reason", label: "Reason", required: true },
      { name: "owner", label: "Owner", required: true, value: param("tenant") ? "" : me.name },
      { name: "days", label: "For", options: { 7: "7 days", 30: "30 days", 90: "90 days" } },
    ],
    run: (value) =>
      api("POST /v1/compliance/exceptions", {
        check: id,
        owner: value("owner"),
        reason: value("reason"),
        until_ms: Date.now() + Number(value("days")) * DAY,
      }),
  });

/** @param {Api.ComplianceCheck} check */
const endException = ({ id, title }) =>
  action({
    label: "End exception",
    title: `Stop accepting: ${title}`,
    needs: "compliance.configure",
    run: () => api("DELETE /v1/compliance/exceptions/{check}", { check: id }),
  });

/** @param {Api.CompliancePlan} plan */
function planned({ changes, left, unmet, applied }) {
  const rows = table(
    changes,
    [
      ["Setting", (one) => code(one.setting)],
      ["From", (one) => one.from, "wide"],
      ["To", (one) => one.to, "wide"],
    ],
    "No setting needs to change.",
  );
  const open = [...left, ...unmet.map((check) => check.title)];
  return html`<h3>${applied ? "Changed" : "This would change"}</h3>${rows}${open.length > 0 && html`<h3>Left for you</h3>${list(open)}`}`;
}

function chooseFramework() {
  const apply = async (/** @type {string} */ name, /** @type {boolean} */ dry_run) =>
    planned(await api("POST /v1/compliance/profiles", { name, dry_run }));
  return action({
    label: "Choose a framework",
    confirm: "Apply its profile",
    needs: () => may("compliance.configure") && may("config.write"),
    wide: true,
    about: "Its profile changes the settings that the framework needs. Weakening them later takes an approval, so preview it first.",
    fields: [{ name: "name", label: "Framework", options: PROFILES }],
    also: [{ label: "Preview", shows: true, run: (value) => apply(value("name"), true) }],
    shows: true,
    run: (value) => apply(value("name"), false),
  });
}

/**
 * The command stays within reach, because it says what to set.
 * @param {Api.ComplianceCheck} check
 */
function mending(check) {
  const { say, href, label = "" } = remedy(check.remedy);
  const command = html`<details><summary>${href ? "In a terminal" : "To mend it in a terminal"}</summary>${copyable(check.remedy, "the remedy")}</details>`;
  return html`${href && html`<div>To mend it: ${text(say)} ${link(href, label)}</div>`}${command}`;
}

/** @param {Api.ComplianceStatus} status */
function checks({ checks, recorded_at_ms, chosen_frameworks }) {
  const shown = checks.filter((one) => one.chosen || param("checks") === "all");
  const record = action({
    label: "Record results",
    needs: "compliance.check",
    about: "This runs the checks and writes the results to the audit log, as the daily job does.",
    run: () => api("POST /v1/compliance:check"),
  });
  const rows = table(
    worstFirst(shown),
    [
      ["Status", (one) => badge(one.status)],
      ["Check", (one) => html`${text(one.title)}${note(one.platform ? `${one.id} · of the platform` : one.id)}`, "wide"],
      ["Evidence", (one) => html`${list(one.evidence)}${UNMET.includes(one.status) && mending(one)}`, "wide"],
      ["Actions", (one) => [one.status === "fail" && except(one), one.status === "excepted" && endException(one)], "buttons"],
    ],
    shown.length ? "No check has this status." : "No framework is chosen. Choosing one turns on the checks that it needs.",
  );
  const hidden = checks.length - shown.length;
  const all =
    hidden > 0 &&
    html`<p class="note">Checks that no chosen framework needs: ${hidden}. ${link(here({ checks: "all" }), "Show all checks")}</p>`;
  const about = `Chosen frameworks: ${chosen_frameworks.join(", ") || "none"}. Last recorded: `;
  return card("Checks, as of now", html`<p class="note">${text(about)}${time(recorded_at_ms)}</p>${rows}${all}`, [
    chooseFramework(),
    record,
  ]);
}

const frameworks = () =>
  load(
    () => api("GET /v1/compliance/frameworks"),
    (found) =>
      table(
        found.frameworks,
        [
          ["Framework", (one) => link(to(["compliance", "framework", one.id]), one.name), "wide"],
          ["From", (one) => one.origin],
          ["Controls", (one) => one.controls, "number"],
        ],
        "No frameworks.",
      ),
  );

/** @param {string} framework */
function controls(framework) {
  const asked = () => ({ framework, start_ms: Number(param("days")) ? Date.now() - Number(param("days")) * DAY : 0 });
  const download = action({
    label: "Download report",
    fields: [{ name: "format", label: "Format", options: { html: "HTML", csv: "CSV", json: "JSON", oscal: "OSCAL" } }],
    run: async (value) => {
      for (const file of (await api("GET /v1/compliance/report", { ...asked(), format: value("format") })).files)
        save(file.name, [file.text]);
    },
  });
  const show = (/** @type {Api.ComplianceReport} */ report) => {
    const evidence = (/** @type {string} */ id) => {
      const check = report.checks.find((one) => one.id === id);
      const stretches = check?.periods.filter((period) => period.status === check.status) ?? [];
      const last = stretches.at(-1);
      const hasMore = stretches.length > 1 && UNMET.includes(check?.status ?? "");
      const more = hasMore ? [`and ${stretches.length - 1} more, which the downloaded report lists`] : [];
      const found = [...(check?.evidence ?? []), ...more].join("; ");
      const title = last?.event_id ? eventLink(last.event_id, check?.title) : text(check?.title ?? id);
      return html`<div>${badge(check?.status ?? "gap")} ${title}${note(found)}</div>`;
    };
    const rows = table(
      worstFirst(report.controls),
      [
        ["Status", (one) => badge(one.status)],
        ["Control", (one) => html`<strong>${text(one.id)}</strong> ${text(one.title)}${note(one.note)}`, "wide"],
        ["Whose", (one) => one.responsibility],
        ["Evidence", (one) => one.checks.map(evidence), "wide"],
      ],
      "No control has this status.",
    );
    const period = html`<p>${time(report.start_ms)} to ${time(report.end_ms)}. Recorded results: ${report.runs}. Gaps: ${report.gaps.length}.</p>`;
    const meaning = note("A status is the worst of this time, so it can differ from today's under Checks.");
    return card("Controls", html`${titled(report.name)}${period}${meaning}${note(report.notice)}${rows}`, download);
  };
  const days = {
    name: "days",
    label: "Time",
    options: { "": "since the first results", 30: "last 30 days", 90: "last 90 days", 365: "last 365 days" },
  };
  return html`${filters([statusFilter(ORDER), days])}${load(() => api("GET /v1/compliance/report", asked()), show)}`;
}

/** @type {Page} */
export const compliance = {
  title: "Compliance",
  about: "Which controls operate, with evidence from the audit log.",
  guide: "compliance",
  views: {
    checks: {
      label: "Checks",
      needs: "compliance.read",
      show: () => html`${filters([statusFilter(CHECK_STATES)])}${load(() => api("GET /v1/compliance"), checks)}`,
    },
    frameworks: { label: "Frameworks", needs: "compliance.read", show: () => card("Frameworks", frameworks(), chooseFramework()) },
    framework: { parent: "frameworks", needs: "compliance.read", show: controls },
  },
};
