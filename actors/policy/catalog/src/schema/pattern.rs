//! ECMA-262 patterns. Most run in linear time. Those with lookaround or backreferences backtrack, within one budget for a whole document.

use std::{
    cell::Cell,
    collections::HashMap,
    fmt::Write as _,
    sync::{Arc, OnceLock},
};

use jsonschema::{Keyword, ValidationError, paths::Location};
use serde_json::{Map, Value};

/// Takes the place of `pattern` for the validator.
pub(super) const KEYWORD: &str = "x-pattern";
const MAX_PATTERN_BYTES: usize = 16 * 1024;
/// The size of a compiled pattern. A few of a schema may be larger, as `\p{L}{1,255}` is.
pub(super) const USUAL_BYTES: usize = 1 << 20;
const LARGE_BYTES: usize = 32 << 20;
const MAX_LARGE: usize = 8;
/// The backtracking limits that are tried in turn. The engine does not report its steps, so each try after the first is charged in full.
const LIMITS: [usize; 3] = [64, 1_024, 32_768];
/// The steps for one document. A step may read the whole text, so it counts once for every 64 bytes.
const BUDGET: usize = 1 << 24;

/// The sorted ranges of `\d`, `\w` and `\s`.
const DIGIT: &[(u32, u32)] = &[(0x30, 0x39)];
const WORD: &[(u32, u32)] = &[(0x30, 0x39), (0x41, 0x5A), (0x5F, 0x5F), (0x61, 0x7A)];
const SPACE: &[(u32, u32)] = &[
    (0x9, 0xD),
    (0x20, 0x20),
    (0xA0, 0xA0),
    (0x1680, 0x1680),
    (0x2000, 0x200A),
    (0x2028, 0x2029),
    (0x202F, 0x202F),
    (0x205F, 0x205F),
    (0x3000, 0x3000),
    (0xFEFF, 0xFEFF),
];

thread_local! {
    /// What is left of the budget of the document that this thread checks; nothing once a match could not be finished.
    static LEFT: Cell<Option<usize>> = const { Cell::new(None) };
}

/// Runs one check of a document. Returns nothing if a match could not be finished: under `not`, its failure would have passed the document.
pub(super) fn bounded<T>(check: impl FnOnce() -> T) -> Option<T> {
    LEFT.set(Some(BUDGET));
    let outcome = check();
    LEFT.get().map(|_| outcome)
}

enum Engine {
    Linear(regex::Regex),
    Backtracking { translated: String, by_limit: Box<[OnceLock<Option<fancy_regex::Regex>>; LIMITS.len()]> },
}

/// The compiled patterns of one schema.
#[derive(Default)]
pub(super) struct Patterns {
    engines: HashMap<String, Arc<Engine>>,
    large: usize,
}

impl Patterns {
    /// Compiles a pattern, and returns whether it backtracks.
    pub(super) fn add(&mut self, pattern: &str) -> Result<bool, String> {
        if !self.engines.contains_key(pattern) {
            let engine = self.compile(pattern).map_err(|why| format!("the pattern {why}"))?;
            self.engines.insert(pattern.to_owned(), Arc::new(engine));
        }
        Ok(matches!(*self.engines[pattern], Engine::Backtracking { .. }))
    }

    fn compile(&mut self, pattern: &str) -> Result<Engine, String> {
        if pattern.len() > MAX_PATTERN_BYTES {
            return Err(format!("is longer than {MAX_PATTERN_BYTES} bytes"));
        }
        let translated = translated(pattern);
        let linear = |bytes| regex::RegexBuilder::new(&translated).size_limit(bytes).build();
        match linear(USUAL_BYTES) {
            Ok(regex) => Ok(Engine::Linear(regex)),
            Err(regex::Error::CompiledTooBig(_)) => {
                self.large += 1;
                let regex = (self.large <= MAX_LARGE).then(|| linear(LARGE_BYTES).ok()).flatten();
                regex
                    .map(Engine::Linear)
                    .ok_or_else(|| "repeats too much to be compiled; use maxLength".to_owned())
            }
            Err(_) => {
                let first =
                    backtracking(&translated, LIMITS[0]).map_err(|error| format!("is not valid: {error}"))?;
                let by_limit = Box::new([OnceLock::from(Some(first)), OnceLock::new(), OnceLock::new()]);
                Ok(Engine::Backtracking { translated, by_limit })
            }
        }
    }
}

