//! Finds the passwords that a command gets on its standard input or as an operand: `echo root:… | chpasswd`.
//!
//! Such a command may stand in any format, so it is found by its name. Only a bounded part of the text around that is read.

use std::ops::Range;

use aesp_decode::{
    shell::{Command, Word, command},
    words::{run_end, run_start},
};

use crate::{defaults, plausible};

/// Parts of the programs' names, and of the options that make a program read a password.
pub const SIGNS: [&str; 22] = [
    "passwd",
    "newusers",
    "kinit",
    "cryptsetup",
    "sudo -",
    "password-stdin",
    "passphrase-fd",
    "--with-token",
    "net user ",
    "net use ",
    "sqlplus ",
    "rabbitmqctl ",
    "smbclient ",
    "lftp ",
    "secret set ",
    "config set ",
    "configure set ",
    "> auth ",
    "identified with ",
    "set password for ",
    "convertto-securestring ",
    "= crypt(",
];
/// The signs that begin a statement, each with what stands right before its quoted password.
const STATEMENTS: [(&str, &[&str]); 4] = [
    ("identified with ", &[" by "]),
    ("set password for ", &["password(", "= ", "="]),
    ("convertto-securestring ", &["-string ", "securestring "]),
    ("= crypt(", &["("]),
];
/// How far before and after its name a command is read.
const COMMAND_BYTES: usize = 512;
/// Programs that run the command after them.
const WRAPPERS: [&str; 12] = [
    "sudo",
    "doas",
    "chroot",
    "arch-chroot",
    "env",
    "busybox",
    "ssh",
    "docker",
    "podman",
    "kubectl",
    "lxc",
    "openssl",
];
/// What manuals write in a password's place, and cloud-init's request for a random one.
const PLACEHOLDERS: [&str; 8] =
    ["passwd", "newpass", "newpassword", "new_password", "new-password", "PASS", "RANDOM", "YES"];

/// What each line of a program's input is.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Input {
    /// `user:password`
    Logins,
    /// `user:password:uid:gid:…`
    Accounts,
    Passwords,
}

impl Input {
    fn of(name: &str, arguments: &[Word<'_>]) -> Option<Self> {
        let options = arguments.iter().take_while(|word| word.text.starts_with('-'));
        match name {
            "chpasswd" | "chgpasswd" => Some(Self::Logins),
            "newusers" => Some(Self::Accounts),
            "sudo" => options.map(|word| word.text).any(reads_input).then_some(Self::Passwords),
            "passwd" | "smbpasswd" | "vncpasswd" | "htpasswd" | "mkpasswd" | "saslpasswd2" | "kpasswd"
            | "kinit" | "cryptsetup" | "--password-stdin" | "--passphrase-fd" | "--with-token" => {
                Some(Self::Passwords)
            }
            _ => None,
        }
    }
}

/// Returns the password, with its quotes, if one of the [`STATEMENTS`] begins at an offset.
fn in_statement(text: &str, sign: usize) -> Option<Word<'_>> {
    let line = text[sign..].lines().next()?;
    let lower = line.to_ascii_lowercase();
    let (_, leads) = STATEMENTS.iter().find(|(start, _)| lower.starts_with(start))?;
    let at = leads.iter().find_map(|lead| Some(lower.find(lead)? + lead.len()))?;
    let quote = line[at..].chars().next().filter(|first| matches!(first, '\'' | '"'))?;
    let length = line[at + 1..].find(quote)? + 2;
    Some(Word { text: &line[at..at + length], start: sign + at })
}

/// Returns the password of Redis's `AUTH`, if the end of a prompt such as `127.0.0.1:6379>` is at an offset.
fn at_prompt(text: &str, sign: usize) -> Option<Word<'_>> {
    let follows_port = text[..sign].ends_with(|last: char| last.is_ascii_digit() || last == ']');
    if !text[sign..].starts_with('>') || !(follows_port || text[..sign].ends_with("redis")) {
        return None;
    }
    match command(text, sign + 1).words[..] {
        [_, password] | [_, _, password] => Some(password),
        _ => None,
    }
}

fn reads_input(sudo_option: &str) -> bool {
    sudo_option == "--stdin" || has_letter(sudo_option, 'S')
}

