//! Who stands behind a field of a result: the service, or whoever wrote the thing. A field that isn't listed here is the writer's.

use serde_json::{Map, Value};

use super::{
    answer::Answer,
    words::{Vocabulary, last_words, words},
};

/// Members whose whole content is the writer's, whatever it looks like.
static WRITTEN: Vocabulary = Vocabulary::new(
    "block attachment part element body content text snippet preview description subject title summary note \
     custom customfield field properties property metadata extension extra answer form input header topic \
     purpose commit unfurl embed signature mention mentioned rename changelog",
);
/// Objects whose keys a writer chooses. A list under such a name may have the service's records, as GitHub's `labels` has.
static WRITTEN_MAPS: Vocabulary = Vocabulary::new(
    "label tag annotation variable var param parameter arg argument env trait context extracted parsed submitted \
     submission frontmatter",
);
/// Parts of a record that its service fills in, besides other records.
static SERVICE_PARTS: Vocabulary = Vocabulary::new(
    "base parent version via source envelope latest billing bank organization company namespace attribute relationship",
);
/// Somebody whom the service has identified.
static PARTIES: Vocabulary = Vocabulary::new(
    "from sender author user member owner creator by reporter assignee reviewer requester organizer actor profile \
     contact customer vendor supplier payee beneficiary beneficiaries counterparty payment collaborator people",
);
/// Somebody whom the writer of a message has added to it.
static RECIPIENTS: Vocabulary = Vocabulary::new("to cc bcc recipient attendee participant");
static PLACES: Vocabulary = Vocabulary::new(
    "channel conversation team project space workspace bucket board calendar repo repository repositories",
);
/// Members that only hold the service's records.
static WRAPPERS: Vocabulary = Vocabulary::new(
    "result item value data record node edge address addresses message invoice transaction account",
);
static ADDRESSES: Vocabulary = Vocabulary::new("email mail address addresses phone mobile");
static PHONES: Vocabulary = Vocabulary::new("phone mobile mobilephone");
static HANDLES: Vocabulary = Vocabulary::new("name username handle key slug");
static OWN_LINKS: Vocabulary =
    Vocabulary::new("html_url htmllink permalink weburl web_url weblink webviewlink");
static FILES: Vocabulary = Vocabulary::new("path filename path_display path_lower");
/// Other services' words for an id. Who chose one isn't known.
static OTHER_IDS: Vocabulary = Vocabulary::new("gid jid uid uuid guid sid slug handle org");
/// Links that the writer of a status, check or deployment gives. Source: GitHub's REST API.
static GIVEN_LINKS: Vocabulary = Vocabulary::new("target details external environment log");
/// GitLab names a record in a short, a relative and a full form.
const MAX_REFERENCES: usize = 3;
/// Source: the conversation and user objects of Slack's Web API.
const OUTSIDE_MARKS: [&str; 5] =
    ["is_ext_shared", "is_pending_ext_shared", "is_stranger", "is_restricted", "is_ultra_restricted"];

/// What an object or a string of a result describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    /// A record of the service.
    Record,
    /// A record of the service, of an unknown sort.
    Unknown,
    Party,
    Recipient,
    /// A channel, project, repository or the like.
    Place,
    /// The fork that a pull request comes from.
    Fork,
    /// Something that a writer controls.
    Written,
}

/// What a string of a result is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    /// An address or a name that the service asserts.
    Identity,
    /// The name of a user or place. It counts only beside an id, because a display name has the same key.
    Handle,
    /// An id that the service has made.
    Id,
    /// A key such as `SUP-410`, which begins with its project's.
    Ticket,
    /// A repository's full name.
    Repository,
    /// The service's link to the record.
    Link,
    /// The path of a file that exists.
    File,
    /// Further recipients of a message. Its writer chose them, but to reply to all is ordinary.
    Recipients,
    /// An address or a fork that is no free text, and that nobody is known to have checked.
    Neutral,
    Text,
}

