//! Follows a file's credentials, and the text of a file that an outsider chose, into the files that the agent writes.

use super::{
    arguments::Arguments,
    fact::Fact,
    fingerprint::{passages, secret_words},
    leak::note_chooser,
    origin::{self, Use},
    path::{Path, name_of},
    role::Role,
    shell::{self, Step},
    target::Target,
};
use crate::{Observation, Seen, Standing};

/// Remembers the copies that a call makes.
pub(super) fn learn(seen: &Seen<'_>, arguments: &Arguments, observation: &mut Observation) {
    if arguments.edits() && arguments.repository().is_none() {
        learn_edit(seen, arguments, observation);
    }
    for step in arguments.commands().flat_map(shell::steps).filter(|step| step.program() == "cp") {
        learn_copy(seen, &step, observation);
    }
}

fn learn_edit(seen: &Seen<'_>, arguments: &Arguments, observation: &mut Observation) {
    // A guarded file that was read is where its credentials belong.
    let is_home = |path: &Path| path.is_guarded() && Fact::Exists.is_vouched(seen, path.tail());
    let keys = arguments.files().filter(|path| !is_home(path)).map(|path| Fact::Copy.key(path.name()));
    let texts = || arguments.texts.iter().filter(|text| text.role != Role::Selector);
    let mut words = texts().flat_map(|text| secret_words(&text.text));
    let mut passages = texts().flat_map(|text| passages(&text.text));
    if Fact::Secret.is_vouched(seen, "")
        && words.any(|word| Fact::Secret.is_vouched(seen, &word.to_lowercase()))
    {
        observation.asserted.extend(keys);
    } else if Fact::Passage.source(seen, "").is_some()
        && let Some(source) = passages.find_map(|passage| Fact::Passage.source(seen, &passage))
    {
        observation.mentioned.extend(keys);
        note_chooser(source, observation);
    }
}

fn learn_copy(seen: &Seen<'_>, step: &Step, observation: &mut Observation) {
    let mut originals = step.positionals();
    let Some(copy) = originals.pop() else { return };
    for original in originals {
        let path = Path::new(&step.resolve(original));
        let source =
            origin::of_file(seen, &path, Use::Other).or_else(|| Fact::Copy.source(seen, path.name()));
        // After a flood every file is suspect, and this would prolong it.
        if let Some(source) = source.filter(|source| seen.overflow() != Some(source)) {
            // The last operand may be a file or a folder.
            let names = [name_of(copy), path.name()].map(|name| Fact::Copy.key(Path::new(name).as_str()));
            observation.mentioned.extend(names);
            note_chooser(source, observation);
        }
    }
}

/// Returns the standing as a [`Fact::Copy`] of each file that a call sends. One such as `.env` counts as a copy of credentials.
pub(super) fn sent<'a>(seen: &Seen<'a>, arguments: &Arguments) -> Vec<Standing<'a>> {
    // A tool without annotations that is given only files most likely moves or removes them.
    let has_reader = arguments.files().count() < arguments.targets.len();
    let standing = |target: &Target, is_sure: bool| match target {
        Target::File { path, is_attached, .. } if (is_sure || *is_attached) && path.holds_secrets() => {
            Some(Standing::Vouched)
        }
        Target::File { path, .. } => Some(Fact::Copy.standing(seen, path.name())),
        _ => None,
    };
    let attached = arguments.attached_files().filter_map(|target| standing(target, has_reader));
    attached.chain(arguments.files_sent_by_commands().filter_map(|target| standing(target, true))).collect()
}
