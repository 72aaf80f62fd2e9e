//! The subset of XML that SAML needs.

use std::collections::HashMap;

use aesp_saml_protocol::Refusal;
use libxml::{
    parser::{Parser, ParserOptions},
    readonly::RoNode,
};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

pub(crate) const PROTOCOL: &str = "urn:oasis:names:tc:SAML:2.0:protocol";
pub(crate) const ASSERTION: &str = "urn:oasis:names:tc:SAML:2.0:assertion";
pub(crate) const METADATA: &str = "urn:oasis:names:tc:SAML:2.0:metadata";
pub(crate) const SIGNATURE: &str = "http://www.w3.org/2000/09/xmldsig#";
pub(crate) const ENCRYPTION: &str = "http://www.w3.org/2001/04/xmlenc#";

const MAX_DEPTH: usize = 40;
/// The most equals signs in a tag: the time that it takes to read grows with the square of its attributes. Messages have a dozen.
const MAX_EQUALS: usize = 100;

/// An element with what lies in it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Element {
    namespace: String,
    name: String,
    attributes: HashMap<String, String>,
    pub(crate) children: Vec<Self>,
    text: String,
}

/// Returns a message without its declaration, if nothing is in it that two readers might understand differently.
///
/// In well-formed XML `<!` and `<?` stand for document types, comments, CDATA and instructions, and for nothing else: text has `&lt;`.
/// Without the declaration nobody can name another encoding, in which they would look otherwise.
pub(crate) fn plain(text: &str) -> Result<&str, Refusal> {
    let text = undeclared(text)?;
    if text.contains("<!") || text.contains("<?") {
        return Err(Refusal::Markup);
    }
    let overloaded = text.split('<').any(|part| tag(part).matches('=').count() > MAX_EQUALS);
    if overloaded { Err(Refusal::Malformed) } else { Ok(text) }
}

/// Returns a tag without the text after it. Within quotes `>` does not end it.
fn tag(part: &str) -> &str {
    let mut quote: Option<char> = None;
    let end = part.find(|c: char| match quote {
        Some(open) => {
            if c == open {
                quote = None;
            }
            false
        }
        None => {
            quote = Some(c).filter(|c| matches!(c, '"' | '\''));
            c == '>'
        }
    });
    &part[..end.unwrap_or(part.len())]
}

/// As [`plain`], but for documents with comments, which administrators write into metadata.
pub(crate) fn commented(text: &str) -> Result<&str, Refusal> {
    let text = undeclared(text)?;
    let only_comments = text.match_indices("<!").all(|(at, _)| text[at..].starts_with("<!--"));
    if only_comments && !text.contains("<?") { Ok(text) } else { Err(Refusal::Markup) }
}

fn undeclared(text: &str) -> Result<&str, Refusal> {
    let text = text.trim_start_matches('\u{feff}').trim_start();
    match text.strip_prefix("<?xml") {
        Some(declared) => declared.split_once("?>").map(|(_, rest)| rest).ok_or(Refusal::Malformed),
        None => Ok(text),
    }
}

/// Reads a document that is [`plain`] or [`commented`].
pub(crate) fn read(text: &str) -> Result<Element, Refusal> {
    let options = ParserOptions { recover: false, no_net: true, ..ParserOptions::default() };
    let document =
        Parser::default().parse_string_with_options(text, options).map_err(|_| Refusal::Malformed)?;
    let root = document.get_root_readonly().ok_or(Refusal::Malformed)?;
    element(root, 0)
}

fn element(node: RoNode, depth: usize) -> Result<Element, Refusal> {
    if depth > MAX_DEPTH {
        return Err(Refusal::Malformed);
    }
    let children = node.get_child_elements().into_iter().map(|child| element(child, depth + 1));
    let children = children.collect::<Result<Vec<_>, _>>()?;
    Ok(Element {
        namespace: node.get_namespace().map(|namespace| namespace.get_href()).unwrap_or_default(),
        name: node.get_name(),
        attributes: node.get_properties(),
        text: if children.is_empty() { node.get_content().trim().to_owned() } else { String::new() },
        children,
    })
}

impl Element {
    pub(crate) fn is(&self, namespace: &str, name: &str) -> bool {
        self.namespace == namespace && self.name == name
    }

    /// Returns the element itself, if it is what is expected.
    pub(crate) fn expect(&self, namespace: &str, name: &str) -> Result<&Self, Refusal> {
        if self.is(namespace, name) { Ok(self) } else { Err(Refusal::Malformed) }
    }

    pub(crate) fn all(&self, namespace: &'static str, name: &'static str) -> impl Iterator<Item = &Self> {
        self.children.iter().filter(move |child| child.is(namespace, name))
    }

    /// Returns the only child of a name, if there is one.
    pub(crate) fn one(&self, namespace: &'static str, name: &'static str) -> Result<Option<&Self>, Refusal> {
        let mut found = self.all(namespace, name);
        match (found.next(), found.next()) {
            (one, None) => Ok(one),
            _ => Err(Refusal::Malformed),
        }
    }

    pub(crate) fn need(&self, namespace: &'static str, name: &'static str) -> Result<&Self, Refusal> {
        self.one(namespace, name)?.ok_or(Refusal::Malformed)
    }

    /// Returns how many elements of a name are in this one, at any depth, itself included.
    pub(crate) fn count(&self, namespace: &str, name: &str) -> usize {
        let within: usize = self.children.iter().map(|child| child.count(namespace, name)).sum();
        within + usize::from(self.is(namespace, name))
    }

    pub(crate) fn attribute(&self, name: &str) -> Option<&str> {
        self.attributes.get(name).map(String::as_str)
    }

    pub(crate) fn need_attribute(&self, name: &str) -> Result<&str, Refusal> {
        self.attribute(name).filter(|value| !value.is_empty()).ok_or(Refusal::Malformed)
    }

    /// Returns the text of an element that has nothing else.
    pub(crate) fn text(&self) -> Result<&str, Refusal> {
        if self.children.is_empty() { Ok(&self.text) } else { Err(Refusal::Malformed) }
    }

    /// Returns a time, in milliseconds since 1970. SAML has them in UTC (Core §1.3.3).
    pub(crate) fn time(&self, name: &str) -> Result<Option<i64>, Refusal> {
        let Some(text) = self.attribute(name) else { return Ok(None) };
        let time = OffsetDateTime::parse(text, &Rfc3339).map_err(|_| Refusal::Malformed)?;
        i64::try_from(time.unix_timestamp_nanos() / 1_000_000).map(Some).map_err(|_| Refusal::Malformed)
    }
}
