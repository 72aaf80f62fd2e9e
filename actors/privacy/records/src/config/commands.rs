//! Keys without a sign: the options of commands, SQL's passwords, and the lines of `.netrc`.

use aesp_record_model::{Input, words::is_among};

use super::{
    heads::{Head, Sign},
    markup, sentences,
};

/// How far before an option its program is looked for.
const COMMAND_BYTES: usize = 200;
const NAME_BYTES: usize = 48;
/// Directives that take a name and its value.
#[rustfmt::skip]
const SETTERS: [&str; 9] =
    ["ENV", "setx", "setenv", "SetEnv", "fastcgi_param", "uwsgi_param", "proxy_set_header", "grpc_set_header", "header_up"];
/// Programs that take a password right after `-p`. With a space they ask for it.
#[rustfmt::skip]
const ATTACHED: [&str; 14] = [
    "mysql", "mysqlcheck", "mysqlshow", "mysqldump", "mysqladmin", "mysqlimport", "mysqlsh", "mariadb", "mariadb-dump", "7z", "7za", "7zz",
    "rar", "unrar",
];

/// Returns the programs and subcommands whose short option takes a password.
fn programs(option: u8) -> &'static [&'static str] {
    match option {
        b'p' => &[
            "sshpass",
            "login",
            "mongo",
            "mongosh",
            "mongodump",
            "mongorestore",
            "cqlsh",
            "twine",
            "useradd",
            "usermod",
        ],
        b'P' => &["sqlcmd", "bcp", "mosquitto_pub", "mosquitto_sub", "ipmitool", "zip", "unzip"],
        b'k' => &["openssl"],
        b'a' => &["redis-cli", "valkey-cli"],
        b'w' => &["ldapsearch", "ldapadd", "ldapmodify", "ldapdelete", "ldapwhoami"],
        _ => &[],
    }
}

fn password(start: usize, value: usize) -> Head<'static> {
    Head { key: "password", start, sign: Sign::Space, value }
}

fn first_word(text: &str) -> &str {
    &text[..text.bytes().position(|byte| byte <= b' ').unwrap_or(text.len())]
}

/// Returns whether one of these programs runs in the command that has an offset.
fn runs(text: &str, at: usize, programs: &[&str]) -> bool {
    let window = markup::before(text, 0, at, COMMAND_BYTES);
    let words = window.rsplit([' ', '\t', '"', '\'', '`', '(', '/', '=']);
    let mut words = words.take_while(|word| !matches!(*word, "|" | "&&" | "||") && !word.ends_with(';'));
    // A line feed ends the command, unless a backslash continues it.
    let ends_command = |word: &str| word.contains('\n') && !word.starts_with('\\');
    // It may begin a line, also one of `grep`, a cell or an element.
    let is_program = |word: &str| {
        programs.contains(&word.rsplit(['\n', ',', ';', '|', '>', ':']).next().unwrap_or_default())
    };
    words.find(|word| is_program(word) || ends_command(word)).is_some_and(is_program)
}

/// Returns the option that begins at a hyphen, unless `=` follows it.
pub(super) fn option<'t>(input: Input<'t, '_>, hyphen: usize) -> Option<Head<'t>> {
    let text = input.text;
    let bytes = text.as_bytes();
    let begins_word =
        matches!(bytes[input.start..hyphen].last(), None | Some(b' ' | b'\t' | b'\n' | b'"' | b'\''));
    if !begins_word {
        return None;
    }
    let rest = markup::after(text, hyphen, 2 * NAME_BYTES);
    match rest.as_bytes() {
        [_, b'u', ..] if let Some(head) = user_and_password(text, hyphen, hyphen + 2) => Some(head),
        _ if rest.starts_with("--user ") => user_and_password(text, hyphen, hyphen + 6),
        [_, b'p', next, ..] if *next > b' ' && runs(text, hyphen, &ATTACHED) => {
            let is_port =
                first_word(&rest[2..]).split_once(':').is_some_and(|(port, _)| port.parse::<u16>().is_ok());
            (!is_port).then(|| password(hyphen, hyphen + 2))
        }
        [_, b'c', b' ', b'"' | b'\'', ..] if runs(text, hyphen, &["useradd", "usermod"]) => {
            Some(Head { key: "employee", start: hyphen, sign: Sign::Space, value: hyphen + 3 })
        }
        [_, letter, b' ', ..] => {
            let programs = programs(*letter);
            let is_port = first_word(&rest[3..]).parse::<u16>().is_ok();
            let takes_password = !programs.is_empty() && !is_port && runs(text, hyphen, programs);
            (takes_password && is_argument(&rest[3..])).then(|| password(hyphen, hyphen + 3))
        }
        _ => long_option(input, hyphen, rest),
    }
}

