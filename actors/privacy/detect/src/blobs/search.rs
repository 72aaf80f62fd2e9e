//! Finds the strings that a member beside them, or the schema, declares to be encoded text, and the blobs of no certain type.

use std::{mem::take, ops::Range};

use aesp_data_types::rule::list;
use aesp_decode::{
    json::{Extent, Leaf, Member, Visitor, walk},
    mime::{self, Wrapping},
    words::is_base64,
};
use serde_json::Value;

use crate::{
    Error, Place,
    evidence::{Running, is_running},
    schema,
};

/// In lower case, and without separators.
const MEDIA_TYPE_NAMES: &str = "mimetype|contenttype|mediatype|mime";
/// The subtypes and suffixes that are text under any type, without an `x-` before them.
const TEXT_SUBTYPES: &str = "json|jsonl|ndjson|jsonlines|json5|json-seq|xml|yaml|yml|toml|csv|tsv|sql|vcard|ics|calendar|rfc822|mbox|\
    javascript|ecmascript|typescript|graphql|sh|shellscript|python|ruby|perl|php|httpd-php|www-form-urlencoded|hl7-v2|er7|ldif|pem-file|\
    ini|properties|markdown|tex|latex|subrip|text";
/// Each string around a blob doubles the backslashes in its text.
const MAX_DEPTH: u8 = 2;
/// Shorter `data` without padding may as well be a word.
const MIN_DATA_BYTES: usize = 16;
/// With its parameters, such as a file's name.
const MAX_MEDIA_TYPE_BYTES: usize = 256;

/// What a media type says about its content. Of several, the last in this order counts.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum MediaType {
    #[default]
    Missing,
    /// `application/octet-stream`, which servers give to every file that they don't know, or Excel's, which Windows gives to CSV.
    Generic,
    Other,
    Text,
}

/// A string, or a part of a mail, that may be base64.
pub(super) struct Candidate {
    pub(super) text: String,
    /// Its bytes in the input, without quotes.
    pub(super) span: Range<usize>,
    pub(super) depth: u8,
    /// Whether its name or its schema says that it is base64.
    is_declared: bool,
    /// Whether its name is also that of plain text, as `content` is.
    pub(super) may_be_plain: bool,
    pub(super) media_type: MediaType,
    /// Set if it is a part of a mail's source, and not all of a string.
    pub(super) wrapping: Option<Wrapping>,
    /// What stands before its base64, if it is a `data:` URL.
    pub(super) head: String,
}

impl Candidate {
    pub(super) fn is_shallow(&self) -> bool {
        self.depth <= MAX_DEPTH
    }

    pub(super) fn is_surely_base64(&self) -> bool {
        let has_both_cases = self.text.contains(char::is_uppercase) && self.text.contains(char::is_lowercase);
        self.is_declared || self.text.ends_with('=') || (self.text.len() >= MIN_DATA_BYTES && has_both_cases)
    }
}

/// Returns the candidates whose media type is one of text or leaves that open, in order.
pub(super) fn text_blobs(
    json: &[u8],
    schema: Option<&Value>,
    running: &[Running],
) -> Result<Vec<Candidate>, Error> {
    let mut search = Search { schema: schema.unwrap_or(&Value::Null), running, found: Vec::new() };
    let schemas = schema::applying(search.schema, Vec::from_iter(schema));
    let mut root = Scope { schemas, ..Scope::default() };
    walk(json, &mut search, &mut root)?;
    search.close(&mut root);
    search.found.sort_by_key(|candidate| candidate.span.start);
    Ok(search.found)
}

/// Source: RFC 6838 §4.2, and §4.2.8 for suffixes.
fn media_type(media_type: &str) -> MediaType {
    let essence = media_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    let Some((kind, subtype)) = essence.split_once('/') else {
        return if essence.is_empty() { MediaType::Missing } else { MediaType::Other };
    };
    let format = subtype.rsplit('+').next().unwrap_or_default().trim_start_matches("x-");
    if kind == "text" || list(TEXT_SUBTYPES).any(|known| known == format) {
        MediaType::Text
    } else if matches!(subtype, "octet-stream" | "vnd.ms-excel") {
        MediaType::Generic
    } else {
        MediaType::Other
    }
}

#[inline]
pub(crate) fn may_name_blob(name: &str) -> bool {
    matches!(name, "content" | "contentBytes" | "raw")
}

/// Returns whether a member that APIs also use for plain text may be base64.
#[inline]
pub(crate) fn may_be_blob(name: &str, text: &str) -> bool {
    may_name_blob(name)
        && text.len() >= MIN_DATA_BYTES
        && text.bytes().all(|byte| is_base64(byte) || b"=\r\n".contains(&byte))
}

/// Returns what stands before the base64, if a string is a `data:` URL of text.
///
/// Source: RFC 2397.
#[inline]
pub(crate) fn head_of_text_url(text: &str) -> Option<&str> {
    let rest = text.strip_prefix("data:")?;
    let (stated, _) = rest[..rest.floor_char_boundary(MAX_MEDIA_TYPE_BYTES)].split_once(";base64,")?;
    let head = &text[.."data:".len() + stated.len() + ";base64,".len()];
    (media_type(stated) == MediaType::Text).then_some(head)
}

