//! Reads the arguments that have a format of their own: JSON, base64, a mail's source, a patch.

use aesp_destination::Kind;
use serde_json::{Map, Value};

use super::Arguments;
use crate::provenance::{content, effect, mail::Header, origin::Use, patch, raw, role::Role, target::Target};

impl Arguments {
    /// Reads a string that is wholly JSON as that object or list, one level deep. Returns whether it has. A file's content stays a text.
    pub(super) fn unpack_json(&mut self, role: Role, key: &str, text: &str) -> bool {
        let may_have_targets = match role {
            Role::Address | Role::Name(_) | Role::Attachment | Role::Other => true,
            Role::Content | Role::Text => ["body", "data", "message"].contains(&key),
            _ => false,
        };
        if self.is_unpacking || !may_have_targets || !text.trim_start().starts_with(['{', '[']) {
            return false;
        }
        let Ok(value) = serde_json::from_str(text) else { return false };
        self.is_unpacking = true;
        self.value(role, &value);
        self.is_unpacking = false;
        // Its keys, and members that a later one replaces, are sent too.
        self.string(if role == Role::Content { role } else { Role::Text }, text);
        true
    }

    /// Reads an object's `content` as it stands, since a plain word may pass for base64, and decoded.
    pub(super) fn content(&mut self, text: &str, members: &Map<String, Value>) {
        self.string(Role::Content, text);
        if let Some(plain) = content::decoded(members, self.is_for_forge) {
            self.string(Role::Content, &plain);
            self.decoded_texts.push(plain);
        }
    }

    /// Reads a patch as the content of the files that it names.
    pub(super) fn patch(&mut self, text: &str) {
        self.string(Role::Content, text);
        for (path, usage) in patch::files(text) {
            if usage == Use::Edit {
                self.targets.push(Target::named(Kind::File, path));
            } else {
                self.effects.extend(effect::file(path, usage));
            }
        }
    }

    /// Reads a message as the Gmail API takes it.
    pub(super) fn raw_mail(&mut self, text: &str) {
        let mail = raw::source(text);
        let unfolded = mail.replace("\r\n", "\n").replace("\n ", " ").replace("\n\t", " ");
        for header in unfolded.lines().take_while(|line| !line.is_empty()).filter_map(Header::parse) {
            if ["to", "cc", "bcc"].iter().any(|name| header.is(name)) {
                let known = self.targets.len();
                self.string(Role::Name(Kind::User), header.value);
                if !header.is("to") {
                    self.bystanders.extend(known..self.targets.len());
                }
            }
        }
        self.string(Role::Text, &mail);
        for part in raw::readable(&mail) {
            if part.is_encoded {
                self.string(Role::Text, &part.text);
            }
            self.decoded_texts.push(part.text);
        }
    }
}
