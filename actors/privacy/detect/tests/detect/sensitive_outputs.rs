//! Terraform's outputs, which a flag beside them marks as secrets.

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
