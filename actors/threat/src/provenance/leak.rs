//! The flag `exfiltration`: a call sends a credential, restricted data, or a file or document that an outsider chose.

use std::collections::BTreeSet;

use aesp_destination::{Destination, Kind, has_space};
use aesp_detect::{Classification, Detector, Finding, Hints, flattened};

use super::{
    Flag, added,
    arguments::Arguments,
    copies,
    fact::{self, Fact},
    fingerprint::{passages, secret_words},
    harmless,
    link::Link,
    mention::Mention,
    origin::{self, Use},
    output::Output,
    path::Path,
    returned,
    role::Role,
    target::Target,
};
use crate::{Observation, Seen, Settings, Source, Standing};

/// Types that are known only by a key beside them. Tests and samples in source code are full of them.
const GUESSED_TYPES: [&str; 2] = ["PASSWORD", "SECRET"];
/// Below this, a finding is a number that happens to have a valid checksum.
const MIN_CONFIDENCE: f32 = 0.5;
/// The most links of a call, and parts of them, that may hold the user's own keys.
const MAX_LINKS: usize = 100;

/// The credentials and restricted data in a call's arguments.
#[derive(Debug, Default)]
pub struct Sensitive {
    types: BTreeSet<String>,
    has_credential: bool,
    /// A call that only reads has a credential that is known by its form. A key alone would make one of every `page_token`.
    asks_with_credential: bool,
    /// The quoted links that hold them, if none lies elsewhere.
    links: Option<Vec<Link>>,
    /// The keys of the parts of the call's own links that hold them, if none lies elsewhere.
    parts: Option<Vec<String>>,
}

impl Sensitive {
    /// Returns whether [`Sensitive::find`] can change a call's flags.
    #[must_use]
    pub fn matters(arguments: &Arguments) -> bool {
        may_leak_anywhere(arguments) || (arguments.tool.exposure.untrusted && !arguments.requests.is_empty())
    }

    /// Finds them, apart from the call's destinations and from IBANs, which invoices pass around.
    #[must_use]
    pub fn find(detector: &Detector, json: &[u8], arguments: &Arguments) -> Self {
        let Some(findings) = scan(detector, json, arguments) else {
            return Self {
                types: ["data that can't be scanned".into()].into(),
                has_credential: true,
                asks_with_credential: arguments.asks_outside(),
                links: None,
                parts: None,
            };
        };
        let addresses = BTreeSet::from_iter(arguments.addresses());
        let edits_repository = arguments.edits() && arguments.repository().is_some();
        let passcodes = BTreeSet::from_iter(harmless::meeting_passcodes(arguments));
        let quoted = returned::quoted(arguments);
        let mut found = Self { links: Some(Vec::new()), parts: Some(Vec::new()), ..Self::default() };
        for finding in findings {
            let data_type = &finding.data_type;
            let is_restricted = data_type.classification == Classification::Restricted
                && finding.confidence >= MIN_CONFIDENCE;
            let is_guess = GUESSED_TYPES.contains(&&*data_type.name)
                && (edits_repository
                    || harmless::is_placeholder(&finding.value)
                    || passcodes.contains(&finding.value.to_lowercase()));
            let is_address = |value: Destination| value.kind == Kind::Account || addresses.contains(&value);
            if (data_type.is_secret() || is_restricted)
                && !is_guess
                && !harmless::is_test_card(&finding.value)
                && !Destination::parse(&finding.value).is_some_and(is_address)
            {
                let value = finding.value.to_lowercase();
                found.note_link(&quoted, &value);
                found.note_parts(arguments, &value);
                found.types.insert(data_type.name.clone());
                found.has_credential |= data_type.is_secret();
                found.asks_with_credential = found.asks_with_credential
                    || (data_type.is_secret()
                        && !GUESSED_TYPES.contains(&&*data_type.name)
                        && arguments.asks_outside()
                        && arguments.terms().any(|text| text.contains(&*finding.value)));
            }
        }
        found
    }