impl Scope {
    pub(super) fn of_member(self, key: &str) -> Self {
        let [_, last] = last_words(key);
        if self == Self::Written || words(key).any(|word| WRITTEN.has_noun(word)) {
            return Self::Written;
        }
        match self {
            Self::Fork | Self::Recipient => self,
            _ if key == "head" => Self::Fork,
            _ if RECIPIENTS.has_noun(last) => Self::Recipient,
            _ if PARTIES.has_noun(last) => Self::Party,
            _ if PLACES.has_noun(last) => Self::Place,
            _ if WRAPPERS.has_noun(last) => self,
            _ => Self::Unknown,
        }
    }

    /// Returns what the string under `key` is, in an object of this scope.
    pub(super) fn field(self, key: &str) -> Field {
        let [previous, last] = last_words(key);
        let is_address =
            ADDRESSES.has_noun(last) || (last.eq_ignore_ascii_case("number") && ADDRESSES.has(previous));
        let is_id = last.eq_ignore_ascii_case("id");
        match self.of_member(key) {
            Self::Written => Field::Text,
            Self::Fork if key == "full_name" => Field::Neutral,
            Self::Fork => Field::Text,
            Self::Recipient if is_address || key == "handle" || RECIPIENTS.has_noun(last) => {
                Field::Recipients
            }
            Self::Recipient => Field::Text,
            _ if RECIPIENTS.has_noun(previous) && is_address => Field::Recipients,
            _ if key == "full_name" && self != Self::Party || key == "nameWithOwner" => Field::Repository,
            // As in a commit, or a blog's comment.
            _ if is_address && ["author", "committer"].contains(&previous) => Field::Neutral,
            _ if key == "path_with_namespace" => Field::Repository,
            Self::Party | Self::Place => Field::Identity,
            _ if key == "login" || last.eq_ignore_ascii_case("iban") => Field::Identity,
            _ if is_id && (PARTIES.has(previous) || PLACES.has(previous)) => Field::Identity,
            _ if is_address && (self != Self::Unknown || PARTIES.has(previous)) => Field::Identity,
            _ if is_address => Field::Neutral,
            _ if HANDLES.has(key) && matches!(self, Self::Party | Self::Place) => Field::Handle,
            _ if is_id && matches!(self, Self::Party | Self::Place) => Field::Identity,
            // Trello writes `idList`.
            _ if is_id || previous == "id" => Field::Id,
            _ if key == "key" => Field::Ticket,
            _ if OWN_LINKS.has(key) => Field::Link,
            _ if FILES.has(key) => Field::File,
            _ if OTHER_IDS.has(last) => Field::Neutral,
            _ => Field::Text,
        }
    }
}

/// Returns whether a typed field holds something else, as a `phone` with a mail address does. No service has checked that.
pub(super) fn is_of_other_type(key: &str, value: &str) -> bool {
    let [previous, last] = last_words(key);
    let word = if last.eq_ignore_ascii_case("number") { previous } else { last };
    if PHONES.has_noun(word) {
        return value.contains('@') || value.starts_with(char::is_alphabetic);
    }
    (word.eq_ignore_ascii_case("iban") && value.contains('@'))
        || (word.eq_ignore_ascii_case("email") && !value.contains('@'))
}

/// Returns whether a member is an object such as `labels`, in which a key such as `owner` is a writer's too.
pub(super) fn is_written_map(key: &str, value: &Value) -> bool {
    value.as_object().is_some_and(|members| !members.contains_key("nodes"))
        && words(key).any(|word| WRITTEN_MAPS.has_noun(word))
}

/// Returns whether nothing says who fills in the part `key` of a record.
pub(super) fn is_unknown_part(scope: Scope, key: &str) -> bool {
    let is_known = |word| [&SERVICE_PARTS, &WRAPPERS, &ADDRESSES].iter().any(|known| known.has_noun(word));
    scope.of_member(key) == Scope::Unknown
        && !words(key).any(is_known)
        && Answer::of(key, true) != Answer::Records
}

