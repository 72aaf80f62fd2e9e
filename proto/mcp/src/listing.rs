use std::collections::HashSet;

use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

/// The longest name of a contract.
const NAME: usize = 64;
/// The length of the underscore and six digits that end a mapped name.
const SUFFIX: usize = 7;
/// In a part of a split list: the contract names of tools that are in other parts, as far as a prompt could want them.
const TAKEN: &str = "takenNames";
/// The names of auxiliary contracts, behind the prefix.
const COMPLETION: &str = "completion";
const INSTRUCTIONS: &str = "instructions";
const LINKS: &str = "linked_resources";

/// What is listed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Feature {
    /// A tool.
    #[default]
    Tool,
    /// A resource, or a template of them.
    Resource,
    /// A prompt.
    Prompt,
    /// That the server proposes values for arguments of prompts and templates.
    Completion,
    /// What the server tells models about itself.
    Instructions,
    /// That the server can read the resources which its results link to.
    Links,
}

impl Feature {
    /// Returns whether its contract serves the server's other contracts. Clients don't get it in their lists.
    #[must_use]
    pub fn is_auxiliary(self) -> bool {
        matches!(self, Self::Completion | Self::Instructions | Self::Links)
    }
}

/// Something that an MCP server has.
#[derive(Clone, Debug, PartialEq)]
pub struct Listed<'a> {
    /// What it is.
    pub feature: Feature,
    /// The name of its contract.
    pub name: String,
    /// What the server knows it by: a name, a URI or a template.
    pub original: &'a str,
    /// As the server describes it.
    pub described: &'a Value,
}

/// Returns what a server has, by the names of the contracts for it: both who makes these and who fulfils them ask here.
///
/// `list` is the result of `tools/list`, beside whose `tools` there may be `resources`, `resourceTemplates`, `prompts` and the server's
/// `capabilities`, `instructions` and `serverName`. A tool keeps its name behind the prefix if a contract can have that name. Otherwise it gets a similar name that ends in six
/// digits of its digest, whatever other tools there are. A prompt that is called as a tool is gets `_prompt` behind its name, and a resource six
/// digits of the digest of its URI.
#[must_use]
pub fn listed<'a>(list: &'a Value, prefix: &str) -> Vec<Listed<'a>> {
    let all = |field: &str| list[field].as_array().map(Vec::as_slice).unwrap_or_default();
    let text = |value: &'a Value, field: &str| value[field].as_str().unwrap_or_default();
    let mut found = Vec::new();
    for tool in all("tools") {
        let original = text(tool, "name");
        let name = tool_name(prefix, original);
        found.push(Listed { feature: Feature::Tool, name, original, described: tool });
    }
    let elsewhere = all(TAKEN).iter().filter_map(|name| name.as_str().map(str::to_owned));
    let tools: HashSet<String> = found.iter().map(|tool| tool.name.clone()).chain(elsewhere).collect();
    let mut prompts = HashSet::new();
    for prompt in all("prompts") {
        let original = text(prompt, "name");
        let mut name = plain(prefix, original, NAME);
        if tools.contains(&name) {
            name = plain(prefix, original, NAME - SUFFIX) + "_prompt";
        }
        if tools.contains(&name) || !prompts.insert(name.clone()) {
            name = digested(prefix, original, &format!("prompt {original}"));
        }
        found.push(Listed { feature: Feature::Prompt, name, original, described: prompt });
    }
    let resources = all("resources").iter().map(|one| (one, text(one, "uri")));
    let templates = all("resourceTemplates").iter().map(|one| (one, text(one, "uriTemplate")));
    for (described, original) in resources.chain(templates) {
        let name = digested(prefix, text(described, "name"), original);
        found.push(Listed { feature: Feature::Resource, name, original, described });
    }
    found.extend(auxiliary(list, prefix, |name| tools.contains(name) || prompts.contains(name)));
    found
}

/// Returns the name of a tool's contract.
#[must_use]
pub fn tool_name(prefix: &str, original: &str) -> String {
    let name = format!("{prefix}{original}");
    if name == plain(prefix, original, NAME) { name } else { digested(prefix, original, original) }
}