fn backtracking(translated: &str, limit: usize) -> Result<fancy_regex::Regex, String> {
    let built = fancy_regex::RegexBuilder::new(translated)
        .backtrack_limit(limit)
        .delegate_size_limit(USUAL_BYTES)
        .build();
    built.map_err(|error| error.to_string())
}

impl Engine {
    fn is_match(&self, text: &str) -> Option<bool> {
        let (translated, by_limit) = match self {
            Self::Linear(regex) => return Some(regex.is_match(text)),
            Self::Backtracking { translated, by_limit } => (translated, by_limit),
        };
        for (regex, limit) in by_limit.iter().zip(LIMITS) {
            let charge = if limit == LIMITS[0] { 0 } else { limit.saturating_mul(1 + text.len() / 64) };
            LEFT.set(Some(LEFT.get()?.checked_sub(charge)?));
            if let Ok(found) =
                regex.get_or_init(|| backtracking(translated, limit).ok()).as_ref()?.is_match(text)
            {
                return Some(found);
            }
        }
        None
    }
}

struct Pattern {
    written: String,
    engine: Arc<Engine>,
}

impl<'i> Keyword<'i> for Pattern {
    fn validate(&self, instance: &'i Value) -> Result<(), ValidationError<'i>> {
        match self.is_valid(instance) {
            true => Ok(()),
            false => Err(ValidationError::custom(format!("a text that matches {}", self.written))),
        }
    }

    fn is_valid(&self, instance: &'i Value) -> bool {
        instance.as_str().is_none_or(|text| {
            self.engine.is_match(text).unwrap_or_else(|| {
                LEFT.set(None);
                false
            })
        })
    }
}

type Made<'a> = Result<Box<dyn for<'i> Keyword<'i>>, ValidationError<'a>>;

/// Returns what makes [`KEYWORD`] for the validator.
pub(super) fn keywords(
    patterns: Patterns,
) -> impl for<'a> Fn(&'a Map<String, Value>, &'a Value, Location) -> Made<'a> + Send + Sync + 'static {
    move |_, pattern, _| {
        let written = pattern.as_str().unwrap_or_default().to_owned();
        let engine = patterns.engines.get(&written).cloned();
        Ok(Box::new(Pattern {
            written,
            engine: engine.ok_or_else(|| ValidationError::custom("unknown pattern"))?,
        }))
    }
}

/// Writes a pattern of ECMA-262, with its Annex B, in the syntax of the two engines. What servers in Python, Go and Rust add to it keeps their
/// meaning: `(?i)`, `\A`, `\Z`, `\z`, `\U0001F600` and `[[:alpha:]]`.
pub(super) fn translated(pattern: &str) -> String {
    let mut out = String::new();
    let mut rest = pattern;
    // Within a class: whether a hyphen here would make a range.
    let mut class: Option<bool> = None;
    while let Some(first) = rest.chars().next() {
        let whole = rest;
        rest = &rest[first.len_utf8()..];
        match (first, class) {
            ('\\', _) => {
                let single = escape(&mut rest, class.is_some(), &mut out);
                class = class.map(|_| single);
            }
            ('[', None) if whole.starts_with("[]") || whole.starts_with("[^]") => {
                out.push_str(if rest.starts_with('^') { r"[\s\S]" } else { r"[^\s\S]" });
                rest = rest.split_once(']').map_or("", |(_, after)| after);
            }
            ('[', None) => {
                let negated = rest.strip_prefix('^');
                out.push_str(if negated.is_some() { "[^" } else { "[" });
                rest = negated.unwrap_or(rest);
                class = Some(false);
            }
            ('{', None) if !is_quantifier(rest) => out.push_str(r"\{"),
            (']', Some(_)) | (_, None) => {
                out.push(first);
                class = None;
            }
            ('[', Some(_)) if let Some((name, after)) = posix_class(rest) => {
                out.push_str(&format!("[:{name}:]"));
                rest = after;
                class = Some(false);
            }
            ('-', Some(true)) if !rest.starts_with(']') && !is_set(rest) => {
                out.push('-');
                // The end of a range begins no other.
                match rest.chars().next() {
                    Some('\\') => {
                        rest = &rest[1..];
                        escape(&mut rest, true, &mut out);
                    }
                    Some(end) => {
                        literal(end.into(), &mut out);
                        rest = &rest[end.len_utf8()..];
                    }
                    None => {}
                }
                class = Some(false);
            }
            (_, Some(_)) => {
                literal(first.into(), &mut out);
                class = Some(true);
            }
        }
    }
    out
}

