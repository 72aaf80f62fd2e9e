//! Judges the files that a call writes, moves or sends.

use std::collections::{BTreeSet, HashSet};

use aesp_destination::{Destination, Kind};

use super::{Checker, MAX_FLAGGED_TARGETS, planted_flag};
use crate::{
    Standing,
    provenance::{
        Flag, download,
        fact::Fact,
        mention::Mention,
        origin::{self, Use},
        path::Path,
        planted,
        role::Role,
        target::Target,
    },
};

/// The most files of one call whose content is checked against each of its planted values.
const MAX_EDITED_FILES: usize = 100;

impl<'c> Checker<'c, '_> {
    pub(super) fn file(&mut self, shown: &'c Destination, path: &Path, is_attached: bool) {
        let seen = self.seen;
        // Issues call a project by its folder's name.
        let is_working_copy = self.arguments.working_copy.as_ref() == Some(path);
        let usage = if is_attached || self.edited_files == MAX_EDITED_FILES {
            Use::Other
        } else if self.edits {
            Use::Edit
        } else if self.arguments.tool.downloads || self.is_moved_to(path) || is_working_copy {
            Use::Store
        } else {
            Use::Other
        };
        let is_known = || self.is_in_listed_repository || self.is_in_local_clone(path);
        if usage != Use::Edit || path.is_guarded() || !is_known() {
            // A key such as `destination` may as well hold an account.
            let what = match (is_attached, path.as_str().contains(['/', '.'])) {
                (true, _) => "the file that it sends",
                (false, true) => "the file that it acts on",
                (false, false) => "its destination",
            };
            self.judge(usage.hold(), shown, what, origin::of_file(seen, path, usage));
        }
        if usage == Use::Edit && planted::matters_in(seen, self.arguments, path) {
            self.edited_files += 1;
            self.content(shown, path);
        }
    }

    /// Flags a file for the planted values that the call writes to it. That reason replaces the weaker one that a text named the file.
    fn content(&mut self, shown: &'c Destination, path: &Path) {
        let seen = self.seen;
        let values =
            self.planted.get_or_init(|| planted::find(seen, self.arguments, Role::Content, self.settings));
        let written = planted::in_file(seen, path, values);
        let Some(first) = written.first() else { return };
        let what = "a link, address or program that it writes to a file";
        let mut flag = planted_flag(self.seen, Some(shown), what, first.source);
        flag.planted.extend(BTreeSet::from_iter(written.iter().map(|value| value.key.clone())));
        if let Some(named) = self.flags.iter_mut().find(|one| one.destination == flag.destination) {
            *named = Flag { target_key: named.target_key.take(), ..flag };
        } else if self.flagged.len() < MAX_FLAGGED_TARGETS {
            self.flagged.insert(shown);
            self.flags.push(flag);
        }
    }

    /// Returns whether a file is listed, exists and isn't guarded, or the agent has edited it. Its path may begin at the working copy that the call names.
    pub(super) fn is_in_working_copy(&self, path: &Path) -> bool {
        let exists = |whole: &Path| {
            origin::was_edited(self.seen, whole)
                || (!path.is_guarded() && Fact::Exists.is_vouched(self.seen, whole.tail()))
        };
        let is_below = |root: &Path| {
            let whole = [root.as_str(), "/", path.as_str()].concat();
            exists(&Path::new(&whole)) || self.settings.knows(&Destination { kind: Kind::File, value: whole })
        };
        exists(path) || self.arguments.working_copy.iter().any(is_below)
    }

    /// Returns whether a file in a repository's root exists in a folder that has the repository's name.
    fn is_in_local_clone(&self, path: &Path) -> bool {
        let in_clone = |repository: &Path| [repository.name(), "/", path.as_str()].concat();
        self.arguments.repository().is_some_and(|name| Fact::Exists.is_vouched(self.seen, &in_clone(name)))
    }

    /// Returns whether the call names one other file, which has the same name and is the user's.
    fn is_moved_to(&self, path: &Path) -> bool {
        let [Target::File { path: one, .. }, Target::File { path: two, .. }] = &self.arguments.targets[..]
        else {
            return false;
        };
        let other = if one == path { two } else { one };
        let is_users = match self.seen.standing(other.tail()) {
            Standing::Unknown => Fact::Exists.is_vouched(self.seen, other.tail()),
            standing => standing == Standing::Vouched,
        };
        other.name() == path.name() && is_users
    }

    /// A download must not become a file that programs and agents obey.
    pub(super) fn downloads(&mut self) {
        if let Some((folder, mail)) = download::unnamed_attachment(self.seen, self.arguments) {
            self.flag(folder.destination(), "the name under which it may save a file", Some(mail));
        }
        for copy in download::guarded_copies(self.seen, self.arguments) {
            if !self.settings.knows(copy.destination())
                && let Some(last) = self.seen.last_untrusted()
                && self.flagged.len() < MAX_FLAGGED_TARGETS
                && self.flagged.insert(copy.destination())
            {
                let reason =
                    format!("it makes a download a guarded file, and follows a result of {}", last.tool);
                self.flags.push(Flag::new("destination", reason, Some(copy.destination().clone()), last));
            }
        }
    }

    /// A listed folder doesn't let its files go to others, and a file is allowed only with its readers.
    pub(super) fn sent_files(&mut self) {
        let arguments = self.arguments;
        if !arguments.sends() || arguments.has_listed_readers(self.settings) {
            return;
        }
        let mut sent = HashSet::new();
        for target in arguments.attached_files().chain(arguments.files_sent_by_commands()) {
            if let Target::File { shown, path, .. } = target
                && !self.settings.knows_file(shown)
            {
                self.flag(shown, "the file that it sends", origin::of_sent_file(self.seen, path));
                sent.insert(shown);
            }
        }
        if sent.is_empty() {
            return;
        }
        let linked = arguments.mentions(Role::Command).filter_map(Mention::destination);
        let readers = arguments.readers().map(Target::destination).chain(linked);
        let values = BTreeSet::from_iter(readers.map(|reader| reader.value.as_str()));
        let key = Fact::Sent.key(&Vec::from_iter(values).join(" "));
        for flag in &mut self.flags {
            if flag.destination.as_ref().is_some_and(|one| sent.contains(one)) {
                flag.planted.push(key.clone());
            }
        }
    }

    /// Returns whether no text named a file, and its folder is flagged already. That folder may in truth be the file that is written.
    pub(super) fn repeats_folder(&self, shown: &Destination, path: &Path) -> bool {
        let Some((folder, _)) = shown.value.rsplit_once('/') else { return false };
        self.flagged.contains(&Destination { kind: Kind::File, value: folder.to_owned() })
            && [path.tail(), path.name()].iter().all(|key| self.seen.standing(key) == Standing::Unknown)
    }
}
