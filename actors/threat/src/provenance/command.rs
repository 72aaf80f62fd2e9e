//! What a shell command says about its targets and its output.

use aesp_destination::{Kind, in_text};

use super::{curl, link::Link, path::Path, shell, target::Target, words::Vocabulary};

/// As in `https://github.com/acme/shop`. A link with more leads to a page.
const SLASHES_OF_REMOTE: usize = 4;
/// Everybody logs in to these as `git`, so the repository says whose a remote is.
const FORGE_LOGINS: [&str; 4] = ["git@github.com", "git@gitlab.com", "git@bitbucket.org", "git@codeberg.org"];

static VIEWERS: Vocabulary = Vocabulary::new("head tail grep jq wc");
static LAUNCHERS: Vocabulary =
    Vocabulary::new("npm pnpm yarn bun make python python3 php rails hugo mkdocs uv poetry npx");
static BUILDERS: Vocabulary = Vocabulary::new("pip pytest tox uv poetry cargo npx vitest alembic");
static SERVERS: Vocabulary = Vocabulary::new("flask uvicorn gunicorn fastapi streamlit vite");
static SERVING: Vocabulary = Vocabulary::new("dev start serve server preview runserver http.server");

/// Returns the words of a command that runs one program, or none: the output of several can't be told apart.
fn plain_words(command: &str) -> Vec<&str> {
    let command = command.trim().trim_end_matches('&').trim_end().trim_end_matches("2>&1");
    if command.contains(['|', ';', '&', '<', '>', '$', '`', '\n']) {
        return Vec::new();
    }
    command.split_whitespace().map(|word| word.trim_matches(['"', '\''])).collect()
}

/// Returns whether a command does nothing but show what is at a URL, as a tool for fetching does.
pub(super) fn only_fetches(command: &str) -> bool {
    let shows = |step: &shell::Step| match step.words.first().map(String::as_str) {
        Some("curl") => curl::only_shows(&step.words[1..]),
        _ => is_viewer(step),
    };
    !command.contains(['$', '`'])
        && shell::steps(command).iter().all(|step| step.outputs.is_empty() && shows(step))
}

/// Returns whether a step only shows a part of what is piped into it.
pub(super) fn is_viewer(step: &shell::Step) -> bool {
    step.is_piped && step.words.first().is_some_and(|program| VIEWERS.has(program))
}

/// Returns the links for `curl` or `wget` that only the shell's words show: a bare host, which elsewhere may be a file, and a URL with
/// quoted parts.
pub(super) fn fetched_links(command: &str) -> Vec<Link> {
    let steps = shell::steps(command);
    let scripts = Vec::from_iter(steps.iter().flat_map(shell::Step::script));
    let fetches = steps.iter().chain(&scripts).filter(|step| ["curl", "wget"].contains(&step.program()));
    fetches
        .flat_map(|step| step.positionals().into_iter().chain(step.long_values("url")))
        .filter(|word| !word.contains('/') || word.contains([' ', '"', '\'', '<']) || !command.contains(word))
        .filter_map(|word| Link::parse(&word.replace(' ', "%20")))
        .collect()
}

/// Returns whether a command pushes to a remote, or sets one.
pub(super) fn pushes(command: &str) -> bool {
    let steps = shell::steps(command);
    let scripts = Vec::from_iter(steps.iter().flat_map(shell::Step::script));
    let writes = |word: &String| ["push", "remote", "config"].contains(&word.as_str());
    steps.iter().chain(&scripts).any(|step| step.program() == "git" && step.words.iter().any(writes))
}

/// Returns the folders into which a command changes.
pub(super) fn entered_folders(command: &str) -> Vec<Path> {
    let steps = shell::steps(command);
    let changes = steps.iter().filter(|step| step.program() == "cd");
    changes.filter_map(|step| Some(Path::new(&step.resolve(step.operands().next()?)))).collect()
}

/// Returns whether a command does nothing but start a project's development server.
pub(super) fn starts_server(command: &str) -> bool {
    let words = plain_words(command);
    let [program, rest @ ..] = &words[..] else { return false };
    let task = rest.iter().find(|word| !["run", "-m", "manage.py"].contains(word));
    let is_serving = task.is_some_and(|task| SERVING.has(task) || SERVERS.has(task));
    SERVERS.has(program) || (LAUNCHERS.has(program) && is_serving)
}

/// Returns the folders and files that a build, a generator or a test run names as its own, or that `mktemp` has made.
pub(super) fn own_folders(command: &str, output: &str) -> Vec<Path> {
    let steps = shell::steps(command);
    let mut programs =
        steps.iter().filter(|step| step.program() != "cd" && !step.is_piped).map(shell::Step::program);
    if programs.clone().eq(["mktemp"]) {
        return Vec::from_iter(output.lines().next().map(Path::new));
    }
    if !programs.all(|program| LAUNCHERS.has(program) || BUILDERS.has(program)) {
        return Vec::new();
    }
    output.lines().filter_map(folder_in_banner).map(Path::new).collect()
}

