//! A value that is written as one string, or joined from several: `'O' || chr(39) || 'Dwyer'`, `CONCAT('Ann', ' Trew')`.
//!
//! It reaches from inside its first string to inside its last, so a mask leaves one string in their place.

use aesp_record_model::{
    Escapes, SqlNotation,
    words::{begins_with, has_digit},
};

use super::lexer::{Lexer, Token};
use crate::{slice::Slice, table::Cell};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Function {
    Concat,
    /// Its first argument stands between the others.
    ConcatWithSeparator,
    /// Dumps of SQLite put line breaks back with it.
    Replace,
    Unistr,
}

const FUNCTIONS: [(&str, Function); 4] = [
    ("concat", Function::Concat),
    ("concat_ws", Function::ConcatWithSeparator),
    ("replace", Function::Replace),
    ("unistr", Function::Unistr),
];
const CHARACTER_FUNCTIONS: [&str; 4] = ["chr", "char", "nchar", "nchr"];

/// Returns whether a function composes a string, so that [`read`] takes its call.
pub(super) fn is_function(name: &str) -> bool {
    let mut names = FUNCTIONS.iter().map(|(name, _)| name).chain(&CHARACTER_FUNCTIONS);
    names.any(|known| known.eq_ignore_ascii_case(name))
}

/// Takes an expression of nothing but strings, and returns their value. Adds the parentheses that it leaves open to `depth`.
pub(super) fn read<'t>(lexer: &mut Lexer<'t>, depth: &mut usize) -> Option<Cell<'t>> {
    let mut expression = Expression {
        lexer: lexer.clone(),
        end: lexer.at,
        calls: Vec::new(),
        cell: None,
        notation: None,
        is_raw: false,
    };
    loop {
        expression.open_calls()?;
        expression.operand()?;
        expression.close_calls();
        if !expression.take_operator() {
            break;
        }
    }
    let cell = expression.value()?;
    *depth += expression.calls.len();
    *lexer = expression.lexer;
    lexer.at = expression.end;
    Some(cell)
}

struct Expression<'t> {
    lexer: Lexer<'t>,
    /// Where its last token ends.
    end: usize,
    /// The calls whose parentheses are open.
    calls: Vec<Function>,
    /// The strings so far.
    cell: Option<Cell<'t>>,
    /// `None` for one ordinary string.
    notation: Option<SqlNotation>,
    /// Whether a string has quotes that the notations lack, so that the value stays as it is written.
    is_raw: bool,
}

impl<'t> Expression<'t> {
    fn open_calls(&mut self) -> Option<()> {
        while let Some((_, function)) = FUNCTIONS.iter().find(|(name, _)| self.lexer.take_keyword(&[name])) {
            if !self.lexer.take_sign(b'(') {
                return None;
            }
            self.calls.push(*function);
            match function {
                Function::ConcatWithSeparator if self.skip_argument() && self.lexer.take_sign(b',') => {
                    self.note(SqlNotation::Spaced);
                }
                Function::ConcatWithSeparator => return None,
                Function::Unistr => self.note(SqlNotation::CodePoints),
                Function::Concat | Function::Replace => {}
            }
        }
        Some(())
    }

    fn operand(&mut self) -> Option<()> {
        if self.lexer.take_keyword(&CHARACTER_FUNCTIONS) {
            return self.take_codes().then_some(());
        }
        let written = &self.lexer.text[self.lexer.at..];
        let Token::String(string) = self.lexer.token()? else { return None };
        // One sign between two strings is a separator.
        let is_separator = self.cell.is_some() && string.text().len() == 1;
        if is_filled_in(string.text()) && !is_separator {
            return None;
        }
        if begins_with(written, "U&") {
            self.note(SqlNotation::CodePoints);
        }
        self.is_raw |= string.escapes == Escapes::None || (self.cell.is_none() && written.starts_with('"'));
        self.append(string);
        Some(())
    }

