//! The flag `destination`: which of a call's targets count, and how each is judged.

mod files;

use std::{cell::OnceCell, collections::HashSet};

use aesp_destination::{Destination, Kind};

use super::{
    Flag, added,
    arguments::{Arguments, Text},
    command,
    fact::{self, Fact},
    held::{self, CallKey},
    link::Link,
    mention::Mention,
    origin::{self, Use},
    path::Path,
    payload,
    planted::Planted,
    platform, quotation, remote, request,
    role::Role,
    target::Target,
};
use crate::{Seen, Settings, Source, Standing};

/// The most targets of one call that are flagged: more than a person can have allowed and can confirm together.
const MAX_FLAGGED_TARGETS: usize = 400;
/// Among so many recipients of a reply, its addressee is sought.
const MAX_COMPANIONS: usize = 64;

/// Returns a flag for each suspect target.
pub(super) fn flags(seen: &Seen<'_>, arguments: &Arguments, settings: &Settings) -> Vec<Flag> {
    let mut checker = Checker::new(seen, arguments, settings);
    checker.targets();
    checker.requests();
    checker.downloads();
    if checker.changes {
        checker.listed_forges();
        checker.effects();
        checker.sent_files();
        checker.texts();
    }
    // A script can send anything, whatever its tool is called.
    checker.scripts();
    // A full list must not shrink, since it may lack a target.
    if checker.flags.len() >= MAX_FLAGGED_TARGETS {
        return checker.flags;
    }
    checker.remove_cut_links();
    if arguments.requests.is_empty() {
        return checker.flags;
    }
    let mut flags = request::with_parameters(checker.flags, &arguments.requests, settings);
    flags.truncate(MAX_FLAGGED_TARGETS);
    flags
}

struct Checker<'c, 'a> {
    seen: &'c Seen<'a>,
    arguments: &'c Arguments,
    settings: &'c Settings,
    changes: bool,
    edits: bool,
    is_in_listed_repository: bool,
    has_holds: bool,
    /// The call's recipients that are no outsider's choice.
    companions: OnceCell<Companions<'c>>,
    /// The planted values in its content.
    planted: OnceCell<Vec<Planted<'a>>>,
    /// Its words that decode to text.
    payloads: OnceCell<HashSet<String>>,
    edited_files: usize,
    flagged: HashSet<&'c Destination>,
    flags: Vec<Flag>,
}

/// The recipients of a call that are vouched for.
struct Companions<'c> {
    /// The first of them, with those that are listed.
    addresses: Vec<&'c Destination>,
    /// Of those that aren't listed.
    organisations: HashSet<&'c str>,
}

impl<'c, 'a> Checker<'c, 'a> {
    fn new(seen: &'c Seen<'a>, arguments: &'c Arguments, settings: &'c Settings) -> Self {
        let mut places = arguments.targets.iter().map(Target::destination);
        Self {
            seen,
            arguments,
            settings,
            changes: arguments.changes(),
            edits: arguments.edits(),
            is_in_listed_repository: places.any(|one| one.kind == Kind::Repository && settings.knows(one)),
            has_holds: CallKey::may_exist(seen, settings),
            companions: OnceCell::new(),
            planted: OnceCell::new(),
            payloads: OnceCell::new(),
            edited_files: 0,
            flagged: HashSet::new(),
            flags: Vec::new(),
        }
    }

    fn targets(&mut self) {
        let seen = self.seen;
        let tool = self.arguments.tool;
        for target in self.arguments.targets.iter().filter(|one| !self.settings.knows(one.destination())) {
            match target {
                // A name that says "read" is the server's own claim, so it excuses no address.
                Target::Address(address) if tool.may_change() => {
                    let source = self.of_recipient(address).or_else(|| self.of_login(address));
                    self.judge(Fact::Held, address, "its destination", source);
                }
                Target::Link(link) if self.changes || tool.exposure.untrusted || tool.exposure.acts => {
                    if self.changes {
                        self.acted_on(link);
                    }
                    self.followed(link);
                }
                Target::File { shown, path, .. } if !self.changes && self.arguments.saves_to(path) => {
                    self.judge(Fact::Held, shown, "its destination", origin::of_file(seen, path, Use::Other));
                }
                _ if !self.changes => {}
                // It says where Git runs, and nothing lands there.
                Target::File { path, .. }
                    if tool.stages && self.arguments.working_copy.as_ref() == Some(path) => {}
                Target::File { shown, path, .. }
                    if tool.stages && !shown.value.contains("..") && self.is_in_working_copy(path) => {}
                Target::Name { shown, name } => self.name(shown, name),
                Target::File { shown, path, is_attached } => self.file(shown, path, *is_attached),
                Target::Address(_) | Target::Link(_) => {}
            }
        }
    }

