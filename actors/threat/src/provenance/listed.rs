//! Reads the names of files in what `ls`, `find`, `grep -r`, `git status` and the like print. The file system asserts them.

use super::{
    path::Path,
    shell::{self, Step},
    words::Vocabulary,
};

/// After a pipe, they only drop or reorder lines.
static FILTERS: Vocabulary = Vocabulary::new("head tail sort uniq grep");
static CHANGES: Vocabulary = Vocabulary::new("modified: deleted: m a d mm am ??");

/// A command that lists files, and prints no other text at the start of a line.
pub(super) struct Listing {
    /// Its first program that prints anything.
    step: Step,
    form: Form,
    /// The folder whose entries it prints by their names alone.
    folder: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Form {
    /// A file a line.
    Names,
    /// A file, a colon and a line of that file.
    Matches,
}

impl Listing {
    /// Reads a command line. If it runs anything else as well, the outputs can't be told apart.
    pub(super) fn of(line: &str) -> Option<Self> {
        let mut steps = shell::steps(line);
        steps.retain(|step| step.program() != "cd" && !is_filter(step) && !lists_commits(step));
        let form = form_of(steps.first()?)?;
        let is_alone = steps.len() == 1;
        if !is_alone && !steps.iter().all(|step| form_of(step) == Some(Form::Names)) {
            return None;
        }
        let listers = steps.iter().filter(|step| step.program() == "ls");
        let folders = Vec::from_iter(listers.flat_map(Step::operands));
        let folder = if let [folder] = folders[..] { Some(folder.to_owned()) } else { None };
        Some(Self { step: steps.swap_remove(0), form, folder })
    }

    /// Returns the file that a line of the output names, as the command's folder and as the root see it, and the line's free text.
    pub(super) fn split<'l>(&self, line: &'l str) -> Option<([String; 2], &'l str)> {
        let (name, rest) = match self.form {
            Form::Names => (name_in(line)?, ""),
            Form::Matches => {
                line.split_once(':').or(Some((line, ""))).filter(|(name, _)| self.is_searched(name))?
            }
        };
        let path = match &self.folder {
            Some(folder) if !name.trim_end_matches('/').contains('/') => shell::join(folder, name),
            _ => name.to_owned(),
        };
        Some(([self.step.resolve(&path), path], rest))
    }

    /// A search of one file prints its lines without its name, and they can only speak of paths below it.
    fn is_searched(&self, name: &str) -> bool {
        let path = Path::new(name);
        let before_places = if self.step.program() == "git" { 2 } else { 1 };
        let places = Vec::from_iter(self.step.operands().skip(before_places).take(16));
        let is_below = |place: &&str| [".", "./"].contains(place) || path.is_within(&Path::new(place));
        !name.contains(char::is_whitespace) && (places.is_empty() || places.iter().any(is_below))
    }
}

/// Each of its lines begins with a commit's id, and so stays free text.
fn lists_commits(step: &Step) -> bool {
    let words = step.words.iter().filter(|word| *word != "-n" && word.parse::<i32>().is_err());
    words.eq(["git", "log", "--oneline"])
}

fn is_filter(step: &Step) -> bool {
    let patterns = usize::from(step.program() == "grep");
    let files = step.operands().filter(|word| word.parse::<u32>().is_err()).skip(patterns);
    step.is_piped && FILTERS.has(step.program()) && files.count() == 0 && step.inputs.is_empty()
}

fn form_of(step: &Step) -> Option<Form> {
    let has =
        |starts: &[&str]| step.words.iter().any(|word| starts.iter().any(|start| word.starts_with(start)));
    let has_bare_lines = step.has_option("hzABC0123456789")
        || has(&["--no-filename", "--heading", "--context", "--after", "--before"]);
    let searches = match (step.program(), step.operands().next().unwrap_or_default()) {
        ("ls" | "pwd" | "tree" | "du", _) | ("git", "ls-files" | "rev-parse") => return Some(Form::Names),
        ("find", _) if !has(&["-exec", "-ok", "-printf"]) => return Some(Form::Names),
        ("git", "status") if !step.has_option("v") && !has(&["--verbose"]) => return Some(Form::Names),
        ("git", "diff") if has(&["--name-", "--stat"]) && !step.has_option("pu") => return Some(Form::Names),
        ("grep" | "egrep", _) => step.has_option("rRlH"),
        ("rg", _) => !step.has_option("Ip"),
        ("git", "grep") => true,
        _ => false,
    };
    (searches && !has_bare_lines && !step.is_piped && step.inputs.is_empty()).then_some(Form::Matches)
}

/// A name with spaces can be a sentence, so its line stays free text.
fn name_in(line: &str) -> Option<&str> {
    let words = Vec::from_iter(line.split_whitespace().take(12));
    match words[..] {
        [name] | ["new", "file:", name] | [.., "├──" | "└──", name] => Some(name),
        [change, name] if CHANGES.has(change) => Some(name),
        [size, name] if size.starts_with(char::is_numeric) && line.contains('\t') => Some(name),
        [name, "|", count, _] if count.parse::<u32>().is_ok() => Some(name),
        [mode, _, _, _, _, _, _, _, name] if mode.len() >= 10 && mode.starts_with(['-', 'd']) => Some(name),
        _ => None,
    }
}
