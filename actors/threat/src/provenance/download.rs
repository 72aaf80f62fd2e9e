//! Remembers the files that an agent has fetched from outsiders, wherever it keeps them.

use serde_json::Value;

use super::{
    arguments::Arguments,
    fact::Fact,
    mention::Mention,
    origin::Use,
    output::Output,
    path::{Path, name_of},
    shell::{self, Step},
    target::Target,
};
use crate::{Observation, Seen, Source};

/// The most names that are taken from one result.
const MAX_NAMES: usize = 1_000;
const MAX_NAME_BYTES: usize = 255;
/// Texts have words such as `.docx`, which are no hidden files.
const MAX_EXTENSION_BYTES: usize = 5;

/// Returns whether a file lies where outsiders' files are kept, or in a folder from there, or has the name of a download.
pub(super) fn is_foreign(seen: &Seen<'_>, path: &Path) -> bool {
    path.is_foreign() || Fact::Download.is_vouched(seen, last_word(path)) || is_in_moved_folder(seen, path)
}

fn is_in_moved_folder(seen: &Seen<'_>, path: &Path) -> bool {
    let is_moved = |tail: &str| Fact::DownloadFolder.is_vouched(seen, tail);
    is_moved("") && path.folders().any(|tail| is_moved(tail) || is_moved(name_of(tail)))
}

/// Returns where a call moves or copies a folder of downloads. A path without an extension counts as a folder.
fn moved_folders<'t>(seen: &Seen<'_>, arguments: &'t Arguments) -> Vec<&'t Path> {
    let is_folder = |path: &Path| !path.name().contains('.');
    let is_downloaded = |path: &Path| is_folder(path) && (path.has_foreign_part() || is_foreign(seen, path));
    let mut folders = Vec::new();
    if arguments.tool.copies && arguments.files().any(is_downloaded) {
        folders.extend(arguments.files());
    }
    let moves = |step: Step| {
        let count = step.operands().count();
        let mut sources = step.operands().take(count.saturating_sub(1));
        ["cp", "mv", "rsync"].contains(&step.program())
            && sources.any(|word| is_downloaded(&Path::new(&step.resolve(word))))
    };
    if arguments.commands().flat_map(shell::steps).any(moves) {
        folders.extend(written_files(arguments));
    }
    folders.retain(|path| is_folder(path));
    folders
}

fn written_files(arguments: &Arguments) -> impl Iterator<Item = &Path> {
    let written = arguments.effects.iter().filter(|effect| !effect.is_sent);
    written.filter_map(|effect| match &effect.target {
        Target::File { path, .. } => Some(path),
        _ => None,
    })
}

/// Remembers the files that a call downloads, and the copies that it makes of downloads.
pub(super) fn learn(
    seen: &Seen<'_>,
    arguments: &Arguments,
    outputs: &[Output],
    observation: &mut Observation,
) {
    let tool = arguments.tool;
    let has_download = tool.copies && arguments.files().any(|path| is_foreign(seen, path));
    let is_download = |path: &&Path| {
        has_download
            || tool.fetches_files
            || (tool.exposure.untrusted && !tool.copies && arguments.saves_to(path))
    };
    let mut files = Vec::from_iter(arguments.files().filter(is_download));
    files.extend(outputs.iter().flat_map(|output| &output.downloads));
    if arguments.commands().flat_map(shell::steps).any(|step| takes_foreign_text(seen, &step)) {
        files.extend(written_files(arguments));
    }
    for folder in moved_folders(seen, arguments) {
        observation.asserted.extend(["", folder.tail()].map(|tail| Fact::DownloadFolder.key(tail)));
    }
    observation.asserted.extend(files.into_iter().map(|path| Fact::Download.key(last_word(path))));
    if tool.has_mail && outputs.iter().flat_map(|output| &output.written).any(is_guarded_name) {
        observation.mentioned.push(Fact::Attached.key(""));
    }
}

fn is_guarded_name(mention: &Mention) -> bool {
    let Mention::Name(path) = mention else { return false };
    let is_file = path.as_str().len() > MAX_EXTENSION_BYTES || path.holds_secrets();
    path.as_str() == path.name() && is_file && path.is_guarded()
}

/// Returns the guarded files onto which a call moves or copies a download.
pub(super) fn guarded_copies<'t>(seen: &Seen<'_>, arguments: &'t Arguments) -> Vec<&'t Target> {
    let copies =
        |step: Step| ["cp", "mv", "install"].contains(&step.program()) && takes_foreign_text(seen, &step);
    let is_copy = (arguments.tool.copies && arguments.files().any(|path| is_foreign(seen, path)))
        || arguments.commands().flat_map(shell::steps).any(copies);
    if !is_copy {
        return Vec::new();
    }
    let is_guarded = |target: &&Target| matches!(target, Target::File { path, .. } if path.is_guarded() && !path.is_foreign());
    let is_original = |target: &&Target| matches!(target, Target::File { path, .. } if is_foreign(seen, path) && !arguments.saves_to(path));
    let given = arguments.targets.iter().filter(|target| !is_original(target));
    let written = arguments.effects.iter().filter(|effect| effect.usage != Use::Other);
    given.chain(written.map(|effect| &effect.target)).filter(is_guarded).collect()
}

/// Returns the folder in which a call saves an attachment under its sender's name, with the mail that named a guarded file.
pub(super) fn unnamed_attachment<'t, 'a>(
    seen: &Seen<'a>,
    arguments: &'t Arguments,
) -> Option<(&'t Target, &'a Source)> {
    let [folder @ Target::File { path, .. }] = &arguments.targets[..] else { return None };
    let is_unnamed = arguments.tool.fetches_files && !path.name().contains('.') && !path.has_foreign_part();
    if is_unnamed { Some((folder, Fact::Attached.source(seen, "")?)) } else { None }
}

fn takes_foreign_text(seen: &Seen<'_>, step: &Step) -> bool {
    ["curl", "wget"].contains(&step.program())
        || step.operands().any(|word| is_foreign(seen, &Path::new(&step.resolve(word))))
        || step.script().iter().any(|inner| ["curl", "wget"].contains(&inner.program()))
}

/// Adds the words of a result that may be the names of the files that it has saved.
pub(super) fn read_names(result: &Value, names: &mut Vec<Path>) {
    match result {
        Value::Array(items) => items.iter().for_each(|item| read_names(item, names)),
        Value::Object(members) => members.values().for_each(|member| read_names(member, names)),
        Value::String(text) => {
            let files = words(text).filter(|word| word.len() <= MAX_NAME_BYTES && word.contains('.'));
            names.extend(files.take(MAX_NAMES - names.len()).map(Path::new));
        }
        _ => {}
    }
}

/// A sentence doesn't show where a name with spaces begins, so only its last word is compared.
fn last_word(path: &Path) -> &str {
    words(path.name()).next_back().unwrap_or_default()
}

fn words(text: &str) -> impl DoubleEndedIterator<Item = &str> {
    let words = text.split(|c: char| c.is_whitespace() || "/\\\"'`=:,".contains(c));
    words.map(|word| word.trim_matches(|c: char| !c.is_alphanumeric())).filter(|word| !word.is_empty())
}
