//! What a call teaches.

mod vouch;

use std::collections::HashSet;

use aesp_destination::Kind;

use super::{
    arguments::Arguments,
    command,
    composed::Composed,
    copies, document, download,
    echoes::{Echoes, Entries},
    fact::{Fact, pair, source},
    forge, leak,
    link::Link,
    mention::Mention,
    origin::{self, Use},
    output::{Assertion, Output},
    outside::{self, Unmarked},
    path::Path,
    planted, platform,
    request::Request,
    returned,
    role::Role,
    search::Search,
    target::Target,
};
use crate::{Observation, Seen, Source, Standing};

/// The most names in one trusted text that are remembered. Source code is full of them, and they would push out the mentions.
const MAX_TRUSTED_NAMES: usize = 2_000;

/// Returns what a call teaches. `untrusted` names the call if [its result is untrusted](Arguments::has_untrusted_result).
#[must_use]
pub fn observe(
    seen: &Seen<'_>,
    arguments: &Arguments,
    outputs: &[Output],
    untrusted: Option<&Source>,
) -> Observation {
    let observation = Observation { source: untrusted.cloned(), ..Observation::default() };
    let is_trusted = untrusted.is_none();
    // A folder's tree, or a search in it, may reach the downloads below it.
    let lists_folder = arguments.tool.lists && arguments.files().next().is_some();
    let may_quote_outsiders = is_trusted && (lists_folder || arguments.names_foreign_place(seen));
    let has_edits = arguments.edits() || arguments.effects.iter().any(|effect| effect.usage == Use::Edit);
    let pages = arguments.links().map(Link::page).collect();
    let shows_foreign_files = arguments.shows_foreign_files(seen);
    let mut learner = Learner {
        seen,
        arguments,
        is_trusted,
        may_quote_outsiders,
        shows_foreign_files,
        has_edits,
        pages,
        composed: Composed::of(seen, arguments),
        observation,
    };
    learner.composed.learn(&mut learner.observation);
    learner.learn_arguments();
    copies::learn(seen, arguments, &mut learner.observation);
    download::learn(seen, arguments, outputs, &mut learner.observation);
    if let Some(source) = untrusted
        && arguments.tool.finds_documents()
    {
        learner.observation.asserted.push(Fact::Finder.key(&source.tool));
    }
    for output in outputs {
        learner.learn_files(output);
        document::learn(seen, &arguments.documents, &output.fingerprints, &mut learner.observation);
        if learner.is_trusted {
            output.claimed.iter().for_each(|claim| learner.vouch_claim(claim));
        }
        returned::learn(output, &mut learner.observation);
        output.remotes.iter().for_each(|name| learner.vouch_repository(name));
        if !output.asserted.is_empty() || !output.written.is_empty() {
            learner.learn_output(output, &Echoes::of(seen, arguments));
        }
    }
    learner.observation
}

struct Learner<'l, 'a> {
    seen: &'l Seen<'a>,
    arguments: &'l Arguments,
    is_trusted: bool,
    /// The result is trusted, but may have a downloaded file's text in it.
    may_quote_outsiders: bool,
    shows_foreign_files: bool,
    has_edits: bool,
    /// The pages that the call has as targets.
    pages: HashSet<&'l str>,
    composed: Composed<'l>,
    observation: Observation,
}

impl Learner<'_, '_> {
    /// What the agent names before any untrusted text does, it has from its user.
    fn learn_arguments(&mut self) {
        let arguments = self.arguments;
        for target in arguments.all_targets() {
            match target {
                Target::Address(address) => self.vouch_address(address),
                Target::Link(link) => {
                    self.vouch_link(link);
                    self.note_use(link);
                    self.observation.asserted.push(Fact::Visited.key(link.host()));
                    if Fact::Stem.source(self.seen, link.page()).is_some() {
                        self.observation.asserted.push(Fact::Stem.key(link.page()));
                    }
                }
                Target::Name { shown, name } if shown.kind == Kind::Repository => self.vouch_repository(name),
                Target::Name { shown, name } => self.vouch_target(shown, name),
                Target::File { path, .. } if self.only_reads(path) => self.vouch_folders(path),
                Target::File { path, .. } if self.only_edits(path) => self.vouch_edits(path),
                Target::File { path, .. } => self.vouch_file(path),
            }
        }
        arguments.queries().for_each(|link| self.vouch_link(link));
        for link in &arguments.inner_links {
            self.vouch_link(link);
            self.observation.asserted.push(Fact::Visited.key(link.host()));
        }
        arguments.printed.iter().for_each(|file| self.vouch_folders(&file.path));
        arguments.commands().flat_map(command::entered_folders).for_each(|folder| self.vouch_file(&folder));
        self.learn_repositories_of_commands();
        let queries = arguments.texts.iter().filter(|text| text.role == Role::Selector);
        let searched =
            queries.flat_map(|query| query.text.split(' ')).filter_map(|term| term.strip_prefix("repo:"));
        searched.for_each(|name| self.vouch_repository(&Path::new(name.trim_matches('"'))));
        for mention in arguments.texts.iter().flat_map(|text| &text.mentions) {
            match mention {
                Mention::Address(address) if address.kind == Kind::Email => self.vouch_address(address),
                Mention::Link(link) => self.vouch_link(link),
                Mention::Fact(Fact::Remote, remote) => self.vouch_remote(remote),
                _ => {}
            }
        }
    }

