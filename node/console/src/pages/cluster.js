import { api, host } from "../api.js";
import { MINUTE, number, sum, time } from "../format.js";
import { html } from "../html.js";
import { may, me } from "../me.js";
import { to } from "../route.js";
import { meter } from "../ui/chart.js";
import { action } from "../ui/form.js";
import { badge, card, empty, facts, linkButton, list, note, table, text } from "../ui/layout.js";
import { load } from "../ui/load.js";
import { callout } from "../ui/panels.js";
import { readRestrictions, targetsOf } from "./restrictions.js";
import { bridgeName } from "./servers/state.js";

// The nodes and Runtimes that should be there and are not. The Host remembers them, so everybody sees the same.

/** @param {Api.DeadNode} node */
const remove = ({ name, incarnation }) =>
  action({
    label: "Remove",
    title: `Remove ${name}`,
    needs: "cluster.operate",
    tone: "danger",
    about: "For a node that won't come back. It is no longer shown as dead.",
    run: () => host("DELETE /v1/cluster/nodes/{node}", { node: String(incarnation) }),
  });

/** @param {Api.ListDeadNodesResponse} found */
function deadNodes({ nodes }) {
  const rows = table(
    nodes,
    [
      ["Node", (one) => one.name || "Name unknown", "wide"],
      ["State", () => badge("dead", "bad")],
      ["Since", (one) => time(one.died_at_ms)],
      ["Actions", remove, "buttons"],
    ],
    "",
  );
  const advice = "The other nodes have taken over their work. Start each again on its machine, or remove it.";
  return nodes.length > 0 && card("Dead nodes", html`<p>${advice}</p>${rows}`);
}

/**
 * A Runtime may serve several tenants, so the Host lets only the platform's principals drain or revoke it.
 * @param {"runtime.drain" | "runtime.revoke"} change
 */
const mayOperate = (change) => me.tenant === "platform" && may(change);

/** @param {string} runtime_id */
const revoke = (runtime_id) =>
  action({
    label: "Revoke",
    title: `Revoke ${runtime_id}`,
    needs: () => mayOperate("runtime.revoke"),
    tone: "danger",
    about: "For a Runtime that won't come back. It can no longer connect, for any tenant.",
    run: () => host("DELETE /v1/runtime-registrations/{runtime_id}", { runtime_id }),
  });

/** @param {string[]} ids */
function absentRuntimes(ids) {
  const rows = table(
    ids,
    [
      ["Runtime", (id) => id, "wide"],
      ["State", () => badge("not connected", "bad")],
      ["Actions", revoke, "buttons"],
    ],
    "",
  );
  const advice = "These are registered, and have stopped or never started. Tools that only they run can't be called.";
  return ids.length > 0 && card("Missing Runtimes", html`<p>${advice}</p>${rows}`);
}

const LIVE = { every: 10_000 };
const SINK_LAG_MS = 5 * MINUTE;

/** @param {Api.ClusterNode} node */
const drain = ({ name, incarnation }) =>
  action({
    label: "Drain",
    title: `Drain ${name}`,
    needs: "cluster.operate",
    tone: "danger",
    about: "The node hands over its shards, and only forwards requests until it is restarted.",
    shows: true,
    run: async () => {
      const { shards_left } = await host("POST /v1/cluster/nodes/{node}:drain", { node: String(incarnation) });
      return html`<p>${shards_left ? `It still owns ${shards_left} shards, and goes on handing them over.` : "It owns no shards, and can be stopped."}</p>`;
    },
  });

/** @param {Api.ClusterNode} node */
const failures = ({ name: node, components }) => components.filter((one) => one.error).map((one) => `${one.name} on ${node}: ${one.error}`);

/** It is green only if the node has reported its components, and none fails. @param {Api.ClusterNode} node */
function nodeState(node) {
  if (node.damaged || node.alive === false || node.lease_age_ms > node.lease_ms) return badge("unavailable");
  if (failures(node).length) return badge(node.state, "warn");
  return badge(node.state, node.state === "serving" && !node.components.length ? "plain" : undefined);
}