fn has_letter(option: &str, letter: char) -> bool {
    option.starts_with('-') && !option.starts_with("--") && option.contains(letter)
}

fn is_in_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)
}

/// The passwords of one command.
pub struct Passwords {
    /// Their bytes in the text.
    pub spans: Vec<Range<usize>>,
    /// The end of the lines of input that were read.
    pub end: usize,
}

/// Reads the command that has one of the [`SIGNS`] at an offset.
pub fn read(text: &str, sign: usize) -> Passwords {
    let mut reader = Reader { text, spans: Vec::new() };
    let end = reader.command(sign);
    Passwords { spans: reader.spans, end }
}

struct Reader<'t> {
    text: &'t str,
    spans: Vec<Range<usize>>,
}

impl<'t> Reader<'t> {
    /// Returns the end of the lines of input that it has read.
    fn command(&mut self, sign: usize) -> usize {
        let text = self.text;
        let window = &text[..text.floor_char_boundary(sign + COMMAND_BYTES)];
        if let Some(password) = in_statement(window, sign) {
            self.given(password, Input::Passwords);
            return sign;
        }
        if let Some(password) = at_prompt(window, sign) {
            self.given(password, Input::Passwords);
            return sign;
        }
        let start = run_start(text.as_bytes(), sign, COMMAND_BYTES, is_in_name);
        // A diff's mark is no part of the name.
        let is_marked =
            text[..start].ends_with('\n') && matches!(text.as_bytes()[start..], [b'-', b'a'..=b'z', ..]);
        let start = start + usize::from(is_marked);
        let end = run_end(window.as_bytes(), sign, is_in_name);
        let before = &text[text.ceil_char_boundary(start.saturating_sub(COMMAND_BYTES))..start];
        let name = &text[start..end];
        // `/etc/passwd` is no program.
        if before.ends_with('/') && !before.ends_with("bin/") {
            return sign;
        }
        if name == "chpasswd" && text[end..].starts_with(':') {
            return self.cloud_config(end);
        }
        let own = command(window, end);
        if let Some(password) = operand(before, name, &own.words) {
            self.given(password, Input::Passwords);
        }
        let Some(input) = Input::of(name, &own.words) else { return sign };
        let before = Word { text: before, start: start - before.len() };
        let sources = sources(text, before, name);
        for source in &sources {
            self.printed(&source.words, input);
        }
        let redirected = sources.iter().chain([&own]).flat_map(|command| command.words.windows(2));
        for pair in redirected {
            match pair[0].text {
                "<<<" => self.given(pair[1], input),
                "<<" | "<<-" => return self.here_document(own.end, pair[1].unquoted().text, input),
                _ => {}
            }
        }
        sign
    }

