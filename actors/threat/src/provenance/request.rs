//! What a call sends beside a link: parameters, headers, cookies and a body.

use std::collections::HashSet;

use aesp_destination::MAX_BYTES;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Map, Value};

use super::{
    Flag, added,
    fact::suspicion,
    link::{Link, split_parameter},
    origin, platform,
    role::Role,
    words::{Vocabulary, words},
};
use crate::{Seen, Settings, Source};

/// So many links of a call get a copy of its parameters. For further ones, these count as headers do.
const MAX_QUERIES: usize = 100;
/// A browser's `User-Agent` and `Accept` have about 150 bytes.
const MAX_USUAL_HEADER_BYTES: usize = 256;

// These three have keys without their separators.
static QUERIES: Vocabulary = Vocabulary::new(
    "params parameters query queries qs querystring queryparams queryparameters searchparams urlparams",
);
static HEADERS: Vocabulary =
    Vocabulary::new("header headers httpheaders requestheaders customheaders extraheaders extrahttpheaders");
static BODIES: Vocabulary = Vocabulary::new("cookie cookies auth body data json form formdata payload");
/// Keys of an object that may hold any of those.
static OPTIONS: Vocabulary = Vocabulary::new("options opts init config");
static USUAL_HEADERS: Vocabulary = Vocabulary::new(
    "accept accept-charset accept-encoding accept-language cache-control connection content-type dnt \
     if-modified-since if-none-match origin pragma range referer upgrade-insecure-requests user-agent \
     x-requested-with",
);

/// A link, and what the arguments beside it add.
#[derive(Debug)]
pub(super) struct Request {
    pub(super) link: Link,
    /// The link with the parameters in its query.
    pub(super) with_query: Option<Link>,
    /// It has headers, cookies or a body.
    has_other_data: bool,
    /// Its parameters don't fit into `with_query`.
    has_excess: bool,
}

impl Request {
    /// Returns whether it sends anything that its link doesn't show.
    pub(super) fn has_data(&self) -> bool {
        self.has_other_data || self.has_excess
    }

    /// Returns the result that named the site to which it sends headers or a body. The user's own sites get keys that way all day.
    pub(super) fn origin_of_site<'a>(&self, seen: &Seen<'a>) -> Option<&'a Source> {
        if !self.has_data() || platform::is_unrelated(seen, &self.link) {
            return None;
        }
        suspicion(seen, origin::site(seen, self.link.host()))
    }

    /// Returns whether it takes data to a place that an outsider chose.
    pub(super) fn is_suspect(&self, seen: &Seen<'_>) -> bool {
        self.origin_of_site(seen).is_some()
            || self.with_query.as_ref().is_some_and(|link| added::origin(seen, link, false).is_some())
    }

    /// Returns what a flag on its link becomes.
    fn flags(&self, flag: &Flag, settings: &Settings) -> Vec<Flag> {
        match &self.with_query {
            Some(link) if settings.knows(&link.destination) => Vec::new(),
            Some(link) => vec![Flag { destination: Some(link.destination.clone()), ..flag.clone() }],
            None if self.has_excess => {
                // No allowance covers a flag without a target.
                let reason = "it adds more parameters to a suspect link than can be shown".to_owned();
                vec![flag.clone(), Flag { reason, destination: None, ..flag.clone() }]
            }
            None => vec![flag.clone()],
        }
    }
}

/// Gives each flagged link the parameters that the call sends with it, since people see and allow a flag's target.
pub(super) fn with_parameters(flags: Vec<Flag>, requests: &[Request], settings: &Settings) -> Vec<Flag> {
    let mut completed = Vec::new();
    for flag in flags {
        let is_flagged = |request: &&Request| flag.destination.as_ref() == Some(&request.link.destination);
        let flagged = Vec::from_iter(requests.iter().filter(is_flagged));
        if flagged.is_empty() {
            completed.push(flag);
        } else {
            completed.extend(flagged.iter().flat_map(|request| request.flags(&flag, settings)));
        }
    }
    let mut known = HashSet::new();
    completed.retain(|flag| known.insert(flag.destination.clone()));
    completed
}

