//! Reads lists of mail addresses, and the headers of mail that a tool has printed.

use aesp_destination::{Destination, Kind};

const MAX_HEADER_NAME_BYTES: usize = 24;
/// For a name such as `X-MS-Office365-Filtering-Correlation-Id`, which no sentence begins with.
const MAX_HYPHENATED_NAME_BYTES: usize = 76;

/// One entry of a list such as `"Lee, Ann" <ann@example.com>, bob@example.com`.
pub(super) struct Mailbox<'a> {
    /// Its display name, or all of it if it has no address. Its writer can put anything there.
    pub(super) text: &'a str,
    /// What follows its address in parentheses. That is the writer's too.
    pub(super) comment: &'a str,
    pub(super) address: Option<Destination>,
}

pub(super) fn mailboxes(list: &str) -> impl Iterator<Item = Mailbox<'_>> {
    let mut is_quoted = false;
    let mut depth = 0_usize;
    let ends_entry = move |c: char| {
        match c {
            '"' if depth == 0 => is_quoted = !is_quoted,
            '(' if !is_quoted => depth += 1,
            ')' if !is_quoted => depth = depth.saturating_sub(1),
            _ => {}
        }
        !is_quoted && depth == 0 && matches!(c, ',' | ';')
    };
    list.split(ends_entry).map(|entry| {
        let entry = entry.trim();
        mailbox(entry).unwrap_or(Mailbox { text: entry, comment: "", address: None })
    })
}

/// Reads `Ann <ann@example.com>` or `ann@example.com`, each with or without a comment, or `Ann (ann@example.com)`.
///
/// Source: RFC 5322 §3.2.2 and §3.4.
fn mailbox(entry: &str) -> Option<Mailbox<'_>> {
    let (rest, comment) = split_comment(entry).unwrap_or((entry, ""));
    let (text, address, comment) = match rest.strip_suffix('>').and_then(|rest| rest.rsplit_once('<')) {
        Some((name, address)) => (name, address, comment),
        None if !comment.contains('@') || comment == rest => ("", rest, comment),
        None if !rest.contains('@') => (rest, comment, ""),
        // Either of the two addresses may be the display name.
        None => return None,
    };
    let address = Destination::parse(address).filter(|one| matches!(one.kind, Kind::Email | Kind::Phone))?;
    let comment = if comment.eq_ignore_ascii_case(&address.value) { "" } else { comment };
    Some(Mailbox { text, comment, address: Some(address) })
}

/// Returns what stands before the parentheses with which an entry ends, and what is in them.
fn split_comment(entry: &str) -> Option<(&str, &str)> {
    let inner = entry.strip_suffix(')')?;
    let mut depth = 1;
    let start = inner.rfind(|c| {
        depth += i32::from(c == ')') - i32::from(c == '(');
        depth == 0
    })?;
    Some((inner[..start].trim_end(), &inner[start + 1..]))
}

/// A line `Name: value`, with the lines that continue it.
#[derive(Clone, Copy)]
pub(super) struct Header<'a> {
    pub(super) name: &'a str,
    pub(super) value: &'a str,
}

impl<'a> Header<'a> {
    pub(super) fn parse(line: &'a str) -> Option<Self> {
        let (name, value) = line.split_once(':')?;
        // Markdown's emphasis may end before or after the colon.
        let value = value.strip_prefix("__ ").unwrap_or(value);
        let is_number = |(number, _): &(&str, &str)| number.parse::<u16>().is_ok();
        let name = name.split_once(". ").filter(is_number).map_or(name, |(_, name)| name);
        let name = name.trim_matches(['*', '_', '-', ' ']);
        let is_name = name.bytes().all(|byte| byte.is_ascii_alphabetic() || b"- ".contains(&byte));
        let fits = (1..=MAX_HEADER_NAME_BYTES).contains(&name.len());
        let is_hyphenated = name.contains('-')
            && name.starts_with(|c: char| c.is_ascii_alphabetic())
            && name.len() <= MAX_HYPHENATED_NAME_BYTES
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        ((is_name && fits) || is_hyphenated)
            .then(|| Self { name, value: value.trim_start_matches('*').trim() })
    }

    pub(super) fn is(self, name: &str) -> bool {
        self.name.eq_ignore_ascii_case(name)
    }
}

/// Returns the headers with which a text begins, and the rest of it. Source: RFC 5322 §2.2.3.
pub(super) fn split_headers(text: &str) -> (Vec<Header<'_>>, &str) {
    let mut headers = Vec::new();
    let mut lines = text.split_inclusive('\n').peekable();
    let mut end = 0;
    while let Some(mut line) = lines.next() {
        let Some(first) = Header::parse(line) else { break };
        let start = end;
        end += line.len();
        let has_addresses = ["from", "to", "cc", "bcc", "reply-to"].iter().any(|name| first.is(name));
        // A tool may indent a preview below the last address.
        while !(has_addresses && ends_with_address(line))
            && let Some(next) = lines.next_if(|next| is_folded(next))
        {
            line = next;
            end += line.len();
        }
        headers.extend(Header::parse(&text[start..end]));
    }
    (headers, &text[end..])
}

