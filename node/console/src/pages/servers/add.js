// Adds servers. The Host reads what was pasted, as `aesp server add` does, and the person confirms what it found.
import { api } from "../../api.js";
import { sentence } from "../../format.js";
import { html } from "../../html.js";
import { may } from "../../me.js";
import { action, proceed } from "../../ui/form.js";
import { code, facts, inline, list, problem, text } from "../../ui/layout.js";
import { callout } from "../../ui/panels.js";
import { choiceFields, choiceOf, packed } from "./document.js";
import { ensureRole } from "./role.js";
import { settingsFields, settingsOf, unfilled } from "./settings.js";
import { kindOf, targetOf } from "./state.js";

/** @typedef {Api.Routes["POST /v1/servers:parse"][0]} Pasted */
/** @typedef {Api.ParseServersResponse} Parsed */

/** @param {Api.ParsedServer} server */
const found = ({ definition, secrets }) =>
  facts([
    [kindOf(definition).label, code(targetOf(definition))],
    ["Stored as secrets", inline(Object.keys(secrets).sort().map(code))],
    ["Login", definition?.remote?.oauth && "OAuth"],
  ]);

/** @param {Parsed} parsed */
function remarks({ refused, notes }) {
  const reasons = refused.map(({ name, reason }) => `${name}: ${reason}`);
  return html`
    ${refused.length > 0 && callout("warning", "These can't be added as they are", list(reasons))}
    ${notes.length > 0 && callout("info", "Worth knowing", list(notes.map(sentence)))}`;
}

/**
 * Stores a server and makes its role. Returns the warnings, if there are any.
 * @param {Api.Routes["POST /v1/servers"][0]} request
 */
async function store(request) {
  const stored = await api("POST /v1/servers", request);
  const ofRole = await makeRole(stored.name);
  const placeholders = unfilled(stored);
  return placeholders.length ? [callout("warning", `${stored.name} is added, with warnings`, list(placeholders)), ofRole] : ofRole;
}

/**
 * Returns a warning unless it has made the server's role.
 * @param {string} name
 */
async function makeRole(name) {
  if (!may("role.create") || !may("role.list")) {
    return callout("warning", `${name} is added, but no role was made`, "Ask an administrator for a role that grants its tools.");
  }
  return ensureRole(name).then(
    (role) =>
      !role.isNew &&
      callout(
        "warning",
        `${name} is added, and its role exists already`,
        `Whoever has ${role.name} gets its tools once they are activated.`,
      ),
    (error) => callout("warning", `${name} is added, but has no role yet`, sentence(error.message)),
  );
}

/**
 * @param {Pasted} pasted
 * @param {Parsed} parsed
 * @param {Api.ParsedServer} server
 * @returns {Action}
 */
function confirmOne({ openapi_document }, parsed, server) {
  const given = server.definition ?? {};
  const run = (/** @type {Values} */ value) => {
    const { definition, secrets } = settingsOf(given, value);
    return store({ name: value("name"), definition, secrets: { ...server.secrets, ...secrets }, openapi_document });
  };
  const name = { name: "name", label: "Server's name", value: server.name, required: true, hint: "Its tools' names begin with it." };
  const about = html`${remarks(parsed)}${found(server)}`;
  return { label: "Add", title: "Add this server", about, fields: [name, ...settingsFields(given)], shows: true, run };
}

/**
 * A server that fails loses only itself.
 * @param {Parsed} parsed
 * @returns {Action}
 */
function confirmSeveral(parsed) {
  /** @type {(server: Api.ParsedServer, index: number) => Field} */
  const field = (server, index) => ({ name: `server${index}`, label: server.name, type: "checkbox", value: true, hint: found(server) });
  const run = async (/** @type {Values} */ value) => {
    const chosen = parsed.servers.filter((_, index) => value.on(`server${index}`));
    if (!chosen.length) throw new Error("choose at least one server");
    const troubles = [];
    for (const server of chosen) {
      const trouble = await store(server).catch((error) => html`<p>${text(server.name)} is not added:</p>${problem(error)}`);
      if (trouble) troubles.push(trouble);
    }
    return troubles.length > 0 && html`${troubles}${troubles.length < chosen.length && html`<p>The others are added.</p>`}`;
  };
  return { label: "Add", title: "Add these servers", about: remarks(parsed), fields: parsed.servers.map(field), shows: true, run };
}

/**
 * @param {Pasted} pasted
 * @param {string[]} names
 * @returns {Action}
 */
function askVariables(pasted, names) {
  const run = (/** @type {Values} */ value) => {
    const variables = Object.fromEntries(names.map((name, index) => [name, value(`variable${index}`)]));
    return read({ ...pasted, variables });
  };
  return {
    label: "Continue",
    title: "Fill in the file's variables",
    about: "The file takes these from its machine. Leave one empty if it has a default, or if you don't want its server.",
    fields: names.map((label, index) => ({ name: `variable${index}`, label, type: "password" })),
    shows: true,
    run,
  };
}

/**
 * Has the Host read the text, and opens the next dialog.
 * @param {Pasted} pasted
 * @returns {Promise<boolean>} True, so that this dialog reports nothing as done.
 */
async function read(pasted) {
  const parsed = await api("POST /v1/servers:parse", pasted);
  const [first, second] = parsed.servers;
  const lacksVariables = parsed.refused.length > 0 && parsed.variables.length > 0 && !pasted.variables;
  if (lacksVariables) proceed(askVariables(pasted, parsed.variables));
  else if (second) proceed(confirmSeveral(parsed));
  else if (first) proceed(confirmOne(pasted, parsed, first));
  else throw new Error(parsed.refused.map(({ name, reason }) => `${name} can't be added: ${reason}.`).join(" "));
  return true;
}

/** @param {Values} value */
function readPasted(value) {
  if (Boolean(value("text")) === Boolean(value("file"))) throw new Error("either paste something or choose a file");
  return read({ text: value("text") || value("file"), file_name: value.fileName("file") });
}

/** @param {"primary"} [tone] */
export const addServer = (tone) =>
  action({
    label: "Add a server",
    icon: "add",
    needs: "server.create",
    tone,
    about: "Nothing is stored before you have seen what the Host makes of it, and no agent gets a tool before you have reviewed it.",
    fields: [
      {
        name: "text",
        label: "URL, command or client's file",
        type: "area",
        placeholder: 'https://mcp.example.com/mcp\n\nuvx mcp-server-time\n\n{ "mcpServers": { … } }',
        hint: "Files of Claude, Cursor, VS Code, Codex, Gemini CLI, Zed and opencode. Keys in them become secrets, which nobody can read back.",
      },
      { name: "file", label: "Or choose the file", type: "file" },
    ],
    confirm: "Continue",
    shows: true,
    run: readPasted,
  });

export const addRestApi = () =>
  action({
    label: "Add a REST API",
    needs: "server.create",
    about: "Each operation of its OpenAPI document becomes a tool.",
    fields: [
      { name: "document", label: "OpenAPI document", type: "file", required: true, hint: "Swagger 2.0 or OpenAPI 3, as JSON or YAML." },
      { name: "url", label: "Base URL", type: "url", hint: "By default, the document's." },
      ...choiceFields(),
    ],
    confirm: "Continue",
    shows: true,
    run: async (value) => read({ text: value("url"), openapi_document: await packed(value("document")), openapi: choiceOf(value) }),
  });
