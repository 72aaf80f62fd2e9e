//! Walks the JSON of a result.

use std::collections::HashSet;

use aesp_destination::{Destination, Kind};
use serde_json::{Map, Value};

use super::{Assertion, Reader};
use crate::provenance::{
    answer::Answer,
    fact::Fact,
    field::{
        Field, Scope, is_authors_handle, is_forge_account, is_of_other_type, is_outside, is_own_reference,
        is_unknown_part, is_writers_label, is_written_map, private_repository,
    },
    link::Link,
    mail::{Header, mailboxes},
    mention::{Mention, mentions},
    missing,
    names::{UUID_DIGITS, project_of, qualified_id},
    path::{Path, name_of},
    platform,
    words::Vocabulary,
};

/// The longest name or id that a service gives.
const MAX_NAME_BYTES: usize = 200;
/// A message has a `from` and a `sender`, and an event a creator and an organiser.
const MAX_SENDERS: usize = 2;
/// The sender of a mail that HubSpot has logged.
const LOGGED_SENDER: &str = "hs_email_from_email";

/// Source: the default properties of HubSpot's contacts, Dataverse's `contact`, and the `Person` of Google's People API.
static CONTACT_ADDRESSES: Vocabulary = Vocabulary::new(
    "email work_email phone mobilephone emailaddresses phonenumbers emailaddress1 emailaddress2 emailaddress3 \
     telephone1 telephone2 telephone3",
);
static ASSIGNED: Vocabulary = Vocabulary::new("assignee assignees reviewers requested_reviewers");
static RECIPIENT_HEADERS: Vocabulary = Vocabulary::new("to cc bcc reply-to");
static TRANSPORT_HEADERS: Vocabulary = Vocabulary::new(
    "delivered-to envelope-to received received-spf return-path authentication-results arc-authentication-results \
     x-forwarded-for x-forwarded-to x-original-authentication-results x-original-from x-original-sender x-original-to",
);