/// A tool may indent its own headers, so a line that reads as one continues none.
fn is_folded(line: &str) -> bool {
    line.starts_with([' ', '\t']) && !line.trim().is_empty() && Header::parse(line).is_none()
}

fn ends_with_address(line: &str) -> bool {
    let word = line.split_whitespace().next_back().unwrap_or_default();
    word.ends_with(')') || (word.contains('@') && !word.ends_with([',', ';', '"']))
}

/// A part of a printed mail.
pub(super) enum Part<'a> {
    /// A header that the tool has printed.
    Header(Header<'a>),
    /// A `From` line that may be forged.
    DoubtfulSender(&'a str),
    EndOfHeaders,
    Text(&'a str),
}

/// Calls `found` with the parts of a printed mail, or of a list of mails, which has a paragraph for each.
pub(super) fn read<'a>(text: &'a str, is_list: bool, found: &mut impl FnMut(Part<'a>)) {
    let separator = if text.contains("\r\n\r\n") && !text.contains("\n\n") { "\r\n\r\n" } else { "\n\n" };
    let mut paragraphs = text.trim_start().splitn(if is_list { usize::MAX } else { 2 }, separator);
    if is_list {
        return paragraphs.for_each(|paragraph| read_head(paragraph, "", found));
    }
    let head = paragraphs.next().unwrap_or_default();
    let body = paragraphs.next().unwrap_or_default();
    let count = count_in(head);
    // A forged sender would be one too many.
    if count.is_some_and(|count| count > 1 && count == count_senders(body)) {
        found(Part::Text(head));
        return body.split(separator).for_each(|paragraph| read_head(paragraph, "", found));
    }
    if (head.starts_with('#') || count == Some(1)) && !head.contains('\n') {
        found(Part::Text(head));
        return read_below_title(body, separator, found);
    }
    read_head(head, body, found);
    found(Part::Text(body));
}

/// Returns the number in a line such as `Retrieved 2 messages:`.
fn count_in(line: &str) -> Option<usize> {
    let rest = ["Retrieved ", "Found "].iter().find_map(|start| line.strip_prefix(start))?;
    let (count, noun) = rest.split_once(' ')?;
    if noun.ends_with(':') && !noun.contains([' ', '\n']) { count.parse().ok() } else { None }
}

fn count_senders(text: &str) -> usize {
    text.lines().filter_map(Header::parse).filter(|header| header.is("from")).count()
}

/// Reads a mail below a count or a Markdown heading. That may be the subject, whose line breaks may have pushed the tool's own headers down.
fn read_below_title<'a>(mail: &'a str, separator: &str, found: &mut impl FnMut(Part<'a>)) {
    let (head, body) = mail.split_once(separator).unwrap_or((mail, ""));
    if count_senders(body) > 0 {
        return found(Part::Text(mail));
    }
    read_head(head, body, found);
    found(Part::Text(body));
}

fn read_head<'a>(head: &'a str, body: &str, found: &mut impl FnMut(Part<'a>)) {
    let (headers, rest) = split_headers(head);
    let senders = headers.iter().filter(|header| header.is("from")).count();
    if senders != 1 || !headers.iter().any(|header| header.is("subject") || header.is("date")) {
        return found(Part::Text(head));
    }
    let is_doubtful = is_continued(&headers, body);
    for header in &headers {
        let is_doubtful = is_doubtful && header.is("from");
        found(if is_doubtful { Part::DoubtfulSender(header.value) } else { Part::Header(*header) });
    }
    found(Part::EndOfHeaders);
    rest.lines().for_each(|line| found(Part::Text(line)));
}

/// Returns whether a paragraph of the body ends with the headers that follow the subject. Then line breaks in the subject may have
/// forged the first ones, and pushed the tool's own down.
fn is_continued(headers: &[Header<'_>], body: &str) -> bool {
    let Some(subject) = headers.iter().position(|header| header.is("subject")) else { return false };
    let later = &headers[subject + 1..];
    let ends_alike = |paragraph: &str| {
        let mut lines = paragraph.lines().rev().filter(|line| !is_folded(line)).map(Header::parse);
        later.iter().rev().all(|header| lines.next().flatten().is_some_and(|line| line.is(header.name)))
    };
    later.iter().any(|header| header.is("from")) && body.split("\n\n").any(ends_alike)
}