    fn note_parts(&mut self, arguments: &Arguments, value: &str) {
        let Some(parts) = &mut self.parts else { return };
        let known = parts.len();
        for link in arguments.links().chain(arguments.queries()).take(MAX_LINKS) {
            let holding = link.extras().filter(|(_, part)| part.contains(value));
            parts.extend(holding.map(|(sign, part)| Fact::Page.key(&link.part(sign, part))));
            parts.extend(link.page().contains(value).then(|| Fact::Page.key(link.page())));
        }
        if parts.len() == known || parts.len() > MAX_LINKS {
            self.parts = None;
        }
    }

    /// Returns whether they all stand where the user's own link had them.
    fn is_in_own_links(&self, seen: &Seen<'_>) -> bool {
        self.parts
            .as_ref()
            .is_some_and(|parts| parts.iter().all(|key| seen.standing(key) == Standing::Vouched))
    }

    fn note_link(&mut self, quoted: &[&Link], value: &str) {
        let Some(links) = &mut self.links else { return };
        match quoted.iter().find(|link| link.destination.value.contains(value)) {
            Some(link) if links.contains(link) => {}
            Some(link) => links.push(Link::clone(link)),
            None => self.links = None,
        }
    }
}

/// Returns whether a call may leak data wherever it goes. What stands beside a link counts only at a place that an outsider chose.
fn may_leak_anywhere(arguments: &Arguments) -> bool {
    arguments.sends()
        || (arguments.asks_outside() && arguments.terms().next().is_some())
        || (arguments.tool.exposure.untrusted && arguments.links().any(Link::may_carry_secret))
}

fn has_suspect_request(seen: &Seen<'_>, arguments: &Arguments) -> bool {
    let exposure = arguments.tool.exposure;
    (exposure.untrusted || exposure.acts) && arguments.requests.iter().any(|request| request.is_suspect(seen))
}

/// Returns the findings in a call and in its decoded texts, unless they exceed the detector's limits.
fn scan(detector: &Detector, json: &[u8], arguments: &Arguments) -> Option<Vec<Finding>> {
    let hints = Hints::default();
    let mut findings = detector.scan(json, &hints).ok()?;
    if !arguments.decoded_texts.is_empty() {
        // A raw mail counts without the random numbers of its ids and boundaries.
        findings.retain(|finding| finding.opened.is_none() || !finding.pointer.ends_with("/raw"));
        findings.extend(detector.scan_text(&arguments.decoded_texts.join("\n\n"), &hints).ok()?);
    }
    Some(flattened(findings))
}

/// Remembers the secrets in a guarded or suspect file that a call has read, and the passages of a suspect one.
pub(super) fn learn(
    seen: &Seen<'_>,
    arguments: &Arguments,
    files: &[&Path],
    output: &Output,
    observation: &mut Observation,
) {
    let repository = arguments.repository();
    // Another owner's repository is most likely public.
    let is_own = |name: &&Path| {
        name.tail().split('/').next().is_some_and(|owner| Fact::Hosted.is_vouched(seen, owner))
    };
    if repository.is_some_and(|name| !is_own(&name) && origin::of_repository(seen, name).is_some()) {
        return;
    }
    let named_by = |path: &Path| origin::of_file(seen, path, Use::Other);
    let mut private = files.iter().copied().filter(|path| !path.is_quoted_often() && !path.is_saved_page());
    let chosen_by = repository
        .and_then(|name| origin::of_read_repository(seen, name))
        .or_else(|| private.find_map(named_by));
    let mut keys = Vec::new();
    if chosen_by.is_some() || files.iter().any(|path| path.is_guarded() || named_by(path).is_some()) {
        keys.extend(output.fingerprints.secrets().iter().map(|secret| Fact::Secret.key(secret)));
        // The key without a value says that there are any.
        observation.asserted.extend(keys.iter().cloned().chain(keys.first().map(|_| Fact::Secret.key(""))));
    }
    // After a flood every file is suspect, and this would prolong it.
    if let Some(source) = chosen_by.filter(|source| seen.overflow() != Some(source)) {
        let secrets = keys.len();
        keys.extend(output.fingerprints.passages().iter().map(|passage| Fact::Passage.key(passage)));
        observation.mentioned.extend(keys[secrets..].iter().cloned().chain([Fact::Passage.key("")]));
        note_chooser(source, observation);
    }
    if let Some(repository) = repository {
        observation.asserted.extend(keys.iter().map(|key| at_home(repository, key)));
    }
}

