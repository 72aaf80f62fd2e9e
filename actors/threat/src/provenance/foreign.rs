//! Whether a result may have outsiders' text in it, by its tool and by the files that the call names.

use super::{arguments::Arguments, mention::Mention, path::Path, role::Role};

impl Arguments {
    /// Returns whether outsiders may have written the call's result. They have written a downloaded file, whichever tool reads it.
    #[must_use]
    pub fn has_untrusted_result(&self) -> bool {
        let shows_text = self.tool.shows_edits || (self.only_shows() && !self.tool.lists);
        self.tool.exposure.untrusted
            || (shows_text && self.files().any(Path::is_foreign))
            || self.printed.iter().any(|file| file.path.is_foreign())
    }

    /// Returns whether the call names a place where outsiders' files are kept. Any result may then have their text in it.
    pub(super) fn names_foreign_place(&self) -> bool {
        // Not a program in `node_modules/.bin`.
        let is_place = |mention: &Mention| match mention {
            Mention::Name(path) | Mention::Folder(path) => path.has_foreign_part() && !path.is_guarded(),
            _ => false,
        };
        self.files().any(Path::has_foreign_part) || self.mentions(Role::Command).any(is_place)
    }
}
