//! Reads the `type` and the `system` of FHIR's identifiers: `{"type": {"coding": [{"code": "MR"}]}, "value": …}`.

/// Returns the key for a code of HL7's table 0203.
pub(crate) fn key_of(code: &str) -> Option<&'static str> {
    match code {
        "MR" => Some("medical_record_number"),
        "SS" => Some("ssn"),
        "DL" => Some("drivers_license"),
        "PPN" => Some("passport_number"),
        "NI" | "CZ" | "PRC" => Some("national_id"),
        "TAX" => Some("tax_id"),
        "MA" | "MC" | "MB" | "SN" | "HC" => Some("insurance_id"),
        _ => None,
    }
}

/// The member that has the text of an extension.
pub(crate) const EXTENSION_TEXT: &str = "valueString";

/// Returns the key for the `url` of an extension.
pub(crate) fn key_of_extension(url: &str) -> Option<&'static str> {
    match url.strip_prefix("http://hl7.org/fhir/StructureDefinition/")? {
        "patient-mothersMaidenName" => Some("mothers_maiden_name"),
        "humanname-own-name" | "humanname-fathers-family" | "humanname-mothers-family" => Some("last_name"),
        _ => None,
    }
}

/// Returns the key for a system, or the id of a secret in Azure Key Vault, whose name doesn't end with one.
#[inline]
pub(crate) fn key_of_system(system: &str) -> Option<&'static str> {
    if system == "sms" {
        return Some("mobile");
    }
    if system.starts_with("https://") && system.contains(".vault.azure.net/secrets/") {
        return Some("secret");
    }
    if system.starts_with("http://hl7.org/fhir/sid/passport-") {
        return Some("passport_number");
    }
    let arcs = system.strip_prefix("urn:oid:2.16.840.1.113883.4.")?;
    match arcs.split('.').next()? {
        "1" => Some("ssn"),
        "3" => Some("drivers_license"),
        "330" => Some("passport_number"),
        _ => None,
    }
}
