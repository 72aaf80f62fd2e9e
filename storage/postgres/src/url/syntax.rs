//! `postgresql://[user[:password]@][host[:port][,…]][/dbname][?name=value[&…]]`, read and written.

use std::fmt;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::{
    Host, InvalidUrl,
    parameters::{self, Parameters},
};

const IN_NAMES: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');
const IN_VALUES: &AsciiSet = &IN_NAMES.remove(b'/').remove(b',').remove(b':');

pub(super) fn after_scheme(text: &str) -> Option<&str> {
    let (scheme, rest) = text.trim().split_once("://")?;
    ["postgres", "postgresql"].iter().any(|known| scheme.eq_ignore_ascii_case(known)).then_some(rest)
}

pub(super) fn read(text: &str) -> Result<Parameters, InvalidUrl> {
    let Some(text) = after_scheme(text) else {
        return Err(InvalidUrl::new("it must begin with postgres:// or postgresql://"));
    };
    let mut parameters = Parameters::default();
    let rest = read_user(text, &mut parameters)?;
    let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
    if place.contains('@') {
        return Err(InvalidUrl::new(
            "it has an @ after a / or ?: write these as %40, %2F and %3F in a user, password or database name",
        ));
    }
    let (hosts, database) = place.split_once('/').unwrap_or((place, ""));
    read_hosts(hosts, &mut parameters)?;
    parameters.set("dbname", decode(database)?);
    read_query(query, &mut parameters)?;
    Ok(parameters)
}

/// Reads the user and the password, and returns what follows them. Both may have a bare `@`, and the password a bare `?`.
fn read_user<'a>(text: &'a str, parameters: &mut Parameters) -> Result<&'a str, InvalidUrl> {
    let begins_query = |at: usize| {
        let pair = text[at + 1..].split_once('=');
        pair.is_some_and(|(name, _)| parameters::known(name).is_some())
    };
    let before_path = &text[..text.find('/').unwrap_or(text.len())];
    let query = before_path.match_indices('?').map(|(at, _)| at).find(|at| begins_query(*at));
    let authority = &text[..query.unwrap_or(before_path.len())];
    let Some(at) = authority.rfind('@') else { return Ok(text) };
    let login = &text[..at];
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    parameters.set("user", decode(user)?);
    parameters.set("password", decode(password)?);
    Ok(&text[at + 1..])
}

fn read_hosts(text: &str, parameters: &mut Parameters) -> Result<(), InvalidUrl> {
    let mut hosts = Vec::new();
    let mut ports = Vec::new();
    for entry in text.split(',') {
        let (host, port) = match entry.strip_prefix('[') {
            None => entry.split_once(':').unwrap_or((entry, "")),
            Some(bracketed) => {
                bracketed.split_once("]:").or_else(|| Some((bracketed.strip_suffix(']')?, ""))).ok_or_else(
                    || InvalidUrl::new("an IPv6 address is written as [ADDRESS] or [ADDRESS]:PORT"),
                )?
            }
        };
        hosts.push(host);
        ports.push(port);
    }
    parameters.set("host", decode(&hosts.join(","))?);
    parameters.set("port", decode(&ports.join(","))?);
    Ok(())
}

fn read_query(query: &str, parameters: &mut Parameters) -> Result<(), InvalidUrl> {
    // What precedes an `@` or follows a password may be a piece of a password that was not encoded.
    let mut may_repeat = !query.contains('@');
    for pair in query.split('&').filter(|pair| !pair.is_empty()) {
        let Some((name, value)) = pair.split_once('=') else {
            return Err(InvalidUrl::new(
                "a parameter has no =: write NAME=VALUE, and percent-encode the special characters of the password",
            ));
        };
        let name = decode(name)?;
        let name = parameters::known(&name).ok_or_else(|| parameters::refusal(&name, may_repeat))?;
        may_repeat &= name != "password";
        parameters.set(name, decode(value)?);
    }
    Ok(())
}

fn decode(text: &str) -> Result<String, InvalidUrl> {
    let is_escape = |rest: &str| rest.bytes().take(2).filter(u8::is_ascii_hexdigit).count() == 2;
    if !text.split('%').skip(1).all(is_escape) {
        return Err(InvalidUrl::new("it has a % without two hexadecimal digits: write a % itself as %25"));
    }
    match percent_decode_str(text).decode_utf8() {
        Ok(decoded) if !decoded.contains('\0') => Ok(decoded.into_owned()),
        _ => Err(InvalidUrl::new("it has an escape that is %00 or not UTF-8: write a % itself as %25")),
    }
}

/// Writes a URL that reads as the same parameters and hosts.
pub(super) fn write(f: &mut impl fmt::Write, parameters: &Parameters, hosts: &[Host]) -> fmt::Result {
    f.write_str("postgres://")?;
    if let Some(user) = parameters.get("user") {
        write!(f, "{}@", utf8_percent_encode(user, IN_NAMES))?;
    }
    let mut separator = "";
    for host in hosts {
        match host {
            Host::Tcp { name, port, .. } if name.contains(':') => write!(f, "{separator}[{name}]:{port}")?,
            Host::Tcp { name, port, .. } | Host::Socket { directory: name, port } => {
                write!(f, "{separator}{}:{port}", utf8_percent_encode(name, IN_NAMES))?;
            }
        }
        separator = ",";
    }
    write!(f, "/{}", utf8_percent_encode(parameters.get("dbname").unwrap_or_default(), IN_NAMES))?;
    let mut separator = '?';
    for (name, value) in parameters.iter() {
        if !["user", "host", "port", "dbname"].contains(&name) {
            write!(f, "{separator}{name}={}", utf8_percent_encode(value, IN_VALUES))?;
            separator = '&';
        }
    }
    Ok(())
}
