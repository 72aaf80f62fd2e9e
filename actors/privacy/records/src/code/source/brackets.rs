//! Enters and leaves brackets, and decides what their items are.

use std::borrow::Cow;

use aesp_record_model::{
    Container, Escapes, MAX_NESTING,
    bytes::{closer_of, is_word_byte, run_end, window},
    words::is_among,
};

use super::{
    Frame, Items, Reader,
    calls::{Call, call, callee},
    clause::Clause,
    form_fields,
};
use crate::code::Language;
use crate::code::unpacking::Unpacking;

/// Methods that answer a question about a list.
const SEARCHES: [&str; 8] =
    ["include", "indexOf", "contains", "Contains", "some(", "every(", "any", "index("];
/// A literal that is compared with such a call is compared with its argument.
const TRANSPARENT: [&str; 5] = ["lower", "upper", "trim", "expect", "assertThat"];
const MAX_SEARCHED_BYTES: usize = 256;

/// Returns whether a list is the operand of a condition: `["a", "b"].includes(kind)`.
fn is_searched(bytes: &[u8], opener: usize) -> bool {
    let bytes = window(bytes, opener, MAX_SEARCHED_BYTES);
    let closer = run_end(bytes, opener + 1, |byte| !matches!(byte, b'[' | b']'));
    let method =
        bytes[closer..].strip_prefix(b"]").and_then(|rest| rest.trim_ascii_start().strip_prefix(b"."));
    method.is_some_and(|method| SEARCHES.iter().any(|name| method.starts_with(name.as_bytes())))
}

/// Returns whether a text ends with a hash of Perl, so that a brace after it is a subscript: `$options{'key'}`, `$self->{'key'}`.
fn ends_with_hash(before: &str) -> bool {
    let name = callee(before, before.len());
    before.ends_with("->") || (!name.is_empty() && before[..before.len() - name.len()].ends_with('$'))
}

/// Returns whether a text ends with Ruby's `ENV.fetch("NAME") `, whose block is the default.
fn follows_fetch(before: &str) -> bool {
    let near = &before[before.ceil_char_boundary(before.len().saturating_sub(MAX_SEARCHED_BYTES))..];
    near.ends_with(") ") && near.rsplit_once('(').is_some_and(|(callee, _)| callee.ends_with("ENV.fetch"))
}

/// Returns whether a text ends with a subscript that is a name, and no variable.
fn is_only_item(text: &str, name: &str) -> bool {
    let before = text.trim_end_matches(['}', '\'', '"', ' ']).strip_suffix(name);
    before.is_some_and(|before| before.trim_end_matches(['\'', '"', ' ']).ends_with('{'))
}

impl<'t> Reader<'t, '_, '_> {
    pub(super) fn enter(&mut self, opener: usize) {
        if self.outer.len() == 4 * MAX_NESTING {
            self.leave(opener);
        }
        let text = self.input.text;
        let clause = self.frame.clause;
        let before = text.as_bytes()[..opener].last().copied().unwrap_or(b' ');
        // Ruby's `User.create!(…)`, but no macro.
        let is_method = before == b'!' && callee(text, opener).contains('.');
        let is_applied = !clause.is_direct && (is_word_byte(before) || b")]".contains(&before) || is_method);
        let mut frame = Frame { closer: closer_of(text.as_bytes()[opener]), ..Frame::default() };
        let mut key = clause.target;
        let mut container = Container::List;
        frame.subject = clause.assigned.filter(|name| self.input.vocabulary.knows(name));
        match frame.closer {
            b')' if is_applied => frame = self.call(opener, frame),
            b')' if key == Some("auth") => frame.items = Items::Login,
            b')' if key.is_none() => frame.items = Items::Tuple,
            b']' if is_applied => frame.items = Items::Index,
            b'}' if ends_with_hash(&text[..opener]) => frame.items = Items::Index,
            b']' if key.is_some() && is_searched(text.as_bytes(), opener) => key = None,
            b']' if self.frame.items == Items::Pair
                && key.is_some_and(|key| self.input.vocabulary.is_secret(key)) =>
            {
                key = None
            }
            b'}' if follows_fetch(&text[..opener]) => {
                let default = clause.fallback(clause.name, |key| self.input.vocabulary.knows(key));
                frame = Frame { items: Items::Sole, clause: Clause::of(default), ..frame };
            }
            // A block of statements, or one with a label as in Terraform.
            b'}' if key.is_none() || text[..opener].trim_ascii_end().ends_with(')') => {
                key = None;
                container = Container::Record;
                frame.subject = if clause.is_quoted { clause.name } else { None };
            }
            _ if key.is_some_and(|key| self.input.vocabulary.knows(key)) => frame.items = Items::Values,
            _ => {}
        }
        // Formatters put a long expression in brackets.
        if frame.closer == b')' && frame.items == Items::Values {
            frame.clause.assigned = key;
        }
        if frame.is_container() {
            self.nesting.push(key.map(Cow::Borrowed), container, opener);
        }
        self.outer.push(self.frame);
        self.frame = frame;
    }

