//! Redacts the audit log's free text for the tenants whose calls are scanned.

use std::sync::Arc;

use aesp_audit::Redaction;
use aesp_call::Views;
use aesp_privacy::{Detector, Hints, Mode, Settings, redacted};
use aesp_proto::TenantId;

/// Stands for a text that exceeds the detector's limits.
const UNSCANNED: &str = "[not scanned]";
/// Events have their clients' addresses in any case, and alerts and failed connections can't be understood without them.
const KEPT_TYPE: &str = "IP_ADDRESS";

pub(crate) struct TenantRedaction(pub(crate) Views);

impl Redaction for TenantRedaction {
    fn redact(&self, tenant: TenantId, text: &str) -> Option<String> {
        let view = self.0.latest(tenant);
        let settings = view.as_ref().map(|view| view.tenant.config().privacy());
        let detector = detector(settings)?;
        without_values(&detector, text)
    }
}

/// Returns nothing for a tenant that scans no calls. One whose settings are unknown or unreadable may mask, and gets the built-in types.
fn detector(settings: Option<&Settings>) -> Option<Arc<Detector>> {
    if settings.is_some_and(|settings| settings.mode == Mode::Off) {
        return None;
    }
    let rules = settings.and_then(|settings| settings.rules().ok());
    Some(rules.map_or_else(Detector::builtin, |rules| Arc::clone(rules.detector())))
}

fn without_values(detector: &Detector, text: &str) -> Option<String> {
    let Ok(mut findings) = detector.scan_text(text, &Hints::default()) else {
        return Some(UNSCANNED.to_owned());
    };
    findings.retain(|finding| finding.data_type.name != KEPT_TYPE);
    if findings.is_empty() {
        return None;
    }
    Some(String::from_utf8_lossy(&redacted(text.as_bytes(), &findings)).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crash_loses_its_card_number_and_keeps_the_address() {
        let detector = Detector::builtin();
        let crash = "connected to 10.1.2.3\nValueError: invalid literal for int(): '4532 0151 1283 0366'";
        let wanted = "connected to 10.1.2.3\nValueError: invalid literal for int(): '[CREDIT_CARD]'";
        assert_eq!(without_values(&detector, crash).as_deref(), Some(wanted));
        assert_eq!(without_values(&detector, wanted), None);
    }

    #[test]
    fn only_a_tenant_that_is_known_not_to_scan_is_left_alone() {
        assert!(detector(Some(&Settings::new(Some("OFF"), None))).is_none());
        assert!(detector(Some(&Settings::new(Some("SHADOW"), None))).is_some());
        assert!(detector(Some(&Settings::new(Some("ENFORCE"), Some("unreadable")))).is_some());
        assert!(detector(None).is_some());
    }
}
