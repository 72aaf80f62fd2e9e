use crate::{
    Schema,
    schema::Attribute,
    text::{Token, tokens},
};

/// An attribute, or a part of one, as a schema knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    /// The extension that it belongs to.
    pub(crate) extension: Option<&'static str>,
    /// Nothing for an extension as a whole.
    pub(crate) attribute: Option<&'static Attribute>,
    pub(crate) part: Option<&'static Attribute>,
}

impl Schema {
    /// Finds what a name means: `userName`, `name.givenName`, either behind the name of the schema.
    ///
    /// Source: RFC 7644 §3.10.
    pub(crate) fn find(&self, name: &str) -> Option<Target> {
        let behind = |id: &str| {
            let start = name.get(..id.len())?;
            let rest = name.get(id.len()..)?;
            start.eq_ignore_ascii_case(id).then(|| rest.strip_prefix([':', '.']).unwrap_or(rest))
        };
        if let Some((id, attributes)) = self.extension
            && let Some(rest) = behind(id)
        {
            if rest.is_empty() {
                return Some(Target { extension: Some(id), attribute: None, part: None });
            }
            return within(attributes, rest, Some(id));
        }
        // Entra ID writes `manager` without its schema.
        let of_extension = || self.extension.and_then(|(id, attributes)| within(attributes, name, Some(id)));
        within(self.attributes, behind(self.id).unwrap_or(name), None).or_else(of_extension)
    }

    /// Returns whether a path leads into a schema that the Host does not have, such as an organisation's own extension.
    pub(crate) fn is_foreign(&self, path: &str) -> bool {
        let begins = |id: &str| path.get(..id.len()).is_some_and(|start| start.eq_ignore_ascii_case(id));
        begins("urn:") && !begins(self.id) && !self.extension.is_some_and(|(id, _)| begins(id))
    }
}

fn within(attributes: &'static [Attribute], name: &str, extension: Option<&'static str>) -> Option<Target> {
    let (name, part) = name.split_once('.').map_or((name, None), |(name, part)| (name, Some(part)));
    let attribute = named(attributes, name)?;
    let part = part.map(|part| named(attribute.parts(), part).ok_or(())).transpose().ok()?;
    Some(Target { extension, attribute: Some(attribute), part })
}

pub(crate) fn named(attributes: &'static [Attribute], name: &str) -> Option<&'static Attribute> {
    attributes.iter().find(|attribute| attribute.name.eq_ignore_ascii_case(name))
}

/// What a change is about: an attribute, or those of its values that a filter matches, or a part of these.
#[derive(Debug)]
pub(crate) struct Path {
    pub(crate) target: Target,
    pub(crate) filter: Option<crate::Filter>,
}

impl Path {
    /// Reads `emails`, `name.givenName`, `emails[type eq "work"]`, `emails[type eq "work"].value`.
    ///
    /// Source: RFC 7644 §3.5.2.
    pub(crate) fn parse(schema: &Schema, text: &str) -> Result<Self, String> {
        let tokens = tokens(text)?;
        let unknown = |name: &str| format!("there is no attribute `{name}`");
        let (name, rest) = match tokens.split_first() {
            Some((Token::Word(name), rest)) => (name, rest),
            _ => return Err("it begins with the name of an attribute".into()),
        };
        let mut target = schema.find(name).ok_or_else(|| unknown(name))?;
        if rest.is_empty() {
            return Ok(Self { target, filter: None });
        }
        let attribute = target.attribute.filter(|one| one.many && target.part.is_none());
        let attribute = attribute.ok_or("only an attribute with many values has a filter")?;
        let end = rest.iter().rposition(|token| *token == Token::CloseBracket);
        let end = match end {
            Some(end) if rest.first() == Some(&Token::OpenBracket) => end,
            _ => return Err("the filter stands in brackets".into()),
        };
        let filter = crate::Filter::of_values(attribute, &rest[1..end])?;
        target.part = match &rest[end + 1..] {
            [] => None,
            [Token::Dot, Token::Word(part)] => {
                Some(named(attribute.parts(), part).ok_or_else(|| unknown(part))?)
            }
            _ => return Err("the filter must be followed by a dot and the name of a part".into()),
        };
        Ok(Self { target, filter: Some(filter) })
    }
}