    /// Begins the values of an assignment to several names, if this `=` is one's.
    pub(super) fn unpack(&mut self, equals: usize) -> bool {
        let text = self.input.text;
        let may_have_names = self.frame.commas > 0 || text[..equals].trim_ascii_end().ends_with([')', ']']);
        // In other brackets, commas separate arguments.
        let is_statement = matches!(self.frame.closer, 0 | b'}');
        if !may_have_names || !is_statement || self.outer.len() >= MAX_NESTING {
            return false;
        }
        let Some(mut unpacking) = Unpacking::at(text, equals, self.language) else { return false };
        if unpacking.is_bracketed
            && let Some(opener) =
                self.tokens.find(|token| matches!(text.as_bytes()[token.start], b'(' | b'['))
        {
            let closer = closer_of(text.as_bytes()[opener.start]);
            self.frame.end_statement();
            self.outer.push(self.frame);
            self.frame = Frame { closer, items: Items::Unpacked, ..Frame::default() };
        }
        self.frame.clause = Clause::of(unpacking.targets.next());
        self.frame.targets = unpacking.targets;
        true
    }

    /// Returns the frame of a call's arguments.
    fn call(&mut self, opener: usize, frame: Frame<'t>) -> Frame<'t> {
        let text = self.input.text;
        let clause = self.frame.clause;
        let knows = |key: &str| self.input.vocabulary.knows(key);
        let sole = |key| Frame { items: Items::Sole, clause: Clause::of(key), ..frame };
        let callee = callee(text, opener);
        if let Some(field) = form_fields::typed_into(callee, self.frame.last_string, knows) {
            return Frame { clause: Clause::of(Some(field)), ..frame };
        }
        match call(callee) {
            Call::Wraps | Call::Unknown
                if self.language == Language::Sql
                    && aesp_tables::passes_value(callee)
                    && clause.target.is_some() =>
            {
                Frame { clause: Clause::of(clause.target), ..frame }
            }
            Call::Wraps => sole(clause.target),
            Call::Date => {
                let end = run_end(text.as_bytes(), opener + 1, |byte| {
                    byte.is_ascii_digit() || b", ".contains(&byte)
                });
                let numbers = text[opener + 1..end].trim_end_matches([',', ' ']);
                if clause.target.is_some() && numbers.contains(',') {
                    self.add(clause.target, opener + 1..opener + 1 + numbers.len(), Escapes::None);
                    self.tokens.at = end;
                }
                sole(clause.target)
            }
            Call::Defaults => {
                let closure = ["|_| ", "|| "].into_iter().find(|head| text[opener + 1..].starts_with(head));
                self.tokens.at += closure.map_or(0, str::len);
                sole(clause.fallback(clause.receiver, knows))
            }
            Call::Compares => sole(clause.receiver),
            Call::Asserts => Frame { items: Items::Assertion, ..frame },
            Call::Sets(field) if knows(field) => sole(Some(field)),
            Call::Lists if clause.target.is_some_and(knows) => Frame { items: Items::Values, ..frame },
            Call::Pairs => Frame { items: Items::Pair, ..frame },
            Call::LogsIn => Frame { items: Items::Login, ..frame },
            Call::Connects => Frame { items: Items::Connection, ..frame },
            Call::Signs => Frame { items: Items::Signature, ..frame },
            Call::Hashes => Frame { clause: Clause::of(Some("password")), ..frame },
            Call::DeclaresField if clause.target.is_some_and(|key| self.input.vocabulary.is_secret(key)) => {
                Frame { clause: Clause::of(clause.target), ..frame }
            }
            Call::DeclaresOption(commas) => Frame { items: Items::Option(commas), subject: None, ..frame },
            Call::Maps => Frame { items: Items::Pairs, ..frame },
            Call::Sets(_) | Call::Lists | Call::DeclaresField | Call::Unknown => frame,
        }
    }

    /// Leaves the innermost bracket of a kind, and those in it that were left open. A fragment may lack the opening one.
    pub(super) fn close(&mut self, at: usize) {
        let closer = self.input.text.as_bytes()[at];
        let frames = std::iter::once(&self.frame).chain(self.outer.iter().rev().take(3));
        let count =
            frames.map(|frame| frame.closer).position(|other| other == closer).map_or(0, |inner| inner + 1);
        for _ in 0..count {
            self.leave(at + 1);
        }
    }

    pub(super) fn leave(&mut self, end: usize) {
        let Some(outer) = self.outer.pop() else { return };
        let inner = std::mem::replace(&mut self.frame, outer);
        if inner.is_container() {
            self.nesting.pop(end);
        }
        self.frame.last_string = inner.last_string.or(self.frame.last_string);
        let clause = &mut self.frame.clause;
        let is_conversion = clause.name.is_some_and(|name| is_among(&TRANSPARENT, name));
        clause.is_direct = false;
        clause.length += 1;
        if inner.closer == b'}' && inner.items == Items::Index {
            clause.set_name(
                inner.clause.name.filter(|name| is_only_item(&self.input.text[..end], name)),
                false,
            );
        } else if inner.closer == b'}' {
            // C# gives a property its value after its accessors.
            let is_property = self.input.text[end..].starts_with(" = ");
            *clause = if is_property { *clause } else { Clause::default() };
        } else if inner.commas == 0 && inner.first.is_some() {
            // `config["password"]` and `getenv("PASSWORD")` are named by their strings.
            clause.set_name(inner.first, false);
        } else if is_conversion && inner.clause.name.is_some() {
            clause.set_name(inner.clause.name, false);
        }
    }
}
