use std::borrow::Cow;

use percent_encoding::percent_decode_str;
use regex::Regex;

const MAX_URI_BYTES: usize = 2_048;
const MAX_VARIABLES: usize = 64;

/// The URIs of a resource: one, or all of a template, in which `{name}` stands for a part without slashes and `{+name}` for any.
///
/// Source: RFC 6570, all four levels. As in FastMCP, `{name*}` may hold slashes.
#[derive(Debug)]
pub(crate) enum Uris {
    One(String),
    Template {
        pattern: Regex,
        /// Whether each group of the pattern may hold slashes.
        reserved: Vec<bool>,
        /// How much of the template is no variable: of two that have a URI, the one that says more about it is meant.
        literal: usize,
    },
}

impl Uris {
    /// Reads a URI or a template.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let scheme = text.split_once(':').map_or("", |(scheme, _)| scheme);
        let named = scheme.starts_with(|first: char| first.is_ascii_alphabetic())
            && scheme.bytes().all(|b| b.is_ascii_alphanumeric() || matches!(b, b'+' | b'-' | b'.'));
        if !named || text.len() > MAX_URI_BYTES || text.contains(char::is_control) {
            return Err(format!("a URI begins with its scheme, and has at most {MAX_URI_BYTES} bytes"));
        }
        if !text.contains(['{', '}']) {
            return Ok(Self::One(text.to_owned()));
        }
        let mut pattern = r"\A".to_owned();
        let mut reserved = Vec::new();
        let mut literal = 0;
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('{') {
            let (variable, after) = after.split_once('}').ok_or("a variable of a template ends with }")?;
            pattern.push_str(&regex::escape(before));
            let (expansion, any) = expansion(variable)
                .ok_or_else(|| format!("{{{variable}}} is not an expression of RFC 6570"))?;
            pattern.push_str(&expansion);
            literal += before.len();
            reserved.push(any);
            rest = after;
        }
        if reserved.len() > MAX_VARIABLES || rest.contains('}') {
            return Err(format!("a template has at most {MAX_VARIABLES} variables in braces"));
        }
        pattern.push_str(&regex::escape(rest));
        pattern.push_str(r"\z");
        let pattern = Regex::new(&pattern).map_err(|_| "the template is too long")?;
        Ok(Self::Template { pattern, reserved, literal: literal + rest.len() })
    }

    /// Returns whether a URI is one of them. What leaves its folder once somebody decodes it is none.
    pub(crate) fn has(&self, uri: &str) -> bool {
        let (pattern, reserved) = match self {
            Self::One(one) => return one == uri,
            Self::Template { pattern, reserved, .. } => (pattern, reserved),
        };
        if uri.len() > MAX_URI_BYTES {
            return false;
        }
        let Some(found) = pattern.captures(uri) else { return false };
        let leaves = decoded(uri)
            .is_none_or(|plain| plain.split(['/', '\\', '?', '#']).any(|part| matches!(part, "." | "..")));
        let fits = |(value, any): (regex::Match<'_>, &bool)| {
            decoded(value.as_str()).is_some_and(|plain| {
                !plain.contains(char::is_control) && (*any || !plain.contains(['/', '\\']))
            })
        };
        !leaves && found.iter().skip(1).zip(reserved).filter_map(|(value, any)| Some((value?, any))).all(fits)
    }

    /// Returns how much a template says; nothing says more than a URI.
    pub(crate) fn literal(&self) -> usize {
        match self {
            Self::One(_) => usize::MAX,
            Self::Template { literal, .. } => *literal,
        }
    }
}

/// Returns the pattern, with one group, of what an expression expands to, and whether that may hold slashes once it is decoded.
fn expansion(expression: &str) -> Option<(String, bool)> {
    let list = expression.strip_prefix(['+', '#', '.', '/', ';', '?', '&']).unwrap_or(expression);
    let operator = &expression[..expression.len() - list.len()];
    let mut names = Vec::new();
    for variable in list.split(',') {
        let prefixed = variable.split_once(':').filter(|(_, length)| length.parse::<u16>().is_ok());
        let name = prefixed.map(|(name, _)| name).or(variable.strip_suffix('*')).unwrap_or(variable);
        if name.is_empty() || !name.bytes().all(|b| b.is_ascii_alphanumeric() || b"_.-%".contains(&b)) {
            return None;
        }
        names.push(regex::escape(name));
    }
    let exploded = list.contains('*');
    let times = if exploded { "*".to_owned() } else { format!("{{0,{}}}", names.len()) };
    // The keys of an exploded map are not in the template.
    let name = if exploded { r"[^=&;/?#\\]+".to_owned() } else { format!("(?:{})", names.join("|")) };
    let parameter = format!("{name}(?:=[^&#]*)?");
    Some(match operator {
        "+" => ("(.+)".to_owned(), true),
        "" if exploded => ("([^?#]+)".to_owned(), true),
        "" => (r"([^/?#\\]+)".to_owned(), false),
        "#" => ("(#.*)?".to_owned(), true),
        "." => (r"(\.[^/?#\\]*)?".to_owned(), false),
        "/" if exploded => (r"(/[^?#\\]*)?".to_owned(), true),
        // No segment holds an encoded slash.
        "/" => (format!(r"((?:/(?:[^/?#\\%]|%[^25]|%2[^fF]|%5[^cC])*){times})"), true),
        ";" => (format!(r"((?:;{name}(?:=[^;/?#\\]*)?){times})"), false),
        "?" => (format!(r"(\?{parameter}(?:&{parameter})*)?"), true),
        _ => (format!("((?:&{parameter})*)"), true),
    })
}

