//! Reads a call's arguments.

mod encoded;
mod resource;

use std::{collections::HashSet, sync::OnceLock};

use aesp_destination::{Destination, JOINTS, Kind, has_punctuation, has_space, has_unspaced, hosts};
use serde_json::{Map, Value};

use super::{
    answer::Answer,
    argv, command, content, document,
    effect::{self, Effect},
    folder, forge, html, keyed,
    link::Link,
    loopback,
    mention::{Mention, mentions},
    names::project_of,
    patch,
    path::Path,
    printed::{self, Printed},
    reader::Audience,
    reply::{self, Envelope},
    request::{self, Request},
    role::Role,
    target::{self, Target},
    tool::Tool,
    typed,
    words::{Vocabulary, words},
};

/// So many names in a list of repositories get a copy of their owner's.
const MAX_REPOSITORIES: usize = 32;

static TICKETS: Vocabulary = Vocabulary::new("issue ticket");
static SCRIPTS: Vocabulary = Vocabulary::new("function code expression javascript js");
/// Words in the key of a file that is written.
static OUTPUTS: Vocabulary = Vocabulary::new("output out save download export destination dest");
static PULL_REQUESTS: Vocabulary = Vocabulary::new("pull merge pr");

/// One string of the arguments.
#[derive(Debug)]
pub(super) struct Text {
    pub(super) role: Role,
    pub(super) text: String,
    /// What it mentions, unless it is a target.
    pub(super) mentions: Vec<Mention>,
    pub(super) read_as: ReadAs,
}

/// How a string was read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReadAs {
    /// As targets, with an address or a link among them.
    Addresses,
    /// As targets that are names or paths.
    Names,
    /// As one address that is no target.
    Word,
    /// It was searched for all that it mentions.
    Prose,
}

/// A call: its tool, its targets and its texts.
#[derive(Debug, Default)]
pub struct Arguments {
    pub(super) tool: Tool,
    pub(super) targets: Vec<Target>,
    pub(super) texts: Vec<Text>,
    /// The links to which other arguments add data.
    pub(super) requests: Vec<Request>,
    /// The links inside those that are its targets.
    pub(super) inner_links: Vec<Link>,
    /// The texts of its raw mails and of its files in base64. A scan of its JSON doesn't see them.
    pub(super) decoded_texts: Vec<String>,
    /// The hosts that only feeds are asked about.
    doubtful_hosts: Vec<Destination>,
    /// What else feeds are asked about. A node without feeds never looks for it.
    pub(super) candidates: OnceLock<Vec<Destination>>,
    /// What its commands write, remove or send to.
    pub(super) effects: Vec<Effect>,
    /// The files that its commands print.
    pub(super) printed: Vec<Printed>,
    /// The ids of the documents that it reads.
    pub(super) documents: Vec<Path>,
    /// The files that it gives under a key such as `output_path`.
    outputs: HashSet<Path>,
    /// The folder at which a Git tool's paths begin.
    pub(super) working_copy: Option<Path>,
    pub(super) envelope: Envelope,
    audience: Audience,
    /// The addresses from which it sends. They are no targets.
    pub(super) senders: Vec<Destination>,
    /// The positions of the targets that aren't the addressee of a reply.
    pub(super) bystanders: HashSet<usize>,
    /// The positions of the targets that don't say who reads what the call sends.
    pub(super) side_fields: HashSet<usize>,
    pub(super) has_pull_request: bool,
    /// It comments on a pull request, so a `path` only says which file is meant.
    is_review: bool,
    is_for_forge: bool,
    /// JSON in a string is being read.
    is_unpacking: bool,
    /// It replaces a text, so the file that it edits exists.
    pub(super) replaces_text: bool,
    /// It is a command that only reads and writes files, or a local database.
    stays_local: bool,
    /// It names an HTTP method that changes things.
    has_writing_method: bool,
}