/** @param {Api.ClusterStatus} status */
function failingComponents({ nodes }) {
  const all = nodes.flatMap(failures);
  return all.length > 0 && callout("warning", "Components fail", list(all));
}

/** @param {Api.ClusterStatus} status */
function silentNodes({ nodes }) {
  const names = nodes.filter((node) => !node.jobs.length).map((node) => node.name);
  return names.length > 0 && callout("warning", "Some jobs are not listed", `These nodes have not reported theirs: ${names.join(", ")}.`);
}

/** @param {Api.ClusterStatus} status */
const nodes = ({ nodes }) =>
  table(
    nodes,
    [
      ["Node", (one) => html`${text(one.name)}${note([one.datacenter, one.zone, one.endpoint].filter(Boolean).join(" · "))}`],
      ["State", nodeState],
      ["Shards", (one) => html`${one.shards}${meter(one.shards, sum(nodes.map((node) => node.shards)))}`, "wide"],
      ["Sessions", (one) => one.sessions, "number"],
      ["Calls", (one) => one.calls, "number"],
      ["Runtimes", (one) => one.runtimes, "number"],
      ["Version", (one) => one.version],
      ["Actions", (one) => one.state === "serving" && nodes.length > 1 && drain(one), "buttons"],
    ],
    "No node answers.",
  );

/** @param {Api.ClusterStatus} status */
const jobs = ({ nodes }) =>
  table(
    nodes
      .flatMap((node) => node.jobs.map((job) => ({ ...job, node: node.name })))
      .sort((a, b) => Number(!a.error) - Number(!b.error) || a.name.localeCompare(b.name)),
    [
      ["Job", (job) => html`${text(job.name)}${note(job.error)}`, "wide"],
      ["Node", (job) => job.node],
      ["State", (job) => badge(job.error ? "failed" : job.lag_ms ? "overdue" : "healthy")],
      ["Failures", (job) => job.failures, "number"],
      ["Last success", (job) => time(job.last_success_at_ms, "not yet")],
    ],
    "No node has reported its jobs.",
  );

/** @param {Api.ConnectedRuntime} runtime */
const drainRuntime = ({ runtime_id }) =>
  action({
    label: "Drain",
    title: `Drain ${runtime_id}`,
    needs: () => mayOperate("runtime.drain"),
    tone: "danger",
    about: "Every connection of this Runtime finishes its calls and leaves, for all tenants that it serves.",
    run: () => host("POST /v1/runtimes/{runtime_id}:drain", { runtime_id, reason: "drained in the console" }),
  });

/** @param {Api.ConnectedRuntime} runtime */
const runtimeName = ({ runtime_id, language, version }) => html`${text(bridgeName(runtime_id))}${note(`${language} ${version}`)}`;

/**
 * @param {Api.ConnectedRuntime[]} runtimes
 * @param {string[]} quarantined
 */
const connected = (runtimes, quarantined) =>
  table(
    runtimes,
    [
      ["Runtime", runtimeName, "wide"],
      ["State", (one) => (quarantined.includes(one.runtime_id) ? badge("in quarantine", "bad") : badge(one.state))],
      ["Tools", (one) => one.tools.length, "number"],
      ["Running calls", (one) => one.outstanding, "number"],
      ["Connected", (one) => time(one.connected_at_ms)],
      ["Actions", drainRuntime, "buttons"],
    ],
    "",
  );

/** @param {Api.ListRuntimesResponse} found */
function runtimes({ runtimes, absent }) {
  const toServers = may("server.list") && linkButton(to(["servers"]), "Go to Servers");
  const none = empty("No Runtime is connected. A server's page shows how to start its bridge.", toServers, "plug");
  const rows = load(readRestrictions, (found) => connected(runtimes, targetsOf(found, "quarantine_runtime")), { every: 5 * MINUTE });
  return html`${absentRuntimes(absent)}${card("Connected Runtimes", runtimes.length ? rows : none)}`;
}