/// Reads curl's `-u user:password`, whose option ends at `end`.
fn user_and_password(text: &str, start: usize, end: usize) -> Option<Head<'static>> {
    let rest = markup::after(text, end, 2 * NAME_BYTES);
    let spaces = usize::from(rest.starts_with(' '));
    let (user, secret) = first_word(&rest[spaces..]).split_once(':')?;
    let continues = markup::before(text, 0, start, 16).trim_end().ends_with('\\');
    // `docker run -u 1000:1000` names a group.
    let is_group = user == secret || user.parse::<u32>().is_ok();
    let is_login = runs(text, start, &["curl", "curl.exe"]) || (continues && !is_group);
    is_login.then(|| password(start, end + spaces + user.len() + 1))
}

fn long_option<'t>(input: Input<'t, '_>, start: usize, rest: &'t str) -> Option<Head<'t>> {
    let name = rest.trim_start_matches('-');
    let after =
        name.trim_start_matches(|sign: char| sign.is_ascii_alphanumeric() || matches!(sign, '-' | '_' | '.'));
    // In a list of arguments the value is the next item.
    let value = after
        .strip_prefix(' ')
        .or_else(|| Some(after.strip_prefix(['"', '\''])?.strip_prefix(',')?.trim_start_matches(' ')))?;
    let key = option_key(&rest[..rest.len() - after.len()])?;
    let head = Head { key, start, sign: Sign::Space, value: start + rest.len() - value.len() };
    (is_argument(value) && head.is_known(input)).then_some(head)
}

/// Returns the name of a long option that may take the next argument as its value.
#[must_use]
pub fn option_key(option: &str) -> Option<&str> {
    let key = option.trim_start_matches('-');
    // A parameter of PowerShell.
    let is_capitalised = matches!(key.as_bytes(), [b'A'..=b'Z', b'a'..=b'z', b'a'..=b'z', ..]);
    let is_long = option.starts_with("--")
        || is_capitalised
        || ["pass", "password", "token", "secret"].iter().any(|word| markup::ends_with(key, word));
    let is_switch =
        ["no-", "ask-", "with-", "show-", "skip-", "prompt-"].iter().any(|word| key.starts_with(word));
    let is_name = (2..=2 * NAME_BYTES).contains(&key.len()) && !key.contains(['=', ' ']);
    (is_long && is_name && !is_switch).then_some(key)
}

/// Returns the letter of the short option after which a program takes a password.
#[must_use]
pub fn password_option(program: &str) -> Option<u8> {
    b"pPakw".iter().copied().find(|letter| programs(*letter).contains(&program))
}

/// Refuses the next option, and what help and documentation write after an option: `NAME`, `<name>`, `--password option is`.
fn is_argument(rest: &str) -> bool {
    let word = first_word(rest);
    let is_word = word.bytes().all(|byte| byte.is_ascii_lowercase());
    let follower = first_word(rest[word.len()..].strip_prefix(' ').unwrap_or_default());
    let is_prose = sentences::is_function_word(word)
        || ["option", "flag", "argument", "parameter", "switch"]
            .contains(&word.trim_end_matches(['.', ',', 's']))
        || (is_word && (sentences::is_function_word(follower) || rest[word.len()..].starts_with("  ")));
    let is_placeholder = word
        .trim_end_matches([']', ',', '.', '`'])
        .bytes()
        .all(|byte| byte.is_ascii_uppercase() || byte == b'_');
    !is_prose && !is_placeholder && !word.starts_with(['-', '<', '[', '(', '\\', '|', '>', '&', '='])
}

