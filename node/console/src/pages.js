// The console's pages: their place in the navigation, and where a person lands.
import { may } from "./me.js";
import { access } from "./pages/access.js";
import { approvals } from "./pages/approvals.js";
import { audit } from "./pages/audit.js";
import { cluster } from "./pages/cluster.js";
import { compliance } from "./pages/compliance.js";
import { cost } from "./pages/cost.js";
import { mine } from "./pages/mine.js";
import { overview } from "./pages/overview.js";
import { privacy } from "./pages/privacy.js";
import { security } from "./pages/security.js";
import { servers } from "./pages/servers.js";
import { tools } from "./pages/tools.js";

/** @typedef {{ name: string, page: Page, group: string, icon: Icon }} Entry */

/** @type {Entry[]} */
export const PAGES = [
  { name: "mine", page: mine, group: "Use", icon: "plug" },
  { name: "approvals", page: approvals, group: "Use", icon: "inbox" },
  { name: "servers", page: servers, group: "Manage", icon: "server" },
  { name: "tools", page: tools, group: "Manage", icon: "tool" },
  { name: "access", page: access, group: "Manage", icon: "key" },
  { name: "privacy", page: privacy, group: "Manage", icon: "hidden" },
  { name: "cost", page: cost, group: "Manage", icon: "money" },
  { name: "cluster", page: cluster, group: "Manage", icon: "cluster" },
  { name: "overview", page: overview, group: "Oversee", icon: "chart" },
  { name: "security", page: security, group: "Oversee", icon: "shield" },
  { name: "audit", page: audit, group: "Oversee", icon: "list" },
  { name: "compliance", page: compliance, group: "Oversee", icon: "clipboard" },
];

/**
 * A person lands on the first of these that they may use and whose condition holds, or else on "My tools".
 * @type {Array<[name: string, when?: Needs]>}
 */
const LANDINGS = [
  ["overview", "audit.query"],
  ["servers", ["server.create", "server.update", "server.restart"]],
  ["approvals", "approval.decide"],
  ["security", "incident.read"],
  ["privacy", "privacy.read"],
  ["cost", "cost.read"],
  ["compliance", "compliance.read"],
  ["access", "principal.list"],
  ["cluster", "cluster.read"],
];

/** @param {string} name */
export const pageNamed = (name) => PAGES.find((entry) => entry.name === name)?.page;

/** @param {Page} [page] */
export const tabsOf = (page) => Object.entries(page?.views ?? {}).filter(([, view]) => view.label && may(view.needs));

export const landing = () => LANDINGS.find(([name, when]) => may(when) && tabsOf(pageNamed(name)).length)?.[0] ?? "mine";
