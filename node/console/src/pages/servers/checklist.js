// Leads from an empty Host to a first call. Each step's state is read from the Host, so it also follows the command line.
import { api } from "../../api.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { to } from "../../route.js";
import { card, link, text } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { steps } from "../../ui/panels.js";
import { addRestApi, addServer } from "./add.js";
import { called, firstCall } from "./first-call.js";
import { needOf } from "./next.js";
import { review } from "./review.js";
import { allServers, awaitsReview, isServing, pace } from "./state.js";
import { createTenant, isAtPlatform, otherTenants } from "./tenant.js";

/** How far a server has come. @param {Server} server */
const progress = (server) => (isServing(server) ? 1 + Math.min(server.active_tools, 1) : 0);

/**
 * @param {Server} [server]
 * @returns {Step}
 */
function running(server) {
  const title = "Get it running";
  if (!server) return { title, about: "The Host connects to a URL itself. A program needs a bridge, which one command starts." };
  if (isServing(server)) return { title, done: true };
  const need = needOf(server, "primary");
  const page = link(to(["servers", "server", server.name]), server.name);
  return { title, about: html`${page}: ${text(need?.about ?? "It is starting…")}`, actions: need?.button };
}

/**
 * @param {Server[]} servers
 * @returns {Step[]}
 */
function stepsOf(servers) {
  const hasTenant = !isAtPlatform();
  const [server] = servers.toSorted((left, right) => progress(right) - progress(left));
  const reached = server ? progress(server) : -1;
  const tenant = {
    title: "Create a tenant",
    done: hasTenant,
    about: "It holds your servers, accounts and audit log.",
    actions: createTenant("primary"),
  };
  const all = [
    ...(may("tenant.create") ? [tenant] : []),
    {
      title: "Add a server",
      done: Boolean(server),
      about: "Paste its URL, its command, or the file of a client that you use today.",
      actions: hasTenant && [addServer("primary"), addRestApi()],
    },
    running(server),
    {
      title: "Review its tools",
      done: reached > 1,
      about: "Agents get only what you have activated.",
      actions: server && reached === 1 && awaitsReview(server) && review(server, "Review the tools", "primary"),
    },
    {
      title: "Make a first call",
      about: "As a new agent, whose key you keep.",
      actions: server && reached > 1 && firstCall(server, "primary"),
    },
  ];
  return all.map((step) => (step.done ? { title: step.title, done: true } : step));
}

/** @param {Server[]} servers */
export const checklistOf = (servers) => card("Get started", steps(stepsOf(servers)));

/** Whether the tenant has made no call yet, as far as an administrator can find out. */
export async function isNew() {
  if (!may("server.create") || !may("server.list") || !may("audit.query")) return false;
  const { events } = await api("GET /v1/audit/events", { action: "tool.invoke", outcome: "OUTCOME_SUCCESS", limit: 1 });
  return !events.length;
}

/** @param {Server[]} servers */
export const wasCalledHere = (servers) => servers.some((server) => called.has(server.tenant_id));

/** Returns the servers, or nothing if there is no step left. */
async function unfinished() {
  if (isAtPlatform()) return may("tenant.list") && !(await otherTenants()).length ? [] : undefined;
  if (!(await isNew())) return undefined;
  const servers = await allServers();
  return wasCalledHere(servers) ? undefined : servers;
}

/** The checklist, until the tenant has made a call. After that it costs one read. */
export const checklist = () =>
  may("server.create") &&
  load(unfinished, (servers) => servers && checklistOf(servers), { every: (servers) => (servers?.length ? pace(servers) : 0) });
