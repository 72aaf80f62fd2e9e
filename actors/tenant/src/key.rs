use crate::{Error, TokenClaims, capture::Captures};

/// A configuration key: what it is called and which texts are its values.
#[derive(Debug, PartialEq, Eq)]
pub struct Key {
    /// What it is called.
    pub name: &'static str,
    /// What it decides.
    pub description: &'static str,
    /// What holds while nothing is set.
    pub default: &'static str,
    pub(crate) form: Form,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Form {
    Integer { min: u64, max: u64 },
    Choice(&'static [&'static str]),
    Secret { max_bytes: usize },
    Claims,
    Captures,
    PrivacyRules,
    Threat,
}

/// After how many days without use a service account is disabled; 0 for never.
pub const DISABLE_UNUSED_DAYS: &str = "accounts.disable_unused_days";
/// After how many days without use a service account is called unused.
pub(crate) const UNUSED_DAYS: &str = "accounts.unused_days";
/// For how many seconds a rejected call stays refused.
pub(crate) const REJECTION_TIME: &str = "approvals.rejection_seconds";
/// How much of arguments and results the audit log keeps.
pub(crate) const CAPTURE: &str = "audit.capture";
/// After how many seconds without a refresh a login ends; 0 for the usual day.
pub const LOGIN_IDLE: &str = "logins.idle_seconds";
/// Who can act only after a login with a second factor.
pub(crate) const LOGIN_MFA: &str = "logins.mfa";
/// For how many seconds a replaced refresh token still gets its successor.
pub const REFRESH_GRACE: &str = "logins.refresh_grace_seconds";
/// Whether a reused refresh token ends its login.
pub const REFRESH_REUSE: &str = "logins.refresh_reuse";
/// How long a session lives when its creator names no time, in seconds.
pub(crate) const SESSION_TTL: &str = "sessions.default_ttl_seconds";
/// How long a session lives at most, however often it is renewed, in seconds.
pub(crate) const SESSION_LIFETIME: &str = "sessions.max_lifetime_seconds";
/// What the tenant is used for, as policies see it.
pub(crate) const ENVIRONMENT: &str = "policy.environment";
/// Whether versions of policies must be simulated and run in shadow before they decide.
pub(crate) const POLICY_STAGES: &str = "policy.stages";
/// Whether calls are scanned for personal data, and masked.
pub(crate) const PRIVACY_MODE: &str = "privacy.mode";
/// What is done with which data.
pub(crate) const PRIVACY_RULES: &str = "privacy.rules";
/// How the tenant's budget stands, as policies see it.
pub(crate) const BUDGET_STATE: &str = "budget.state";
/// Whether Runtimes may register their own tools.
pub(crate) const RUNTIME_MODE: &str = "runtime.mode";
/// Whether a second person must approve an emergency override.
pub(crate) const SECOND_PERSON: &str = "emergency.second_person";
/// What notifications are signed with.
pub(crate) const WEBHOOK_SECRET: &str = "notification.webhook_secret";
/// What access tokens say beside what all of them do.
pub(crate) const TOKEN_CLAIMS: &str = "tokens.claims";
/// Whom access tokens say that they are from.
pub(crate) const TOKEN_ISSUER: &str = "tokens.issuer";
/// How long access tokens live, in seconds.
pub(crate) const TOKEN_LIFETIME: &str = "tokens.lifetime_seconds";

