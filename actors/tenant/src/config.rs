use std::{collections::BTreeMap, fmt, sync::Arc, time::Duration};

use aesp_proto::TenantId;
use aesp_storage::{Scan, Transaction};
use secrecy::SecretString;

use crate::{
    Error, RuntimeMode, TokenClaims,
    capture::{Capture, Captures},
    config_row::ConfigRow,
    key::{
        BUDGET_STATE, CAPTURE, DISABLE_UNUSED_DAYS, ENVIRONMENT, Key, LOGIN_IDLE, LOGIN_MFA, POLICY_STAGES,
        PRIVACY_MODE, PRIVACY_RULES, REJECTION_TIME, RUNTIME_MODE, SECOND_PERSON, SESSION_LIFETIME,
        SESSION_TTL, TOKEN_CLAIMS, TOKEN_ISSUER, TOKEN_LIFETIME, UNUSED_DAYS, WEBHOOK_SECRET,
    },
};

/// A tenant's configuration at one revision; every value has its type.
#[derive(Default)]
pub struct Config {
    captures: Captures,
    privacy: aesp_privacy::Settings,
    threat: Arc<aesp_threat::Settings>,
    session_ttl: Option<Duration>,
    session_lifetime: Option<Duration>,
    rejection_time: Option<Duration>,
    environment: Option<String>,
    budget_state: Option<String>,
    requires_policy_stages: bool,
    runtime_mode: RuntimeMode,
    webhook_secret: Option<SecretString>,
    alone_in_emergencies: bool,
    unused_days: Option<u32>,
    disable_unused_days: u32,
    token_claims: TokenClaims,
    token_issuer: bool,
    token_lifetime: Option<Duration>,
    login_idle: Option<Duration>,
    requires_mfa: bool,
}

