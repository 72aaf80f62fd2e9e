// Which servers are down, and which tools a running server doesn't offer.
import { allPages, api } from "../../api.js";
import { MINUTE, number, some } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { linkButton } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { callout } from "../../ui/panels.js";
import { targetsOf } from "../restrictions.js";
import { isUnserved, serverOf } from "../tools/state.js";
import { draftAgain } from "./review.js";
import { bridgeName, isServing, lacksBridge } from "./state.js";

/** @param {Server[]} servers */
function serversDown(servers) {
  const inUse = servers.filter((server) => server.active_tools > 0);
  const down = inUse.filter((server) => !isServing(server) && server.state !== "SERVER_STATE_STARTING");
  if (!down.length) return undefined;
  const title = `Servers down: ${number(down.length)} of ${number(inUse.length)}`;
  const about = `Calls of the tools of ${some(down.map((server) => server.name))} fail.`;
  return callout("danger", title, about, linkButton(to(["servers"]), "See why"));
}

/**
 * @param {string[]} names Of servers.
 * @param {string} label
 */
const goTo = (names, label) =>
  linkButton(to(names.length === 1 && may("server.read") ? ["servers", "server", ...names] : ["servers"]), label);

/** @param {Server[]} servers */
function toolsChanged(servers) {
  const changed = servers.filter((server) => isServing(server) && server.changed_tools > 0);
  if (!changed.length) return undefined;
  const counts = changed.map((server) => `${server.name} (${number(server.changed_tools)} of ${number(server.active_tools)})`);
  const about = `A changed tool is not served until you accept it. Changed or gone: ${some(counts)}.`;
  const tone = changed.some((server) => server.changed_tools >= server.active_tools) ? "danger" : "warning";
  const names = changed.map((server) => server.name);
  return callout(tone, "Tools have changed", about, goTo(names, "See the changes"));
}

/**
 * @param {Server[]} servers
 * @param {Contract[]} unserved
 */
function toolsMissing(servers, unserved) {
  const names = servers.filter((server) => !server.changed_tools && missingTools(server, unserved)).map((server) => server.name);
  const about = `Calls of some or all tools of ${some(names)} fail, although the server runs.`;
  return names.length > 0 && callout("warning", "Active tools are not offered", about, goTo(names, "See which"));
}

/**
 * Says which servers' tools can't be called. The catalogue is read seldom, because each read is an audit event.
 * @param {Server[]} servers
 */
export function outage(servers) {
  const states = JSON.stringify(servers.map((server) => [server.name, server.state, server.active_tools, server.changed_tools]));
  const missing = load(
    () => unservedTools(servers),
    ({ unserved }) => toolsMissing(servers, unserved),
    { every: 5 * MINUTE, address: states },
  );
  return html`${serversDown(servers)}${toolsChanged(servers)}${missing}`;
}

/**
 * Returns the active tools that nothing runs, and whether all were checked. Only a server that serves needs them to explain itself.
 * Live pages repeat this, so of several servers' tools only the catalogue's first page is read.
 * @param {Server[]} servers
 */
export async function unservedTools(servers) {
  const serving = servers.filter((server) => isServing(server) && server.active_tools > 0);
  if (!serving.length || !may("contract.list")) return { unserved: [], isChecked: !serving.length };
  const firstPage = async () => [await api("GET /v1/contracts", { status: "ACTIVE", limit: 1000 })];
  const reading = serving.length === 1 ? activePages(`server:${serving[0]?.name}`) : firstPage();
  // The states must show even if this can't be read.
  const pages = await reading.catch(() => []);
  return { unserved: neverRun(pages), isChecked: pages.at(-1)?.next_cursor === "" };
}

/**
 * Returns the versions of the tools of which no version runs. An old version beside an accepted change is no outage.
 * @param {Api.ListContractsResponse[]} pages
 */
export function neverRun(pages) {
  const running = pages.flatMap((page) => page.contracts.filter((tool) => !isUnserved(tool, page.unserved)));
  const names = new Set(running.map((tool) => tool.name));
  return pages.flatMap((page) => page.contracts).filter((tool) => !names.has(tool.name));
}

/** @param {string} [tag] */
const activePages = (tag) => allPages((page) => api("GET /v1/contracts", { ...page, status: "ACTIVE", tag }));

/** Returns the names of the tools of which no active version runs. */
export async function unservedNames() {
  if (!may("contract.list")) return new Set();
  const pages = await activePages();
  return new Set(neverRun(pages).map((tool) => tool.name));
}

/**
 * Says why a server gets no calls.
 * @param {Server} server
 * @param {Restrictions} restrictions
 * @returns {Need | undefined}
 */
export function cutOff(server, restrictions) {
  const quarantined = targetsOf(restrictions, "quarantine_runtime");
  const button = linkButton(to(["security", "risks"]), "Go to the responses");
  // The Host doesn't say which bridge ran it.
  if (lacksBridge(server) && server.active_tools > 0 && quarantined.length > 0) {
    return {
      tone: "danger",
      title: "It gets no calls",
      about: `Its bridge is in quarantine or gone. In quarantine: ${some(quarantined)}.`,
      button,
    };
  }
  if (!isServing(server)) return undefined;
  if (restrictions.isSuspended) return { tone: "danger", title: "It gets no calls", about: "The tenant is suspended." };
  const bridges = server.statuses.filter((status) => status.state === "SERVER_STATE_SERVING").map((status) => status.runtime_id);
  if (!bridges.length || !bridges.every((bridge) => quarantined.includes(bridge))) return undefined;
  return { tone: "danger", title: "It gets no calls", about: `Its bridge is in quarantine: ${some(bridges.map(bridgeName))}.`, button };
}

/**
 * @param {Server} server
 * @param {Contract[]} unserved
 * @returns {Need | undefined}
 */
export function missingTools(server, unserved) {
  const own = unserved.filter((tool) => serverOf(tool) === server.name);
  if (!own.length || !isServing(server)) return undefined;
  const versions = own.map((tool) => `${tool.name} ${tool.contract_version}`);
  const names = new Set(own.map((tool) => tool.name));
  const about = `${some(versions)}: the server doesn't offer this active version, as after its change was rejected. Draft the change again, undo it at the server, or retire the version.`;
  return { tone: "warning", title: `It doesn't run ${number(names.size)} of its tools`, about, button: draftAgain(server) };
}
