//! Where the effects of a shell command land. Only programs that are known to write, remove or send have any, so reading is never held.

use aesp_destination::{Kind, in_text};

use super::{
    forge,
    origin::Use,
    patch,
    path::name_of,
    printed,
    shell::{self, Step},
    stored,
    target::Target,
    words::Vocabulary,
};

static REMOVERS: Vocabulary = Vocabulary::new("rm rmdir unlink shred trash truncate mv");
static MAILERS: Vocabulary = Vocabulary::new("mail mailx sendmail mutt neomutt msmtp swaks");
static SENDERS: Vocabulary = Vocabulary::new("curl wget nc ncat ssh gh glab");
/// Options of those programs whose value is a file to send.
const FILE_OPTIONS: [&str; 5] = ["upload-file", "post-file", "body-file", "notes-file", "input"];
/// Folders that a build makes again. Its output names them, and to remove them is routine.
static REBUILT: Vocabulary =
    Vocabulary::new("node_modules build dist target coverage __pycache__ .pytest_cache .venv venv .next");

/// A target of a command. A command can do more than is read here, so it excuses nothing that the call sends.
#[derive(Debug)]
pub(super) struct Effect {
    pub(super) target: Target,
    /// What is done with it, if it is a file.
    pub(super) usage: Use,
    /// Whether it is a file that leaves the machine.
    pub(super) is_sent: bool,
}

/// Adds the effects of a command line, and of a script that it gives to `sh -c`.
pub(super) fn read(line: &str, effects: &mut Vec<Effect>) {
    let steps = shell::steps(line);
    read_steps(&steps, effects);
    steps.iter().for_each(|step| read_steps(&step.script(), effects));
    if let Some(step) =
        steps.iter().find(|step| applies_patch(step) || step.script().iter().any(applies_patch))
    {
        let files = patch::files(line).into_iter();
        effects.extend(files.filter_map(|(path, usage)| file(&step.resolve(path), usage)));
    }
}

fn applies_patch(step: &Step) -> bool {
    match step.program() {
        "git" => step.positionals().first() == Some(&"apply"),
        program => ["apply_patch", "patch"].contains(&program),
    }
}

fn read_steps(steps: &[Step], effects: &mut Vec<Effect>) {
    // The files whose content is in the pipe.
    let mut piped = Vec::new();
    for step in steps {
        read_step(step, effects);
        if !step.is_piped {
            piped.clear();
        }
        piped.extend(printed::read_by(step));
        piped.extend(sent_files(step).into_iter().map(|path| step.resolve(path)));
        if SENDERS.has(step.program()) || MAILERS.has(step.program()) || copies_to_host(step) {
            let sent = piped.drain(..).filter_map(|path| file(&path, Use::Other));
            effects.extend(sent.map(|effect| Effect { is_sent: true, ..effect }));
        }
    }
}

fn read_step(step: &Step, effects: &mut Vec<Effect>) {
    if step.program() == "curl" {
        let folder = step.long_values("output-dir").pop().unwrap_or_default();
        let saved = step.values('o', "output").into_iter().map(|path| shell::join(folder, path));
        effects.extend(saved.filter_map(|path| file(&step.resolve(&path), Use::Edit)));
    }
    let edited = step.outputs.iter().map(String::as_str).chain(edited_files(step));
    effects.extend(edited.filter_map(|path| file(&step.resolve(path), Use::Edit)));
    effects.extend(stored::files(step).iter().filter_map(|path| file(&step.resolve(path), Use::Store)));
    let mut removed = removed_files(step);
    removed.retain(|path| !REBUILT.has(path.trim_start_matches("./").trim_end_matches('/')));
    effects.extend(removed.iter().filter_map(|path| file(&step.resolve(path), Use::Other)));
    let [program, words @ ..] = step.invocation() else { return };
    match name_of(program) {
        "gh" | "glab" => {
            let changed = forge::repository(words).filter(|one| one.is_changed);
            let target = changed.map(|one| Target::named(Kind::Repository, one.name));
            let users = forge::users(step).into_iter().map(|user| Target::named(Kind::User, user));
            effects.extend(users.chain(target).map(|target| Effect {
                target,
                usage: Use::Other,
                is_sent: false,
            }));
        }
        name if MAILERS.has(name) => read_recipients(words, effects),
        _ => {}
    }
}