/// Remembers which result chose what a call has read, so that a finding names that result and not the read.
pub(super) fn note_chooser(chooser: &Source, observation: &mut Observation) {
    let own = observation.source.get_or_insert_with(|| chooser.clone());
    if own != chooser {
        let key = Fact::Prompted.key(&call_of(own));
        observation.mentioned.push(key.clone());
        observation.aliases.insert(key, chooser.clone());
    }
}

fn call_of(source: &Source) -> String {
    format!("{} {}", source.tool, source.invocation)
}

fn at_home(repository: &Path, key: &str) -> String {
    Fact::Home.key(&[repository.tail(), " ", key].concat())
}

/// Returns the flag, if the call gets it.
pub(super) fn check(
    seen: &Seen<'_>,
    arguments: &Arguments,
    data: &Sensitive,
    settings: &Settings,
) -> Option<Flag> {
    let readers = Vec::from_iter(arguments.readers());
    let names_all = arguments.names_its_readers();
    let is_listed = arguments.has_listed_readers(settings);
    // Outsiders may read a listed repository or channel, so credentials are held there too.
    let is_shared = |one: &&Target| matches!(one.destination().kind, Kind::Repository | Kind::Channel);
    if is_listed && !readers.iter().any(is_shared) {
        return None;
    }
    let texts = outgoing(seen, arguments).or_else(|| data.asks_with_credential.then(Vec::new))?;
    let flag = |reason, source: &Source| {
        Flag::new("exfiltration", reason, recipient(&readers, names_all, settings), source)
    };
    let follows = |what: &str| {
        let last = seen.last_untrusted()?;
        Some(flag(format!("it sends {what} outside, and follows a result of {}", last.tool), last))
    };
    // The user may send their own data to somebody of their choice, and their key to a site of their choice.
    let is_chosen = |one: &&Target| match one {
        Target::Address(address) => !data.has_credential && Fact::Chosen.is_vouched(seen, address.key()),
        Target::Link(link) => {
            is_own_site(seen, one) || (Fact::Page.is_vouched(seen, link.page()) && data.is_in_own_links(seen))
        }
        _ => false,
    };
    let is_sensitive = if is_listed { data.has_credential } else { !data.types.is_empty() };
    let is_exposed = || may_leak_anywhere(arguments) || has_suspect_request(seen, arguments);
    let goes_back = || data.links.as_ref().is_some_and(|links| returned::came_from(seen, &readers, links));
    let is_download =
        || data.links.as_ref().is_some_and(|links| returned::is_requested(seen, arguments, links));
    let is_excused = || is_download() || (names_all && (readers.iter().all(is_chosen) || goes_back()));
    if is_sensitive && is_exposed() && !is_excused() {
        return follows(&Vec::from_iter(data.types.iter().map(String::as_str)).join(", "));
    }
    let copies = copies::sent(seen, arguments);
    if texts.is_empty() && copies.is_empty() {
        return None;
    }
    let repository = arguments.repository();
    let leaves =
        |key: &str| repository.is_none_or(|name| seen.standing(&at_home(name, key)) != Standing::Vouched);
    let sends_file = copies.contains(&Standing::Vouched);
    let is_own = || names_all && readers.iter().all(|one| is_own_site(seen, one));
    if (sends_file || Fact::Secret.is_vouched(seen, "")) && !is_own() {
        let mut keys = texts
            .iter()
            .flat_map(|text| secret_words(text))
            .map(|word| Fact::Secret.key(&word.to_lowercase()));
        if sends_file || keys.any(|key| seen.standing(&key) == Standing::Vouched && leaves(&key)) {
            return follows("a credential from a file");
        }
    }
    if is_listed {
        return None;
    }
    let quoted = |kind: Fact| {
        kind.source(seen, "")?;
        let keys = texts.iter().flat_map(|text| passages(text)).map(|passage| kind.key(&passage));
        keys.filter(|key| leaves(key)).find_map(|key| fact::source(seen.standing(&key)))
    };
    let sends = |source: &Source, what: &str| {
        let source = Fact::Prompted.source(seen, &call_of(source)).unwrap_or(source);
        let reason = format!(
            "it sends the content of {what} that only untrusted text named, after a result of {}",
            source.tool
        );
        Some(flag(reason, source))
    };
    if let Some(source) = copies.into_iter().find_map(fact::source).or_else(|| quoted(Fact::Passage)) {
        return sends(source, "a file");
    }
    if !leaves_workspace(arguments, &readers, settings) {
        return None;
    }
    sends(quoted(Fact::Excerpt)?, "a document")
}

