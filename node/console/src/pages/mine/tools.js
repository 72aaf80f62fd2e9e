// A person's servers and tools, and the configuration with which their client reaches them.

import { counted, number } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { go, here, param, to } from "../../route.js";
import { clientConfig } from "../../ui/client-config.js";
import { Fields } from "../../ui/field.js";
import { badge, card, code, empty, link, linkButton, note, table } from "../../ui/layout.js";
import { load } from "../../ui/load.js";
import { callout, gallery } from "../../ui/panels.js";
import { UNSERVED } from "../tools/state.js";
import { accountBadge, accountsFor, isLacking } from "./accounts.js";
import { heldCalls, ownTools } from "./lists.js";

export const noRole = () =>
  empty(
    html`You have no role that uses tools. Ask an administrator of this tenant for the role ${code("agent")}: with it you can see your tools here, and request more.`,
    undefined,
    "key",
  );

/** @param {Api.OwnTool[]} offered */
function servedBadge(offered) {
  const served = offered.filter((tool) => tool.available).length;
  if (served === offered.length) return badge("running", "good");
  return served ? badge("partly running", "warn") : badge("not running", "bad");
}

/**
 * @param {string} server
 * @param {Api.OwnTool[]} all
 * @param {Account[]} accounts
 * @returns {Exhibit}
 */
function serverCard(server, all, accounts) {
  const offered = all.filter((tool) => tool.server === server);
  const lacking = accounts.find((one) => one.servers.includes(server) && isLacking(one));
  const count = counted(offered.length, "tool");
  return {
    title: server,
    href: here({ server }),
    badge: lacking ? accountBadge(lacking) : servedBadge(offered),
    about: lacking ? `${count}. Your own account is needed.` : count,
    actions: lacking?.connect || linkButton(to(["mine", "client"], { toolset: server }), "Use in a client"),
  };
}

/**
 * @param {Api.OwnTool} tool
 * @param {Account[]} accounts
 */
function toolState(tool, accounts) {
  const name = tool.needs_connection ? tool.server : tool.credential;
  // A token and a connection can have the same name, and one of them may be left over.
  const needed = accounts.filter((one) => one.name === name && one.servers.includes(tool.server));
  if (needed.some(isLacking)) return badge("needs your account", "warn");
  return tool.available ? badge("running", "good") : badge(UNSERVED, "bad");
}

/**
 * @param {Api.OwnTool[]} all
 * @param {Account[]} accounts
 */
function toolList(all, accounts) {
  const server = param("server");
  const shown = all.filter((tool) => !server || tool.server === server);
  const list = table(
    shown,
    [
      ["Tool", (tool) => html`${code(tool.name)}${note(tool.description)}`, "wide"],
      ["Server", (tool) => tool.server],
      ["Effect", (tool) => (tool.effects === "READ_ONLY" ? "Only reads" : "Can change things")],
      ["State", (tool) => toolState(tool, accounts)],
    ],
    "You may use no tool of this server.",
  );
  const limits = note("A tool in quarantine is not listed. A budget or a throttle can still stop a call; Calls then says so.");
  return card(server ? html`Tools of ${code(server)}` : "All my tools", [list, limits], server && link(here({ server: "" }), "Show all"));
}

/** @param {Api.OwnHeldCall[]} held */
function waiting(held) {
  const count = held.filter((call) => call.confirmable).length;
  const title = count === 1 ? "A call of your agent waits for you" : `${number(count)} calls of your agents wait for you`;
  return (
    count > 0 && callout("warning", title, "Check that you asked for it.", linkButton(to(["mine", "calls"]), "See what waits", "primary"))
  );
}

async function everything() {
  const [own, held] = await Promise.all([ownTools(), heldCalls()]);
  return { ...own, held, accounts: await accountsFor(own.tools) };
}

/** @param {Awaited<ReturnType<typeof everything>>} own */
function overview({ tools, servers, held, accounts }) {
  const request = may("access.request") && linkButton(to(["mine", "access"]), "Request access", "primary");
  if (!tools.length) return [waiting(held), empty("You may use no tool yet.", request, "plug")];
  const cards = servers.map((server) => serverCard(server, tools, accounts));
  return html`${waiting(held)}${cards.length > 0 && gallery(cards)}${toolList(tools, accounts)}`;
}

// The filter by server needs no new read.
export const tools = () => load(everything, overview, { address: "own" });

/** @param {Awaited<ReturnType<typeof ownTools>>} own */
function setUp({ servers, toolsets }) {
  const options = [
    { value: "", label: "All my tools" },
    ...toolsets.map((value) => ({ value, label: `Toolset ${value}` })),
    // A toolset takes the address of a server of its name.
    ...servers.filter((value) => !toolsets.includes(value)).map((value) => ({ value, label: `Server ${value}` })),
  ];
  const toolset = options.find(({ value }) => value === param("toolset"))?.value ?? "";
  const choose = (/** @type {Data} */ data) => go(here({ toolset: String(data.toolset) }));
  const fields = [{ name: "toolset", label: "Tools to offer", options }];
  return card("Set up a client", html`<${Fields} fields=${fields} data=${{ toolset }} set=${choose} />${clientConfig(toolset)}`);
}

export const client = () => load(ownTools, setUp, { address: "own" });