impl Config {
    pub(crate) async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        let rows = tx.scan::<ConfigRow>(tenant, Scan::default()).await?;
        let set = rows.into_iter().filter_map(|(name, row)| Some((name, row.0.value?)));
        Ok(Self::from_values(&set.collect()))
    }

    /// Reads the values; one that an older release let through and this one refuses counts as not set.
    pub(crate) fn from_values(values: &BTreeMap<String, String>) -> Self {
        let value = |name: &str| {
            let text = values.get(name)?;
            Key::find(name).ok()?.check(text).ok()?;
            Some(text.as_str())
        };
        let seconds = |name: &str| value(name)?.parse().ok().map(Duration::from_secs);
        Self {
            captures: value(CAPTURE).and_then(Captures::read).unwrap_or_default(),
            // Rules that can't be read refuse calls: to ignore them would unmask data.
            privacy: aesp_privacy::Settings::new(
                value(PRIVACY_MODE),
                values.get(PRIVACY_RULES).map(String::as_str),
            ),
            threat: Arc::new(aesp_threat::Settings::new(value)),
            session_ttl: seconds(SESSION_TTL),
            session_lifetime: seconds(SESSION_LIFETIME),
            rejection_time: seconds(REJECTION_TIME),
            environment: value(ENVIRONMENT).map(str::to_owned),
            budget_state: value(BUDGET_STATE).map(str::to_owned),
            requires_policy_stages: value(POLICY_STAGES) == Some("REQUIRED"),
            runtime_mode: match value(RUNTIME_MODE) {
                Some("DEVELOPMENT") => RuntimeMode::Development,
                _ => RuntimeMode::Strict,
            },
            webhook_secret: value(WEBHOOK_SECRET).map(SecretString::from),
            alone_in_emergencies: value(SECOND_PERSON) == Some("NOT_REQUIRED"),
            unused_days: value(UNUSED_DAYS).and_then(|days| days.parse().ok()),
            disable_unused_days: value(DISABLE_UNUSED_DAYS)
                .and_then(|days| days.parse().ok())
                .unwrap_or_default(),
            token_claims: value(TOKEN_CLAIMS)
                .and_then(|text| TokenClaims::read(text).ok())
                .unwrap_or_default(),
            token_issuer: value(TOKEN_ISSUER) == Some("TENANT"),
            token_lifetime: seconds(TOKEN_LIFETIME).filter(|lifetime| !lifetime.is_zero()),
            login_idle: seconds(LOGIN_IDLE).filter(|idle| !idle.is_zero()),
            requires_mfa: value(LOGIN_MFA) == Some("ADMINISTRATORS"),
        }
    }

    /// Returns how much of this tool's arguments and results the audit log keeps.
    #[must_use]
    pub fn capture(&self, tool: &str) -> Capture {
        self.captures.of(tool)
    }

    /// Returns whether the content of any tool's calls is captured.
    #[must_use]
    pub fn captures_content(&self) -> bool {
        self.captures.has_content()
    }

    /// Returns what is done with personal data in calls.
    #[must_use]
    pub fn privacy(&self) -> &aesp_privacy::Settings {
        &self.privacy
    }

    /// Returns the names and patterns of tools in the value of a key.
    #[must_use]
    pub fn named_tools(&self, key: &str) -> Vec<String> {
        match (key, self.privacy.rules()) {
            (CAPTURE, _) => self.captures.named_tools().map(str::to_owned).collect(),
            (PRIVACY_RULES, Ok(rules)) => rules.named_tools().map(str::to_owned).collect(),
            _ => Vec::new(),
        }
    }

    /// Returns what is done about threats.
    #[must_use]
    pub fn threat(&self) -> &Arc<aesp_threat::Settings> {
        &self.threat
    }

    /// Returns how long a session lives when its creator names no time.
    #[must_use]
    pub fn session_ttl(&self) -> Duration {
        self.session_ttl.unwrap_or(Duration::from_secs(3_600))
    }

    /// Returns how long a session lives at most, however often it is renewed.
    #[must_use]
    pub fn session_lifetime(&self) -> Duration {
        self.session_lifetime.unwrap_or(Duration::from_secs(2_592_000))
    }

    /// Returns what the tenant is used for, as policies see it.
    #[must_use]
    pub fn environment(&self) -> &str {
        self.environment.as_deref().unwrap_or("PRODUCTION")
    }

    /// Returns how the tenant's budget stands, as its cost system said last.
    #[must_use]
    pub fn budget_state(&self) -> &str {
        self.budget_state.as_deref().unwrap_or("WITHIN")
    }

    /// Returns whether versions of policies must be simulated and run in shadow before they decide.
    #[must_use]
    pub fn requires_policy_stages(&self) -> bool {
        self.requires_policy_stages
    }

    /// Returns whether Runtimes may register their own tools.
    #[must_use]
    pub fn runtime_mode(&self) -> RuntimeMode {
        self.runtime_mode
    }

    /// Returns whether an emergency override begins without a second person.
    #[must_use]
    pub fn alone_in_emergencies(&self) -> bool {
        self.alone_in_emergencies
    }

    /// Returns how long a call that an approver rejected stays refused.
    #[must_use]
    pub fn rejection_time(&self) -> Duration {
        self.rejection_time.unwrap_or(Duration::from_secs(86_400))
    }

    /// Returns after how many days without use a service account is called unused.
    #[must_use]
    pub fn unused_days(&self) -> u32 {
        self.unused_days.unwrap_or(90)
    }

    /// Returns after how many days without use a service account is disabled, if it is.
    #[must_use]
    pub fn disable_unused_days(&self) -> Option<u32> {
        Some(self.disable_unused_days).filter(|days| *days > 0)
    }

    /// Returns what access tokens say beside what all of them do.
    #[must_use]
    pub fn token_claims(&self) -> &TokenClaims {
        &self.token_claims
    }

    /// Returns whether access tokens are from an issuer of the tenant's own.
    #[must_use]
    pub fn token_issuer(&self) -> bool {
        self.token_issuer
    }

    /// Returns how long access tokens live, if not as long as the platform's.
    #[must_use]
    pub fn token_lifetime(&self) -> Option<Duration> {
        self.token_lifetime
    }

    /// Returns after how long without use a login ends, if the tenant has said so.
    #[must_use]
    pub fn login_idle(&self) -> Option<Duration> {
        self.login_idle
    }

    /// Returns how long an access token may live, so that a client in use refreshes it before its login counts as idle.
    #[must_use]
    pub fn longest_token(&self) -> Option<Duration> {
        self.login_idle.map(|idle| Duration::from_secs(idle.as_secs().div_ceil(2)))
    }

    /// Returns whether administrators can act only after a login with a second factor.
    #[must_use]
    pub fn requires_mfa(&self) -> bool {
        self.requires_mfa
    }

    /// Returns what notifications are signed with, if anything.
    #[must_use]
    pub fn webhook_secret(&self) -> Option<&SecretString> {
        self.webhook_secret.as_ref()
    }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config")
            .field("session_ttl", &self.session_ttl())
            .field("session_lifetime", &self.session_lifetime())
            .field("runtime_mode", &self.runtime_mode)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_set_is_as_the_keys_say() {
        let config = Config::default();
        let default = |name| Key::find(name).expect("exists").default;
        assert_eq!(config.session_ttl().as_secs().to_string(), default(SESSION_TTL));
        assert_eq!(config.session_lifetime().as_secs().to_string(), default(SESSION_LIFETIME));
        assert_eq!(config.runtime_mode(), RuntimeMode::Strict);
        assert_eq!(config.unused_days().to_string(), default(UNUSED_DAYS));
        assert_eq!(
            config.disable_unused_days().unwrap_or_default().to_string(),
            default(DISABLE_UNUSED_DAYS)
        );
    }
}