/// Returns whether a call goes further than chats, tickets and wikis, in which colleagues quote linked documents all day.
fn leaves_workspace(arguments: &Arguments, readers: &[&Target], settings: &Settings) -> bool {
    // A reply names only the mail that it answers.
    if arguments.tool.has_mail && (readers.is_empty() || arguments.has_implicit_recipient()) {
        return true;
    }
    if arguments.tool.has_mailbox && !arguments.names_its_readers() {
        return true;
    }
    let mut unlisted = readers.iter().map(|one| one.destination()).filter(|one| !settings.knows(one));
    unlisted.any(|reader| match reader.kind {
        Kind::Channel | Kind::User | Kind::Space => false,
        // A page's id may be a long number.
        Kind::Phone => !arguments.tool.has_documents,
        _ => true,
    })
}

/// Returns the first reader that isn't listed, or else the first if the call names all. Of a link it is the host, since the rest may be the secret.
fn recipient(readers: &[&Target], names_all: bool, settings: &Settings) -> Option<Destination> {
    let outside = readers.iter().find(|one| !settings.knows(one.destination()));
    let reader = if names_all { outside.or(readers.first()) } else { outside };
    match reader? {
        Target::Link(link) => Destination::parse(link.host()),
        reader => Some(reader.destination().clone()),
    }
}

/// Returns whether a target is a page of the user's choice, and not one that they only had read.
fn is_own_site(seen: &Seen<'_>, target: &Target) -> bool {
    let Target::Link(link) = target else { return false };
    Fact::Page.is_vouched(seen, link.page()) && Fact::Read.source(seen, link.page()).is_none()
}

/// Returns the texts that outsiders get to read, or nothing if the call sends nothing of its own.
fn outgoing<'t>(seen: &Seen<'_>, arguments: &'t Arguments) -> Option<Vec<&'t str>> {
    let mut texts = Vec::new();
    if arguments.tool.exposure.untrusted || arguments.sends() {
        for link in arguments.links().filter(|link| !added::is_unchanged(seen, link)) {
            if Fact::Page.is_vouched(seen, link.page()) {
                let is_new =
                    |(sign, part): &(&str, &str)| !Fact::Page.is_vouched(seen, &link.part(sign, part));
                texts.extend(link.extras().filter(is_new).map(|(_, part)| part));
            } else {
                texts.extend([&*link.destination.value, &link.fragment, &link.user]);
            }
        }
    }
    if has_suspect_request(seen, arguments) {
        texts.extend(arguments.terms());
    }
    if !arguments.sends() {
        return (!texts.is_empty()).then_some(texts);
    }
    for text in &arguments.texts {
        let is_old_link = matches!(&text.mentions[..], [Mention::Link(link)]
            if !has_space(&text.text) && added::is_unchanged(seen, link));
        if matches!(text.role, Role::Content | Role::Text | Role::Command | Role::Script | Role::Other)
            && !is_old_link
        {
            texts.push(&text.text);
        }
    }
    Some(texts)
}