fn auxiliary<'a>(list: &'a Value, prefix: &str, is_taken: impl Fn(&str) -> bool) -> Vec<Listed<'a>> {
    let mut found = Vec::new();
    let completes = &list["capabilities"]["completions"];
    if completes.is_object() {
        let mut name = plain(prefix, COMPLETION, NAME);
        if is_taken(&name) {
            name = digested(prefix, COMPLETION, "completion/complete");
        }
        found.push(Listed { feature: Feature::Completion, name, original: "", described: completes });
    }
    let mut add = |feature, word: &str, described| {
        let mut name = plain(prefix, word, NAME);
        // Several servers may have no prefix.
        if prefix.is_empty() || name.len() == NAME || is_taken(&name) {
            name = digested(prefix, word, &format!("{word} {}", list["serverName"]));
        }
        found.push(Listed { feature, name, original: "", described });
    };
    if list["instructions"].as_str().is_some_and(|text| !text.trim().is_empty()) {
        add(Feature::Instructions, INSTRUCTIONS, &list["instructions"]);
    }
    let reads = &list["capabilities"]["resources"];
    if reads.is_object() && list["tools"].as_array().is_some_and(|tools| !tools.is_empty()) {
        add(Feature::Links, LINKS, reads);
    }
    found
}

/// Splits a list into parts of at most `entries` entries and about `bytes` bytes, with the entries that are `wanted`. [`listed`] gives each entry
/// the name that it has in the whole list. Prompts stay together, since their names depend on each other.
#[must_use]
pub fn split(
    list: &Value,
    prefix: &str,
    wanted: impl Fn(&Listed<'_>) -> bool,
    entries: usize,
    bytes: usize,
) -> Vec<Value> {
    let all = listed(list, prefix);
    let (prompts, others): (Vec<_>, Vec<_>) = all.iter().partition(|one| one.feature == Feature::Prompt);
    let mut contested: HashSet<String> =
        [COMPLETION, INSTRUCTIONS, LINKS].map(|word| plain(prefix, word, NAME)).into();
    for prompt in &prompts {
        contested.insert(plain(prefix, prompt.original, NAME));
        contested.insert(plain(prefix, prompt.original, NAME - SUFFIX) + "_prompt");
    }
    let taken = others.iter().filter(|one| one.feature == Feature::Tool && contested.contains(&one.name));
    let mut empty = json!({ "tools": [], "prompts": [], "resources": [], "resourceTemplates": [] });
    empty[TAKEN] = taken.map(|tool| tool.name.as_str()).collect();
    for shared in ["capabilities", "clientCapabilities", "protocolVersion", "serverName"] {
        empty[shared] = list[shared].clone();
    }
    let mut parts = Vec::new();
    let mut part = empty.clone();
    part["instructions"] = list["instructions"].clone();
    let mut used_entries = 0;
    let mut used_bytes = 0;
    for one in prompts.into_iter().chain(others).filter(|one| wanted(one)) {
        let field = match one.feature {
            Feature::Tool => "tools",
            Feature::Prompt => "prompts",
            Feature::Resource if one.described["uri"] == one.original => "resources",
            Feature::Resource => "resourceTemplates",
            Feature::Completion | Feature::Instructions | Feature::Links => continue,
        };
        let size = one.described.to_string().len();
        if one.feature != Feature::Prompt
            && used_entries > 0
            && (used_entries >= entries || used_bytes + size > bytes)
        {
            parts.push(std::mem::replace(&mut part, empty.clone()));
            used_entries = 0;
            used_bytes = 0;
        }
        used_entries += 1;
        used_bytes += size;
        part[field].as_array_mut().expect("is made as an array").push(one.described.clone());
    }
    parts.push(part);
    parts
}

/// Makes a name that a contract can have, and that differs with `identity`.
fn digested(prefix: &str, name: &str, identity: &str) -> String {
    format!("{}_{}", plain(prefix, name, NAME - SUFFIX), HEXLOWER.encode(&Sha256::digest(identity)[..3]))
}

/// Makes of a server's name one that a contract can have.
fn plain(prefix: &str, name: &str, longest: usize) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    let mut plain: String = prefix.chars().chain(name.chars()).map(allowed).take(longest).collect();
    if !plain.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_') {
        plain.insert(0, '_');
        plain.truncate(longest);
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(list: &Value, prefix: &str) -> Vec<String> {
        listed(list, prefix).into_iter().map(|one| one.name).collect()
    }

    #[test]
    fn everything_gets_a_name_of_its_own() {
        let list = json!({
            "tools": [{"name": "review"}],
            "prompts": [{"name": "review"}, {"name": "say hello"}],
            "resources": [{"uri": "file:///a", "name": "a.md"}, {"uri": "file:///b", "name": "a.md"}],
            "resourceTemplates": [{"uriTemplate": "file:///{+path}", "name": "7"}],
            "capabilities": {"completions": {}},
        });
        let found = names(&list, "");
        assert_eq!(found[..3], ["review", "review_prompt", "say_hello"]);
        assert!(found[3].starts_with("a_md_") && found[4].starts_with("a_md_") && found[3] != found[4]);
        assert!(found[5].starts_with("_7_"), "{found:?}");
        assert_eq!(found[6], "completion");
        assert_eq!(names(&list, "git_")[0], "git_review");
    }

    #[test]
    fn a_tool_has_the_same_name_whatever_other_tools_there_are() {
        let long = "n".repeat(127);
        let own =
            ["files_read", "files.read", "files/read", "2fa", "检索", &(long.clone() + "a"), &(long + "b")];
        let together = names(&json!({ "tools": own.map(|name| json!({ "name": name })) }), "");
        assert_eq!(together[..2], ["files_read", "files_read_601e4e"]);
        assert_eq!(together.iter().collect::<HashSet<_>>().len(), own.len(), "{together:?}");
        for (name, mapped) in own.iter().zip(&together) {
            assert_eq!(names(&json!({ "tools": [{ "name": name }] }), ""), std::slice::from_ref(mapped));
            assert_eq!(*mapped, plain("", mapped, NAME));
        }
    }

    #[test]
    fn the_parts_of_a_list_have_the_names_of_the_whole() {
        let list = json!({
            "tools": [{"name": "a"}, {"name": "review"}, {"name": "completion"}, {"name": "b.c"}],
            "prompts": [{"name": "review"}, {"name": "x y"}, {"name": "x_y"}],
            "resources": [{"uri": "file:///a", "name": "a"}],
            "resourceTemplates": [{"uriTemplate": "file:///{a}", "name": "a"}],
            "capabilities": {"completions": {}, "resources": {}},
            "instructions": "Be brief.",
            "serverName": "s",
        });
        let whole: HashSet<_> = names(&list, "").into_iter().collect();
        assert_eq!(whole.len(), 12);
        let parts = split(&list, "", |_| true, 2, 1_000);
        assert_eq!(parts.len(), 4);
        assert_eq!(parts.iter().flat_map(|part| names(part, "")).collect::<HashSet<_>>(), whole);
    }

    #[test]
    fn auxiliary_contracts_take_no_name_of_a_tool_or_of_another_server() {
        let list = |server: &str| {
            let tools = json!([{"name": "instructions"}]);
            json!({"tools": tools, "capabilities": {"resources": {}}, "instructions": "x", "serverName": server})
        };
        let found = names(&list("a"), "a_");
        assert!(found[0] == "a_instructions" && found[1].starts_with("a_instructions_"), "{found:?}");
        assert_eq!(found[2], "a_linked_resources");
        let both: HashSet<_> = [names(&list("a"), ""), names(&list("b"), "")].concat().into_iter().collect();
        assert_eq!(both.len(), 5, "{both:?}");
    }

    #[test]
    fn a_name_is_as_long_as_it_may_be() {
        let list = json!({"prompts": [{"name": "ä".repeat(200)}], "resources": [{"uri": "a:b", "name": "x".repeat(99)}]});
        assert!(names(&list, "p_").iter().all(|name| name.len() == NAME));
        assert_eq!(names(&json!({"tools": {}, "prompts": 1}), ""), [""; 0]);
    }
}
