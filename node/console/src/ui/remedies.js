// The Host words its errors for every client. These tables put them in the console's terms. The first row that matches counts.
import { sentence } from "../format.js";
import { may } from "../me.js";
import { to } from "../route.js";
import { FAILURES } from "./causes.js";

/**
 * A remedy that names one of `commands` and matches `when`, and what to do here instead. The commands are written out, so that
 * scripts/check-messages finds one that is gone. `$1` in `say` and `path` is the command's first argument, which it must then have.
 * @typedef {{ commands?: string[], when?: RegExp, say: string, path: string[], label: string, needs?: Needs }} Remedy
 * @type {Remedy[]}
 */
// biome-ignore format: one row a line
const REMEDIES = [
  // Servers
  { commands: ["aesp server bridge"], say: "Start a bridge for the server.", path: ["servers"], label: "Go to Servers", needs: "server.list" },
  { when: /and then run (aesp server upgrade)/, say: "Review the server's tools again to see what to change first.", path: ["servers"], label: "Go to Servers" },
  { commands: ["aesp server upgrade"], say: "Review the server's tools.", path: ["servers", "server", "$1"], label: "Go to the server", needs: "server.read" },
  { commands: ["aesp server set", "aesp server show", "aesp server logs", "aesp server restart"], say: "Check the server's state and settings.", path: ["servers", "server", "$1"], label: "Go to the server", needs: "server.read" },
  { commands: ["aesp server add", "aesp setup"], say: "Add the server first.", path: ["servers"], label: "Go to Servers" },
  { commands: ["aesp server set", "aesp server show", "aesp server upgrade", "aesp server remove", "aesp server list", "aesp server logs"], say: "Check the server's settings and state.", path: ["servers"], label: "Go to Servers" },

  // Tools
  { when: /start a Runtime that fulfils/, say: "Start its server, or see why it is down.", path: ["servers"], label: "Go to Servers", needs: "contract.create" },
  { commands: ["aesp tool activate"], say: "Activate the tool first.", path: ["tools"], label: "Go to Tools", needs: "contract.list" },
  { commands: ["aesp toolset update"], when: /^after the upgrade/, say: "Then put the new names into the toolset.", path: ["tools", "toolsets"], label: "Go to Toolsets", needs: "toolset.list" },
  { commands: ["aesp toolset update"], say: "Choose another name, or edit that toolset.", path: ["tools", "toolsets"], label: "Go to Toolsets", needs: "toolset.list" },
  { commands: ["aesp toolset list", "aesp toolset show", "aesp toolset delete"], say: "Check the toolsets as they are now.", path: ["tools", "toolsets"], label: "Go to Toolsets", needs: "toolset.list" },
  { commands: ["aesp tool list", "aesp tool show"], say: "Check the name and version.", path: ["tools"], label: "Go to Tools", needs: "contract.list" },
  { commands: ["aesp runtime list", "aesp cluster status"], say: "See which nodes and Runtimes are up.", path: ["cluster"], label: "Go to Cluster", needs: ["cluster.read", "runtime.list"] },

  // A person's own
  { commands: ["aesp connection open", "aesp credential set"], say: "Connect your account first.", path: ["mine", "accounts"], label: "Go to Accounts" },

  // Approvals
  { when: /account create call-approver/, say: "Create an account of this tenant that decides on held calls.", path: ["approvals"], label: "Go to Approvals", needs: "principal.create" },
  { commands: ["aesp approval list"], say: "Repeat this once it is approved.", path: ["approvals"], label: "Go to Approvals", needs: "approval.list" },

  // Access
  { when: /--even-if-locked-out/, say: "Get the permission through another role first, or ask another administrator to make this change.", path: ["access", "roles"], label: "Go to Roles", needs: "role.list" },
  { when: /^review the (?:role|other change), then repeat/, say: "Somebody else changed it first. Copy what you entered, reload the page and repeat your change.", path: ["access"], label: "Go to Access", needs: ["role.list", "policy.list"] },
  { commands: ["aesp policy simulate"], when: /first: /, say: "Choose Replay beside this version first.", path: ["access", "policies"], label: "Go to Policies", needs: "policy.list" },
  { commands: ["aesp policy activate --shadow"], when: /first: /, say: "Activate it with “Only try it in shadow” first.", path: ["access", "policies"], label: "Go to Policies", needs: "policy.list" },
  { commands: ["aesp account create NAME --role platform-admin"], say: "Give another account the role platform-admin first.", path: ["access"], label: "Go to Access", needs: "principal.list" },
  { commands: ["aesp role create", "aesp role assign", "aesp role list"], say: "Give a role that allows it.", path: ["access", "roles"], label: "Go to Roles", needs: "role.list" },
  { commands: ["aesp role update", "aesp role delete"], say: "Edit or delete the role.", path: ["access", "roles"], label: "Go to Roles", needs: "role.list" },
  { commands: ["aesp role revoke"], say: "Remove the role from the account or group.", path: ["access"], label: "Go to Access", needs: "principal.list" },
  { commands: ["aesp account create", "aesp account list"], say: "Check which accounts there are.", path: ["access"], label: "Go to Access", needs: "principal.list" },

  // Privacy and cost
  { when: /a tool that a policy permits data\.detokenize/, say: "Use the template “Give tools the real values”.", path: ["access", "templates"], label: "Go to the templates", needs: "policy.update" },
  { commands: ["aesp privacy enable", "aesp privacy disable", "aesp privacy types"], say: "Change the presets, rules or types.", path: ["privacy", "masking"], label: "Go to Masking", needs: "config.write" },
  { commands: ["aesp privacy request", "aesp privacy export", "aesp privacy erase"], say: "Check the open requests.", path: ["privacy", "requests"], label: "Go to Subjects' requests", needs: "privacy.read" },
  { commands: ["aesp cost card add"], when: /^(?:add|give the usage)/, say: "Set a price.", path: ["cost", "prices"], label: "Go to Prices", needs: "cost.configure" },
  { commands: ["aesp cost card list"], say: "Check the versions of the prices.", path: ["cost", "prices"], label: "Go to Prices", needs: "cost.read" },
  { commands: ["aesp cost settings --help"], say: "Choose the currency first.", path: ["cost", "prices"], label: "Go to Prices", needs: "cost.configure" },
  { commands: ["aesp cost close"], when: /close it/, say: "Close $1 first, once it has ended.", path: ["cost", "statements"], label: "Go to Statements", needs: "cost.close" },
  { commands: ["aesp cost adjust"], when: /^to reverse it/, say: "To reverse it, book the opposite adjustment with the same month and names.", path: ["cost", "statements"], label: "Go to Statements", needs: "cost.correct" },
  { commands: ["aesp cost adjust"], when: /^to correct/, say: "To correct it, book an adjustment.", path: ["cost", "statements"], label: "Go to Statements", needs: "cost.correct" },
  { commands: ["aesp cost report"], when: /^list those with charges/, say: "The unfiltered report has all that have charges.", path: ["cost", "spend"], label: "Go to Spend", needs: "cost.read" },
  { commands: ["aesp cost budget"], when: /^(?!.*--start)/, say: "Check the budget.", path: ["cost", "budgets"], label: "Go to Budgets", needs: "budget.list" },
];

