//! Finds the passwords that only their position gives away: in `.pgpass`, in a data source name of Go's MySQL driver, in a command.

use aesp_decode::words::{run_end, run_start};
use aesp_records::{Escapes, without_margin};
use aesp_values::{password_commands, plausible};

use crate::{
    hit::{Basis, Hit},
    text::Scan,
};

const LOGIN_BYTES: usize = 512;

impl Scan<'_, '_> {
    /// Looks for `host:port:database:user:password` at its first colon.
    ///
    /// Source: PostgreSQL's manual, "The Password File".
    #[inline]
    pub(crate) fn password_file(&mut self, colon: usize) {
        let bytes = &self.bytes[..self.bytes.len().min(colon + LOGIN_BYTES)];
        let port_end = run_end(bytes, colon + 1, |byte| byte.is_ascii_digit() || byte == b'*');
        if bytes.get(port_end) != Some(&b':') || !is_postgres_port(&bytes[colon + 1..port_end]) {
            return;
        }
        let host = run_start(bytes, colon, LOGIN_BYTES, is_in_name);
        let line = run_start(bytes, host, LOGIN_BYTES, |byte| byte != b'\n');
        let begins_line = self.text.get(line..host).is_some_and(|before| without_margin(before).is_empty());
        let opener = if begins_line { b'\n' } else { bytes[host - 1] };
        let is_host = !bytes[host..colon].iter().all(u8::is_ascii_digit) && &bytes[host..colon] != b"arn";
        if !is_host || !b"\n\t \"'".contains(&opener) {
            return;
        }
        let Some(start) = name_end(bytes, port_end + 1).and_then(|user| name_end(bytes, user)) else {
            return;
        };
        let end = run_end(bytes, start, |byte| byte >= b' ' && byte != opener);
        self.login_password(start, end);
    }

    /// Looks for `user:password@tcp(host)/database` at its `@`.
    pub(crate) fn data_source(&mut self, sign: usize) {
        let rest = &self.bytes[sign + 1..];
        if !rest.starts_with(b"tcp(") && !rest.starts_with(b"unix(") {
            return;
        }
        let start = run_start(self.bytes, sign, LOGIN_BYTES, |byte| byte > b' ' && !b"\"'`".contains(&byte));
        let Some(login) = self.text.get(start..sign) else { return };
        let login = login.split_once("://").map_or(login, |(_, rest)| rest);
        if let Some((_, password)) = login.split_once(':') {
            self.login_password(sign - password.len(), sign);
        }
    }

    /// Looks at the command that has a sign of a password at an offset. Returns the end of the lines of input that it has read.
    pub(crate) fn password_command(&mut self, sign: usize) -> usize {
        let passwords = password_commands::read(self.text, sign);
        for span in passwords.spans {
            self.add_password(span.start, span.end);
        }
        passwords.end
    }

    fn login_password(&mut self, start: usize, end: usize) {
        if self.text.get(start..end).is_some_and(plausible::login_password) {
            self.add_password(start, end);
        }
    }

    fn add_password(&mut self, start: usize, end: usize) {
        let hit = Hit::new(start, end, &self.rules.builtin.password, 0.85, Basis::Surroundings);
        self.hits.push(Hit { escapes: Escapes::Shell, ..hit });
    }
}

/// Other numbers in this place are more often those of lines, as `grep -n` prints them.
fn is_postgres_port(port: &[u8]) -> bool {
    matches!(
        port,
        b"*" | b"25060" | b"26257" | [_, .., b'4', b'3', b'2'] | [.., b'5', b'4', b'3' | b'4', _] | b"6543"
    )
}

fn is_in_name(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"_-.*/@".contains(&byte)
}

/// Returns the offset after a database's or user's name and its colon.
fn name_end(bytes: &[u8], start: usize) -> Option<usize> {
    let end = run_end(bytes, start, is_in_name);
    (end > start && !bytes[start].is_ascii_digit() && bytes.get(end) == Some(&b':')).then_some(end + 1)
}
