use ldap3::{LdapResult, controls::Control};

use crate::{Refusal, ber};

/// What a server says of a name and password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    Right,
    Wrong(Refusal),
    /// It does not judge: busy, not allowed to, something else.
    None(String),
}

/// Result codes.
///
/// Source: RFC 4511 §4.1.9.
const SUCCESS: u32 = 0;
const CONSTRAINT_VIOLATION: u32 = 19;
const NO_SUCH_OBJECT: u32 = 32;
const INVALID_DN: u32 = 34;
const INAPPROPRIATE: u32 = 48;
const INVALID_CREDENTIALS: u32 = 49;
const UNWILLING: u32 = 53;

/// Reads the outcome of a bind. A refusal names the account's state only where the server checks the password first: else whoever tries
/// names out would learn which there are.
pub(crate) fn verdict(result: &LdapResult) -> Verdict {
    match (result.rc, policy(&result.ctrls)) {
        (SUCCESS, Some(CHANGE_AFTER_RESET)) => Verdict::Wrong(Refusal::PasswordExpired),
        (SUCCESS, _) => Verdict::Right,
        (INVALID_CREDENTIALS, Some(PASSWORD_EXPIRED)) => Verdict::Wrong(Refusal::PasswordExpired),
        (INVALID_CREDENTIALS, Some(ACCOUNT_LOCKED)) | (CONSTRAINT_VIOLATION, _) => {
            Verdict::Wrong(Refusal::Locked)
        }
        (INVALID_CREDENTIALS, _) => Verdict::Wrong(by_text(&result.text)),
        (NO_SUCH_OBJECT | INVALID_DN | INAPPROPRIATE | UNWILLING, _) => {
            Verdict::Wrong(Refusal::WrongPassword)
        }
        _ => Verdict::None(result.to_string()),
    }
}

/// Source: draft-behera-ldap-password-policy §6.2.
const PASSWORD_EXPIRED: u64 = 0;
const ACCOUNT_LOCKED: u64 = 1;
const CHANGE_AFTER_RESET: u64 = 2;

fn policy(controls: &[Control]) -> Option<u64> {
    let control = controls.iter().find(|control| control.1.ctype == ber::PASSWORD_POLICY)?;
    ber::policy_error(control.1.val.as_deref()?)
}

/// Reads what Active Directory writes behind its refusal, such as `data 532,`. All but 775 (locked) come only after the right password.
///
/// Source: MS-ERREF 2.2 (the codes are Win32 errors in hexadecimal).
fn by_text(text: &str) -> Refusal {
    let code = text.split("data ").nth(1).and_then(|rest| rest.split(',').next());
    match code.map(str::trim) {
        Some("532" | "773") => Refusal::PasswordExpired,
        Some("533" | "701") => Refusal::Disabled,
        // Not at this time, or not from here.
        Some("530" | "531") => Refusal::Disabled,
        Some("775") => Refusal::Locked,
        _ => Refusal::WrongPassword,
    }
}

#[cfg(test)]
mod tests {
    use ldap3::controls::RawControl;

    use super::*;

    fn result(rc: u32, text: &str, policy: Option<u8>) -> LdapResult {
        let raw = |error| RawControl {
            ctype: ber::PASSWORD_POLICY.into(),
            crit: false,
            val: Some(vec![0x30, 3, 0x81, 1, error]),
        };
        let ctrls = policy.map(|error| Control(None, raw(error))).into_iter().collect();
        LdapResult { rc, matched: String::new(), text: text.into(), refs: Vec::new(), ctrls }
    }

    #[test]
    fn each_state_of_an_account_is_distinguished_from_a_wrong_password() {
        let active = |code: &str| {
            let text = format!(
                "80090308: LdapErr: DSID-0C0903A9, comment: AcceptSecurityContext error, data {code}, v1db1"
            );
            verdict(&result(49, &text, None))
        };
        assert_eq!(active("52e"), Verdict::Wrong(Refusal::WrongPassword));
        assert_eq!(active("525"), Verdict::Wrong(Refusal::WrongPassword));
        assert_eq!(active("533"), Verdict::Wrong(Refusal::Disabled));
        assert_eq!(active("701"), Verdict::Wrong(Refusal::Disabled));
        assert_eq!(active("773"), Verdict::Wrong(Refusal::PasswordExpired));
        assert_eq!(active("775"), Verdict::Wrong(Refusal::Locked));
        assert_eq!(verdict(&result(0, "", None)), Verdict::Right);
        assert_eq!(verdict(&result(0, "", Some(2))), Verdict::Wrong(Refusal::PasswordExpired));
        assert_eq!(verdict(&result(49, "", Some(0))), Verdict::Wrong(Refusal::PasswordExpired));
        assert_eq!(verdict(&result(49, "", Some(1))), Verdict::Wrong(Refusal::Locked));
        assert!(matches!(verdict(&result(51, "busy", None)), Verdict::None(_)));
    }
}