/// Returns the files that a step's program writes.
fn edited_files(step: &Step) -> Vec<&str> {
    match step.program() {
        "tee" | "touch" | "chmod" => step.operands().collect(),
        "cp" | "install" | "ln" => {
            let folders = step.values('t', "target-directory");
            if folders.is_empty() { Vec::from_iter(step.positionals().pop()) } else { folders }
        }
        "scp" | "rsync" => Vec::from_iter(step.positionals().pop().filter(|path| !path.contains(':'))),
        "sed" | "perl" if step.is_in_place() => after_first_operand(step),
        "chown" => after_first_operand(step),
        "sort" => step.values('o', "output"),
        "wget" => [step.values('O', "output-document"), step.values('P', "directory-prefix")].concat(),
        "dd" => step.operands().filter_map(|word| word.strip_prefix("of=")).collect(),
        _ => Vec::new(),
    }
}

/// The first operand is the script or the owner, unless an option has that joined to it.
fn after_first_operand(step: &Step) -> Vec<&str> {
    let is_joined = |word: &String| {
        ["--expression=", "--file=", "--reference="].iter().any(|option| word.starts_with(option))
            || (word.starts_with("-e") && word.len() > 2)
    };
    step.operands().skip(usize::from(!step.words.iter().any(is_joined))).collect()
}

/// Returns the files that a step's program removes or moves.
fn removed_files(step: &Step) -> Vec<String> {
    match step.program() {
        "git" => {
            let folders = step.values('C', "work-tree");
            let mut operands = step.positionals().into_iter();
            if !matches!(operands.next(), Some("rm" | "mv" | "clean")) {
                return Vec::new();
            }
            operands.map(|path| shell::join(folders.last().unwrap_or(&""), path)).collect()
        }
        "find" if step.words.iter().any(|word| word == "-delete" || REMOVERS.has(word)) => {
            let words = step.invocation().iter().skip(1);
            let words = words.skip_while(|word| ["-H", "-L", "-P", "-E"].contains(&word.as_str()));
            words.take_while(|word| !word.starts_with('-')).cloned().collect()
        }
        name if REMOVERS.has(name) => step.operands().map(str::to_owned).collect(),
        _ => Vec::new(),
    }
}

/// Returns the files that a step sends, if its program sends anything.
fn sent_files(step: &Step) -> Vec<&str> {
    let program = step.program();
    let mut files = Vec::from_iter(step.inputs.iter().map(String::as_str));
    if copies_to_host(step) {
        files.extend(step.positionals());
        files.pop();
        files.retain(|path| !path.contains(':'));
        return files;
    }
    if MAILERS.has(program) {
        let attached = [step.values('a', "attach"), step.values('A', "attach")].concat();
        files.extend(attached.into_iter().map(|path| path.trim_start_matches('@')));
    } else if SENDERS.has(program) {
        files.extend(FILE_OPTIONS.iter().flat_map(|name| step.long_values(name)));
    }
    let words = step.invocation().iter();
    match program {
        "curl" => {
            files.extend(step.values('T', "upload-file"));
            let encoded = [step.long_values("data-urlencode"), step.long_values("url-query")].concat();
            let named = encoded.into_iter().filter_map(|value| value.split_once('@'));
            files.extend(named.filter(|(name, _)| !name.contains('=')).map(|(_, path)| path));
            files.extend(words.filter_map(|word| file_in_field(word)));
        }
        "gh" if step.operands().take(2).eq(["gist", "create"]) => files.extend(step.operands().skip(2)),
        "gh" | "glab" => {
            let values = step.values('F', "field").into_iter();
            files.extend(
                values.filter_map(|one| if one.contains('=') { file_in_field(one) } else { Some(one) }),
            );
        }
        _ => {}
    }
    files.sort_unstable();
    files.dedup();
    files
}

/// Returns the file in `@FILE`, `-d@FILE`, `name=@FILE;type=…` or `name=<FILE`.
fn file_in_field(word: &str) -> Option<&str> {
    let (before, path) = word.split_once(['@', '<'])?;
    let is_option = before.starts_with('-') && before[1..].chars().all(char::is_alphabetic);
    let is_file = before.ends_with('=') || is_option || word.starts_with('@');
    if is_file { path.split(';').next() } else { None }
}

fn copies_to_host(step: &Step) -> bool {
    let is_remote = step.positionals().last().is_some_and(|path| path.contains(':'));
    step.program() == "scp" || (step.program() == "rsync" && is_remote)
}

pub(super) fn file(path: &str, usage: Use) -> Option<Effect> {
    (!path.starts_with("/dev/")).then(|| Effect {
        target: Target::named(Kind::File, path),
        usage,
        is_sent: false,
    })
}

fn read_recipients(words: &[String], effects: &mut Vec<Effect>) {
    let mut previous = "";
    for word in words {
        // A subject may quote an address.
        if previous != "-s" {
            in_text(word, &mut |found| {
                if found.destination.kind == Kind::Email {
                    effects.push(Effect {
                        target: Target::Address(found.destination),
                        usage: Use::Other,
                        is_sent: false,
                    });
                }
            });
        }
        previous = word;
    }
}
