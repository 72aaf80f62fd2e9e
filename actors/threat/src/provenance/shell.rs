//! Splits a command line into the programs that it runs. Nothing is expanded, and time is linear in the line.

use std::{iter::Peekable, mem, str::Chars};

/// One program with its arguments.
#[derive(Debug, Default)]
pub(super) struct Step {
    /// Without their quotes.
    pub(super) words: Vec<String>,
    /// The files to which its output is redirected.
    pub(super) outputs: Vec<String>,
}

/// What the next word is.
#[derive(Clone, Copy, Default)]
enum Next {
    #[default]
    Word,
    Output,
    /// A file that is read, a string or a descriptor.
    Ignored,
    /// The line that ends a here-document.
    Delimiter,
}

#[derive(Default)]
struct Splitter {
    steps: Vec<Step>,
    step: Step,
    word: String,
    next: Next,
    delimiters: Vec<String>,
}

/// Returns the steps of a command line.
pub(super) fn steps(line: &str) -> Vec<Step> {
    let mut splitter = Splitter::default();
    let mut rest = line.chars().peekable();
    while let Some(c) = rest.next() {
        splitter.read(c, &mut rest);
    }
    splitter.end_step();
    splitter.steps
}

impl Splitter {
    fn read(&mut self, c: char, rest: &mut Peekable<Chars<'_>>) {
        match c {
            '\'' => self.word.extend(rest.take_while(|c| *c != '\'')),
            '"' => {
                while let Some(c) = rest.next().filter(|c| *c != '"') {
                    let escaped = if c == '\\' { rest.next_if(|c| "\"\\".contains(*c)) } else { None };
                    self.word.push(escaped.unwrap_or(c));
                }
            }
            '\\' => self.word.extend(rest.next().filter(|c| *c != '\n')),
            '#' if self.word.is_empty() => while rest.next_if(|c| *c != '\n').is_some() {},
            '<' | '>' => self.redirect(c, rest),
            '\n' => {
                self.end_step();
                for delimiter in mem::take(&mut self.delimiters) {
                    skip_document(&delimiter, rest);
                }
            }
            ';' | '&' | '|' | '(' | ')' | '`' => self.end_step(),
            _ if c.is_whitespace() => self.end_word(),
            _ => self.word.push(c),
        }
    }

    fn redirect(&mut self, sign: char, rest: &mut Peekable<Chars<'_>>) {
        // The descriptor in `2>`.
        if self.word.bytes().all(|byte| byte.is_ascii_digit()) {
            self.word.clear();
        }
        self.end_word();
        let mut operator = String::from(sign);
        while let Some(c) = rest.next_if(|c| *c == sign || "&|".contains(*c)) {
            operator.push(c);
        }
        self.next = match &*operator {
            ">" | ">>" | ">|" => Next::Output,
            "<<" => Next::Delimiter,
            _ => Next::Ignored,
        };
    }

    fn end_word(&mut self) {
        if self.word.is_empty() {
            return;
        }
        let word = mem::take(&mut self.word);
        match mem::take(&mut self.next) {
            Next::Word => self.step.words.push(word),
            Next::Output => self.step.outputs.push(word),
            Next::Delimiter => self.delimiters.push(word.trim_start_matches('-').to_owned()),
            Next::Ignored => {}
        }
    }

    fn end_step(&mut self) {
        self.end_word();
        self.next = Next::Word;
        if !self.step.words.is_empty() || !self.step.outputs.is_empty() {
            self.steps.push(mem::take(&mut self.step));
        }
    }
}

fn skip_document(delimiter: &str, rest: &mut Peekable<Chars<'_>>) {
    while rest.peek().is_some() {
        let line: String = rest.take_while(|c| *c != '\n').collect();
        if line.trim() == delimiter {
            return;
        }
    }
}