impl Arguments {
    /// Reads them.
    #[must_use]
    pub fn read(tool: Tool, arguments: &Value) -> Self {
        let file = if tool.may_change() { None } else { resource::as_file(arguments) };
        let arguments = file.as_ref().unwrap_or(arguments);
        let mut read = Self { tool, ..Self::default() };
        // HubSpot has one tool for all kinds of records.
        read.tool.has_contacts |=
            ["objectType", "object_type"].iter().any(|key| arguments[*key] == "contacts");
        read.is_for_forge = tool.may_change() && content::is_for_forge(arguments);
        let mut keys = arguments.as_object().into_iter().flat_map(Map::keys);
        read.has_pull_request = keys.any(|key| words(key).any(|word| PULL_REQUESTS.has(word)));
        read.is_review = tool.has_remarks && read.has_pull_request;
        if tool.runs_git {
            let keys: &[&str] =
                if tool.stages { &["repo_path", "repoPath", "path"] } else { &["repo_path", "repoPath"] };
            read.working_copy = keys.iter().find_map(|key| arguments[*key].as_str()).map(Path::new);
        }
        if let Some(members) = arguments.as_object() {
            read.envelope = Envelope::read(tool, members);
            read.audience = Audience::read(tool, members);
        }
        read.value(Role::Other, arguments);
        read.inner_links = read.links().filter_map(Link::inner).collect();
        let method = arguments["method"].as_str().unwrap_or_default();
        read.has_writing_method =
            ["post", "put", "patch", "delete"].iter().any(|one| method.eq_ignore_ascii_case(one));
        read.stays_local = read
            .only_command()
            .is_some_and(|line| printed::stays_local(line) || loopback::is_only_host(line))
            && !read.has_content()
            && read.files().count() == read.targets.len();
        if tool.has_documents && !tool.lists && read.only_shows() {
            read.documents = document::ids(arguments);
        }
        read
    }

    /// Returns all that a flag can be about: the targets of every kind, and the addresses that texts mention.
    pub fn destinations(&self) -> impl Iterator<Item = &Destination> {
        self.all_targets().map(Target::destination).chain(self.other_addresses())
    }

    /// Returns the addresses that are no targets.
    pub(super) fn other_addresses(&self) -> impl Iterator<Item = &Destination> {
        let mentioned = self.texts.iter().flat_map(|text| &text.mentions).filter_map(Mention::destination);
        let queries = self.queries().chain(&self.inner_links).map(|link| &link.destination);
        mentioned.chain(queries).chain(&self.doubtful_hosts)
    }

    /// Returns its links with the parameters that other arguments add to them.
    pub(super) fn queries(&self) -> impl Iterator<Item = &Link> {
        self.requests.iter().filter_map(|request| request.with_query.as_ref())
    }

    /// Returns its own targets and those of its commands.
    pub(super) fn all_targets(&self) -> impl Iterator<Item = &Target> {
        self.targets.iter().chain(self.effects.iter().map(|effect| &effect.target))
    }

    /// Returns whether the call reads, or its tool's name promises content, as `open_file` and `export_document` do.
    pub(super) fn only_shows(&self) -> bool {
        self.reads() || (self.tool.answer == Answer::Content && !self.has_content())
    }

    /// Returns whether the call's result is what it has read, whatever else its server says that it does.
    pub(super) fn reads(&self) -> bool {
        !self.tool.may_change()
            || (self.tool.has_reading_name && !self.has_writing_method && !self.has_content())
    }

    /// Returns whether the call reads files: those that it names, or a repository's that needs no path.
    pub(super) fn reads_files(&self) -> bool {
        let has_implicit_file = self.tool.has_implicit_file && self.repository().is_some();
        self.reads() && (has_implicit_file || self.files().next().is_some())
    }

    /// Returns whether the call changes something.
    pub(super) fn changes(&self) -> bool {
        self.tool.declares_change || !self.reads()
    }