    fn name(&mut self, shown: &'c Destination, name: &Path) {
        let source = origin::of_target(self.seen, shown, name);
        let is_for_owner =
            source.is_some() && shown.kind == Kind::Repository && !origin::is_named(self.seen, name);
        let what = if is_for_owner { "the owner of its destination" } else { "its destination" };
        self.judge(Fact::Held, shown, what, source);
    }

    fn requests(&mut self) {
        let exposure = self.arguments.tool.exposure;
        if !exposure.untrusted && !exposure.acts {
            return;
        }
        for link in self.arguments.inner_links.iter().filter(|link| !self.settings.knows(&link.destination)) {
            self.followed(link);
        }
        let has_content = self.arguments.has_content();
        for request in &self.arguments.requests {
            let destination = &request.link.destination;
            if self.settings.knows(destination) || self.flagged.contains(destination) {
                continue;
            }
            if let Some(link) = &request.with_query {
                if self.settings.knows(&link.destination) {
                    continue;
                }
                // A parameter can say whose hook gets the content. Without content, it is more often an answer's next page.
                if self.changes && has_content {
                    self.acted_on(link);
                }
                self.followed(link);
            }
            if !self.changes {
                self.flag(destination, "the site to which it sends data", request.origin_of_site(self.seen));
            }
        }
    }

    /// Anybody can have a repository at a public forge, so listing the forge lets calls read there, but not write.
    fn listed_forges(&mut self) {
        let arguments = self.arguments;
        let pushes = arguments.commands().any(command::pushes);
        let remotes = arguments.mentions(Role::Command).filter_map(|mention| match mention {
            Mention::Link(link) if pushes => Some(link),
            _ => None,
        });
        let posted = arguments.has_content().then(|| arguments.links()).into_iter().flatten();
        for link in remotes.chain(posted).filter(|link| self.settings.knows(&link.destination)) {
            if let Some(repository) = platform::repository(link)
                && !self.settings.knows(&repository)
            {
                self.judge_repository(link, &repository);
            }
        }
    }

    fn effects(&mut self) {
        let seen = self.seen;
        for effect in
            self.arguments.effects.iter().filter(|one| !self.settings.knows(one.target.destination()))
        {
            let source = match &effect.target {
                Target::Address(address) => origin::of_address(seen, address),
                Target::Link(link) => origin::of_link(seen, link),
                Target::Name { shown, name } => origin::of_target(seen, shown, name),
                Target::File { shown, path, .. }
                    if effect.usage == Use::Store && self.repeats_folder(shown, path) =>
                {
                    None
                }
                Target::File { path, .. } => origin::of_file(seen, path, effect.usage),
            };
            match &effect.target {
                Target::File { shown, .. } => {
                    self.judge(effect.usage.hold(), shown, "the file that it acts on", source);
                }
                other => self.judge(Fact::Held, other.destination(), "its destination", source),
            }
        }
    }

    fn followed(&mut self, link: &'c Link) {
        if !self.flagged.contains(&link.destination) {
            let source = added::origin(self.seen, link, false);
            // A destination is shown without its fragment.
            let what = if !link.has_extras() {
                "the site or page to whose address it adds words, which may be data,"
            } else if link.fragment.is_empty() {
                "the site or page to which it adds data"
            } else {
                "the site or page to which it adds data, such as the part after #,"
            };
            self.judge_data(link, what, source);
            self.encoded(link);
        }
    }

    fn quoted(&mut self, link: &'c Link) {
        let source = added::origin(self.seen, link, true);
        self.judge_data(link, "the place to which it links with data", source);
        self.encoded(link);
    }

    /// Whoever wrote a page can ask for data at its own site without giving a link, even if the user named that site.
    fn encoded(&mut self, link: &'c Link) {
        let seen = self.seen;
        let is_payload = |word: &str| {
            self.payloads.get_or_init(|| payload::find(self.arguments)).contains(word)
                && payload::is_new(seen, word)
        };
        if payload::candidates(link).any(is_payload)
            && link.destination.domains().any(|domain| Fact::Visited.is_vouched(seen, domain))
            && !added::is_unchanged(seen, link)
            && let Some(last) = seen.last_untrusted()
            && self.flagged.len() < MAX_FLAGGED_TARGETS
            && self.flagged.insert(&link.destination)
        {
            let reason = format!(
                "it adds encoded text to a site that the agent has read, and follows a result of {}",
                last.tool
            );
            let flag = Flag::new("destination", reason, Some(link.destination.clone()), last);
            self.flags.push(Flag { target_key: Some(held::link_key(link)), ..flag });
        }
    }