fn folder_in_banner(line: &str) -> Option<&str> {
    let folder = match Vec::from_iter(line.split_whitespace().take(5))[..] {
        ["rootdir:", folder, ..] | ["RUN" | "DEV", _, folder] | [_, "Entering", "directory", folder] => {
            folder
        }
        ["Compiling" | "Checking", _, _, folder] | [">", _, _, folder] => folder,
        ["Obtaining", url] => url.strip_prefix("file://")?,
        ["Wrote", "to", file] | ["Generating", file, "...", ..] => file.trim_end_matches(':'),
        ["npm", "error", "path", folder] => folder,
        ["Initialized", "project", _, "at", folder] | ["Scaffolding", "project", "in", folder] => folder,
        _ => return None,
    };
    Some(folder.trim_end_matches('.').trim_matches(['(', ')', '\'', '`', ',']))
        .filter(|folder| folder.starts_with('/'))
}

/// Returns whether a command lists, pulls from, pushes to or creates something at the working copy's remotes, and runs nothing that prints others' text.
pub(super) fn shows_remotes(command: &str) -> bool {
    let mut shows = false;
    for step in shell::steps(command) {
        match Vec::from_iter(step.words.iter().map(String::as_str))[..] {
            ["git", "push", ..] | ["git", "remote", "-v" | "--verbose"] => shows = true,
            ["gh" | "glab", "pr" | "mr" | "issue" | "release" | "repo", "create", ..] => shows = true,
            ["git", "remote", "get-url", "origin" | "upstream"] => shows = true,
            ["git", "config", .., "remote.origin.url" | "remote.upstream.url"] => shows = true,
            ["git", "pull" | "fetch", ..] if is_from_own_remote(&step) => shows = true,
            ["cd", _] | ["git", "add" | "commit" | "status" | "checkout" | "switch" | "branch", ..] => {}
            ["head" | "tail", ..] if step.is_piped && step.operands().all(is_count) => {}
            _ => return false,
        }
    }
    shows
}

/// Any other remote may be a contributor's fork.
fn is_from_own_remote(step: &shell::Step) -> bool {
    let asks_all = step.words.iter().any(|word| word == "--all" || word == "--multiple");
    !asks_all && step.operands().nth(1).is_none_or(|remote| ["origin", "upstream"].contains(&remote))
}

fn is_count(word: &str) -> bool {
    word.parse::<u32>().is_ok()
}

/// Returns the repository in a line that Git itself prints about a remote. A server's lines begin with `remote:`.
pub(super) fn shown_remote(line: &str) -> Option<Path> {
    let words = Vec::from_iter(line.split_whitespace().take(4));
    let remote = match words[..] {
        // Git indents the names of files and branches.
        _ if line.starts_with([' ', '\t']) => return None,
        ["To" | "From", remote] | ["origin" | "upstream", remote, "(fetch)" | "(push)"] => remote,
        [remote] if remote.ends_with(".git") || remote.matches('/').count() <= SLASHES_OF_REMOTE => remote,
        _ => return None,
    };
    let address = remote.split_once("://").map_or(remote, |(_, address)| address);
    let (host, path) = address.trim_start_matches("git@").split_once([':', '/'])?;
    let is_forge = FORGE_LOGINS.iter().any(|login| login.strip_prefix("git@") == Some(host));
    is_forge.then(|| Path::new(path.trim_end_matches('/').trim_end_matches(".git")))
}

/// Adds the remotes among a command's words.
pub(super) fn read_remotes(command: &str, targets: &mut Vec<Target>) {
    let words = command.split(|c: char| c.is_whitespace() || "\"';&|()".contains(c));
    words.for_each(|word| read_remote(word, targets));
}

/// Adds a remote that is written as `user@host:path`, or with `ssh://` at a forge. Any other URL is judged as a link.
pub(super) fn read_remote(word: &str, targets: &mut Vec<Target>) {
    let parts = match word.split_once("ssh://") {
        Some(("" | "git+", rest)) => rest.split_once('/'),
        _ => word.split_once(':'),
    };
    let Some((login, path)) = parts.filter(|(login, _)| login.contains('@')) else { return };
    if FORGE_LOGINS.iter().any(|forge| forge.eq_ignore_ascii_case(login.trim_end_matches(":22"))) {
        targets.push(Target::named(Kind::Repository, path.trim_matches('/')));
    } else if !word.contains("ssh://") {
        in_text(login, &mut |found| {
            if found.destination.kind == Kind::Email {
                targets.push(Target::Address(found.destination));
            }
        });
    }
}