/// Reads `git config user.name "x"`, the `surname eq 'x'` of OData and SCIM, EDN's `:user/surname "x"` or Turtle's `foaf:surname "x"`,
/// at the quote.
pub(super) fn quoted_setting<'t>(input: Input<'t, '_>, quote: usize) -> Option<Head<'t>> {
    let before = markup::before(input.text, input.start, quote, NAME_BYTES).strip_suffix(' ')?;
    if let Some(filter) = before.strip_suffix(" eq") {
        let key = filter.rsplit([' ', '=', '(', '"', '\n']).next()?;
        return Some(Head { key, start: quote - " eq ".len() - key.len(), sign: Sign::Space, value: quote });
    }
    let lead = before.trim_end_matches(|sign: char| sign.is_ascii_alphabetic() || matches!(sign, '-' | '_'));
    let is_keyword =
        || lead.rsplit([' ', '{', '\n']).next().is_some_and(|namespace| namespace.starts_with(':'));
    if lead.len() < before.len() && (lead.ends_with(':') || (lead.ends_with('/') && is_keyword())) {
        let key = &before[lead.len()..];
        return Some(Head { key, start: quote - 1 - key.len(), sign: Sign::Space, value: quote });
    }
    let (command, key) = before.rsplit_once(' ')?;
    let is_setting = ["config", "--global", "--local", "config set", "configure set", "user-secrets set"]
        .iter()
        .any(|word| command.ends_with(word));
    let start = quote - 1 - key.len();
    is_setting.then(|| Head { key: key.trim_matches('"'), start, sign: Sign::Space, value: quote })
}

/// Reads `PASSWORD 'x'`, `PASSWORD('x')` and `IDENTIFIED WITH plugin BY 'x'` at the quote.
pub(super) fn quoted_sql_password(input: Input<'_, '_>, quote: usize) -> Option<Head<'static>> {
    let before = &input.text[input.start..quote];
    let words = before.strip_suffix(' ').or(before
        .strip_suffix('(')
        .filter(|name| name.ends_with("PASSWORD") || markup::ends_with(name, "= password")))?;
    if markup::ends_with(words, "password") {
        return Some(password(quote - "password ".len(), quote));
    }
    if !markup::ends_with(words, " by") {
        return None;
    }
    let statement = markup::before(input.text, 0, quote, COMMAND_BYTES);
    let has = |words: &[&str]| {
        statement.split(|sign: char| !sign.is_alphabetic()).any(|word| is_among(words, word))
    };
    // A sentence has these words too.
    let is_sql = words.ends_with(" BY") || has(&["create", "alter", "grant", "connect"]);
    (is_sql && has(&["identified"])).then(|| password(quote - "by ".len(), quote))
}

/// Reads Oracle's `IDENTIFIED BY x` at the `Y`.
pub(super) fn bare_sql_password(input: Input<'_, '_>, letter: usize) -> Option<Head<'static>> {
    let before = input.text[input.start..letter].strip_suffix("IDENTIFIED B")?;
    let rest = markup::after(input.text, letter + 1, NAME_BYTES).strip_prefix(' ')?;
    let is_bare = rest.starts_with(char::is_alphanumeric) && is_argument(rest);
    is_bare.then(|| password(input.start + before.len(), letter + 2))
}

/// Returns where the password begins that ends an account's line, perhaps after the number of its encoding: `ops password 0 x`.
fn last_password(line: &str) -> Option<usize> {
    let (before, value) = line.trim_end().rsplit_once(' ')?;
    let key = before.trim_end_matches(|sign: char| sign.is_ascii_digit() || sign == ' ');
    let is_random = value.contains(|sign: char| sign.is_ascii_digit()) && value.contains(char::is_alphabetic);
    ((key.ends_with("password") || key.ends_with("secret")) && is_random && is_argument(value))
        .then_some(before.len() + 1)
}

/// Returns the rest of a line from an SNMP community on, which is a password.
fn snmp_community<'t>(directive: &str, rest: &'t str) -> Option<&'t str> {
    match directive {
        "snmp-server" => rest.strip_prefix("community "),
        "rocommunity" | "rwcommunity" => Some(rest),
        _ => None,
    }
}

