//! A search of a whole forge. Whoever describes a public repository or writes a profile chooses which searches find it.

use super::{arguments::Arguments, echoes::Echoes, origin, output::Output, path::Path};
use crate::Seen;

/// A call's result, if the call may be such a search.
pub(super) struct Search<'s, 'a> {
    seen: &'s Seen<'a>,
    arguments: &'s Arguments,
    output: &'s Output,
    echoes: &'s Echoes,
    is_public: bool,
}

impl<'s, 'a> Search<'s, 'a> {
    pub(super) fn of(
        seen: &'s Seen<'a>,
        arguments: &'s Arguments,
        output: &'s Output,
        echoes: &'s Echoes,
    ) -> Self {
        Self { seen, arguments, output, echoes, is_public: arguments.searches_everywhere() }
    }

    /// Returns whether anybody may have made a repository that it has found.
    pub(super) fn is_strangers(&self, repository: &Path) -> bool {
        let owner = repository.tail().split('/').next().unwrap_or_default();
        self.is_public
            && !self.echoes.words.contains(owner)
            && !self.output.private_repositories.contains(repository)
            && !origin::has_known_owner(self.seen, repository)
    }

    /// Returns whether the names in it are only those of its hits' owners.
    pub(super) fn lists_owners(&self) -> bool {
        let tool = self.arguments.tool;
        self.is_public && (tool.has_repositories || tool.has_code)
    }

    /// Returns whether its hits are accounts that anybody can open, unlike those of a company's directory.
    pub(super) fn lists_logins(&self) -> bool {
        self.is_public && self.arguments.tool.has_profiles && self.output.has_forge_accounts
    }
}
