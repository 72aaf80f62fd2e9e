//! Follows a statement, an argument or a member, to know which key a literal would have at each point.

use aesp_record_model::words::is_string_prefix;

use crate::code::Language;

/// A `:` after one of these begins a block.
const CONTROL_WORDS: [&str; 11] =
    ["if", "elif", "else", "for", "while", "case", "try", "except", "class", "def", "lambda"];
/// Types that follow the name that they declare, as in Go and SQL, and the words before them.
const TRAILING_TYPES: [&str; 11] =
    ["string", "byte", "int", "int64", "varchar", "varchar2", "nvarchar", "text", "char", "constant", "as"];

#[derive(Clone, Copy, Default)]
pub(super) struct Clause<'t> {
    /// How many tokens it has had.
    pub(super) length: usize,
    /// The last identifier or short string.
    pub(super) name: Option<&'t str>,
    /// Whether `name` is a string or a symbol.
    pub(super) is_quoted: bool,
    /// The name before `name`.
    pub(super) receiver: Option<&'t str>,
    /// The name before a `:`, which a type may follow.
    declared: Option<&'t str>,
    /// The name that gets the value of the whole expression.
    pub(super) assigned: Option<&'t str>,
    /// The key of the operand that is being read.
    pub(super) target: Option<&'t str>,
    /// Whether that operand has had no token yet.
    pub(super) is_direct: bool,
    is_control: bool,
    /// Whether a `?` waits for its `:`.
    pub(super) is_conditional: bool,
}

impl<'t> Clause<'t> {
    /// Returns a clause that is the value of a key.
    pub(super) fn of(key: Option<&'t str>) -> Self {
        Self { assigned: key, target: key, is_direct: true, ..Self::default() }
    }

    /// Returns the key of a literal that stands here.
    pub(super) fn key(&self) -> Option<&'t str> {
        if self.is_direct { self.target } else { None }
    }

    /// Returns whether a `:` here can only begin a block.
    pub(super) fn is_control(&self) -> bool {
        self.is_control
    }

    pub(super) fn expect(&mut self, key: Option<&'t str>) {
        self.target = key;
        self.is_direct = true;
    }

    pub(super) fn set_name(&mut self, name: Option<&'t str>, is_quoted: bool) {
        self.receiver = self.name;
        self.name = name;
        self.is_quoted = is_quoted;
        self.is_direct = false;
    }

    /// Returns the key of a default: the variable that is missing if that says something, and otherwise the one that is assigned.
    pub(super) fn fallback(&self, missing: Option<&'t str>, knows: impl Fn(&str) -> bool) -> Option<&'t str> {
        missing.filter(|name| knows(name)).or(self.assigned)
    }

    pub(super) fn word(&mut self, word: &'t str, language: Language, knows: impl Fn(&str) -> bool) {
        let is = |keyword: &str| word.eq_ignore_ascii_case(keyword);
        let follows = |keyword: &str| self.name.is_some_and(|name| name.eq_ignore_ascii_case(keyword));
        let is_sql = language == Language::Sql;
        self.is_control |= self.length == 0 && CONTROL_WORDS.contains(&word);
        match word {
            "or" if !is_sql => self.expect(self.fallback(self.name, knows)),
            // What a value is sought in is no value of the name that gets the answer.
            "in" if !is_sql => {
                self.set_name(Some(word), false);
                self.target = None;
            }
            "else" => self.expect(self.assigned),
            "to" if self.is_quoted => self.expect(self.name),
            _ if is_sql && (is("like") || is("ilike") || is("in")) => self.expect(self.name),
            _ if is_sql && is("by") && follows("identified") => self.expect(Some("password")),
            _ if is_sql && (is("date") || is_string_prefix(word)) && self.key().is_some() => {}
            _ if (is_sql && is("password") && self.key().is_none())
                || (self.length == 2 && follows("define")) =>
            {
                self.set_name(Some(word), false);
                self.expect(Some(word));
            }
            _ if (!self.is_direct || self.assigned.is_none())
                && self.name.is_some_and(&knows)
                && TRAILING_TYPES.into_iter().any(is) => {}
            _ if self.length >= 2 && !self.is_direct && !is("as") && TRAILING_TYPES.into_iter().any(is) => {}
            _ => self.set_name(Some(word), false),
        }
    }

    pub(super) fn sign(&mut self, sign: &str, language: Language, knows: impl Fn(&str) -> bool) {
        match sign {
            "=" | ":=" | "<-" | "||=" | "??=" => self.assign(self.declared.or(self.name)),
            "=>" if self.is_quoted || matches!(language, Language::Php | Language::Sql) => {
                self.assign(self.name)
            }
            // A named argument of SQL or Perl. The arm of a match has a constant or `case` there.
            "=>" if language != Language::Rust
                && self.length == 1
                && self.name.is_some_and(is_snake_case) =>
            {
                self.assign(self.name)
            }
            // A property of C#.
            "=>" if self.receiver == Some("string") => self.assign(self.name),
            "==" | "===" | "!=" | "!==" | "<>" => self.expect(self.name),
            "||" if language == Language::Sql => self.target = None,
            "||" | "??" | "?:" => self.expect(self.fallback(self.name, knows)),
            "?" => {
                self.is_conditional = true;
                self.expect(self.assigned);
            }
            ":" if self.is_conditional => {
                self.is_conditional = false;
                self.expect(self.assigned);
            }
            ":" if self.is_control => *self = Self::default(),
            ":" => {
                self.assign(self.name);
                self.declared = self.name;
            }
            // A product is no value of the name that gets it.
            "*" if !self.is_direct => self.target = None,
            "." | "::" | "->" | "?." | "!" | "&" | "*" | "$" | "@" | "\\\n" => {}
            _ => self.target = None,
        }
    }

    fn assign(&mut self, key: Option<&'t str>) {
        self.declared = None;
        self.is_conditional = false;
        self.assigned = key;
        self.expect(key);
    }
}

fn is_snake_case(name: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
}
