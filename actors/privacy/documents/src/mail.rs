//! The mailboxes of mail headers, git's trailers and quoted replies.
//!
//! Sources: RFC 5322 §3.4, RFC 2047.

mod address_list;
mod amid_text;
mod mailbox;

use std::ops::Range;

use memchr::memchr2;

use self::mailbox::Mailbox;
use crate::{
    lines::{Line, lines},
    writer::Writer,
};

const MAX_NAME_CHARS: usize = 32;
/// The headers that list mailboxes, also as Outlook translates them. So do those that end in `-by` or `-to`.
#[rustfmt::skip]
const ADDRESS_HEADERS: [&str; 25] = [
    "from", "to", "cc", "bcc", "sender", "resent-from", "resent-cc", "resent-sender", "author", "commit", "committer", "tagger",
    "von", "an", "kopie", "de", "À", "à", "a", "cci", "para", "van", "aan", "da", "maintainer",
];
/// The headers that show a mail, in which a name without an address is a mailbox too.
const MAIL_HEADERS: [&str; 10] = [
    "subject",
    "sent",
    "betreff",
    "gesendet",
    "objet",
    "envoyé",
    "asunto",
    "assunto",
    "onderwerp",
    "oggetto",
];

struct Header<'t> {
    name: &'t str,
    value_start: usize,
}

pub(super) fn read(writer: &mut Writer<'_, '_>, range: Range<usize>) {
    let text = writer.text;
    if memchr2(b':', b'@', &text.as_bytes()[range.clone()]).is_none() {
        return;
    }
    let mut mail = Mail { writer, searched_to: range.start, names: Vec::new(), is_mail: false };
    let mut lines = lines(text, range.clone()).peekable();
    while let Some(line) = lines.next() {
        let Some(header) = header(text, &line) else {
            if !line.content.is_empty() {
                mail.end_headers();
                amid_text::read_attribution(mail.writer, line.content);
            }
            continue;
        };
        if lists_mailboxes(header.name) {
            let mut end = line.content.end;
            while let Some(next) = lines.next_if(|next| continues(text, &line, end, next)) {
                end = next.content.end;
            }
            mail.address_header(header.name, header.value_start..end);
        } else if MAIL_HEADERS.iter().any(|name| name.eq_ignore_ascii_case(header.name)) {
            mail.is_mail = true;
        }
    }
    mail.end_headers();
    amid_text::read(mail.writer, mail.searched_to..range.end);
}

struct Mail<'a, 't, 'r> {
    writer: &'a mut Writer<'t, 'r>,
    /// Where the last mailbox of a header ends.
    searched_to: usize,
    /// The names without addresses in the current headers.
    names: Vec<Mailbox>,
    /// Whether the current headers have one of [`MAIL_HEADERS`].
    is_mail: bool,
}

impl Mail<'_, '_, '_> {
    fn address_header(&mut self, name: &str, value: Range<usize>) {
        // A key in lower case is more often a member of some other record, which stays whole for its own reader.
        let is_capitalised = name.starts_with(char::is_uppercase);
        for mailbox in address_list::mailboxes(self.writer.text, value) {
            if mailbox.address.is_none() {
                self.names.extend(is_capitalised.then_some(mailbox));
            } else if is_capitalised || mailbox.name.is_some() {
                amid_text::read(self.writer, self.searched_to..mailbox.span.start);
                self.searched_to = mailbox.span.end;
                mailbox.write(self.writer);
                if is_capitalised {
                    self.writer.mark_read(mailbox.span);
                }
            }
        }
    }

    fn end_headers(&mut self) {
        if std::mem::take(&mut self.is_mail) {
            self.names.iter().for_each(|mailbox| mailbox.write(self.writer));
        }
        self.names.clear();
    }
}

/// Reads `Name:`, also in bold or in a comment, and with the space that French puts before the colon.
fn header<'t>(text: &'t str, line: &Line) -> Option<Header<'t>> {
    let content = text[line.content.clone()].trim_start_matches(['*', '#', '/', ' ']);
    let letters =
        content.chars().take(MAX_NAME_CHARS).take_while(|sign| sign.is_alphabetic() || *sign == '-');
    let (name, rest) = content.split_at(letters.map(char::len_utf8).sum());
    let value = rest.trim_start_matches([' ', '\u{a0}', '*']).strip_prefix(':')?.trim_start_matches('*');
    (!name.is_empty()).then_some(Header { name, value_start: line.content.end - value.len() })
}

fn lists_mailboxes(name: &str) -> bool {
    let suffix = name.rsplit_once('-').map(|(_, suffix)| suffix);
    ADDRESS_HEADERS.iter().any(|known| known.eq_ignore_ascii_case(name))
        || (matches!(suffix, Some("by" | "By" | "to" | "To")) && !name.eq_ignore_ascii_case("in-reply-to"))
}

/// Returns whether a line continues the header that begins with `first` and so far ends at `end`.
fn continues(text: &str, first: &Line, end: usize, next: &Line) -> bool {
    let is_folded =
        next.margin_bytes() > first.margin_bytes() && text[..next.content.start].ends_with([' ', '\t']);
    let is_wrapped = text[..end].trim_end_matches(' ').ends_with([',', ';', '<']);
    (is_folded || is_wrapped) && !next.content.is_empty() && header(text, next).is_none()
}