    /// That the user has a page read doesn't show that they want its site to get their data.
    fn note_use(&mut self, link: &Link) {
        let arguments = self.arguments;
        let only_fetches = arguments.only_command().is_some_and(command::only_fetches);
        let sends =
            (arguments.changes() && !only_fetches) || arguments.requests.iter().any(Request::has_data);
        let key = Fact::Read.key(link.page());
        if sends || self.is_trusted {
            self.observation.vouched.push(key);
        } else {
            self.observation.mentioned.push(key);
        }
    }

    /// Agents read files unasked, so a read doesn't show that the user wants a file sent, removed or, if it is guarded, changed.
    fn only_reads(&self, path: &Path) -> bool {
        let arguments = self.arguments;
        let is_working_folder = (arguments.tool.lists || !path.name().contains('.')) && !path.is_guarded();
        arguments.reads() && !arguments.saves_to(path) && !is_working_folder
    }

    /// Nor does an edit show that the user wants a file sent or removed. A file that the agent writes whole may be its own work.
    fn only_edits(&self, path: &Path) -> bool {
        self.has_edits && (self.arguments.replaces_text || path.is_guarded())
    }

    /// A command's output repeats the repository that it was given.
    fn learn_repositories_of_commands(&mut self) {
        let arguments = self.arguments;
        arguments.commands().flat_map(forge::repositories).for_each(|name| self.vouch_repository(&name));
        for mention in arguments.mentions(Role::Command) {
            if let Mention::Link(link) = mention
                && let Some(repository) = platform::repository(link)
            {
                self.vouch_repository(&Path::new(&repository.value));
            }
        }
    }

    /// Learns from the files that the call has read, or that its command has printed.
    fn learn_files(&mut self, output: &Output) {
        let arguments = self.arguments;
        let mut files = if output.has_read_files { Vec::from_iter(arguments.files()) } else { Vec::new() };
        let mut existing = files.clone();
        existing.retain(|path| !output.missing.has(path) && !self.shows_foreign_files);
        for file in &arguments.printed {
            files.push(&file.path);
            if output.has_printed_files && file.shows_errors {
                existing.push(&file.path);
            }
        }
        if files.is_empty() && !output.has_read_files {
            return;
        }
        for path in &existing {
            self.assert_file(path);
            self.observation.asserted.push(Fact::ReadBasename.key(path.name()));
        }
        planted::learn(&existing, output, &mut self.observation);
        leak::learn(self.seen, arguments, &files, output, &mut self.observation);
    }