/** It warns where `aesp doctor` does. @param {Api.AuditSink} sink */
function sinkState({ trouble, nodes, lag_ms }) {
  if (trouble) return html`${badge("failed")}${note(trouble)}`;
  if (!nodes.length) return badge("no report", "warn");
  if (lag_ms >= SINK_LAG_MS) return badge("behind", "warn");
  return nodes.some((node) => node.refused > 0) ? badge("has refused events", "warn") : badge("healthy");
}

/** @param {Api.ListAuditSinksResponse} found */
const sinks = ({ sinks }) =>
  table(
    sinks,
    [
      ["Sink", (one) => html`${text(one.name)}${note(`${one.kind} · ${one.target}`)}`, "wide"],
      ["State", sinkState],
      ["Lag, ms", (one) => one.lag_ms, "number"],
      ["Delivered since start", (one) => sum(one.nodes.map((node) => node.delivered)), "number"],
      ["Refused since start", (one) => sum(one.nodes.map((node) => node.refused)), "number"],
    ],
    "No sinks. Add one to the nodes' configuration to send audit events to your SIEM.",
  );

/** The Host neither lists nor takes PostgreSQL's backups. */
async function readBackups() {
  const status = await host("GET /v1/backups/status");
  const listed = status.target === "PostgreSQL's WAL archive" ? undefined : await host("GET /v1/backups");
  return { status, snapshots: listed?.backups };
}

/** @param {Awaited<ReturnType<typeof readBackups>>} read */
function backups({ status, snapshots }) {
  const drill = status.last_drill;
  const about = facts([
    ["Archive", status.target],
    ["Trouble", status.trouble],
    ["Restorable to", time(status.restorable_to_ms, "nothing yet")],
    ["Last drill", drill ? html`${badge(drill.passed ? "pass" : "fail")} ${time(drill.at_ms)}${note(drill.reason)}` : "never"],
    ["Next drill", status.drill_due && badge("due", "warn")],
    ["Snapshot", status.snapshot_running && "One is being taken."],
  ]);
  if (!snapshots) return card("Backups", about);
  const rows = table(
    snapshots,
    [
      ["Taken", (one) => time(one.taken_at_ms)],
      // FoundationDB's backups have no count of rows.
      ["Rows", (one) => one.rows || undefined, "number"],
      ["Size", (one) => `${number(Math.ceil(one.bytes / 1000))} kB`, "number"],
    ],
    "No snapshot yet.",
  );
  return card(
    "Backups",
    html`${about}${rows}`,
    action({
      label: "Back up now",
      title: "Begin a snapshot",
      about: "It is listed here once it is complete.",
      needs: "backup.operate",
      run: () => host("POST /v1/backups"),
    }),
  );
}

const status = () => host("GET /v1/cluster");

/** The dead come from the audit log. They load apart, so that the living are shown while the log can't be read. */
function showNodes() {
  const dead = load(() => host("GET /v1/cluster/dead-nodes"), deadNodes, LIVE);
  const living = load(status, (found) => [failingComponents(found), nodes(found)], LIVE);
  return html`${dead}${card("Nodes", living)}`;
}

/** @type {Page} */
export const cluster = {
  title: "Cluster",
  about: "The nodes, and what runs on and around them.",
  views: {
    nodes: { label: "Nodes", needs: "cluster.read", show: showNodes },
    runtimes: {
      label: "Runtimes",
      needs: "runtime.list",
      show: () => load(() => api("GET /v1/runtimes"), runtimes, LIVE),
    },
    jobs: {
      label: "Jobs",
      needs: "cluster.read",
      show: () =>
        card(
          "Background jobs",
          load(status, (found) => [silentNodes(found), jobs(found)], LIVE),
        ),
    },
    sinks: {
      label: "Sinks",
      needs: "sink.read",
      show: () =>
        card(
          "Audit sinks",
          load(() => host("GET /v1/audit/sinks"), sinks, LIVE),
        ),
    },
    backups: {
      label: "Backups",
      needs: "backup.read",
      show: () => load(readBackups, backups, LIVE),
    },
  },
};