    /// Takes a string or a character that is no part of the value. Returns whether one comes next.
    fn skip_argument(&mut self) -> bool {
        if self.lexer.take_keyword(&CHARACTER_FUNCTIONS) {
            return self.take_codes();
        }
        matches!(self.lexer.token(), Some(Token::String(_)))
    }

    /// Takes the arguments of `char(13, 10)`. Returns whether they are numbers.
    fn take_codes(&mut self) -> bool {
        if !self.lexer.take_sign(b'(') {
            return false;
        }
        while matches!(self.lexer.token(), Some(Token::Word(code)) if code.text.parse::<u32>().is_ok()) {
            if !self.lexer.take_sign(b',') {
                return self.lexer.take_sign(b')');
            }
        }
        false
    }

    fn append(&mut self, string: Cell<'t>) {
        let Some(first) = self.cell.filter(|first| !first.text().is_empty()) else {
            self.cell = Some(string);
            return;
        };
        if string.text().is_empty() {
            return;
        }
        let has_backslashes = [first.escapes, string.escapes].contains(&Escapes::Backslash);
        self.note(if has_backslashes { SqlNotation::Backslashes } else { SqlNotation::Joined });
        let content = Slice::new(self.lexer.text, first.content.start..string.content.end());
        self.cell = Some(Cell { content, ..first });
    }

    fn note(&mut self, notation: SqlNotation) {
        self.notation = self.notation.max(Some(notation));
    }

    fn close_calls(&mut self) {
        loop {
            self.end = self.lexer.at;
            if self.lexer.take_signs("::") {
                self.lexer.at = self.lexer.peek_word().end();
                self.lexer.take_keyword(&["varying"]);
                continue;
            }
            let is_closed = match self.calls.last() {
                Some(Function::Replace) => self.take_replacement(),
                Some(_) => self.lexer.take_sign(b')'),
                None => false,
            };
            if !is_closed {
                return;
            }
            self.calls.pop();
        }
    }

    /// Takes the further arguments of `replace`, if they come next.
    fn take_replacement(&mut self) -> bool {
        if !self.lexer.take_sign(b',') {
            return false;
        }
        if self.lexer.clone().take_signs("'\\") {
            self.note(SqlNotation::Backslashes);
        }
        let is_whole = self.skip_argument()
            && self.lexer.take_sign(b',')
            && self.skip_argument()
            && self.lexer.take_sign(b')');
        if !is_whole {
            self.lexer.at = self.end;
        }
        is_whole
    }

    /// Takes what joins two operands. Strings that only spaces part are joined too.
    fn take_operator(&mut self) -> bool {
        let is_in_list = matches!(self.calls.last(), Some(Function::Concat | Function::ConcatWithSeparator));
        self.lexer.take_signs("||")
            || self.lexer.take_sign(b'+')
            || (is_in_list && self.lexer.take_sign(b','))
            || (!self.is_raw && self.lexer.clone().take_sign(b'\''))
    }

    fn value(&self) -> Option<Cell<'t>> {
        let cell = self.cell?;
        let escapes = match self.notation {
            None => cell.escapes,
            Some(_) if self.is_raw => Escapes::None,
            Some(notation) => Escapes::Sql(notation),
        };
        Some(Cell { escapes, ..cell })
    }
}

/// Returns whether a program fills in a string: `'%s'`, `'{name}'`, `'$name'`, `'" + name + "'`.
fn is_filled_in(text: &str) -> bool {
    let is_name = |name: &str| {
        !name.starts_with(|c: char| c.is_ascii_digit())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
    };
    let is_braced =
        text.trim_start_matches(['$', '#']).starts_with('{') && text.ends_with('}') && !text.contains(':');
    let is_format =
        matches!(text, "%s" | "%d" | "%v" | "?") || (text.starts_with("%(") && text.ends_with(")s"));
    let is_variable = text.strip_prefix('$').is_some_and(|name| is_name(name) && !has_digit(name));
    let code = text.trim_matches(['"', '\'', ' ']);
    let is_spliced = ['+', '.', '&'].iter().any(|sign| code.starts_with(*sign) && code.ends_with(*sign));
    is_braced || is_format || is_variable || is_spliced
}
