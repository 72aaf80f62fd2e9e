//! Whether a result may have outsiders' text in it, by its tool and by the files that the call names.

use super::{arguments::Arguments, download::is_foreign, mention::Mention, origin, path::Path, role::Role};
use crate::Seen;

impl Arguments {
    /// Returns whether outsiders may have written the call's result. They have written a downloaded file, whichever tool reads it.
    #[must_use]
    pub fn has_untrusted_result(&self, seen: &Seen<'_>) -> bool {
        let shows_text = self.tool.shows_edits || (self.only_shows() && !self.tool.lists);
        self.tool.exposure.untrusted
            || (shows_text && self.files().any(|path| is_foreign(seen, path)))
            || self.printed.iter().any(|file| is_foreign(seen, &file.path))
    }

    /// Returns whether an outsider may have chosen the names of the files that the call shows. They say nothing about the user's files.
    pub(super) fn shows_foreign_files(&self, seen: &Seen<'_>) -> bool {
        let Some(repository) = self.repository() else {
            return self.tool.has_code
                && self.tool.exposure.untrusted
                && self.searches_everywhere()
                && !self.searches_own_code();
        };
        self.has_pull_request
            || origin::of_repository(seen, repository).is_some()
            || origin::is_only_found(seen, repository)
    }

    fn searches_own_code(&self) -> bool {
        self.texts.iter().any(|text| ["repo:", "org:", "user:"].iter().any(|term| text.text.contains(term)))
    }

    /// Returns whether the call names a download, or a place where outsiders' files are kept. Any result may then have their text in it.
    pub(super) fn names_foreign_place(&self, seen: &Seen<'_>) -> bool {
        let is_outsiders = |path: &Path| path.has_foreign_part() || is_foreign(seen, path);
        // Not a program in `node_modules/.bin`.
        let is_place = |mention: &Mention| match mention {
            Mention::Name(path) | Mention::Folder(path) => is_outsiders(path) && !path.is_guarded(),
            _ => false,
        };
        self.files().any(is_outsiders) || self.mentions(Role::Command).any(is_place)
    }
}