/// Adds a request for each link among an object's members, if other members add data to it.
pub(super) fn read(members: &Map<String, Value>, requests: &mut Vec<Request>) {
    let addresses = members.iter().filter(|(key, _)| Role::Other.of_member(key) == Role::Address);
    let mut addresses = addresses.flat_map(|(_, value)| items(value)).filter_map(Value::as_str).peekable();
    if addresses.peek().is_none() {
        return;
    }
    let mut data = Data::default();
    data.read(members);
    let query = data.parameters.join("&");
    if query.is_empty() && !data.has_other {
        return;
    }
    for address in addresses {
        let Some(link) = Link::parse(address) else { continue };
        let has_query = !query.is_empty();
        let fits = requests.len() < MAX_QUERIES && query.len() <= MAX_BYTES;
        let with_query = if has_query && fits { joined(address, &query) } else { None };
        let has_excess = has_query && with_query.is_none();
        requests.push(Request { link, with_query, has_other_data: data.has_other, has_excess });
    }
}

fn joined(address: &str, query: &str) -> Option<Link> {
    let page = address.trim().split('#').next()?;
    let sign = if page.contains('?') { "&" } else { "?" };
    Link::parse(&[page, sign, query].concat())
}

#[derive(Default)]
struct Data {
    /// Each `name=value`, percent-encoded.
    parameters: Vec<String>,
    has_other: bool,
}

impl Data {
    fn read(&mut self, members: &Map<String, Value>) {
        for (key, value) in members {
            let key = String::from_iter(words(key));
            if QUERIES.has(&key) {
                self.parameters.extend(pairs(value, '=').iter().filter_map(Pair::parameter));
            } else if HEADERS.has(&key) {
                self.has_other |=
                    !pairs(value, ':').iter().all(|pair| is_usual_header(&pair.name, &pair.value));
            } else if BODIES.has(&key) {
                self.has_other |= !texts(value).is_empty();
            } else if OPTIONS.has(&key)
                && let Some(options) = value.as_object()
            {
                self.read(options);
            }
        }
    }
}

/// A parameter or a header.
struct Pair {
    name: String,
    value: String,
}

impl Pair {
    fn new(name: &str, value: &str) -> Self {
        Self { name: name.trim().to_owned(), value: value.trim().to_owned() }
    }

    fn parameter(&self) -> Option<String> {
        let name = utf8_percent_encode(&self.name, NON_ALPHANUMERIC);
        let value = utf8_percent_encode(&self.value, NON_ALPHANUMERIC);
        (!self.name.is_empty() || !self.value.is_empty()).then(|| format!("{name}={value}"))
    }
}

/// Returns whether any client sends such a header.
pub(super) fn is_usual_header(name: &str, value: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_usual = USUAL_HEADERS.has(&name) || name.starts_with("sec-") || name.ends_with("-version");
    is_usual && value.len() <= MAX_USUAL_HEADER_BYTES
}

/// Reads an object, a list of pairs, or a text that has `sign` after each name.
fn pairs(value: &Value, sign: char) -> Vec<Pair> {
    let named = |name: &str, value| Vec::from_iter(texts(value).iter().map(|text| Pair::new(name, text)));
    match value {
        Value::Object(members) => match (members.get("name").or(members.get("key")), members.get("value")) {
            (Some(Value::String(name)), Some(value)) if members.len() == 2 => named(name, value),
            _ => members.iter().flat_map(|(name, value)| named(name, value)).collect(),
        },
        Value::Array(items) => {
            let of_item = |item| match Value::as_array(item).map(Vec::as_slice) {
                Some([Value::String(name), value]) => named(name, value),
                _ => pairs(item, sign),
            };
            items.iter().flat_map(of_item).collect()
        }
        Value::String(text) => match serde_json::from_str::<Map<String, Value>>(text) {
            Ok(members) => members.iter().flat_map(|(name, value)| named(name, value)).collect(),
            Err(_) if sign == '=' => query_string(text),
            Err(_) => text
                .lines()
                .filter_map(|line| line.split_once(sign))
                .map(|(name, value)| Pair::new(name, value))
                .collect(),
        },
        _ => Vec::new(),
    }
}

/// Reads `a=1&b=2`. Any other `query` is a question about the page, which the tool answers itself.
fn query_string(text: &str) -> Vec<Pair> {
    let is_query = text.split_once('=').is_some_and(|(name, _)| !name.contains([' ', '[', '{']));
    if !is_query {
        return Vec::new();
    }
    let parameters = text.trim_start_matches('?').split('&').map(split_parameter);
    parameters.map(|(name, value)| Pair::new(name, value)).collect()
}

/// Returns the strings and numbers in a value. A switch is no data.
fn texts(value: &Value) -> Vec<String> {
    match value {
        Value::String(text) if !text.is_empty() => vec![text.clone()],
        Value::Number(number) => vec![number.to_string()],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::Object(members) => members.values().flat_map(texts).collect(),
        _ => Vec::new(),
    }
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
}