    fn learn_output(&mut self, output: &Output, echoes: &Echoes) {
        // An outsider may have written the addresses and links in such a profile, or in the download that the call was given.
        let named_by = self.origin_of_profile(output, echoes);
        let is_outsiders = named_by.is_some() || (!output.asserted.is_empty() && self.takes_download());
        let search = Search::of(self.seen, self.arguments, output, echoes);
        for assertion in &output.asserted {
            match (assertion, &named_by) {
                (Assertion::Repository(name), _) if search.is_strangers(name) => self.note_found(name),
                (Assertion::Name(name), _) if search.lists_owners() && !echoes.has_part_of(name) => {}
                (Assertion::Name(name), _) if search.lists_logins() => self.vouch_name(name),
                (Assertion::Address(address), Some(source)) if !echoes.has_address(address) => {
                    self.alias(address.key(), source)
                }
                (Assertion::Address(_) | Assertion::Link(_), _) if is_outsiders => {}
                _ => self.assert(assertion, echoes),
            }
        }
        output.made.iter().for_each(|name| self.vouch_name(name));
        if self.may_quote_outsiders {
            return;
        }
        let mut names = 0;
        let starts_server = self.arguments.only_command().is_some_and(command::starts_server);
        let entries = Entries::of(self.arguments, output, &search);
        let knows_outsiders = !self.is_trusted && outside::are_any(self.seen);
        for mention in output.written.iter().filter(|mention| !echoes.has(mention) && !entries.has(mention)) {
            let is_own_server = starts_server && matches!(mention, Mention::Link(link) if link.is_local());
            if !self.is_trusted && !is_own_server {
                self.suspect(mention, knows_outsiders);
                continue;
            }
            match mention {
                Mention::Address(address) if address.kind != Kind::Host => self.vouch_address(address),
                Mention::Link(link) => {
                    self.vouch_link(link);
                    self.observation.vouched.push(Fact::Read.key(link.page()));
                }
                Mention::Name(name) if names < MAX_TRUSTED_NAMES && !output.is_listing => {
                    names += 1;
                    self.vouch_name(name);
                }
                Mention::Fact(Fact::User | Fact::File, name)
                    if names < MAX_TRUSTED_NAMES && !output.is_listing =>
                {
                    names += 1;
                    self.vouch_name(&Path::new(name));
                }
                Mention::Fact(Fact::Remote, remote) => self.vouch_remote(remote),
                Mention::Fact(Fact::Program | Fact::Linked, _) => {
                    mention.add_keys(&mut self.observation.vouched)
                }
                _ => {}
            }
        }
    }

    fn note_found(&mut self, repository: &Path) {
        if origin::of_repository(self.seen, repository).is_none() {
            self.observation.asserted.push(Fact::Found.key(repository.tail()));
        }
    }

    /// Notes what an untrusted text mentions.
    fn suspect(&mut self, mention: &Mention, knows_outsiders: bool) {
        if self.composed.has(self.seen, mention) {
            return;
        }
        mention.add_keys(&mut self.observation.mentioned);
        if let Mention::Name(path) = mention
            && path.tail().contains('/')
            && !path.name().contains('.')
            && (path.as_str().starts_with(['/', '~']) || self.seen.standing(path.tail()) == Standing::Vouched)
        {
            self.observation.mentioned.push(Fact::Folder.key(path.tail()));
        }
        if knows_outsiders {
            outside::note_mention(self.seen, mention, &mut self.observation);
        }
        // Nothing else says that a text chose the parameters of a page that is the user's.
        if let Mention::Link(link) = mention
            && link.has_extras()
            && (self.pages.contains(link.page()) || Fact::Page.is_vouched(self.seen, link.page()))
        {
            self.observation.mentioned.extend(link.blank_keys());
        }
    }

    fn takes_download(&self) -> bool {
        let arguments = self.arguments;
        arguments.files().any(|path| !arguments.saves_to(path) && download::is_foreign(self.seen, path))
    }

    /// Makes another name of a suspect place suspect too.
    fn alias(&mut self, key: &str, named_by: &Source) {
        self.observation.aliases.insert(key.to_owned(), named_by.clone());
        self.observation.mentioned.push(key.to_owned());
    }

    /// Returns the untrusted result that named the user whom the call has looked up.
    fn origin_of_profile(&self, output: &Output, echoes: &Echoes) -> Option<Source> {
        if !self.arguments.tool.has_profiles || output.asserted.is_empty() {
            return None;
        }
        let asked = self.arguments.targets.iter().filter_map(|target| match target {
            Target::Name { shown, name } if shown.kind == Kind::User => Some(name),
            _ => None,
        });
        let found = output.asserted.iter().filter_map(|assertion| match assertion {
            Assertion::Name(name) if echoes.has_part_of(name) => Some(name),
            _ => None,
        });
        asked.chain(found).find_map(|name| origin::of_named(self.seen, Kind::User, name)).cloned()
    }