    /// Returns whether the call's texts can reach outsiders.
    pub(super) fn sends(&self) -> bool {
        self.tool.exposure.acts && self.changes() && !self.stays_local
    }

    /// Returns whether the call only reads, and outsiders may see what it asks for.
    pub(super) fn asks_outside(&self) -> bool {
        let exposure = self.tool.exposure;
        !self.changes() && (exposure.acts || (exposure.untrusted && self.tool.browses))
    }

    /// Returns whether the call is a search that isn't limited to the caller's own things.
    pub(super) fn searches_everywhere(&self) -> bool {
        let is_own = |text: &Text| text.role == Role::Selector && text.text.contains(":@me");
        self.tool.searches && !self.texts.iter().any(is_own)
    }

    /// Returns the texts that are more than a link.
    pub(super) fn terms(&self) -> impl Iterator<Item = &str> {
        let texts = self.texts.iter().filter(|text| text.role != Role::Address).map(|text| &*text.text);
        texts.filter(|text| has_space(text) || !text.contains("://"))
    }

    /// Returns whether the call writes its answer to this file, even if its tool is said to only read.
    pub(super) fn saves_to(&self, path: &Path) -> bool {
        self.tool.captures || self.outputs.contains(path)
    }

    pub(super) fn has_content(&self) -> bool {
        self.texts.iter().any(|text| text.role == Role::Content)
    }

    /// Returns whether the call puts its content into its files, and not into a message.
    pub(super) fn edits(&self) -> bool {
        let is_file = |target: &Target| matches!(target, Target::File { is_attached: false, .. });
        let is_reader = |target: &Target| match target.destination().kind {
            // In a commit, it is the author's.
            Kind::Email => !self.is_for_forge,
            kind => matches!(kind, Kind::Phone | Kind::Channel | Kind::User),
        };
        self.has_content() && self.targets.iter().any(is_file) && !self.targets.iter().any(is_reader)
    }

    /// Returns the targets that are no names or paths.
    pub(super) fn addresses(&self) -> impl Iterator<Item = &Destination> {
        let addresses = self.targets.iter().filter(|one| matches!(one, Target::Address(_) | Target::Link(_)));
        addresses.map(Target::destination)
    }

    pub(super) fn links(&self) -> impl Iterator<Item = &Link> {
        self.targets
            .iter()
            .filter_map(|target| if let Target::Link(link) = target { Some(link) } else { None })
    }

    pub(super) fn files(&self) -> impl Iterator<Item = &Path> {
        self.targets
            .iter()
            .filter_map(|target| if let Target::File { path, .. } = target { Some(path) } else { None })
    }

    pub(super) fn repository(&self) -> Option<&Path> {
        self.targets.iter().find_map(|target| match target {
            Target::Name { shown, name } if shown.kind == Kind::Repository => Some(name),
            _ => None,
        })
    }

    pub(super) fn commands(&self) -> impl Iterator<Item = &str> {
        self.texts.iter().filter(|text| text.role == Role::Command).map(|text| &*text.text)
    }

    pub(super) fn only_command(&self) -> Option<&str> {
        let mut commands = self.commands();
        let first = commands.next()?;
        commands.next().is_none().then_some(first)
    }

    /// Returns what the texts with one role mention.
    pub(super) fn mentions(&self, role: Role) -> impl Iterator<Item = &Mention> {
        self.texts.iter().filter(move |text| text.role == role).flat_map(|text| &text.mentions)
    }

    fn value(&mut self, role: Role, value: &Value) {
        match value {
            Value::String(text) if role == Role::RawMail => self.raw_mail(text),
            Value::String(text) => self.string(role, text),
            // The ids of Telegram's groups are negative.
            Value::Number(number) if number.as_i128().is_some_and(|number| number.abs() >= 1_000_000) => {
                self.string(role, &number.to_string());
            }
            Value::Array(items) => items.iter().for_each(|item| self.value(role, item)),
            Value::Object(members) => self.object(role, members),
            _ => {}
        }
    }

