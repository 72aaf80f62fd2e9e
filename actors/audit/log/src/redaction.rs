//! Takes personal data and credentials out of the free text of events, before they are sealed.

use std::sync::{Arc, OnceLock};

use aesp_proto::TenantId;

use crate::{Event, fields::OTHER_TENANT};

/// The fields that hold what a person has typed, or what another program has said.
const FREE_TEXT: [&str; 6] = ["cause", "change", "last_lines", "note", "reason", "source"];
/// Several times what a leaf keeps of a text, so that no value is cut before it is found.
const SCANNED_BYTES: usize = 32 << 10;

/// Finds the values that a tenant's log must not hold.
pub trait Redaction: Send + Sync {
    /// Returns the text with each such value replaced, or nothing if it stays as it is. It does no I/O: a writer may be waiting.
    fn redact(&self, tenant: TenantId, text: &str) -> Option<String>;
}

/// A recorder's [`Redaction`]. That needs tenants' settings, which a node loads after it has started its recorder.
#[derive(Clone, Default)]
pub(crate) struct Redactor(Arc<OnceLock<Box<dyn Redaction>>>);

impl Redactor {
    pub(crate) fn install(&self, redaction: Box<dyn Redaction>) {
        self.0.get_or_init(|| redaction);
    }

    pub(crate) fn text(&self, tenant: TenantId, text: &str) -> Option<String> {
        if text.is_empty() {
            return None;
        }
        self.0.get()?.redact(tenant, &text[..text.floor_char_boundary(SCANNED_BYTES)])
    }

    /// Redacts an event for its tenant. The copy of an operator's change is also redacted for the tenant that was changed.
    pub(crate) fn event(&self, mut event: Event) -> Event {
        let changed = field(&event, OTHER_TENANT).and_then(|id| id.parse::<TenantId>().ok());
        // The end of a server's outage must repeat its fields exactly, to end its alert. Their author has redacted them once.
        let repeats_fields = !event.external && field(&event, "scope") == Some("server");
        for tenant in std::iter::once(event.tenant).chain(changed) {
            self.replace(tenant, &mut event.details.reason);
            for (name, value) in &mut event.details.fields {
                if !repeats_fields && FREE_TEXT.contains(&name.as_str()) {
                    self.replace(tenant, value);
                }
            }
        }
        event
    }

    fn replace(&self, tenant: TenantId, text: &mut String) {
        if let Some(redacted) = self.text(tenant, text) {
            *text = redacted;
        }
    }
}

fn field<'a>(event: &'a Event, wanted: &str) -> Option<&'a str> {
    let (_, value) = event.details.fields.iter().find(|(name, _)| name == wanted)?;
    Some(value)
}
