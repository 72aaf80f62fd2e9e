use aesp_screening::Settings;

use super::{Error, validate::Check};

impl Check<'_> {
    pub(super) fn security_tests(&self, settings: &Settings) -> Result<(), Error> {
        if settings.bait_address.is_unspecified() {
            return self.invalid(
                "security_tests.bait_address",
                settings.bait_address,
                "one address of this machine",
            );
        }
        for (at, scanner) in settings.scanners.iter().enumerate() {
            let key = |key: &str| format!("security_tests.scanners.{at}.{key}");
            if scanner.name.is_empty()
                || settings.scanners[..at].iter().any(|other| other.name == scanner.name)
            {
                return self.invalid(&key("name"), &scanner.name, "a name that no other scanner has");
            }
            if !scanner.program.is_absolute() {
                return self.invalid(&key("program"), scanner.program.display(), "an absolute path");
            }
            self.range(&key("timeout_ms"), scanner.timeout_ms, 100..=60_000)?;
        }
        Ok(())
    }
}