/// Returns whether a URI is the one that a contract names, or one of its template.
#[must_use]
pub fn has_uri(uris: &str, uri: &str) -> bool {
    Uris::parse(uris).is_ok_and(|uris| uris.has(uri))
}

fn decoded(text: &str) -> Option<Cow<'_, str>> {
    percent_decode_str(text).decode_utf8().ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_template_has_what_its_variables_may_hold() {
        let uris = Uris::parse("file:///docs/{name}.md").expect("is a template");
        for (uri, has) in [
            ("file:///docs/readme.md", true),
            ("file:///docs/r%C3%A9sum%C3%A9.md", true),
            ("file:///docs/.md", false),
            ("file:///docs/a/b.md", false),
            ("file:///docs/a%2Fb.md", false),
            ("file:///docs/a\\b.md", false),
            ("file:///docs/readmeXmd", false),
            ("file:///docs/%FF.md", false),
        ] {
            assert_eq!(uris.has(uri), has, "{uri}");
        }
    }

    #[test]
    fn every_operator_has_what_it_expands_to() {
        for (template, has, lacks) in [
            ("x://r/{a,b}", &["x://r/1,2"][..], "x://r/1/2"),
            ("x://r/{a:3}{.b}", &["x://r/abc.md", "x://r/abc"], "x://r/a.b/c"),
            ("x://r{/a,b}", &["x://r", "x://r/1", "x://r/1/2%20"], "x://r/1/2/3"),
            ("x://r{/a}", &["x://r/1"], "x://r/1%2F2"),
            ("x://r{/path*}", &["x://r/a/b/c"], "x://r/a/../../b"),
            ("x://r/{path*}", &["x://r/a/b"], "x://r/a?b"),
            ("x://r{;a,b}", &["x://r;a=1;b"], "x://r;c=1"),
            ("x://r/{a}{?q,n}", &["x://r/1", "x://r/1?n=2", "x://r/1?q=a%2Fb&n=2"], "x://r/1?other=1"),
            ("x://r?a=1{&all*}{#at}", &["x://r?a=1&b=2#c/d", "x://r?a=1"], "x://r?a=2"),
            ("x://r{?q}/{a}", &["x://r/1"], "x://r/1%2F2"),
        ] {
            let uris = Uris::parse(template).expect(template);
            assert!(has.iter().all(|uri| uris.has(uri)) && !uris.has(lacks), "{template}");
        }
    }

    #[test]
    fn nothing_leaves_its_folder() {
        let uris = Uris::parse("file:///docs/{+path}").expect("is a template");
        assert!(uris.has("file:///docs/a/b.md") && uris.has("file:///docs/..a"));
        for uri in [
            "file:///docs/../etc/passwd",
            "file:///docs/%2e%2e/etc/passwd",
            "file:///docs/a/..%2f..%2fetc",
            "file:///docs/..",
        ] {
            assert!(!uris.has(uri), "{uri}");
        }
        assert!(Uris::parse("x://{a}.").unwrap().has("x://a."));
        assert!(!Uris::parse("x://{a}.").unwrap().has("x://.."));
    }

    #[test]
    fn what_is_no_uri_or_not_understood_is_refused() {
        for text in
            ["", "docs", "/docs", "9:x", "x:a\nb", "x:{a", "x:a}", "x:{}", "x:{=a}", "x:{?}", "x:{a:b}"]
        {
            assert!(Uris::parse(text).is_err(), "{text}");
        }
    }

    proptest! {
        #[test]
        fn nothing_breaks_it(template in "x:[a-z{}+/.]{0,20}", uri in "x:[a-z/%.2ef]{0,20}") {
            if let Ok(uris) = Uris::parse(&template) {
                prop_assert!(!uris.has(&uri) || !uri.split('/').any(|part| part == "..") || template == uri);
            }
        }
    }
}