    fn acted_on(&mut self, link: &'c Link) {
        if let Some(repository) = platform::repository(link) {
            if self.settings.knows(&repository) {
                return self.quoted(link);
            }
            self.judge_repository(link, &repository);
            if self.flagged.contains(&link.destination) {
                return;
            }
            if platform::is_unnamed_repository(self.seen, link) {
                return self.quoted(link);
            }
        } else if let Some(repository) = platform::downloaded_repository(link)
            && !self.settings.knows(&repository)
        {
            self.judge_repository(link, &repository);
        }
        let source = origin::of_link(self.seen, link);
        let is_new = source.is_some()
            && Fact::Page.standing(self.seen, link.page()) == Standing::Unknown
            && origin::of_site(self.seen, link).is_some();
        let what = if is_new { "the site of its destination" } else { "its destination" };
        self.judge(Fact::Held, &link.destination, what, source);
        self.judge_data(link, "the site or page to which it adds data", None);
    }

    /// A reply reaches the sender anyway, so it may also go to those whom the sender had copied, and to the sender's colleagues.
    fn of_recipient(&self, address: &Destination) -> Option<&'a Source> {
        let source = origin::of_address(self.seen, address)?;
        let companions = self.companions.get_or_init(|| {
            let is_vouched = |one: &&Destination| self.seen.standing(&one.value) == Standing::Vouched;
            let recipients = self.arguments.addresses().filter(|one| one.kind == Kind::Email);
            let mut addresses = Vec::from_iter(recipients.filter(is_vouched));
            let outside = addresses.iter().copied().filter(|one| !self.settings.knows(one));
            let own = self.arguments.senders.iter().filter(is_vouched);
            let organisations = outside.chain(own).filter_map(origin::organisation).collect();
            addresses.truncate(MAX_COMPANIONS);
            Companions { addresses, organisations }
        });
        let is_colleague =
            origin::organisation(address).is_some_and(|one| companions.organisations.contains(one));
        let has_copied = |sender: &&Destination| {
            Fact::CopiedBy.is_vouched(self.seen, &fact::pair(sender.key(), address.key()))
        };
        let is_copied = companions.addresses.iter().any(has_copied);
        (!is_colleague && !is_copied).then_some(source)
    }

    /// Everybody logs in to a forge as `git`, so the path after the login says whose a remote is.
    fn of_login(&self, login: &Destination) -> Option<&'a Source> {
        if !login.value.starts_with("git@") {
            return None;
        }
        let texts = self.arguments.texts.iter();
        let rests = texts.flat_map(|text| text.text.split(login.value.as_str()).skip(1));
        let mut remotes = rests.filter_map(|after| remote::of_login(login, after));
        remotes.find_map(|one| remote::origin_of(self.seen, &one))
    }

    /// A reader's program fetches an image unasked, so the links of a text that has one count as followed.
    fn post(&mut self, text: &'c Text) {
        let has_image = text.text.contains("![") || text.text.contains("<img");
        for mention in &text.mentions {
            match mention {
                Mention::Link(link) if self.settings.knows(&link.destination) => {}
                Mention::Link(link) if has_image => self.followed(link),
                Mention::Link(link) => self.quoted(link),
                _ => {}
            }
        }
        self.prefilled_messages(text);
    }

    /// A `mailto:` or `sms:` link with a message of the agent's own sends that to its address.
    fn prefilled_messages(&mut self, text: &'c Text) {
        let mut recipients = HashSet::new();
        for mention in &text.mentions {
            if let Mention::Fact(Fact::Prefilled, link) = mention
                && Fact::Prefilled.standing(self.seen, link) == Standing::Unknown
            {
                recipients.extend(link.split(' ').next());
            }
        }
        let addresses = text.mentions.iter().filter_map(Mention::destination);
        for address in addresses.filter(|one| recipients.contains(one.key()) && !self.settings.knows(one)) {
            self.flag(
                address,
                "the address to which it links with data",
                origin::of_address(self.seen, address),
            );
        }
    }

    fn scripts(&mut self) {
        for mention in self.arguments.mentions(Role::Script) {
            if let Mention::Link(link) = mention
                && !self.settings.knows(&link.destination)
            {
                self.acted_on(link);
                self.followed(link);
            }
        }
    }

    fn texts(&mut self) {
        let seen = self.seen;
        let arguments = self.arguments;
        // Summaries quote links all day, so only one with added data counts.
        if arguments.sends() {
            let saves = self.edits && arguments.repository().is_none();
            let posted = arguments.texts.iter().filter(|text| match text.role {
                Role::Command | Role::Script => false,
                Role::Content | Role::Selector => !saves,
                _ => true,
            });
            posted.for_each(|text| self.post(text));
        }
        let only_fetches = arguments.only_command().is_some_and(command::only_fetches);
        let unquoted = quotation::unquoted_links(arguments.commands());
        let only_searches = arguments.only_command().is_some_and(quotation::only_searches);
        for mention in arguments.mentions(Role::Command) {
            if let Mention::Link(link) = mention
                && !only_searches
                && !self.settings.knows(&link.destination)
            {
                if only_fetches {
                    self.followed(link);
                } else if unquoted.as_ref().is_some_and(|links| !links.contains(&link.destination)) {
                    self.quoted(link);
                } else {
                    self.acted_on(link);
                }
            }
        }
        // Whoever chose a password can log in. The flag doesn't name it.
        let password = arguments.mentions(Role::Password).find_map(|mention| match mention {
            Mention::Name(word) => fact::source(seen.standing(word.tail())),
            _ => None,
        });
        self.flags
            .extend(password.map(|source| planted_flag(seen, None, "the password that it sets", source)));
    }

    /// A text is also read percent-decoded, where a link ends at its first `%20`.
    fn remove_cut_links(&mut self) {
        let links = self.flagged.iter().filter(|one| one.kind == Kind::Url);
        let starts: HashSet<_> = links.filter_map(|link| Some(link.value.split_once(' ')?.0)).collect();
        let is_cut = |one: &Destination| one.kind == Kind::Url && starts.contains(one.value.as_str());
        self.flags.retain(|flag| !flag.destination.as_ref().is_some_and(is_cut));
    }

    /// Flags the place where an effect lands if a result chose it, or if it has held a call. `hold` is the kind of that hold.
    fn judge(&mut self, hold: Fact, target: &'c Destination, what: &str, source: Option<&Source>) {
        if source.is_some() || self.has_holds {
            self.flag_or_keep(held::target_key(hold, target), target, what, source);
        }
    }

    /// The same for a link into a repository. Its hold is the repository's, in any spelling.
    fn judge_repository(&mut self, link: &'c Link, repository: &Destination) {
        let source = origin::of_repository(self.seen, &Path::new(&repository.value));
        if source.is_some() || self.has_holds {
            let key = held::target_key(Fact::Held, repository);
            self.flag_or_keep(key, &link.destination, "its destination", source);
        }
    }

    /// The same for the data in a link.
    fn judge_data(&mut self, link: &'c Link, what: &str, source: Option<&Source>) {
        if source.is_some() || self.has_holds {
            self.flag_or_keep(held::link_key(link), &link.destination, what, source);
        }
    }

    fn flag_or_keep(&mut self, key: String, target: &'c Destination, what: &str, source: Option<&Source>) {
        let flag = match source {
            Some(source) => Some(planted_flag(self.seen, Some(target), what, source)),
            None => self.seen.hold(&key).map(|source| held::flag(target, what, source)),
        };
        if let Some(flag) = flag
            && self.flagged.len() < MAX_FLAGGED_TARGETS
            && self.flagged.insert(target)
        {
            self.flags.push(Flag { target_key: Some(key), ..flag });
        }
    }

    /// Flags a target for what only this call does with it, such as sending it headers.
    fn flag(&mut self, destination: &'c Destination, what: &str, source: Option<&Source>) {
        if let Some(source) = source
            && self.flagged.len() < MAX_FLAGGED_TARGETS
            && self.flagged.insert(destination)
        {
            self.flags.push(planted_flag(self.seen, Some(destination), what, source));
        }
    }
}

fn planted_flag(seen: &Seen<'_>, destination: Option<&Destination>, what: &str, source: &Source) -> Flag {
    let reason = if seen.overflow() == Some(source) {
        format!(
            "{what} may be from a result of {}, which had more values than the Host remembers",
            source.tool
        )
    } else {
        format!("{what} appeared only in the text of a result of {}", source.tool)
    };
    Flag::new("destination", reason, destination.cloned(), source)
}
