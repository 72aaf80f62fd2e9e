//! The repositories and users that `gh`, `glab` and the tools of forges are given.

use aesp_destination::has_space;
use serde_json::{Map, Value};

use super::{
    path::Path,
    shell::{self, Step},
    words::Vocabulary,
};

/// What `gh` and `glab` do to an issue, a pull request or the like that changes it.
static CHANGES: Vocabulary = Vocabulary::new(
    "create new comment note edit update close reopen delete merge review approve transfer upload set add run",
);

/// The repository of a command.
pub(super) struct Repository<'a> {
    pub(super) name: &'a str,
    /// The command changes something there.
    pub(super) is_changed: bool,
}

/// Returns the repositories that a command line gives to those programs, to read or to change.
pub(super) fn repositories(line: &str) -> Vec<Path> {
    let steps = shell::steps(line);
    let scripts = Vec::from_iter(steps.iter().flat_map(Step::script));
    let forges = steps.iter().chain(&scripts).filter(|step| ["gh", "glab"].contains(&step.program()));
    let named = forges.filter_map(|step| repository(step.invocation().get(1..)?));
    named
        .filter(|one| one.name.contains('/'))
        .map(|one| Path::new(one.name.trim_end_matches(".git")))
        .collect()
}

/// Returns the repository that the arguments of one of those programs name.
pub(super) fn repository(words: &[String]) -> Option<Repository<'_>> {
    let named = value(words, ["-R", "--repo"]);
    let mut operands =
        words.iter().map(String::as_str).filter(|word| !word.starts_with('-') && Some(*word) != named);
    let noun = operands.next()?;
    if noun == "api" {
        let path = operands.find_map(|word| word.trim_start_matches('/').strip_prefix("repos/"))?;
        let name = path.match_indices('/').nth(1).map_or(path, |(end, _)| &path[..end]);
        return Some(Repository { name, is_changed: is_writing_request(words) });
    }
    let is_changed = CHANGES.has(operands.next()?);
    let name = if noun == "repo" { named.or_else(|| operands.next()) } else { named }?;
    Some(Repository { name, is_changed })
}

/// Returns the users whom a step of those programs assigns, asks for a review, lets in or forks to.
pub(super) fn users(step: &Step) -> Vec<&str> {
    let mut operands = step.operands();
    if operands.next() == Some("api") && is_writing_request(step.invocation()) {
        let user_in =
            |path| ["/collaborators/", "/memberships/"].iter().find_map(|part| str::split_once(path, part));
        return operands.filter_map(user_in).map(|(_, user)| user).collect();
    }
    if step.operands().take(2).eq(["repo", "fork"]) {
        return step.long_values("org");
    }
    if !operands.any(|word| CHANGES.has(word)) {
        return Vec::new();
    }
    let lists = [
        step.values('a', "assignee"),
        step.values('r', "reviewer"),
        step.long_values("add-assignee"),
        step.long_values("add-reviewer"),
    ];
    lists.into_iter().flatten().flat_map(|list| list.split(',')).collect()
}

/// Returns the `OWNER` of a pull request's `head`, `OWNER:BRANCH`, unless it is the repository's own.
pub(super) fn owner_of_head(members: &Map<String, Value>) -> Option<&str> {
    let head = members.get("head")?.as_str()?;
    let (owner, _) = head.split_once(':')?;
    let base = members.get("owner")?.as_str()?;
    (!owner.eq_ignore_ascii_case(base) && !has_space(head)).then_some(owner)
}

/// Returns the repository that a call creates or forks in an organisation.
pub(super) fn new_repository(members: &Map<String, Value>) -> Option<String> {
    let text = |keys: [&str; 2]| keys.into_iter().find_map(|key| members.get(key)?.as_str());
    Some([text(["organization", "org"])?, "/", text(["name", "repo"])?].concat())
}

fn is_writing_request(words: &[String]) -> bool {
    let has_body = ["-f", "-F", "--field", "--raw-field", "--input"]
        .iter()
        .any(|option| words.iter().any(|word| word.starts_with(option)));
    value(words, ["-X", "--method"]).map_or(has_body, |method| !method.eq_ignore_ascii_case("get"))
}

/// Returns the value of an option, by its short and its long name.
fn value<'a>(words: &'a [String], options: [&str; 2]) -> Option<&'a str> {
    words.iter().enumerate().find_map(|(at, word)| match word.split_once('=') {
        Some((option, value)) => options.contains(&option).then_some(value),
        None if options.contains(&word.as_str()) => words.get(at + 1).map(String::as_str),
        None => word.strip_prefix(options[0]),
    })
}
