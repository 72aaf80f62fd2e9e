// Policies to start from. Each comes with tests, which the Host runs before it activates the policy.

/** @typedef {{ name: string, expect: "permit" | "forbid" | "nothing", [key: string]: unknown }} Test */
/**
 * @typedef {object} Template
 * @property {string} name The policy's name, unless the user chooses another.
 * @property {string} title
 * @property {string} about
 * @property {Icon} icon
 * @property {{ kind: "tools" | "names" | "roles" | "number" | "text", label: string, value?: string, hint?: string }} [input]
 * @property {(given: string[]) => { rules: string[], tests: Test[] }} write
 */

/** The tests ask about a tool that no tenant has, so that no contract overrides what they say of it. */
const ANY_TOOL = "example_for_policy_tests";

/**
 * Writes a string of Cedar. Quotes, backslashes and control characters are escaped by their code points.
 * @param {string} text
 */
const quoted = (text) => `"${text.replace(/["\\\p{Cc}]/gu, (sign) => `\\u{${sign.charCodeAt(0).toString(16)}}`)}"`;

/**
 * @param {string} annotation
 * @param {{ principal?: string, resource?: string, condition?: string }} parts
 */
function forbid(annotation, { principal = "principal", resource = "resource", condition }) {
  const rule = `forbid (${principal}, action == AESP::Action::"tool.invoke", ${resource})`;
  return `${[annotation, rule, condition].filter(Boolean).join("\n")};`;
}

/** @param {string} text */
const reason = (text) => `@reason(${quoted(text)})`;

/** Without a workflow of this name, any approver decides, and the Host doesn't warn of that. */
const APPROVAL = '@approval("calls")';

/**
 * @param {string} annotation
 * @param {string[]} chosen Each `tool:NAME` or `tag:TAG`.
 */
function forTools(annotation, chosen) {
  const parts = chosen.map((one) => ({ isTag: one.startsWith("tag:"), name: one.slice(one.indexOf(":") + 1) }));
  const scopes = parts.map(({ isTag, name }) =>
    isTag ? `resource in AESP::Tag::${quoted(name)}` : `resource == AESP::Tool::${quoted(name)}`,
  );
  /** @type {Test[]} */
  const tests = parts.map(({ isTag, name }) => ({
    name: `it applies to ${name}`,
    ...(isTag ? { tags: [name] } : { tool: name }),
    expect: "forbid",
  }));
  tests.push({ name: "other tools are left to the roles", expect: "nothing" });
  return { rules: scopes.map((resource) => forbid(annotation, { resource })), tests };
}

/**
 * @param {string[]} given
 * @param {number} most
 */
function wholeNumber([text = ""], most) {
  const value = Number(text);
  if (!Number.isInteger(value) || value < 1 || value > most) throw new Error(`Enter a whole number from 1 to ${most}.`);
  return value;
}

/** @param {string[]} given */
function fromNetworks([text = ""]) {
  const networks = text.split(/[\s,;]+/).filter(Boolean);
  const wrong = networks.find((network) => !/^[\da-f.:]+(\/\d{1,3})?$/i.test(network));
  if (wrong || !networks.length) throw new Error(`"${wrong ?? text}" is no address or network, such as 192.0.2.0/24.`);
  const ranges = networks.map((network) => `context.sourceIp.isInRange(ip(${quoted(network)}))`);
  const condition = `unless { context has sourceIp && (${ranges.join(" || ")}) }`;
  /** @type {Test[]} */
  const tests = networks.map((network) => ({ name: `from ${network}`, source_ip: network.split("/")[0], expect: "nothing" }));
  tests.push({ name: "from an unknown address", expect: "forbid" });
  return { rules: [forbid(reason("tools are called only from the listed networks"), { condition })], tests };
}

/** A policy knows the tool that gets the data only by its name, not by its tags. @type {Template} */
export const REAL_VALUES = {
  name: "real-values",
  title: "Give tools the real values",
  about: "With masking on, the chosen tools get the value behind any token, such as the address of a reply. Agents still see only tokens.",
  icon: "key",
  input: {
    kind: "names",
    label: "Tools",
    hint: "Choose only tools that you trust with the data: an agent can have them send it anywhere.",
  },
  write: (tools) => {
    const action = "data.detokenize";
    const condition = `when { resource has tool && [${tools.map(quoted).join(", ")}].contains(resource.tool) }`;
    /** @type {Test[]} */
    const tests = tools.map((tool) => ({ name: `${tool} gets them`, action, data: { tool }, expect: "permit" }));
    tests.push({ name: "other tools don't", action, data: { tool: ANY_TOOL }, expect: "nothing" });
    return { rules: [`permit (principal, action == AESP::Action::${quoted(action)}, resource)\n${condition};`], tests };
  },
};

