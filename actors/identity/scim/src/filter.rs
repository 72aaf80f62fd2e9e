use serde_json::Value;

use crate::{
    Error, Schema,
    path::{Target, named},
    resource::{part_of, value_of},
    schema::{Attribute, Kind},
    text::{Token, tokens},
};

/// The deepest nesting of filters.
const DEPTH: usize = 16;

/// Finds resources, or values of an attribute.
///
/// Source: RFC 7644 §3.4.2.2.
#[derive(Clone, Debug, PartialEq)]
pub struct Filter(Node);

#[derive(Clone, Debug, PartialEq)]
enum Node {
    All(Vec<Node>),
    Any(Vec<Node>),
    Not(Box<Node>),
    Present(Target),
    Compare(Target, Operator, Value),
    /// One of the values matches.
    Has(Target, Box<Node>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Operator {
    Equal,
    NotEqual,
    Contains,
    Starts,
    Ends,
    Greater,
    Less,
    GreaterOrEqual,
    LessOrEqual,
}

/// Where a filter's attribute names are looked up.
#[derive(Clone, Copy)]
enum Names<'a> {
    Resource(&'a Schema),
    Values(&'static Attribute),
}

impl Filter {
    /// Reads a filter of resources.
    ///
    /// # Errors
    /// [`Error::Filter`].
    pub fn parse(schema: &Schema, text: &str) -> Result<Self, Error> {
        let read = || {
            let tokens = tokens(text)?;
            Self::read(Names::Resource(schema), &tokens)
        };
        read().map_err(Error::Filter)
    }

    /// Reads a filter of the values of an attribute.
    pub(crate) fn of_values(attribute: &'static Attribute, tokens: &[Token]) -> Result<Self, String> {
        Self::read(Names::Values(attribute), tokens)
    }

    fn read(names: Names<'_>, tokens: &[Token]) -> Result<Self, String> {
        let mut reader = Reader { names, tokens, depth: 0 };
        let node = reader.any()?;
        if reader.tokens.is_empty() { Ok(Self(node)) } else { Err("there is text after its end".into()) }
    }

    /// Returns whether a resource, or a value, matches.
    #[must_use]
    pub fn matches(&self, value: &Value) -> bool {
        self.0.matches(value)
    }

    /// Returns the text that an attribute must be equal to, if nothing else can match: for an index.
    #[must_use]
    pub fn exactly(&self, name: &str) -> Option<&str> {
        let is = |target: &Target| {
            target.extension.is_none()
                && target.part.is_none()
                && target.attribute.is_some_and(|one| one.name == name)
        };
        match &self.0 {
            Node::Compare(target, Operator::Equal, value) if is(target) => value.as_str(),
            _ => None,
        }
    }

    /// Returns a value that the filter matches, if the filter consists only of `eq` comparisons.
    pub(crate) fn example(&self) -> Option<Value> {
        let all = match &self.0 {
            Node::All(all) => all.as_slice(),
            one => std::slice::from_ref(one),
        };
        let pairs = all.iter().map(|node| match node {
            Node::Compare(target, Operator::Equal, value) => {
                Some((target.attribute?.name.to_owned(), value.clone()))
            }
            _ => None,
        });
        pairs.collect::<Option<_>>().map(Value::Object)
    }
}

struct Reader<'a> {
    names: Names<'a>,
    tokens: &'a [Token],
    depth: usize,
}

impl Reader<'_> {
    fn next(&mut self) -> Option<&Token> {
        let (first, rest) = self.tokens.split_first()?;
        self.tokens = rest;
        Some(first)
    }

    /// Takes a word if it comes next, whatever its case.
    fn takes(&mut self, word: &str) -> bool {
        let is = matches!(self.tokens.first(), Some(Token::Word(next)) if next.eq_ignore_ascii_case(word));
        if is {
            self.tokens = &self.tokens[1..];
        }
        is
    }

    fn any(&mut self) -> Result<Node, String> {
        self.depth += 1;
        if self.depth > DEPTH {
            return Err(format!("it is deeper than {DEPTH}"));
        }
        let mut nodes = vec![self.all()?];
        while self.takes("or") {
            nodes.push(self.all()?);
        }
        self.depth -= 1;
        Ok(if nodes.len() == 1 { nodes.remove(0) } else { Node::Any(nodes) })
    }

    fn all(&mut self) -> Result<Node, String> {
        let mut nodes = vec![self.one()?];
        while self.takes("and") {
            nodes.push(self.one()?);
        }
        Ok(if nodes.len() == 1 { nodes.remove(0) } else { Node::All(nodes) })
    }

    fn one(&mut self) -> Result<Node, String> {
        if self.takes("not") {
            if self.tokens.first() != Some(&Token::Open) {
                return Err("`not` must be followed by a parenthesis".into());
            }
            return Ok(Node::Not(Box::new(self.one()?)));
        }
        match self.next() {
            Some(Token::Open) => {
                let node = self.any()?;
                match self.next() {
                    Some(Token::Close) => Ok(node),
                    _ => Err("a parenthesis is not closed".into()),
                }
            }
            Some(Token::Word(name)) => {
                let name = name.clone();
                self.comparison(&name)
            }
            _ => Err("the name of an attribute is missing".into()),
        }
    }

    fn comparison(&mut self, name: &str) -> Result<Node, String> {
        let unknown = || format!("there is no attribute `{name}`");
        let target = match self.names {
            Names::Resource(schema) => {
                schema.find(name).or_else(|| common_attribute(name)).ok_or_else(unknown)?
            }
            Names::Values(attribute) => {
                let part = named(attribute.parts(), name).ok_or_else(unknown)?;
                Target { extension: None, attribute: Some(part), part: None }
            }
        };
        let attribute = target.attribute.ok_or_else(unknown)?;
        if self.tokens.first() == Some(&Token::OpenBracket) {
            if target.part.is_some() || attribute.parts().is_empty() {
                return Err(format!("`{name}` has no parts"));
            }
            self.tokens = &self.tokens[1..];
            let mut within =
                Reader { names: Names::Values(attribute), tokens: self.tokens, depth: self.depth };
            let node = within.any()?;
            self.tokens = within.tokens;
            if self.next() != Some(&Token::CloseBracket) {
                return Err("a bracket is not closed".into());
            }
            // Entra ID finds people by `emails[type eq "work"].value eq "…"`.
            let [Token::Dot, Token::Word(part), rest @ ..] = self.tokens else {
                return Ok(Node::Has(target, Box::new(node)));
            };
            within.tokens = rest;
            let both = Node::All(vec![node, within.comparison(part)?]);
            self.tokens = within.tokens;
            return Ok(Node::Has(target, Box::new(both)));
        }
        if self.takes("pr") {
            return Ok(Node::Present(target));
        }
        let operators = [
            ("eq", Operator::Equal),
            ("ne", Operator::NotEqual),
            ("co", Operator::Contains),
            ("sw", Operator::Starts),
            ("ew", Operator::Ends),
            ("gt", Operator::Greater),
            ("lt", Operator::Less),
            ("ge", Operator::GreaterOrEqual),
            ("le", Operator::LessOrEqual),
        ];
        let operator = operators.into_iter().find(|(word, _)| self.takes(word));
        let (_, operator) = operator.ok_or_else(|| format!("`{name}` must be followed by an operator"))?;
        let value = match self.next() {
            Some(Token::Value(value)) => value.clone(),
            Some(Token::Word(word)) => match word.to_ascii_lowercase().as_str() {
                "true" => true.into(),
                "false" => false.into(),
                "null" => Value::Null,
                // Some clients write ids and names without quotes.
                _ => word.clone().into(),
            },
            _ => return Err("the value is missing".into()),
        };
        Ok(Node::Compare(target, operator, value))
    }
}

/// Finds `id` and `meta`, which every resource has beside the attributes of its schema (RFC 7643 §3.1).
fn common_attribute(name: &str) -> Option<Target> {
    const ID: Attribute = Attribute {
        name: "id",
        description: "",
        kind: Kind::Text,
        many: false,
        required: true,
        read_only: true,
        ignored: false,
        exact: true,
        unique: true,
        usual: &[],
    };
    const TIMES: Attribute = Attribute {
        name: "meta",
        kind: Kind::Complex(&[
            Attribute { name: "created", ..ID },
            Attribute { name: "lastModified", ..ID },
            Attribute { name: "resourceType", ..ID },
        ]),
        ..ID
    };
    let (name, part) = name.split_once('.').map_or((name, None), |(name, part)| (name, Some(part)));
    let attribute = [&ID, &TIMES].into_iter().find(|one| one.name.eq_ignore_ascii_case(name))?;
    let part = part.map(|part| named(attribute.parts(), part).ok_or(())).transpose().ok()?;
    Some(Target { extension: None, attribute: Some(attribute), part })
}

impl Node {
    fn matches(&self, value: &Value) -> bool {
        match self {
            Self::All(nodes) => nodes.iter().all(|node| node.matches(value)),
            Self::Any(nodes) => nodes.iter().any(|node| node.matches(value)),
            Self::Not(node) => !node.matches(value),
            Self::Present(target) => found(target, value).next().is_some(),
            Self::Has(target, node) => each(value_of(value, target)).any(|one| node.matches(one)),
            Self::Compare(target, Operator::NotEqual, wanted) => {
                !found(target, value).any(|one| compares(target, one, Operator::Equal, wanted))
            }
            Self::Compare(target, Operator::Equal, Value::Null) => found(target, value).next().is_none(),
            Self::Compare(target, operator, wanted) => {
                found(target, value).any(|one| compares(target, one, *operator, wanted))
            }
        }
    }
}

fn each(value: Option<&Value>) -> impl Iterator<Item = &Value> {
    let all = match value {
        Some(Value::Array(all)) => all.as_slice(),
        Some(one) => std::slice::from_ref(one),
        None => &[],
    };
    all.iter()
}

/// Returns the target's values. A complex attribute that is named without a part stands for its part `value`.
fn found<'v>(target: &Target, value: &'v Value) -> impl Iterator<Item = &'v Value> {
    let part = target.part.map(|part| part.name);
    let whole = target.attribute.is_some_and(|attribute| attribute.parts().is_empty());
    each(value_of(value, target)).filter_map(move |one| match part {
        Some(part) => part_of(one, part),
        None if whole => Some(one),
        None => part_of(one, "value").or(Some(one)),
    })
}