    /// Looks at what `echo`, `yes` or `printf` prints.
    fn printed(&mut self, words: &[Word<'t>], input: Input) {
        let Some((program, arguments)) = words.split_first() else { return };
        let is_option = |word: &&Word<'_>| matches!(word.text, "-e" | "-n" | "-en" | "-ne" | "-E" | "--");
        let arguments = &arguments[arguments.iter().take_while(is_option).count()..];
        let Some((first, others)) = arguments.split_first() else { return };
        match program.text {
            "echo" | "yes" if others.is_empty() => self.given(*first, input),
            "printf" => {
                self.given(*first, input);
                let format = first.unquoted().text;
                let is_pair = input != Input::Passwords && format.starts_with("%s:%s");
                let input = if format.contains(":%s") { Input::Passwords } else { input };
                for value in others.iter().skip(usize::from(is_pair)).step_by(1 + usize::from(is_pair)) {
                    self.given(*value, input);
                }
            }
            _ => {}
        }
    }

    /// Looks at the lines of one argument.
    fn given(&mut self, word: Word<'t>, input: Input) {
        let is_literal = word.text.starts_with('\'');
        // A closing quote alone belongs to the password: `root:'…'`.
        let inside = if word.text.starts_with(['\'', '"', '\\', '$']) { word.unquoted() } else { word };
        for line in inside.lines() {
            self.input_line(line, input, is_literal);
        }
    }

    /// Looks at the lines after the command that has an offset, up to a delimiter. Returns where they end.
    fn here_document(&mut self, command_end: usize, delimiter: &str, input: Input) -> usize {
        let mut end = command_end;
        for line in lines_after(self.text, command_end) {
            let is_input =
                if input == Input::Passwords { !line.text.contains(' ') } else { line.text.contains(':') };
            if line.text.starts_with(delimiter)
                || line.text.is_empty()
                || line.text.contains("<<")
                || !is_input
            {
                break;
            }
            self.input_line(line, input, false);
            end = line.end();
        }
        end
    }

    /// Looks at the `list` below cloud-init's `chpasswd:`. Returns where it ends.
    fn cloud_config(&mut self, colon: usize) -> usize {
        let mut end = colon;
        for line in lines_after(self.text, colon) {
            if !line.text.starts_with("list:") && !line.text.starts_with("expire:") {
                let login = line.skip(if line.text.starts_with("- ") { 2 } else { 0 });
                if !login.text.contains(':') || login.text.contains(": ") || login.text.ends_with(':') {
                    break;
                }
                self.given(login, Input::Logins);
            }
            end = line.end();
        }
        end
    }

    /// `is_literal` says that the shell expands nothing in the line.
    fn input_line(&mut self, line: Word<'t>, input: Input, is_literal: bool) {
        let Some(password) = password_in(line, input) else { return };
        if let Some(default) = defaults::literal(password.text) {
            return self.add(password.start + default.start..password.start + default.end);
        }
        let is_literal = is_literal || self.text[..password.start].ends_with('\'');
        let is_expanded = password.text.starts_with('`') || (password.text.starts_with('$') && !is_literal);
        // A program joins the command from parts.
        let is_code = password.text.trim() != password.text || password.text.starts_with('+');
        // Elsewhere two letters are too few for a password, but here nothing else can be meant.
        if password.text.len() == 2 && password.text.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            self.spans.push(password.start..password.end());
        } else if !is_expanded && !is_code && !PLACEHOLDERS.contains(&password.text) {
            self.add(password.start..password.end());
        }
    }

    fn add(&mut self, span: Range<usize>) {
        if self.text.get(span.clone()).is_some_and(plausible::login_password) {
            self.spans.push(span);
        }
    }
}

fn password_in(line: Word<'_>, input: Input) -> Option<Word<'_>> {
    if input == Input::Passwords {
        return Some(line);
    }
    // `${USER:-app}` has a colon of its own.
    let user = if line.text.starts_with("${") { line.text.find('}')? } else { 0 };
    let rest = line.skip(user + line.text[user..].find(':')? + 1);
    let rest = if rest.text.starts_with(['\'', '"']) { rest.unquoted() } else { rest };
    let text = if input == Input::Accounts { rest.text.split_once(':')?.0 } else { rest.text };
    Some(Word { text, ..rest })
}

/// Returns the lines after the one that has an offset, without their indentation, as long as they are short.
fn lines_after(text: &str, offset: usize) -> impl Iterator<Item = Word<'_>> {
    let mut start = offset;
    let lines = std::iter::from_fn(move || {
        let rest = text.get(start..text.floor_char_boundary(start + COMMAND_BYTES))?;
        let length = rest.find('\n').or((start + rest.len() == text.len()).then_some(rest.len()))?;
        let line = Word { text: rest[..length].trim_end(), start };
        start += length + 1;
        Some(line.skip(line.text.len() - line.text.trim_start().len()))
    });
    lines.skip(1)
}