/// Translates what follows a backslash, and returns whether it is a single character.
fn escape(rest: &mut &str, in_class: bool, out: &mut String) -> bool {
    let Some(first) = rest.chars().next() else {
        out.push('\\');
        return false;
    };
    *rest = &rest[first.len_utf8()..];
    let code = match first {
        'd' | 'D' | 'w' | 'W' | 's' | 'S' => {
            let set = match first.to_ascii_lowercase() {
                'd' => DIGIT,
                'w' => WORD,
                _ => SPACE,
            };
            let ranges = ranges(set, first.is_ascii_uppercase());
            out.push_str(&if in_class { ranges } else { format!("[{ranges}]") });
            return false;
        }
        'p' | 'P' | 'k' | '1'..='9' | 'A' | 'b' | 'B' | 'z' | 'Z' if !in_class || "pP".contains(first) => {
            out.extend(['\\', if first == 'Z' { 'z' } else { first }]);
            if "pP".contains(first) && rest.starts_with('{') {
                let (name, after) = rest.split_at(rest.find('}').map_or(0, |end| end + 1));
                out.push_str(name);
                *rest = after;
            }
            return false;
        }
        'u' | 'x' => match number(rest, if first == 'u' { 4 } else { 2 }) {
            Some(high @ 0xD800..=0xDBFF) => {
                let mut after = rest.strip_prefix("\\u").unwrap_or_default();
                number(&mut after, 4).filter(|low| (0xDC00..=0xDFFF).contains(low)).map_or(high, |low| {
                    *rest = after;
                    0x10000 + ((high - 0xD800) << 10) + (low - 0xDC00)
                })
            }
            code => code.unwrap_or(first.into()),
        },
        'U' => number(rest, 8).unwrap_or(first.into()),
        'c' if let Some(letter) = rest.bytes().next().filter(u8::is_ascii_alphabetic) => {
            *rest = &rest[1..];
            u32::from(letter % 32)
        }
        '0' => 0,
        'b' => 8,
        't' => 9,
        'n' => 10,
        'v' => 11,
        'f' => 12,
        'r' => 13,
        other => other.into(),
    };
    literal(code, out);
    true
}

/// Writes a set, or all that is not in it, as the inside of a class: the validator takes no class within a class.
fn ranges(set: &[(u32, u32)], negated: bool) -> String {
    let starts = [0].into_iter().chain(set.iter().map(|(_, last)| last + 1));
    let gaps = starts.zip(set.iter().map(|(first, _)| first - 1).chain([char::MAX.into()]));
    let ranges = if negated { gaps.collect() } else { set.to_vec() };
    ranges.iter().map(|(first, last)| format!("\\x{{{first:X}}}-\\x{{{last:X}}}")).collect()
}

/// Reads `digits` hexadecimal digits, or any number of them in braces.
fn number(rest: &mut &str, digits: usize) -> Option<u32> {
    let (text, after) = match rest.strip_prefix('{') {
        Some(braced) => braced.split_once('}')?,
        None => rest.split_at_checked(digits)?,
    };
    let code = u32::from_str_radix(text, 16).ok()?;
    *rest = after;
    Some(code)
}

fn literal(code: u32, out: &mut String) {
    match char::from_u32(code) {
        Some(plain) if plain.is_ascii_alphanumeric() => out.push(plain),
        Some(_) => write!(out, "\\x{{{code:X}}}").expect("a string takes it"),
        // No text has a lone surrogate: the nearest character keeps the range around it valid.
        None => out.push_str(r"\x{D7FF}"),
    }
}

fn is_quantifier(rest: &str) -> bool {
    let bounds = rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == ',');
    bounds.starts_with('}') && rest.starts_with(|first: char| first.is_ascii_digit())
}

fn is_set(rest: &str) -> bool {
    rest.strip_prefix('\\')
        .is_some_and(|escaped| escaped.starts_with(['d', 'D', 'w', 'W', 's', 'S', 'p', 'P']))
}

fn posix_class(rest: &str) -> Option<(&str, &str)> {
    let (name, after) = rest.strip_prefix(':')?.split_once(":]")?;
    (!name.is_empty() && name.bytes().all(|byte| byte.is_ascii_lowercase())).then_some((name, after))
}