/** @type {Array<[RegExp, string]>} */
const WORDINGS = [
  [/no connected Runtime fulfils (\S+)/i, "no server is running this tool ($1)"],
  [/no Runtime that fulfils the tool/i, "no server that runs this tool"],
  [/every Runtime that fulfils/i, "every server that runs"],
  [/matches no contract in service/, "matches no active tool"],
  [/ \(--rename \S+\)/, ' under "Names and descriptions"'],
  [/start the bridge with --private-network ([\da-f.:/]+)/, 'its bridge needs $1 under "Private networks" in "Start a bridge"'],
  [/start the bridge with --allow-programs/, 'its bridge needs the command from "Start a bridge"'],
  [/start the bridge with (--\S+ [^\s;,]+)/, 'add $1 to the command from "Start a bridge"'],
  [/ \(--token KEY\)/, ""],
  [/repeat the request, and ask to replace it/, "choose another name, or cancel and press Edit in that budget's row"],
  [/(?<=--exclude '\S*),/g, ", "],
  [/run: aesp toolset update \S+ --exclude '(.*)' /, 'put $1 under "Leave out the tools", and tick '],
  [/, and then run (aesp server upgrade)/, ""],
  [/--allow-unmatched/, '"Keep entries that match no tool yet"'],
  [/(must be approved first|needed an approval, and the request [a-z ]+): apr_\w{26}/, "$1."],
  [/this needs approval first: apr_\w{26}(?:, apr_\w{26})*/g, "this needs approval first"],
  [/nothing grants tool\.invoke here/, "no role granted this call"],
  [/\bfulfils\b/g, "runs"],
  [/\bfulfil\b/g, "run"],
];

/**
 * Returns a message of the Host in the user's words.
 * @param {string} message
 */
export const plainly = (message) => WORDINGS.reduce((worded, [pattern, words]) => worded.replace(pattern, words), message);

/**
 * Returns the word after the row's command, unless it is a flag or a placeholder in capitals.
 * @param {Remedy} row
 * @param {string} next
 */
function argumentOf({ commands = [] }, next) {
  const [rest = ""] = commands.flatMap((command) => next.split(`${command} `).slice(1));
  const word = /^\w[\w-]*/.exec(rest)?.[0] ?? "";
  return /^[A-Z_-]+$/.test(word) ? "" : word;
}

/**
 * @param {Remedy} row
 * @param {string} next
 */
function matches(row, next) {
  if (row.when && !row.when.test(next)) return false;
  if (row.commands && !row.commands.some((command) => next.includes(command))) return false;
  const needsArgument = [row.say, ...row.path].some((template) => template.includes("$1"));
  return !needsArgument || argumentOf(row, next) !== "";
}

/**
 * Returns what to do about an error, and where. A remedy that only a terminal can carry out stays as it is.
 * @param {string} next The Host's remedy.
 * @returns {{ say: string, href?: string, label?: string }}
 */
export function remedy(next) {
  const row = REMEDIES.find((one) => matches(one, next));
  if (!row) return { say: plainly(next) };
  if (!may(row.needs)) return { say: "Ask an administrator of this tenant." };
  const argument = argumentOf(row, next);
  const fill = (/** @type {string} */ template) => template.split("$1").join(argument);
  return { say: fill(row.say), href: to(row.path.map(fill)), label: row.label };
}

/**
 * Returns the reason of an audit event as a sentence, without its error code.
 * @param {string} reason
 */
export function plainReason(reason) {
  const message = reason.replace(/^[A-Z_]+: /, "");
  if (!reason.startsWith("TOOL_FAILED: ")) return sentence(plainly(message));
  return FAILURES.get(message) ?? (message === "TOOL_FAILED" ? "The tool reported an error." : sentence(plainly(message)));
}