/// Returns the commands whose output is piped to the program or option `name`: one, or those in brackets. `before` ends where `name` begins.
fn sources<'t>(text: &'t str, before: Word<'t>, name: &str) -> Vec<Command<'t>> {
    let Some((piped, between)) = before.text.rsplit_once('|') else { return Vec::new() };
    let pipe = before.start + piped.len();
    let receiver = command(&text[..before.end()], pipe + 1);
    let is_first = between.trim_matches([' ', '\t', '\r', '\n', '\\']).is_empty();
    let runs_it = |first: &Word<'_>| {
        name.starts_with("--")
            || first.text.ends_with("bin/")
            || first.text.rsplit('/').next().is_some_and(|program| WRAPPERS.contains(&program))
    };
    let is_wrapped = receiver.end == before.end() && receiver.words.first().is_some_and(runs_it);
    if !is_first && !is_wrapped {
        return Vec::new();
    }
    let is_group = piped.trim_end().ends_with([')', '}']);
    let mut sources = Vec::new();
    let mut end = pipe;
    for (space, _) in piped.rmatch_indices(' ') {
        let start = run_start(piped.as_bytes(), space, COMMAND_BYTES, is_in_name);
        // A diff's mark is no part of the name.
        let start = start + usize::from(piped[start..space].starts_with('-'));
        if !matches!(&piped[start..space], "echo" | "printf" | "yes" | "cat") {
            continue;
        }
        let source = command(&text[..end], before.start + start);
        let gap = &text[source.end..end];
        if !gap.chars().all(|sign| sign.is_ascii_whitespace() || (is_group && ";&)}".contains(sign))) {
            break;
        }
        end = before.start + start;
        sources.push(source);
        if !is_group {
            break;
        }
    }
    sources
}

/// Returns the operand that is a password: `htpasswd -b FILE USER …`, `openssl passwd -6 …`, `net user NAME …`, `net use SHARE …`.
fn operand<'t>(before: &str, name: &str, arguments: &[Word<'t>]) -> Option<Word<'t>> {
    let arguments = &arguments[..arguments.iter().take_while(|word| !word.text.contains('>')).count()];
    let has_option = |letter: char| arguments.iter().any(|word| has_letter(word.text, letter));
    let mut operands = Vec::new();
    let mut is_options_value = false;
    for word in arguments {
        let is_option = word.text.starts_with(['-', '<']);
        if !is_option && !is_options_value {
            operands.push(*word);
        }
        is_options_value = word.text.starts_with('<')
            || matches!(word.text, "-salt" | "-in" | "-m" | "-S" | "-R" | "-H") && name != "htpasswd"
            || has_letter(word.text, 'C');
    }
    let value_of =
        |options: &[&str]| Some(arguments.windows(2).find(|pair| options.contains(&pair[0].text))?[1]);
    match (name, &operands[..]) {
        ("lftp", _) => login_password(value_of(&["-u"])?, ',', None),
        ("secret", _) => value_of(&["--body", "-b", "--value"]),
        ("htpasswd", [_, password]) if has_option('b') && has_option('n') => Some(*password),
        ("htpasswd" | "mosquitto_passwd", [_, _, password]) if has_option('b') => Some(*password),
        ("passwd", [password]) if before.ends_with("openssl ") && arguments.len() > 1 => Some(*password),
        ("mkpasswd", [password]) if arguments.len() > 1 && !has_option('l') => Some(*password),
        ("sqlplus", [login, ..]) => login_password(*login, '/', Some('@')),
        ("smbclient", _) => operands.iter().find_map(|login| login_password(*login, '%', None)),
        ("rabbitmqctl", [verb, _, password]) if matches!(verb.text, "add_user" | "change_password") => {
            Some(*password)
        }
        ("config" | "CONFIG", [_, key, password])
            if matches!(key.text, "requirepass" | "masterauth") || key.text.ends_with(":_authToken") =>
        {
            Some(*password)
        }
        ("configure", [_, key, secret, ..])
            if matches!(key.text, "aws_secret_access_key" | "aws_session_token") =>
        {
            Some(*secret)
        }
        ("net", [verb, others @ ..]) if verb.text == "use" => {
            let after_share = others.iter().skip_while(|word| !word.text.contains("\\\\")).skip(1);
            let mut words = after_share.filter(|word| !word.text.starts_with('/'));
            words.next().filter(|word| plausible::password_not_word(word.text)).copied()
        }
        ("net", [_, _, password, ..]) if !password.text.starts_with('/') => {
            plausible::password_not_word(password.text).then_some(*password)
        }
        _ => None,
    }
}

/// Returns the password in a word such as `scott/tiger@db`.
fn login_password(word: Word<'_>, separator: char, end: Option<char>) -> Option<Word<'_>> {
    let word = word.unquoted();
    let rest = word.skip(word.text.find(separator).filter(|at| *at > 0)? + 1);
    let length = end.and_then(|end| rest.text.rfind(end)).unwrap_or(rest.text.len());
    (!word.text.starts_with('@')).then_some(Word { text: &rest.text[..length], ..rest })
}