/// Every key, in the order of the names.
pub const KEYS: &[Key] = &[
    Key {
        name: DISABLE_UNUSED_DAYS,
        description: "After how many days without use a service account is disabled; 0 for never.",
        default: "0",
        form: Form::Integer { min: 0, max: 3_650 },
    },
    Key {
        name: UNUSED_DAYS,
        description: "After how many days without use a service account is listed as unused.",
        default: "90",
        form: Form::Integer { min: 1, max: 3_650 },
    },
    Key {
        name: REJECTION_TIME,
        description: "For how many seconds a call that an approver rejected is refused to the same principal, in any session.",
        default: "86400",
        form: Form::Integer { min: 1, max: 2_592_000 },
    },
    Key {
        name: CAPTURE,
        description: "What the audit log keeps of arguments and results, by tool: a JSON object such as {\"*\": \"DIGEST\", \"pay\": \"CONTENT\"}; SUMMARY for the rest.",
        default: "{}",
        form: Form::Captures,
    },
    Key {
        name: BUDGET_STATE,
        description: "What policies read as context.budget, unless a budget of the call stands worse: WITHIN, WARNING or EXCEEDED.",
        default: "WITHIN",
        form: Form::Choice(&["WITHIN", "WARNING", "EXCEEDED"]),
    },
    Key {
        name: SECOND_PERSON,
        description: "Whether a second person must approve an emergency override before it begins: REQUIRED or NOT_REQUIRED.",
        default: "REQUIRED",
        form: Form::Choice(&["REQUIRED", "NOT_REQUIRED"]),
    },
    Key {
        name: LOGIN_IDLE,
        description: "After how many seconds without a refresh a login ends; 0 for the usual day. Access tokens live at most half as long.",
        default: "0",
        form: Form::Integer { min: 0, max: 86_400 },
    },
    Key {
        name: LOGIN_MFA,
        description: "Who can act only after a login with a second factor: NOBODY or ADMINISTRATORS.",
        default: "NOBODY",
        form: Form::Choice(&["NOBODY", "ADMINISTRATORS"]),
    },
    Key {
        name: REFRESH_GRACE,
        description: "For how many seconds a replaced refresh token still gets its successor, from the same client; 0 for not at all.",
        default: "300",
        form: Form::Integer { min: 0, max: 3_600 },
    },
    Key {
        name: REFRESH_REUSE,
        description: "What a refresh token that is reused outside its grace period does to its login: END_LOGIN or KEEP_LOGIN. It is refused and alerted either way.",
        default: "END_LOGIN",
        form: Form::Choice(&["END_LOGIN", "KEEP_LOGIN"]),
    },
    Key {
        name: WEBHOOK_SECRET,
        description: "The secret that notifications to the tenant's webhooks are signed with. Never read back.",
        default: "",
        form: Form::Secret { max_bytes: 256 },
    },
    Key {
        name: ENVIRONMENT,
        description: "What policies read as context.environment: PRODUCTION, STAGING, TEST or DEVELOPMENT.",
        default: "PRODUCTION",
        form: Form::Choice(&["PRODUCTION", "STAGING", "TEST", "DEVELOPMENT"]),
    },
    Key {
        name: POLICY_STAGES,
        description: "Whether a version of a policy must be simulated, then run in shadow, before it decides: REQUIRED or NOT_REQUIRED.",
        default: "NOT_REQUIRED",
        form: Form::Choice(&["REQUIRED", "NOT_REQUIRED"]),
    },
    Key {
        name: PRIVACY_MODE,
        description: "OFF; SHADOW, which records the personal data in calls and changes no call; or ENFORCE, which also masks them.",
        default: "OFF",
        form: Form::Choice(&["OFF", "SHADOW", "ENFORCE"]),
    },
    Key {
        name: PRIVACY_RULES,
        description: "What is masked, and how: a JSON object with presets, rules, types, allow and name_tools. aesp privacy enable sets it.",
        default: "{}",
        form: Form::PrivacyRules,
    },
    Key {
        name: RUNTIME_MODE,
        description: "STRICT: Runtimes serve approved contracts only. DEVELOPMENT: they may register tools for one session.",
        default: "STRICT",
        form: Form::Choice(&["STRICT", "DEVELOPMENT"]),
    },
    Key {
        name: SESSION_TTL,
        description: "How long a session lives when its creator names no time, in seconds.",
        default: "3600",
        form: Form::Integer { min: 1, max: 86_400 },
    },
    Key {
        name: SESSION_LIFETIME,
        description: "How long a session lives at most, however often it is renewed, in seconds.",
        default: "2592000",
        form: Form::Integer { min: 60, max: 31_536_000 },
    },
    Key {
        name: aesp_threat::BEHAVIOUR,
        description: "Whether each principal's behaviour is compared with its baseline: on or off.",
        default: "on",
        form: Form::Threat,
    },
    Key {
        name: aesp_threat::KNOWN_DESTINATIONS,
        description: "Targets that are never flagged, with commas between them: domains, addresses, URLs, accounts, phone numbers, #channels, @users, repositories (acme/shop, acme/*), projects (project:WEB) and folders.",
        default: "",
        form: Form::Threat,
    },
    Key {
        name: aesp_threat::PLAYBOOKS,
        description: "Which alerts are answered with which actions: a JSON array of playbooks.",
        default: "[]",
        form: Form::Threat,
    },
    Key {
        name: aesp_threat::PROVENANCE,
        description: "What happens to a call that acts on untrusted text: off; record; approve, which holds it for an approver; or confirm, which also lets the agent's user decide.",
        default: "record",
        form: Form::Threat,
    },
    Key {
        name: TOKEN_CLAIMS,
        description: "Custom claims added to access tokens: a JSON object of claims, such as {\"groups\": \"{groups}\"}.",
        default: "{}",
        form: Form::Claims,
    },
    Key {
        name: TOKEN_ISSUER,
        description: "PLATFORM: access tokens are from the Host. TENANT: they are from an issuer of the tenant's own, below the Host's address.",
        default: "PLATFORM",
        form: Form::Choice(&["PLATFORM", "TENANT"]),
    },
    Key {
        name: TOKEN_LIFETIME,
        description: "How long access tokens live, in seconds; 0 for as long as the platform's.",
        default: "0",
        form: Form::Integer { min: 0, max: 3_600 },
    },
];

