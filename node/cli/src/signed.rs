//! Reads the Host's signed statements.

use aesp_audit::Statement;

/// Refuses a repeated key at any depth: the signature would cover one of its values, and other readers may take the other.
pub(crate) fn statement(text: &str) -> Result<Statement, String> {
    let document = aesp_catalog::parse_document(text.as_bytes(), usize::MAX)?;
    serde_json::from_value(document).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    const SIGNED: &str =
        r#"{"format":"f","statement":{"total":"550.00","lines":[{"cost":5}]},"key":"","signature":""}"#;

    #[test]
    fn a_repeated_key_is_refused_at_any_depth() {
        assert_eq!(statement(SIGNED).unwrap().statement["total"], "550.00");
        for key in [r#""format":"#, r#""total":"#, r#""cost":"#] {
            let changed = SIGNED.replace(key, &format!(r#"{key}"0.00",{key}"#));
            assert!(statement(&changed).unwrap_err().contains("a key appears twice"), "{changed}");
        }
    }
}
