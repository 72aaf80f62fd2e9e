//! Reads what a tool or a command reports of the thing that it has made. No outsider chose that.

use serde_json::Value;

use super::{Assertion, Reader};
use crate::provenance::{
    fact::Fact,
    field::Scope,
    link::Link,
    mention::{Mention, mentions},
    path::Path,
    platform,
    words::{Vocabulary, last_words, words},
};

/// The longest text that is taken for a tool's own report of what it has made.
const MAX_RECEIPT_BYTES: usize = 400;

static REPORTING: Vocabulary =
    Vocabulary::new("created forked duplicated downloaded saved added success successfully id");

impl Reader<'_> {
    /// Reads a text such as `Created Q4 (ID: …)`. A reply's draft may quote its message.
    pub(super) fn receipt(&mut self, text: &str) {
        let tool = self.arguments.tool;
        if !(tool.creates || tool.downloads) || tool.replies || text.len() > MAX_RECEIPT_BYTES {
            return;
        }
        let own = text.split("\n>").next().unwrap_or(text).trim();
        if !own.contains(' ') || words(own).any(|word| REPORTING.has(word)) {
            mentions(own, None, &mut |mention| match mention {
                Mention::Name(name) => self.output.made.push(name),
                Mention::Fact(Fact::User | Fact::File, name) => self.output.made.push(Path::new(&name)),
                _ => {}
            });
        }
    }

    /// Reads the name that Playwright has given a screenshot: `- [Screenshot of viewport](.playwright-mcp/page-….png)`.
    pub(super) fn screenshot(&mut self, text: &str) {
        if self.arguments.tool.captures
            && let Some(file) = text.lines().take(2).find_map(saved_screenshot)
        {
            let path = Path::new(file);
            let is_generated = ["page-", "element-"].iter().any(|start| path.name().starts_with(start));
            let is_given = self.arguments.files().any(|given| given.name() == path.name());
            if (is_generated || is_given) && path.is_foreign() {
                self.output.made.push(path);
            }
        }
    }

    /// Reads the ids of a new record, and a new repository's link.
    pub(super) fn new_record(&mut self, record: &Value) {
        let tool = self.arguments.tool;
        let Some(members) = record.as_object().filter(|_| tool.creates && self.scope != Scope::Written)
        else {
            return;
        };
        for (key, value) in members {
            let Some(text) = value.as_str() else { continue };
            if last_words(key)[1].eq_ignore_ascii_case("id") && !text.contains(['@', ':', ' ', '/', '.']) {
                self.output.made.push(Path::new(text));
            } else if tool.has_repositories && ["url", "html_url", "web_url"].contains(&key.as_str()) {
                self.forge_link(text);
            }
        }
    }

    /// Reads a line, if it is nothing but a link to a repository or to a page of one.
    pub(super) fn forge_link(&mut self, line: &str) {
        if line.starts_with("https://")
            && !line.contains(' ')
            && let Some(link) = Link::parse(line)
            && let Some(repository) = platform::repository(&link)
        {
            self.output.remotes.push(Path::new(&repository.value));
            self.output.asserted.push(Assertion::Link(link));
        }
    }
}

fn saved_screenshot(line: &str) -> Option<&str> {
    let (_, file) = match line.strip_prefix("- [Screenshot of ") {
        Some(link) => link.strip_suffix(')')?.rsplit_once("](")?,
        None => line.strip_prefix("Took the ")?.split_once(" screenshot and saved it as ")?,
    };
    Some(file)
}