    /// Returns the role of an object's member in this call.
    fn role_of(&self, object: Role, key: &str) -> Role {
        match object.of_member(key) {
            Role::Other if (self.tool.runs || self.tool.browses) && SCRIPTS.has(key) => Role::Script,
            Role::Command
                if (self.tool.captures || self.tool.browses)
                    && words(key).any(|word| word.eq_ignore_ascii_case("script")) =>
            {
                Role::Script
            }
            Role::Name(Kind::File) if self.is_review && ["path", "new_path"].contains(&key) => Role::Selector,
            role => role,
        }
    }

    fn object(&mut self, role: Role, members: &Map<String, Value>) {
        let mut owners = Vec::new();
        let mut repositories = Vec::new();
        let argv = if role == Role::Selector { None } else { argv::read(members) };
        if let Some(argv) = &argv {
            self.string(Role::Command, &argv.line);
        }
        if !matches!(role, Role::Selector | Role::Content | Role::Text) {
            request::read(members, &mut self.requests);
        }
        if role != Role::Selector && self.tool.may_change() {
            self.typed_hosts(members);
        }
        for (key, value) in members {
            if argv.as_ref().is_some_and(|argv| argv.keys.contains(&key.as_str())) {
                continue;
            }
            if let Some(role) = keyed::role(role, key) {
                self.string(role, key);
            }
            let known = self.targets.len();
            match (self.role_of(role, key), value.as_str()) {
                (_, Some(sender)) if role == Role::Other && self.envelope.is_own(key) => {
                    self.senders.extend(Destination::parse(sender));
                    self.string(Role::Selector, sender);
                }
                (Role::Name(Kind::File), Some(path)) if is_output(key) => self.file(key, path),
                (Role::Name(Kind::Space), Some(ticket))
                    if key.starts_with("parent") && project_of(ticket).is_some() =>
                {
                    self.string(Role::Other, ticket);
                }
                (role @ (Role::Other | Role::Selector), Some(ticket))
                    if self.tool.may_change() && is_ticket(key, ticket) =>
                {
                    self.targets
                        .extend(project_of(ticket).map(|project| Target::named(Kind::Space, project)));
                    self.string(role, ticket);
                }
                (Role::Content | Role::Other, Some(text)) if patch::is_argument(key, text) => {
                    self.patch(text)
                }
                (Role::Content, Some(text)) if key == "content" => self.content(text, members),
                (Role::Selector, Some(text)) if content::is_old_text(key, text) => {
                    self.replaces_text = true;
                    self.string(Role::Selector, text);
                }
                (role, Some(text)) if self.unpack_json(role, key, text) => {}
                (Role::Other, Some(text)) if key == "payload" && members.contains_key("channel_id") => {
                    self.string(Role::Content, text);
                }
                (Role::Owner, Some(owner)) => owners.push(owner.trim()),
                (Role::Name(Kind::Repository), Some(name)) if !name.contains('/') => {
                    repositories.push(name.trim())
                }
                (role, _) => self.value(role, value),
            }
            if self.targets.len() > known && self.audience.is_side_field(role, key) {
                self.side_fields.extend(known..self.targets.len());
            }
            if self.targets.len() > known && reply::is_bystander(key, value) {
                self.bystanders.extend(known..self.targets.len());
            }
        }
        if let Some(joined) = folder::join(role, members) {
            self.file(joined.key, &joined.path);
        }
        self.repositories(owners, repositories);
        if self.tool.may_change() {
            self.forks(members);
        }
    }

    /// Reads whose fork a pull request comes from, and which repository a call makes in an organisation.
    fn forks(&mut self, members: &Map<String, Value>) {
        if let Some(owner) = forge::owner_of_head(members) {
            self.string(Role::Owner, owner);
        }
        if self.tool.has_repositories
            && let Some(name) = forge::new_repository(members)
        {
            self.string(Role::Name(Kind::Repository), &name);
        }
    }