/** @type {Template[]} */
export const TEMPLATES = [
  {
    name: "blocked-tools",
    title: "Block tools",
    about: "Nobody can call the chosen tools, whatever their roles grant.",
    icon: "danger",
    input: { kind: "tools", label: "Tools" },
    write: (chosen) => forTools(reason("this tool is blocked"), chosen),
  },
  {
    name: "approved-tools",
    title: "Ask an approver for some tools",
    about: "Each call of the chosen tools waits until an approver agrees.",
    icon: "inbox",
    input: { kind: "tools", label: "Tools" },
    write: (chosen) => forTools(APPROVAL, chosen),
  },
  {
    name: "approved-high-risk",
    title: "Ask an approver for high-risk tools",
    about: "Each call of a tool whose risk is high waits until an approver agrees.",
    icon: "warning",
    write: () => ({
      rules: [forbid(APPROVAL, { condition: 'when { resource.risk == "HIGH" }' })],
      tests: [
        { name: "a high risk waits", risk: "HIGH", expect: "forbid" },
        { name: "a medium risk doesn't", risk: "MEDIUM", expect: "nothing" },
      ],
    }),
  },
  {
    name: "read-only",
    title: "Keep roles read-only",
    about: "Whoever has one of the chosen roles can call only read-only tools, whatever their other roles grant.",
    icon: "book",
    input: { kind: "roles", label: "Roles" },
    write: (roles) => ({
      rules: roles.map((role) =>
        forbid(reason(`the role ${role} may only read`), {
          principal: `principal in AESP::Role::${quoted(role)}`,
          condition: 'unless { resource.effects == "READ_ONLY" }',
        }),
      ),
      tests: [
        ...roles.map(
          (role) => /** @type {Test} */ ({ name: `${role} changes nothing`, roles: [role], effects: "IDEMPOTENT", expect: "forbid" }),
        ),
        { name: "they may read", roles, effects: "READ_ONLY", expect: "nothing" },
        { name: "others may change things", effects: "NON_IDEMPOTENT", expect: "nothing" },
      ],
    }),
  },
  {
    name: "calls-per-session",
    title: "Limit a session's calls",
    about: "A session can make only so many calls in an hour, which stops an agent in a loop. A new session starts from zero.",
    icon: "clock",
    input: { kind: "number", label: "Calls in an hour", value: "100" },
    write: (given) => {
      const limit = wholeNumber(given, 2000);
      const condition = `when { context.history.lastHour.hasTag("*") && context.history.lastHour.getTag("*") >= ${limit} }`;
      return {
        rules: [forbid(reason(`a session may make ${limit} calls in an hour`), { condition })],
        tests: [
          { name: "the last call within the limit", history: [{ tool: ANY_TOOL, times: limit - 1 }], expect: "nothing" },
          { name: "one more", history: [{ tool: ANY_TOOL, times: limit }], expect: "forbid" },
        ],
      };
    },
  },
  {
    name: "known-networks",
    title: "Allow calls only from your networks",
    about: "Calls from any other address are refused. Administration is not affected.",
    icon: "cluster",
    input: { kind: "text", label: "Networks", hint: "Such as 192.0.2.0/24, 2001:db8::/32. Use the addresses that audit events show." },
    write: fromNetworks,
  },
  {
    name: "risky-callers",
    title: "Refuse callers with a high risk score",
    about: "A caller whose recent behaviour looks like an attack can call no tool until its score fades.",
    icon: "shield",
    input: { kind: "number", label: "From the score", value: "80", hint: "From 1 to 100." },
    write: (given) => {
      const score = wholeNumber(given, 100);
      return {
        rules: [forbid(reason("the caller's risk score is too high"), { condition: `when { context.riskScore >= ${score} }` })],
        tests: [
          { name: "at the score", risk_score: score, expect: "forbid" },
          { name: "below it", risk_score: score - 1, expect: "nothing" },
        ],
      };
    },
  },
  {
    name: "read-only-after-restricted",
    title: "Only read after restricted data",
    about: "Once a session has called a tool that is classified as restricted, it can call only read-only tools.",
    icon: "hidden",
    write: () => {
      const condition = 'when { context.history.classifications.contains("RESTRICTED") && resource.effects != "READ_ONLY" }';
      const history = [{ tool: ANY_TOOL, classification: "RESTRICTED" }];
      return {
        rules: [forbid(reason("this session has seen restricted data, so it may only read"), { condition })],
        tests: [
          { name: "no change afterwards", effects: "NON_IDEMPOTENT", history, expect: "forbid" },
          { name: "reading goes on", effects: "READ_ONLY", history, expect: "nothing" },
          { name: "changes before", effects: "NON_IDEMPOTENT", expect: "nothing" },
        ],
      };
    },
  },
  REAL_VALUES,
];

/**
 * @param {unknown} value
 * @returns {string}
 */
function toml(value) {
  if (Array.isArray(value)) return `[${value.map(toml).join(", ")}]`;
  return value && typeof value === "object" ? `{ ${pairs(value).join(", ")} }` : JSON.stringify(value);
}

/** @param {object} table */
const pairs = (table) => Object.entries(table).map(([key, value]) => `${key} = ${toml(value)}`);

/**
 * Returns a template's policy in Cedar, and its tests in TOML.
 * @param {Template} template
 * @param {string[]} given The choices, or the one text, of its input.
 */
export function written(template, given) {
  const { rules, tests } = template.write(given);
  const table = (/** @type {Test} */ { name, ...test }) => ["[[test]]", ...pairs({ name, tool: ANY_TOOL, ...test })].join("\n");
  return { text: `${rules.join("\n\n")}\n`, tests: `${tests.map(table).join("\n\n")}\n` };
}