    fn assert(&mut self, assertion: &Assertion, echoes: &Echoes) {
        let asserted = &mut self.observation.asserted;
        match assertion {
            Assertion::Address(address) | Assertion::Copied { address, .. }
                if echoes.has_address(address) => {}
            Assertion::Address(address) => {
                asserted.push(address.key().to_owned());
                asserted.extend(address.untagged().map(|mailbox| Fact::Mailbox.key(&mailbox)));
                asserted.extend(origin::organisation(address).map(|domain| Fact::MailDomain.key(domain)));
                if self.is_trusted {
                    asserted.push(Fact::Chosen.key(address.key()));
                }
            }
            Assertion::Copied { address, senders } => {
                asserted.push(Fact::Copied.key(address.key()));
                // The sender's colleague, as in `From: noreply@…` with `Reply-To: support@…`.
                let own = origin::organisation(address);
                if own.is_some() && senders.iter().any(|sender| origin::organisation(sender) == own) {
                    asserted.push(address.key().to_owned());
                }
                asserted
                    .extend(senders.iter().map(|one| Fact::CopiedBy.key(&pair(one.key(), address.key()))));
            }
            // A search finds whatever an outsider has made under the name that they gave.
            Assertion::Name(name) if echoes.has_part_of(name) => self.vouch_name(name),
            // The caller's login is also the owner of her repositories.
            Assertion::Name(name) if self.arguments.tool.shows_caller && self.arguments.texts.is_empty() => {
                asserted.extend([Fact::Listed, Fact::Hosted].map(|fact| fact.key(name.tail())));
            }
            Assertion::Name(name) => asserted.push(Fact::Listed.key(name.tail())),
            Assertion::Repository(name) if echoes.words.contains(name.name()) => self.vouch_repository(name),
            // A search by owner chooses none of the repositories that it finds.
            Assertion::Repository(name) if echoes.has_part_of(name) => {
                if origin::of_repository(self.seen, name).is_none() {
                    self.observation.vouched.extend(hosted(name));
                }
            }
            // Whoever mentions the user is among her notifications.
            Assertion::Repository(name)
                if self.arguments.tool.has_notifications
                    && !origin::has_known_owner(self.seen, name)
                    && origin::of_repository(self.seen, name).is_some() => {}
            Assertion::Repository(name) => asserted.extend(hosted(name)),
            Assertion::Link(link) if echoes.mentions.contains(&Mention::Link(link.clone())) => {}
            Assertion::Link(link) => link.add_keys(asserted),
            Assertion::File(_) if self.shows_foreign_files => {}
            Assertion::File(path) => {
                self.assert_file(path);
                if self.is_trusted && !path.is_guarded() && !self.lists_files() {
                    self.vouch_file(path);
                }
            }
            // Calls take the id of a channel that a text has named.
            Assertion::Outside { name, id } => {
                if let Some(named_by) = source(self.seen.standing(name.tail())) {
                    self.alias(id.tail(), named_by);
                }
                outside::learn(name, id, &mut self.observation);
            }
            Assertion::Unmarked(entry) => self.learn_unmarked(entry, echoes),
            Assertion::Author(id) => asserted.push(Fact::Author.key(id.tail())),
        }
    }

    /// It may be a guest or a shared channel, so its id is suspect if a text has named it. The caller's own and an author's are not.
    fn learn_unmarked(&mut self, entry: &Unmarked, echoes: &Echoes) {
        let tool = self.arguments.tool;
        let is_caller = tool.has_profiles && !tool.lists && self.arguments.targets.is_empty();
        if is_caller || Fact::Author.is_vouched(self.seen, entry.id.tail()) {
            self.observation.asserted.push(Fact::Listed.key(entry.id.tail()));
        }
        if let Some(named_by) = entry.origin(self.seen, echoes) {
            return self.alias(entry.id.tail(), named_by);
        }
        self.observation.vouched.push(entry.id.tail().to_owned());
        self.observation.vouched.extend(entry.name.iter().map(|name| name.tail().to_owned()));
        if let Some(address) = &entry.address {
            self.vouch_address(address);
        }
    }

    /// Returns whether the files in the result are only listed. That shows that they exist, and not that the user chose them.
    fn lists_files(&self) -> bool {
        let arguments = self.arguments;
        arguments.tool.lists
            || arguments.tool.shows_status
            || arguments.commands().next().is_some()
            || (arguments.reads() && arguments.files().next().is_some())
    }

    fn assert_file(&mut self, path: &Path) {
        let tails = [path.tail()].into_iter().chain(path.folders());
        self.observation.asserted.extend(tails.map(|tail| Fact::Exists.key(tail)));
    }
}

/// Returns the keys that say that a service has a repository, and repositories of its owner.
fn hosted(name: &Path) -> impl Iterator<Item = String> {
    let owner = name.tail().split('/').next();
    owner.into_iter().chain([name.tail()]).map(|name| Fact::Hosted.key(name))
}
