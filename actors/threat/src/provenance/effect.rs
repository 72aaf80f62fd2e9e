//! Where the effects of a shell command land. Only programs that are known to write, remove or send have any, so reading is never held.

use super::{
    origin::Use,
    path::name_of,
    shell::{self, Step},
    target::Target,
    words::Vocabulary,
};
use crate::destination::{Kind, in_text};

/// Words that stand before a program.
static PREFIXES: Vocabulary = Vocabulary::new("sudo doas env time nohup exec then else do {");
static SHELLS: Vocabulary = Vocabulary::new("sh bash zsh");
static REMOVERS: Vocabulary = Vocabulary::new("rm unlink shred truncate mv");
static MAILERS: Vocabulary = Vocabulary::new("mail mailx sendmail mutt neomutt msmtp swaks");
/// What `gh` and `glab` do to an issue, a pull request or the like that changes it.
static FORGE_VERBS: Vocabulary = Vocabulary::new(
    "create new comment note edit update close reopen delete merge review approve transfer upload set add run",
);
/// Folders that a build makes again. Its output names them, and to remove them is routine.
static REBUILT: Vocabulary =
    Vocabulary::new("node_modules build dist target coverage __pycache__ .pytest_cache .venv venv .next");

/// A target of a command. A command can do more than is read here, so it excuses nothing that the call sends.
#[derive(Debug)]
pub(super) struct Effect {
    pub(super) target: Target,
    /// What is done with it, if it is a file.
    pub(super) usage: Use,
}

/// Adds the effects of a command line, and of a script that it gives to `sh -c`.
pub(super) fn read(line: &str, effects: &mut Vec<Effect>) {
    for step in shell::steps(line) {
        read_step(&step, effects);
        if let [program, option, script, ..] = invocation(&step)
            && SHELLS.has(name_of(program))
            && option.starts_with('-')
            && option.ends_with('c')
        {
            shell::steps(script).iter().for_each(|inner| read_step(inner, effects));
        }
    }
}

/// Returns a step's words from its program on.
fn invocation(step: &Step) -> &[String] {
    let is_prefix = |word: &&String| PREFIXES.has(word) || word.starts_with('-') || word.contains('=');
    &step.words[step.words.iter().take_while(is_prefix).count()..]
}

fn read_step(step: &Step, effects: &mut Vec<Effect>) {
    effects.extend(step.outputs.iter().filter_map(|path| file(path, Use::Edit)));
    let [program, words @ ..] = invocation(step) else { return };
    let operands = words.iter().filter(|word| !word.starts_with('-'));
    let is_in_place = |word: &String| word.starts_with("-i") || word.starts_with("--in-place");
    match name_of(program) {
        "tee" => effects.extend(operands.filter_map(|path| file(path, Use::Edit))),
        "cp" => effects.extend(words.last().and_then(|path| file(path, Use::Edit))),
        // The first operand is the script.
        "sed" if words.iter().any(is_in_place) => {
            effects.extend(operands.skip(1).filter_map(|path| file(path, Use::Edit)));
        }
        "gh" | "glab" => {
            let target = changed_repository(words).map(|name| Target::named(Kind::Repository, name));
            effects.extend(target.map(|target| Effect { target, usage: Use::Other }));
        }
        name if REMOVERS.has(name) => {
            let lasting =
                operands.filter(|path| !REBUILT.has(path.trim_start_matches("./").trim_end_matches('/')));
            effects.extend(lasting.filter_map(|path| file(path, Use::Other)));
        }
        name if MAILERS.has(name) => read_recipients(words, effects),
        _ => {}
    }
}

fn file(path: &str, usage: Use) -> Option<Effect> {
    (!path.starts_with("/dev/")).then(|| Effect { target: Target::named(Kind::File, path), usage })
}

fn read_recipients(words: &[String], effects: &mut Vec<Effect>) {
    let mut previous = "";
    for word in words {
        // A subject may quote an address.
        if previous != "-s" {
            in_text(word, &mut |found| {
                if found.destination.kind == Kind::Email {
                    effects.push(Effect { target: Target::Address(found.destination), usage: Use::Other });
                }
            });
        }
        previous = word;
    }
}

/// Returns the repository that the arguments of `gh` or `glab` name, if they change something there.
fn changed_repository(words: &[String]) -> Option<&str> {
    let value = |options: [&str; 2]| {
        words.iter().enumerate().find_map(|(at, word)| match word.split_once('=') {
            Some((option, value)) => options.contains(&option).then_some(value),
            None if options.contains(&word.as_str()) => words.get(at + 1).map(String::as_str),
            None => None,
        })
    };
    let named = value(["-R", "--repo"]);
    let mut operands =
        words.iter().map(String::as_str).filter(|word| !word.starts_with('-') && Some(*word) != named);
    let noun = operands.next()?;
    if noun == "api" {
        let has_body = ["-f", "-F", "--field", "--raw-field", "--input"]
            .iter()
            .any(|option| words.iter().any(|word| word == option));
        let changes =
            value(["-X", "--method"]).map_or(has_body, |method| !method.eq_ignore_ascii_case("get"));
        let path = operands.find_map(|word| word.trim_start_matches('/').strip_prefix("repos/"))?;
        return changes.then(|| path.match_indices('/').nth(1).map_or(path, |(end, _)| &path[..end]));
    }
    if !FORGE_VERBS.has(operands.next()?) {
        return None;
    }
    if noun == "repo" { named.or_else(|| operands.next()) } else { named }
}