    /// Reads an object's owners and bare names of repositories. The first of each belong together.
    fn repositories(&mut self, mut owners: Vec<&str>, mut repositories: Vec<&str>) {
        if let Some(owner) = owners.first()
            && let Some(name) = repositories.first()
        {
            for name in name.splitn(MAX_REPOSITORIES, [',', ';']) {
                self.string(Role::Name(Kind::Repository), &format!("{owner}/{}", name.trim()));
            }
            owners.remove(0);
            repositories.remove(0);
        }
        owners.into_iter().for_each(|owner| self.string(Role::Owner, owner));
        repositories.into_iter().for_each(|name| self.string(Role::Name(Kind::Repository), name));
    }

    fn file(&mut self, key: &str, path: &str) {
        if is_output(key) {
            self.outputs.insert(Path::new(path));
        }
        self.string(Role::Name(Kind::File), path);
    }

    fn typed_hosts(&mut self, members: &Map<String, Value>) {
        let known = self.targets.len();
        typed::hosts(members)
            .into_iter()
            .for_each(|host| target::read(Role::Address, host, &mut self.targets));
        self.side_fields.extend(known..self.targets.len());
    }

    fn string(&mut self, role: Role, text: &str) {
        let known = self.targets.len();
        target::read(role, text, &mut self.targets);
        let is_address = |target: &Target| matches!(target, Target::Address(_) | Target::Link(_));
        let mut read_as = match &self.targets[known..] {
            [] => ReadAs::Word,
            targets if targets.iter().any(is_address) => ReadAs::Addresses,
            _ => ReadAs::Names,
        };
        let mut found = Vec::new();
        // A key such as `source` or `output` may hold a text, and no file.
        let is_linking_text =
            matches!(self.targets[known..], [Target::File { .. }, ..]) && text.contains("http");
        if self.targets.len() == known || is_linking_text {
            let is_post = matches!(role, Role::Content | Role::Text);
            let is_prose = has_space(text)
                || ['<', '(', '"'].iter().any(|sign| text.contains(*sign))
                || (is_post && has_punctuation(text));
            // Not a search's `from:ann@example.com`.
            let is_word = !is_prose && (text.starts_with("http") || !text.contains([':', '=', ',']));
            let whole = if is_word && role != Role::Password { Destination::parse(text) } else { None };
            found.extend(whole.map(|whole| Mention::of(whole, text)));
            if let [Mention::Link(link)] = &found[..] {
                found.extend(link.inner().map(Mention::Link));
            }
            // A row of cells, or a sentence in a script without spaces, can pass for one address.
            let may_be_several = has_unspaced(text) || (is_post && text.contains(JOINTS));
            if found.is_empty() || may_be_several {
                read_as = ReadAs::Prose;
                let shown = if is_post { html::shown(text) } else { text.into() };
                mentions(&shown, None, &mut |mention| found.push(mention));
                hosts::with_underscore(text, &mut self.doubtful_hosts);
            }
        }
        hosts::of_network_paths(text, &mut self.doubtful_hosts);
        if role == Role::Command {
            found.extend(command::fetched_links(text).into_iter().map(Mention::Link));
            command::read_remotes(text, &mut self.targets);
            effect::read(text, &mut self.effects);
            self.printed.extend(printed::files(text));
        }
        if !text.is_empty() {
            self.texts.push(Text { role, text: text.to_owned(), mentions: found, read_as });
        }
    }
}

fn is_output(key: &str) -> bool {
    words(key).any(|word| OUTPUTS.has(word))
}

/// Returns whether a member names a ticket by its project and number: `"issue_key": "SUP-410"`.
fn is_ticket(key: &str, value: &str) -> bool {
    let is_project =
        |project: &str| project.len() > 1 && project.starts_with(|first: char| first.is_ascii_uppercase());
    project_of(value).is_some_and(is_project) && words(key).next().is_some_and(|word| TICKETS.has(word))
}