fn compares(target: &Target, value: &Value, operator: Operator, wanted: &Value) -> bool {
    let exact = target.part.or(target.attribute).is_some_and(|attribute| attribute.exact);
    match (value, wanted) {
        (Value::String(value), Value::String(wanted)) if exact => compares_text(value, operator, wanted),
        (Value::String(value), Value::String(wanted)) => {
            compares_text(&value.to_lowercase(), operator, &wanted.to_lowercase())
        }
        // As some clients write it.
        (Value::Bool(value), Value::String(wanted)) if operator == Operator::Equal => {
            wanted.eq_ignore_ascii_case(if *value { "true" } else { "false" })
        }
        _ => operator == Operator::Equal && value == wanted,
    }
}

fn compares_text(value: &str, operator: Operator, wanted: &str) -> bool {
    match operator {
        Operator::Equal => value == wanted,
        Operator::NotEqual => value != wanted,
        Operator::Contains => value.contains(wanted),
        Operator::Starts => value.starts_with(wanted),
        Operator::Ends => value.ends_with(wanted),
        Operator::Greater => value > wanted,
        Operator::Less => value < wanted,
        Operator::GreaterOrEqual => value >= wanted,
        Operator::LessOrEqual => value <= wanted,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn user() -> Value {
        json!({
            "id": "A1",
            "userName": "Alice",
            "active": true,
            "name": { "familyName": "O'Malley" },
            "emails": [{ "type": "work", "value": "a@corp.example" }, { "type": "home", "value": "a@home.example" }],
            "meta": { "lastModified": "2026-05-13T04:42:34Z" },
            crate::ENTERPRISE: { "department": "Tools" },
        })
    }

    #[test]
    fn the_examples_of_the_standard_find_what_they_say() {
        let yes = [
            r#"userName eq "alice""#,
            r#"USERNAME Eq "ALICE""#,
            r#"name.familyName co "O'Malley""#,
            r#"userName sw "A""#,
            r#"urn:ietf:params:scim:schemas:core:2.0:User:userName sw "A""#,
            r#"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department eq "tools""#,
            "displayName eq null",
            "emails pr",
            r#"meta.lastModified gt "2011-05-13T04:42:34Z""#,
            r#"active eq true and (emails co "corp.example" or emails.value co "example.org")"#,
            r#"userName ne "bob" and not (emails co "example.com")"#,
            r#"emails[type eq "work" and value co "@corp"]"#,
            r#"emails.type eq "home""#,
            r#"id eq "A1""#,
            r#"active eq "True""#,
            r#"emails[type eq "work"].value eq "A@corp.example" and active pr"#,
            "id eq A1 and emails eq a@home.example",
            r#"department eq "Tools""#,
        ];
        let no = [
            r#"id eq "a1""#,
            "title pr",
            r#"emails[type eq "work"].value eq "a@home.example""#,
            r#"addresses[type eq "work"].locality pr or roles eq "admin""#,
            r#"emails[type eq "home" and value co "@corp"]"#,
            r#"userName eq "x" or active eq false"#,
            r#"userName eq 7"#,
        ];
        for (filters, expected) in [(&yes[..], true), (&no[..], false)] {
            for text in filters {
                let filter = Filter::parse(&Schema::USERS, text).unwrap();
                assert_eq!(filter.matches(&user()), expected, "{text}");
            }
        }
        let filter = Filter::parse(&Schema::USERS, r#"userName eq "Alice""#).unwrap();
        assert_eq!((filter.exactly("userName"), filter.exactly("title")), (Some("Alice"), None));
    }

    #[test]
    fn what_is_no_filter_is_refused() {
        let deep = format!("{}userName pr{}", "(".repeat(100), ")".repeat(100));
        let nots = format!("{}(userName pr{}", "not (".repeat(100), ")".repeat(101));
        let long = format!(r#"userName eq "{}""#, "a".repeat(5_000));
        let wrong = [
            "",
            "userName",
            "userName eq",
            "userName eq alice ant",
            "emails[type pr].colour pr",
            r#"userName eq "a" x"#,
            "(userName pr",
            "userName pr)",
            "nothing pr",
            "emails[type pr",
            "userName[value pr]",
            "not userName pr",
            r#"userName eq "a"#,
            "userName; pr",
            "and",
            &deep,
            &nots,
            &long,
        ];
        for text in wrong {
            assert!(matches!(Filter::parse(&Schema::USERS, text), Err(Error::Filter(_))), "{text}");
        }
        // As wide as it is long, and no deeper.
        let wide = vec!["active pr"; 300].join(" or ");
        assert!(Filter::parse(&Schema::USERS, &wide).is_ok());
    }
}
