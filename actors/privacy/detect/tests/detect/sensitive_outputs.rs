//! Terraform's outputs and JSON Web Keys, where a member beside a value marks it as a secret.

use crate::marked::{check_marked, mask};

#[test]
fn a_sensitive_value_is_a_secret() {
    check_marked(
        &[
            r#"{"outputs":{"conn":{"value":"«SECRET Xk29fjq7zAb»","type":"string","sensitive":true}}}"#,
            r#"{"conn":{"sensitive":true,"type":"string","value":"«SECRET Xk29fjq7zAb»"},"b":{"sensitive":false,"value":"Ym38gkr6yBc"}}"#,
            r#"{"conn":{"sensitive":true,"value":"«SECRET maple otter canyon»"}}"#,
            r#"{"db_password":{"sensitive":true,"value":"«PASSWORD Xk29fjq7zAb»"}}"#,
            r#"{"text":"{\n  \"conn\": {\n    \"value\": \"«SECRET Xk29fjq7zAb»\",\n    \"sensitive\": true\n  }\n}\n"}"#,
            r#"{"sensitive":true,"text":"Xk29fjq7zAb","id":"Ym38gkr6yBc"}"#,
        ],
        mask,
    );
}

#[test]
fn the_private_parts_of_a_web_key_are_secrets() {
    check_marked(
        &[
            r#"{"keys":[{"d":"«SECRET Xk29fjq7zAb-Lm04_Qw»","kty":"EC","crv":"P-256","x":"Ym38gkr6yBcPn15Rx"}]}"#,
            r#"{"kty":"RSA","n":"Ym38gkr6yBc","e":"AQAB","p":"«SECRET Xk29fjq7zAb»","qi":"«SECRET Zn47hls5xCd»"}"#,
            r#"{"text":"{\n  \"kty\": \"oct\",\n  \"k\": \"«SECRET Xk29fjq7zAbLm04Qw»\"\n}\n"}"#,
            r#"{"key":{"kty":"OKP","x":"Ym38gkr6yBc"},"d":"Xk29fjq7zAb"}"#,
        ],
        mask,
    );
}