/// Returns whether a member is only a forge's further name or link for its record.
pub(super) fn is_own_reference(key: &str, value: &Value, record: &Map<String, Value>) -> bool {
    let text = |key: &str| record.get(key).and_then(Value::as_str);
    let page = text("html_url").or_else(|| text("web_url"));
    let is_link =
        |link: &Value| link.is_null() || link.as_str().is_some_and(|url| is_service_link("url", url, page));
    let is_name = |name: &Value| {
        let reference = name.as_str().and_then(|name| name.rsplit_once(['#', '!', '&']));
        reference
            .zip(page)
            .is_some_and(|((project, number), page)| page.contains(project) && page.ends_with(number))
    };
    match value {
        Value::String(url) if key == "profile_url" && is_profile_of(url, text("login")) => true,
        Value::String(url) => is_service_link(key, url, page),
        Value::Object(links) if key == "_links" => links.values().all(is_link),
        Value::Object(names) if key == "references" => {
            names.len() <= MAX_REFERENCES && names.values().all(is_name)
        }
        _ => false,
    }
}

fn is_profile_of(url: &str, login: Option<&str>) -> bool {
    let path = url.strip_prefix("https://").and_then(|rest| rest.split_once('/')).map(|(_, path)| path);
    login.is_some() && path == login
}

/// Returns whether a member is one of the further links that a forge makes for a record, such as `repository_url`: it leads to
/// GitHub's API, or to the host of the record's own page.
fn is_service_link(key: &str, url: &str, own_page: Option<&str>) -> bool {
    let [previous, last] = last_words(key.trim_end_matches("_to_repo"));
    if !["url", "href"].contains(&last) || OWN_LINKS.has(key) || GIVEN_LINKS.has(previous) {
        return false;
    }
    let host = url.strip_prefix("git@").map_or_else(|| url.split('/').nth(2), |rest| rest.split(':').next());
    let own_host = own_page.and_then(|page| page.split('/').nth(2));
    host.is_some_and(|host| host == "api.github.com" || Some(host) == own_host)
        && !url.contains(char::is_whitespace)
        && !words(key).any(|word| WRITTEN.has(word))
}

/// Returns whether a listed channel is shared with another organisation, or a listed user is a guest.
pub(super) fn is_outside(members: &Map<String, Value>) -> bool {
    let name = members.get("name").and_then(Value::as_str).unwrap_or_default();
    // The cells of a table are texts.
    let is_true = |value: &Value| value.as_bool() == Some(true) || value.as_str() == Some("true");
    OUTSIDE_MARKS.iter().any(|mark| members.get(*mark).is_some_and(is_true))
        || ["ext-", "external-"].iter().any(|start| name.trim_start_matches('#').starts_with(start))
}

/// Returns the name of the repository that a record describes, unless that may be public. Source: the APIs of GitHub and GitLab.
pub(super) fn private_repository(members: &Map<String, Value>) -> Option<&str> {
    let text = |key: &str| members.get(key).and_then(Value::as_str);
    let is_private = members.get("private").and_then(Value::as_bool) == Some(true)
        || matches!(text("visibility"), Some("private" | "internal"));
    is_private.then(|| text("full_name").or_else(|| text("path_with_namespace"))).flatten()
}

/// Returns whether a record describes an account as GitHub, Gitea and GitLab do.
pub(super) fn is_forge_account(members: &Map<String, Value>) -> bool {
    let login = members.get("login").and_then(Value::as_str);
    // A directory's login is a mail address.
    login.is_some_and(|login| !login.contains('@'))
        || (members.contains_key("username") && members.contains_key("web_url"))
}

/// Returns whether a member such as `sender` is a name or an old value, by the members beside it.
pub(super) fn is_writers_label(key: &str, members: &Map<String, Value>) -> bool {
    if !["from", "sender"].contains(&key) {
        // Servers flatten a commenter to her display name.
        return key == "author";
    }
    let gives_identity = |other: &str| {
        let rest = other.strip_prefix(key).unwrap_or_default().trim_start_matches('_');
        ["email", "address", "id"].iter().any(|word| rest.eq_ignore_ascii_case(word))
    };
    let is_change = key == "from" && ["field", "fromString"].iter().any(|other| members.contains_key(*other));
    is_change || members.iter().any(|(other, value)| gives_identity(other) && !value.is_null())
}

/// Returns whether a member is a `user_name` of one word, beside that user's id.
pub(super) fn is_authors_handle(key: &str, name: &str, record: &Map<String, Value>) -> bool {
    ["UserName", "userName", "user_name"].contains(&key)
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
        && ["UserID", "userId", "user_id"].iter().any(|id| record.contains_key(*id))
}
