//! Finds private keys and credentials of known formats, and distinguishes them from placeholders in documentation.

use std::sync::LazyLock;

use regex::bytes::{Match, Regex, RegexBuilder};

const AWS: &str = "an AWS access key";

/// Each format's first group is its random part.
const FORMATS: [(&str, &str); 9] = [
    (AWS, r"\bA[KS]IA([0-9A-Z]{16})\b"),
    ("a GitHub token", r"\b(?:gh[pousr]_|github_pat_[A-Za-z0-9]{22}_)([A-Za-z0-9]{36,})\b"),
    ("a GitLab token", r"\bglpat-([A-Za-z0-9_-]{20,})"),
    ("an npm token", r"\bnpm_([A-Za-z0-9]{36})\b"),
    ("a Slack token", r"\bxox[abprs]-(?:[0-9]+-){1,4}([A-Za-z0-9]{20,})"),
    ("a Stripe key", r"\b[rs]k_live_([A-Za-z0-9]{24,})"),
    ("an Anthropic API key", r"\bsk-ant-[a-z]+[0-9]{2}-([A-Za-z0-9_-]{80,})"),
    ("an OpenAI API key", r"\bsk-[A-Za-z0-9_-]{20,}T3BlbkFJ([A-Za-z0-9_-]{20,})"),
    // The first 52 characters are ids, and the platform's is not random.
    ("an API key of the Host", r"\baesp[rje]?_[0-9a-v]{52}([0-9a-v]{57})\b"),
];

/// What documentation writes in place of the random part.
const PLACEHOLDER_WORDS: [&str; 9] =
    ["example", "sample", "placeholder", "redacted", "dummy", "token", "secret", "your", "fake"];
/// So many equal or consecutive characters (`xxxxxx`, `123456`) were typed by someone.
const TYPED_RUN: usize = 6;
/// Presigned URLs name the id of their key in these parameters. They are made to be passed on, and the id opens nothing.
const PRESIGNED: [&[u8]; 4] = [b"credential=", b"credential%3d", b"accesskeyid=", b"accesskeyid%3d"];
/// A match with so much base64 beside it is part of an encoded file.
const ENCODED_BYTES: usize = 100;

/// The base64 of the shortest private key, Ed25519 in PKCS #8.
const KEY_CHARACTERS: usize = 64;
/// An example that ends in an ellipsis often shows the first lines, which are the key's type and public half.
const ELIDED_KEY_CHARACTERS: usize = 256;
/// How far after its label a key's body begins at most, behind PEM headers, and how much of it is read.
const BODY_OFFSET: usize = 200;
const BODY_BYTES: usize = 1_024;

static PATTERNS: LazyLock<[(&str, Regex); FORMATS.len()]> =
    LazyLock::new(|| FORMATS.map(|(what, pattern)| (what, ascii(pattern))));
static KEY_LABEL: LazyLock<Regex> =
    LazyLock::new(|| ascii("-----BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY(?: BLOCK)?-----"));
static KEY_LINE: LazyLock<Regex> = LazyLock::new(|| ascii("[A-Za-z0-9+/]{40,}"));

/// Compiles a pattern without Unicode classes: Unicode word boundaries send text that is not ASCII to a much slower engine.
pub(crate) fn ascii(pattern: &str) -> Regex {
    RegexBuilder::new(pattern).unicode(false).build().expect("literals, which a test compiles")
}

/// Returns the kinds of credentials in a text, such as "a private key".
pub(crate) fn credentials(text: &str) -> Vec<&'static str> {
    // In JSON within a text, a line begins right after the letter n.
    let text = text.replace("\\n", "\n");
    let text = text.as_bytes();
    let key = KEY_LABEL.find_iter(text).any(|label| is_key_body(&text[label.end()..]));
    let tokens = PATTERNS.iter().filter(|(what, pattern)| {
        pattern
            .captures_iter(text)
            .any(|found| !is_placeholder(&found[1]) && (*what != AWS || is_aws_key(text, found.get_match())))
    });
    key.then_some("a private key").into_iter().chain(tokens.map(|(what, _)| *what)).collect()
}

/// Looks for lines of base64, whatever stands between them: quotes, line numbers, the signs of a diff.
fn is_key_body(rest: &[u8]) -> bool {
    let window = &rest[..rest.len().min(BODY_BYTES)];
    let body = &window[..position(window, b"-----").unwrap_or(window.len())];
    let classes = [u8::is_ascii_uppercase, u8::is_ascii_lowercase, u8::is_ascii_digit];
    let is_mixed = |line: &Match<'_>| classes.iter().all(|class| line.as_bytes().iter().any(class));
    let lines: Vec<_> = KEY_LINE.find_iter(body).filter(is_mixed).collect();
    let is_elided = position(body, b"...").or_else(|| position(body, "…".as_bytes())).is_some();
    let least = if is_elided { ELIDED_KEY_CHARACTERS } else { KEY_CHARACTERS };
    lines.first().is_some_and(|first| first.start() <= BODY_OFFSET)
        && lines.iter().map(Match::len).sum::<usize>() >= least
}

fn is_placeholder(random: &[u8]) -> bool {
    let lower = random.to_ascii_lowercase();
    let steps_by = |run: &[u8], step: u8| run.windows(2).all(|pair| pair[1].wrapping_sub(pair[0]) == step);
    PLACEHOLDER_WORDS.iter().any(|word| position(&lower, word.as_bytes()).is_some())
        || lower.windows(TYPED_RUN).any(|run| steps_by(run, 0) || steps_by(run, 1))
}

/// An AWS key id is only capitals and digits, so it also takes its surroundings to tell one.
fn is_aws_key(text: &[u8], found: Match<'_>) -> bool {
    let before = text[found.start().saturating_sub(ENCODED_BYTES)..found.start()].to_ascii_lowercase();
    let after = &text[found.end()..text.len().min(found.end() + ENCODED_BYTES)];
    let is_base64 = |side: &[u8]| {
        side.len() == ENCODED_BYTES
            && side.iter().all(|byte| byte.is_ascii_alphanumeric() || b"+/".contains(byte))
    };
    // ASIAPACIFICSALES2024 is a word. Real ids are base32, which has neither 0, 1, 8 nor 9.
    let mut digits = found.as_bytes().iter().filter(|byte| byte.is_ascii_digit()).peekable();
    let is_word = found.as_bytes().starts_with(b"ASIA")
        && (digits.peek().is_none() || digits.any(|digit| b"0189".contains(digit)));
    let is_presigned = PRESIGNED.iter().any(|parameter| before.ends_with(parameter));
    !(is_word || is_presigned || is_base64(&before) || is_base64(after))
}

fn position(text: &[u8], part: &[u8]) -> Option<usize> {
    text.windows(part.len()).position(|window| window == part)
}