impl Reader<'_> {
    /// Reads the member `key` of an object that has this scope. A whole result has no key.
    pub(super) fn value(&mut self, scope: Scope, key: &str, value: &Value) {
        let is_contact =
            self.arguments.tool.has_contacts && !matches!(scope, Scope::Written | Scope::Recipient);
        let scope = if self.is_writers_party(key) { Scope::Written } else { scope };
        match value {
            Value::Object(members)
                if key == "properties"
                    && !matches!(scope, Scope::Written | Scope::Recipient)
                    && (is_contact || members.contains_key(LOGGED_SENDER)) =>
            {
                self.contact(members, |key| is_contact && CONTACT_ADDRESSES.has(key));
            }
            Value::Object(members)
                if is_contact && CONTACT_ADDRESSES.has(key) && members.contains_key("value") =>
            {
                self.contact(members, |key| ["value", "canonicalForm"].contains(&key));
            }
            Value::Array(_) if key == "collaborators" && self.arguments.tool.has_tickets => {
                self.value(scope, "cc", value)
            }
            Value::String(text) if is_of_other_type(key, text) => self.text(text),
            // The content of an embedded resource, which is read decoded.
            Value::String(text) if key == "blob" && !text.contains([' ', '.']) => {}
            Value::String(text)
                if is_contact
                    && matches!(scope, Scope::Record | Scope::Party)
                    && CONTACT_ADDRESSES.has(key) =>
            {
                self.field(Field::Identity, text);
            }
            Value::String(text) if scope == Scope::Record && is_payee(key, text) => {
                self.field(Field::Identity, text)
            }
            // A bare list of logins.
            Value::String(text) if key.is_empty() && scope == Scope::Party => self.field(Field::Handle, text),
            Value::String(text) => self.field(scope.field(key), text),
            Value::Number(number) if number.as_u64().is_some_and(|number| number >= 1_000_000) => {
                self.field(scope.field(key), &number.to_string());
            }
            Value::Array(items) if key == "headers" && scope != Scope::Written => self.headers(items),
            Value::Array(items) => items.iter().for_each(|item| self.value(scope, key, item)),
            Value::Object(members) if key.is_empty() => self.object(scope, members),
            // Jira keeps the people of an issue beside its custom fields.
            Value::Object(members) if key == "fields" && scope != Scope::Written => {
                for (key, value) in members {
                    self.key(Scope::Written, key);
                    if value.is_object() && ["reporter", "creator", "assignee", "project"].contains(&&**key) {
                        self.value(scope, key, value);
                    } else {
                        self.value(Scope::Written, "", value);
                    }
                }
            }
            Value::Object(members) => self.object(scope.of_member(key), members),
            _ => {}
        }
    }

    /// Returns whether a member only looks like somebody whom the service has identified: a report's user, or a card in a message.
    fn is_writers_party(&self, key: &str) -> bool {
        let tool = self.arguments.tool;
        match key {
            "user" => tool.has_reports,
            "contact" | "contacts" => tool.has_mail && !tool.has_contacts,
            _ => false,
        }
    }

    /// Returns the mentions of the repository in which a record lies, unless another record has had them. A record that names its own
    /// repository leads nowhere else.
    fn own_repository(&self, page: &str) -> Vec<Mention> {
        let repository = Link::parse(page).as_ref().and_then(platform::repository);
        let Some(Destination { value: name, .. }) = repository else { return Vec::new() };
        let mut own = vec![Mention::Name(Path::new(&name)), Mention::Fact(Fact::Linked, name)];
        own.retain(|mention| !self.output.written.contains(mention));
        own
    }

    /// Reads a key as free text, unless it is a plain identifier. A writer's key may also be a number or an account.
    fn key(&mut self, scope: Scope, key: &str) {
        let is_plain = key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-$".contains(&byte));
        if !is_plain || (scope == Scope::Written && Destination::parse(key).is_some()) {
            self.text(key);
        }
    }

    /// Reads a part of a contact's record, of which only the typed addresses vouch.
    fn contact(&mut self, members: &Map<String, Value>, is_address: impl Fn(&str) -> bool) {
        for (key, value) in members {
            match value.as_str() {
                Some(address) if key == LOGGED_SENDER => self.field(Field::Neutral, address),
                Some(address) if is_address(key) => self.field(Field::Identity, address),
                _ => {
                    self.text(key);
                    self.value(Scope::Written, "", value);
                }
            }
        }
    }

    fn object(&mut self, scope: Scope, members: &Map<String, Value>) {
        let text = |key: &str| members.get(key).and_then(Value::as_str);
        let is_profile = scope == Scope::Record && self.arguments.tool.has_profiles;
        let is_outside = (is_profile || matches!(scope, Scope::Party | Scope::Place)) && is_outside(members);
        if is_outside && let (Some(name), Some(id)) = (text("name"), text("id")) {
            self.output.asserted.push(Assertion::Outside { name: handle(name), id: handle(id) });
        }
        let is_failed = missing::is_failed_entry(members);
        let is_record =
            self.arguments.tool.answer == Answer::Records && !matches!(scope, Scope::Written | Scope::Fork);
        let own = match text("html_url") {
            Some(page) if is_record && members.contains_key("number") => self.own_repository(page),
            _ => Vec::new(),
        };
        if is_record {
            self.output.private_repositories.extend(private_repository(members).map(Path::new));
            self.output.has_forge_accounts |= is_forge_account(members);
        }
        let first_assertion = self.output.asserted.len();
        for (key, value) in members {
            self.key(scope, key);
            match value.as_str() {
                Some(path) if is_failed && scope.field(key) == Field::File => self.text(path),
                Some(_) if is_outside && ["name", "id"].contains(&&**key) => {}
                Some(url) if key == "url" && scope != Scope::Written && is_link_to(url, text("id")) => {
                    self.field(Field::Link, url)
                }
                _ if is_record && is_own_reference(key, value, members) => {}
                _ => self.member(scope, key, value, members),
            }
        }
        for mention in &own {
            self.output.written.remove(mention);
        }
        if is_outside {
            self.withdraw_addresses(first_assertion, text("id"));
        }
        self.name_senders(first_assertion);
    }

    /// Reads a member by the members beside it.
    fn member(&mut self, scope: Scope, key: &str, value: &Value, record: &Map<String, Value>) {
        let is_written = scope == Scope::Written;
        let has_id = record.contains_key("id");
        let path = || record.get("path").and_then(Value::as_str);
        let is_mail = key == "payload" && self.arguments.tool.has_mail;
        match value {
            Value::String(name) if key == "name" && !is_written && is_name_of(name, path()) => {}
            Value::String(name) if key == "name" && scope == Scope::Place && name.starts_with("spaces/") => {
                self.field(Field::Neutral, name)
            }
            // It may be a login or a display name, so it neither vouches nor makes anything suspect.
            Value::String(name) if !is_written && is_authors_handle(key, name, record) => {}
            // It may also be the sender's real address, so it makes nothing suspect.
            Value::String(label) if !is_written && label.contains('@') && is_writers_label(key, record) => {
                self.recipients(label)
            }
            // GitHub's users have a `login`, and any `name` that they like.
            Value::String(name) if key == "name" && (!has_id || record.contains_key("login")) => {
                self.text(name)
            }
            // Whoever shares a file chooses its channels.
            Value::Array(ids) if has_id && key == "channels" && ids.iter().all(Value::is_string) => {
                self.unknown_part(scope, key, value)
            }
            // In his own repository, an issue's writer chooses them.
            Value::Object(_) | Value::Array(_)
                if ASSIGNED.has(key) && self.arguments.searches_everywhere() =>
            {
                self.unknown_part(scope, key, value)
            }
            _ if key.len() > MAX_NAME_BYTES || is_written_map(key, value) => {
                self.value(Scope::Written, "", value)
            }
            Value::Object(_) | Value::Array(_) if has_id && !is_mail && is_unknown_part(scope, key) => {
                self.unknown_part(scope, key, value)
            }
            _ => self.value(scope, key, value),
        }
    }

    /// Reads a part of a record that a writer may have filled in. Its addresses and names clear nothing.
    fn unknown_part(&mut self, scope: Scope, key: &str, value: &Value) {
        let first_assertion = self.output.asserted.len();
        self.value(scope, key, value);
        let clears = |one: &mut Assertion| {
            matches!(one, Assertion::Address(_) | Assertion::Name(_) | Assertion::Repository(_))
        };
        self.output.claimed.extend(self.output.asserted.extract_if(first_assertion.., clears));
    }

    /// A guest's addresses clear nothing, and a suspect one makes the guest's id suspect.
    fn withdraw_addresses(&mut self, first_assertion: usize, id: Option<&str>) {
        let own = self.output.asserted.split_off(first_assertion);
        self.output.asserted.extend(own.into_iter().filter_map(|assertion| match assertion {
            Assertion::Address(address) => {
                Some(Assertion::Outside { name: handle(address.key()), id: handle(id?) })
            }
            other => Some(other),
        }));
    }

    /// Reads a mail's headers as the Gmail API lists them. Those of its parts are the writer's.
    fn headers(&mut self, items: &[Value]) {
        let header =
            |item| Some(Header { name: Value::get(item, "name")?.as_str()?, value: item["value"].as_str()? });
        let senders = items.iter().filter_map(header).filter(|header| header.is("from")).count();
        let lists = items.iter().filter_map(header).filter(|header| RECIPIENT_HEADERS.has(header.name));
        let copied =
            HashSet::from_iter(lists.flat_map(|list| mailboxes(list.value)).filter_map(|one| one.address));
        for item in items {
            match header(item) {
                Some(header) if senders == 1 && TRANSPORT_HEADERS.has(header.name) => {
                    self.transport(header.value, &copied)
                }
                Some(header) if senders == 1 => self.header(header),
                _ => self.value(Scope::Written, "", item),
            }
        }
    }

    /// Mail servers repeat the recipients, which makes those no more suspect than they are.
    fn transport(&mut self, text: &str, copied: &HashSet<Destination>) {
        mentions(text, None, &mut |mention| {
            if !mention.destination().is_some_and(|address| copied.contains(address)) {
                self.output.written.insert(mention);
            }
        });
    }

    pub(super) fn header(&mut self, header: Header<'_>) {
        if header.is("from") {
            self.field(Field::Identity, header.value);
        } else if RECIPIENT_HEADERS.has(header.name) {
            self.recipients(header.value);
        } else {
            self.key(Scope::Written, header.name);
            self.text(header.value);
        }
    }

    pub(super) fn recipients(&mut self, list: &str) {
        for mailbox in mailboxes(list) {
            let copied = mailbox.address.map(|address| Assertion::Copied { address, senders: Vec::new() });
            self.statements().extend(copied);
            self.text(mailbox.text);
            self.text(mailbox.comment);
        }
    }

    /// Gives the recipients of a message that has ended its senders. What has more addresses than those is a list of messages.
    pub(super) fn name_senders(&mut self, first_assertion: usize) {
        let message = &mut self.output.asserted[first_assertion..];
        let addresses = message.iter().filter_map(|assertion| match assertion {
            Assertion::Address(address) if address.kind == Kind::Email => Some(address),
            _ => None,
        });
        let found = Vec::from_iter(addresses.take(MAX_SENDERS + 1));
        let is_named =
            |one: &Assertion| matches!(one, Assertion::Copied { senders, .. } if !senders.is_empty());
        if found.is_empty() || found.len() > MAX_SENDERS || message.iter().any(is_named) {
            return;
        }
        let found = Vec::from_iter(found.into_iter().cloned());
        for assertion in message {
            if let Assertion::Copied { senders, .. } = assertion {
                senders.clone_from(&found);
            }
        }
    }

    /// Returns the list that takes what the result's fields state.
    fn statements(&mut self) -> &mut Vec<Assertion> {
        let is_record = self.arguments.tool.answer == Answer::Records;
        if is_record { &mut self.output.asserted } else { &mut self.output.claimed }
    }

    fn field(&mut self, field: Field, text: &str) {
        if matches!(field, Field::Id | Field::Identity)
            && let Some(id) = qualified_id(text)
        {
            return self.statements().push(Assertion::Name(handle(id)));
        }
        let is_word = !text.is_empty() && text.len() <= MAX_NAME_BYTES && !text.contains(char::is_whitespace);
        let tool = self.arguments.tool;
        let assertion = match field {
            Field::Recipients => return self.recipients(text),
            Field::File if tool.answer != Answer::Records && !tool.lists => {
                (is_word && !text.contains(['@', ':'])).then(|| Assertion::File(Path::new(text)))
            }
            Field::File if !text.contains('\n') => return self.entry("", text),
            Field::Neutral if is_word => return,
            Field::Identity if tool.has_commits && is_word && text.contains('@') => return,
            // Most ids are numbers and digests, which no text is remembered for.
            Field::Id if text.len() != UUID_DIGITS && text.bytes().all(|byte| byte.is_ascii_hexdigit()) => {
                return;
            }
            Field::Id if is_word && !text.contains(['@', ':']) => Some(Assertion::Name(handle(text))),
            Field::Ticket if is_word => project_of(text).map(handle).map(Assertion::Name),
            Field::Handle if is_word && !text.contains(['@', '/', ':']) => {
                Some(Assertion::Name(handle(text)))
            }
            Field::Repository if is_word && text.contains('/') => {
                Some(Assertion::Repository(Path::new(text)))
            }
            Field::Link => Link::parse(text).map(Assertion::Link),
            Field::Identity => return self.identity(text, is_word),
            _ => None,
        };
        match assertion {
            Some(assertion) => self.statements().push(assertion),
            None => self.text(text),
        }
    }

    fn identity(&mut self, text: &str, is_word: bool) {
        let whole = Destination::parse(text);
        if let Some(address) =
            whole.filter(|one| matches!(one.kind, Kind::Email | Kind::Account | Kind::Phone))
        {
            return self.statements().push(Assertion::Address(address));
        }
        if is_word && !text.contains([':', '<', '(']) {
            let name = handle(text);
            let is_repository = name.as_str().contains('/');
            return self.statements().push(if is_repository {
                Assertion::Repository(name)
            } else {
                Assertion::Name(name)
            });
        }
        let mut entries = Vec::from_iter(mailboxes(text));
        // A display name can spell further entries before the address.
        let Some(last) = entries.pop() else { return };
        let has_several_senders = text.matches('<').count() > usize::from(text.trim_end().ends_with('>'));
        if has_several_senders && entries.iter().any(|entry| entry.address.is_some()) {
            return self.text(text);
        }
        self.statements().extend(last.address.map(Assertion::Address));
        self.text(last.text);
        self.text(last.comment);
        if !entries.is_empty() {
            self.text(text);
        }
    }
}

/// Returns whether an entry's name only repeats the end of its path.
pub(super) fn is_name_of(name: &str, path: Option<&str>) -> bool {
    path.is_some_and(|path| name_of(path) == name)
}

/// Returns whether a record's URL leads to the page that the record is.
fn is_link_to(url: &str, id: Option<&str>) -> bool {
    id.is_some_and(|id| Link::parse(url).is_some_and(|link| link.page_id() == Some(Path::new(id).as_str())))
}

fn handle(text: &str) -> Path {
    Path::new(text.trim_start_matches(['#', '@']))
}

/// Returns whether a field has the account to which a bank has paid.
fn is_payee(key: &str, text: &str) -> bool {
    ["recipient", "payee", "beneficiary"].contains(&key)
        && Destination::parse(text).is_some_and(|one| one.kind == Kind::Account)
}