fn names_media_type(name: &str) -> bool {
    let letters = name.bytes().filter(|byte| !b"_-".contains(byte)).map(|byte| byte.to_ascii_lowercase());
    list(MEDIA_TYPE_NAMES).any(|known| known.bytes().eq(letters.clone()))
}

struct Search<'a> {
    schema: &'a Value,
    running: &'a [Running],
    found: Vec<Candidate>,
}

#[derive(Default)]
struct Scope<'a> {
    schemas: Vec<&'a Value>,
    /// The value itself, if it waits for a media type beside it.
    candidate: Option<Candidate>,
    /// The value itself, if it is a media type.
    media_type: MediaType,
    /// The candidates among its members.
    members: Vec<Candidate>,
    /// The media type among its members.
    stated_type: MediaType,
    /// Whether it is, or has, the member `"encoding": "base64"`.
    states_base64: bool,
}

impl Search<'_> {
    fn add_mail_parts(&mut self, mail: &Leaf<'_>) {
        let parts = mime::encoded_parts(mail.text).into_iter().map(|part| Candidate {
            span: mail.in_input(part.body.start)..mail.in_input(part.body.end),
            text: mail.text[part.body].into(),
            depth: mail.depth,
            is_declared: true,
            may_be_plain: false,
            media_type: media_type(part.media_type),
            wrapping: Some(part.wrapping),
            head: String::new(),
        });
        self.found.extend(parts.filter(|part| part.media_type != MediaType::Other));
    }

    fn add_url(&mut self, url: &Leaf<'_>, head: &str) {
        self.found.push(Candidate {
            text: url.text[head.len()..].into(),
            span: url.in_input(0)..url.in_input(url.text.len()),
            depth: url.depth,
            is_declared: true,
            may_be_plain: false,
            media_type: MediaType::Text,
            wrapping: None,
            head: head.into(),
        });
    }

    fn close(&mut self, scope: &mut Scope<'_>) {
        for mut candidate in take(&mut scope.members) {
            candidate.media_type = candidate.media_type.max(scope.stated_type);
            candidate.is_declared |= scope.states_base64;
            candidate.may_be_plain &= !scope.states_base64;
            let may_be_text = match candidate.media_type {
                MediaType::Missing => candidate.is_declared,
                MediaType::Generic | MediaType::Text => true,
                MediaType::Other => false,
            };
            self.found.extend(may_be_text.then_some(candidate));
        }
    }
}

impl<'a> Visitor for Search<'a> {
    type Scope = Scope<'a>;
    type Error = Error;

    fn enter(&mut self, scope: &mut Scope<'a>, outer: &mut Scope<'a>, member: &Member<'_>) {
        scope.schemas = schema::below(self.schema, &outer.schemas, member.step);
    }

    fn leaf(&mut self, scope: &mut Scope<'a>, leaf: &Leaf<'_>) -> Result<(), Error> {
        if leaf.place != Place::Text {
            return Ok(());
        }
        if mime::may_have_parts(leaf.text) {
            self.add_mail_parts(leaf);
            return Ok(());
        }
        if let Some(head) = head_of_text_url(leaf.text) {
            self.add_url(leaf, head);
            return Ok(());
        }
        let name = leaf.name();
        let said = |word: &str| scope.schemas.iter().find_map(|schema| schema[word].as_str());
        let is_encoded =
            matches!(name, "blob" | "contentBytes") || said("contentEncoding").is_some_and(schema::is_base64);
        let may_be_plain = !is_encoded && may_be_blob(name, leaf.text);
        // Gmail gives a mail's source no type.
        let is_declared = is_encoded || (may_be_plain && name == "raw");
        if !is_encoded && !may_be_plain && name != "data" {
            scope.states_base64 = name == "encoding" && schema::is_base64(leaf.text);
            if names_media_type(name) {
                scope.media_type = media_type(leaf.text);
            }
            return Ok(());
        }
        let span = leaf.in_input(0)..leaf.in_input(leaf.text.len());
        let media_type = match said("contentMediaType") {
            Some(stated) if is_declared => media_type(stated),
            _ => MediaType::Missing,
        };
        let candidate = Candidate {
            text: leaf.text.into(),
            span,
            depth: leaf.depth,
            is_declared,
            may_be_plain,
            media_type,
            wrapping: None,
            head: String::new(),
        };
        if media_type == MediaType::Text {
            self.found.push(candidate);
        } else {
            scope.candidate = Some(candidate);
        }
        Ok(())
    }

    fn leave(&mut self, scope: &mut Scope<'a>, outer: &mut Scope<'a>, member: Member<'_>, _: &Extent<'_>) {
        // Gmail has a part's type beside its `body`.
        if member.name() == "body" && scope.stated_type == MediaType::Missing && !scope.states_base64 {
            outer.members.extend(scope.members.extract_if(.., |candidate| !candidate.is_declared));
        }
        self.close(scope);
        outer.states_base64 |= scope.states_base64 && member.name() == "encoding";
        outer.members.extend(scope.candidate.take());
        outer.stated_type = outer.stated_type.max(scope.media_type);
    }

    fn takes(&mut self, _: &Scope<'a>, string: &Leaf<'_>) -> Result<bool, Error> {
        Ok(is_running(self.running, string))
    }
}