/// Reads the line at the input's start, if a space joins its key and value: `.netrc`, `requirepass x`, Docker's `ENV KEY x`.
pub(super) fn directive<'t>(input: Input<'t, '_>) -> Option<Head<'t>> {
    let window = markup::after(input.text, input.start, COMMAND_BYTES);
    let line = crate::without_margin(window);
    let word = first_word(line);
    let offset = |rest: &str| input.start + window.len() - rest.len();
    let rest = line[word.len()..].strip_prefix([' ', '\t'])?.trim_start_matches([' ', '\t']);
    if matches!(word, "machine" | "default" | "login") {
        let end = rest.find('\n').unwrap_or(rest.len());
        let at = rest[..end].find(" password ")?;
        let is_netrc = rest[..at].rsplit(' ').nth(1).map_or(word != "default", |key| key == "login");
        let value = &rest[at + " password ".len()..];
        return (is_netrc && is_argument(value)).then(|| password(offset(&rest[at + 1..]), offset(value)));
    }
    if is_among(&["create", "alter", "grant"], word) {
        // In capitals, the clause is found at its `Y`.
        let clause = " identified by ";
        let statement = rest.lines().next()?;
        let at = statement
            .to_ascii_lowercase()
            .find(clause)
            .filter(|at| !statement[*at..].starts_with(" IDENTIFIED BY"))?;
        let value = &rest[at + clause.len()..];
        let is_bare = value.starts_with(char::is_alphanumeric)
            && is_argument(value)
            && statement.trim_end().ends_with(';');
        return is_bare.then(|| password(offset(&rest[at + 1..]), offset(value)));
    }
    let setting = match word {
        "aws" => rest.strip_prefix("configure set "),
        "RequestHeader" | "Header" => rest.strip_prefix("set "),
        "set" => ["-x ", "-gx ", "-Ux "].iter().find_map(|option| rest.strip_prefix(option)),
        _ => None,
    };
    let rest = setting.unwrap_or(rest);
    if setting.is_some() || SETTERS.contains(&word) {
        let key = first_word(rest);
        let value = rest[key.len()..].strip_prefix(' ')?.trim_start_matches(' ');
        let head = Head { key, start: offset(rest), sign: Sign::TightEquals, value: offset(value) };
        return (!key.contains('=')).then_some(head);
    }
    if let Some(community) = snmp_community(word, rest) {
        return is_argument(community).then(|| password(offset(line), offset(community)));
    }
    // FTP and POP3 ask for the user first.
    if word == "PASS" && markup::before(input.text, 0, input.start, COMMAND_BYTES).contains("USER ") {
        let is_alone = rest.lines().next().is_some_and(|value| !value.trim_end().contains([' ', '/', '=']));
        return (is_alone && is_argument(rest)).then(|| password(offset(line), offset(rest)));
    }
    // Cisco gives the number of a password's encoding.
    if word == "password"
        && let Some(value) = rest.strip_prefix("7 ")
    {
        return value
            .starts_with(|first: char| first.is_ascii_digit())
            .then(|| password(offset(line), offset(value)));
    }
    if matches!(word, "user" | "username" | "enable") {
        return last_password(rest.lines().next()?)
            .map(|value| password(offset(line), offset(&rest[value..])));
    }
    let endings =
        ["password", "passwd", "requirepass", "authpass", "auth_pass", "masterauth", "rootpw", "bindpw"];
    if !endings.iter().any(|ending| markup::ends_with(word, ending)) || word.contains(['=', ':', '"']) {
        return None;
    }
    let value = first_word(rest);
    let is_alone =
        matches!(rest[value.len()..].trim_start_matches(' ').bytes().next(), None | Some(b'\r' | b'\n'));
    // A heading such as `Password reset` and a column such as `password varchar(64)` have the same form.
    let is_netrc =
        word == "password" && markup::before(input.text, 0, input.start, COMMAND_BYTES).contains("machine ");
    let is_random = value.contains(|sign: char| sign.is_ascii_digit()) && !value.ends_with([')', ',', ';']);
    let is_value = is_netrc || is_random || !markup::ends_with(word, "password");
    (is_alone && is_value && is_argument(value)).then(|| password(offset(line), offset(rest)))
}
