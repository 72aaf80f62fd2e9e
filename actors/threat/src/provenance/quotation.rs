//! The links that a command only quotes, in the message of a commit, a pull request or an issue, or only searches for.

use std::collections::HashSet;

use aesp_destination::Destination;

use super::{
    mention::{Mention, mentions},
    shell::{self, Step},
    words::Vocabulary,
};

/// Each message costs a pass over the command. Links in further ones count as destinations.
const MAX_MESSAGES: usize = 16;

static GH_OPTIONS: Vocabulary = Vocabulary::new("--body -b --title -t --notes --comment --subject");
static GIT_OPTIONS: Vocabulary = Vocabulary::new("--message -m -am -sm");
const SEARCH_PROGRAMS: [&str; 8] = ["grep", "egrep", "fgrep", "rg", "cd", "head", "tail", "wc"];
/// With one of these, the shell or ripgrep may run another program or open a connection.
const NOT_IN_SEARCHES: [&str; 7] = ["$", "`", "(", "<", ">", "--pre", "--hostname-bin"];

/// Returns whether a command does nothing but search files and print what it finds.
pub(super) fn only_searches(command: &str) -> bool {
    let is_plain = |text: &str| !NOT_IN_SEARCHES.iter().any(|part| text.contains(part));
    let searches = |step: &Step| {
        step.words.first().is_none_or(|program| SEARCH_PROGRAMS.contains(&program.as_str()))
            && step.words.iter().all(|word| is_plain(word))
    };
    is_plain(command) && shell::steps(command).iter().all(searches)
}

/// Returns the links that stand outside the commands' messages, or nothing if they have no message.
pub(super) fn unquoted_links<'a>(commands: impl Iterator<Item = &'a str>) -> Option<HashSet<Destination>> {
    let mut rests = Vec::new();
    let mut has_message = false;
    for command in commands {
        let steps = shell::steps(command);
        let mut rest = command.to_owned();
        for message in steps.iter().flat_map(messages).take(MAX_MESSAGES) {
            if runs_nothing(message, command) {
                has_message = true;
                let written =
                    if rest.contains(message) { message.to_owned() } else { message.replace('"', "\\\"") };
                rest = rest.replacen(&written, " ", 1);
            }
        }
        rests.push(rest);
    }
    if !has_message {
        return None;
    }
    let mut links = HashSet::new();
    mentions(&rests.join("\n"), None, &mut |mention| {
        if let Mention::Link(link) = mention {
            links.insert(link.destination.clone());
        }
    });
    Some(links)
}

/// Returns a step's messages that may have a link.
fn messages(step: &Step) -> Vec<&str> {
    let options = match (step.program(), step.operands().next()) {
        ("gh", Some("pr" | "issue" | "release")) => &GH_OPTIONS,
        ("git", Some("commit" | "tag" | "merge")) => &GIT_OPTIONS,
        _ => return Vec::new(),
    };
    let words = step.invocation();
    let apart = words.windows(2).filter(|pair| options.has(&pair[0])).map(|pair| pair[1].as_str());
    let joined = words.iter().filter_map(|word| word.split_once('=')).filter(|(name, _)| options.has(name));
    let all = apart.chain(joined.map(|(_, message)| message));
    all.filter(|message| has_link(message)).collect()
}

fn has_link(message: &str) -> bool {
    message.split_once("://").is_some_and(|(_, address)| address.contains('.'))
}

/// Returns whether the shell substitutes no program's output in a message, other than a literal here-document.
fn runs_nothing(message: &str, command: &str) -> bool {
    if let Some((delimiter, document)) =
        message.strip_prefix("$(cat <<'").and_then(|rest| rest.split_once("'\n"))
    {
        let after = document.lines().skip_while(|line| !line.starts_with(delimiter));
        return after.map(str::trim).eq([delimiter, ")"]);
    }
    let live = if command.contains("\\\\") { message.to_owned() } else { message.replace("\\`", "") };
    !(live.contains("$(") || live.contains('`')) || command.contains(&format!("'{message}'"))
}