/// Whether Runtimes may bring their own tools.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RuntimeMode {
    /// They serve contracts that an administrator approved, and nothing else.
    #[default]
    Strict,
    /// They may register tools for one session; such tools are marked everywhere.
    Development,
}

impl Key {
    /// Finds the key of this name.
    ///
    /// # Errors
    /// [`Error::UnknownKey`].
    pub fn find(name: &str) -> Result<&'static Self, Error> {
        KEYS.iter()
            .find(|key| key.name == name)
            .ok_or_else(|| Error::UnknownKey(name.chars().take(64).collect()))
    }

    /// Returns whether the value is never read back.
    #[must_use]
    pub fn is_sensitive(&self) -> bool {
        matches!(self.form, Form::Secret { .. })
    }

    /// Returns the type as it is sent: `integer`, `string` or `secret`.
    #[must_use]
    pub fn type_name(&self) -> &'static str {
        match self.form {
            Form::Integer { .. } => "integer",
            Form::Threat if self.name == aesp_threat::PLAYBOOKS => "json",
            Form::Choice(_) | Form::Threat => "string",
            Form::Secret { .. } => "secret",
            Form::Claims | Form::Captures | Form::PrivacyRules => "json",
        }
    }

    /// Returns a value as it is stored: a choice in the key's own spelling, and any other text as it is.
    #[must_use]
    pub fn canonical<'a>(&self, text: &'a str) -> &'a str {
        match self.form {
            Form::Choice(choices) => aesp_proto::choice::find(text, choices).unwrap_or(text),
            _ => text,
        }
    }

    /// Checks that `text` is a value of this key. The refusal never repeats the text, which may be a secret.
    ///
    /// # Errors
    /// [`Error::InvalidValue`].
    pub fn check(&self, text: &str) -> Result<(), Error> {
        let (valid, expected) = match self.form {
            Form::Integer { min, max } => {
                let in_range = text.parse::<u64>().is_ok_and(|number| (min..=max).contains(&number));
                (in_range, format!("must be a whole number from {min} to {max}"))
            }
            Form::Choice(choices) => {
                (choices.contains(&text), format!("must be one of {}", choices.join(", ")))
            }
            Form::Secret { max_bytes } => {
                let fits = (1..=max_bytes).contains(&text.len()) && !text.chars().any(char::is_control);
                (fits, format!("must have 1 to {max_bytes} bytes without control characters"))
            }
            Form::Captures => (Captures::read(text).is_some(), Captures::EXPECTED.to_owned()),
            Form::PrivacyRules => match aesp_privacy::Rules::read(text) {
                Ok(_) => (true, String::new()),
                Err(why) => (false, format!("is not valid: {why}")),
            },
            Form::Threat => match aesp_threat::Settings::check(self.name, text) {
                Ok(()) => (true, String::new()),
                Err(expected) => (false, expected),
            },
            Form::Claims => match TokenClaims::read(text) {
                Ok(_) => (true, String::new()),
                Err(expected) => (false, format!("must be {expected}")),
            },
        };
        if valid { Ok(()) } else { Err(Error::InvalidValue { key: self.name, expected }) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_in_order_and_defaults_are_values() {
        assert!(KEYS.is_sorted_by_key(|key| key.name));
        for key in KEYS.iter().filter(|key| !key.is_sensitive()) {
            key.check(key.default).expect(key.name);
        }
    }

    #[test]
    fn a_refused_secret_is_not_repeated() {
        let key = Key::find(WEBHOOK_SECRET).expect("exists");
        let error = key.check("canary\u{7}").expect_err("has a control character");
        assert!(!format!("{error} {error:?}").contains("canary"));
    }
}
