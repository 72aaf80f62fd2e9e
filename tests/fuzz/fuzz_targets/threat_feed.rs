#![no_main]

use aesp_intel::{FeedKind, Intel};
use aesp_proto::Timestamp;

libfuzzer_sys::fuzz_target!(|document: &[u8]| {
    let now = Timestamp(1_767_225_600_000);
    for kind in [FeedKind::List, FeedKind::Stix, FeedKind::Misp] {
        if let Ok(intel) = Intel::read("fuzz", kind, document, now) {
            // No accepted network is so wide that it holds this address.
            assert_eq!(intel.source([0, 0, 0, 0].into(), now), None);
            // No accepted feed has entries but no indicator.
            let status = intel.status().remove(0);
            assert!(status.indicators > 0 || status.skipped + status.ignored == 0);
        }
    }
});
