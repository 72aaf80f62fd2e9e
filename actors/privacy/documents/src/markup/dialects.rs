//! The names by which SAML, CDA, JMeter and property lists mean standard keys.

use std::ops::Range;

use super::tree::{Node, Tree};

/// The root of identifiers that are US social security numbers.
const SSN_ROOT: &str = "2.16.840.1.113883.4.1";
/// The elements that follow a `<key>` in a property list.
pub(super) const PROPERTY_LIST_TYPES: [&str; 7] =
    ["string", "integer", "real", "date", "data", "dict", "array"];
/// An argument of JMeter has fewer children.
const MAX_PROPERTIES: usize = 16;

/// A value whose key the dialect implies.
pub(super) struct Implied {
    pub(super) key: &'static str,
    pub(super) span: Range<usize>,
}

/// Returns the key that a label means: the last part of a claim's URI, or a standard key for an LDAP attribute.
pub(super) fn label_key(label: &str) -> &str {
    let is_uri = label.starts_with("urn:") || label.starts_with("http://") || label.starts_with("https://");
    let name = if is_uri { label.rsplit(['/', ':', '#']).next().unwrap_or(label) } else { label };
    match name {
        "2.5.4.4" => "last_name",
        "2.5.4.42" => "first_name",
        "2.5.4.3" | "2.16.840.1.113730.3.1.241" => "full_name",
        "2.5.4.9" => "street",
        "2.5.4.17" => "postal_code",
        "2.5.4.20" | "0.9.2342.19200300.100.1.41" => "phone",
        "0.9.2342.19200300.100.1.3" => "email",
        _ => name,
    }
}

/// Returns the value of an element of a clinical document (HL7 CDA) whose name is no standard key.
pub(super) fn clinical(tree: &Tree<'_>, node: &Node<'_>, parent: &Node<'_>) -> Option<Implied> {
    let span_of = |name| tree.attribute(node, name).map(|attribute| attribute.value.clone());
    match node.name() {
        "birthTime" => Some(Implied { key: "date_of_birth", span: span_of("value")? }),
        "telecom" => {
            let span = span_of("value")?;
            let (scheme, number) = tree.text[span.clone()].split_once(':')?;
            let key = if scheme == "mailto" { "email" } else { "phone" };
            let is_contact = matches!(scheme, "tel" | "fax" | "mailto");
            is_contact.then_some(Implied { key, span: span.end - number.len()..span.end })
        }
        "id" if tree.attribute_text(node, "root") == Some(SSN_ROOT) => {
            Some(Implied { key: "ssn", span: span_of("extension")? })
        }
        "id" if parent.name() == "patientRole" => {
            Some(Implied { key: "medical_record_number", span: span_of("extension")? })
        }
        _ => None,
    }
}

/// Returns the sibling that names the value of an argument or a header in a test plan of JMeter.
pub(super) fn naming_property(tree: &Tree<'_>, node: &Node<'_>, siblings: &[usize]) -> Option<usize> {
    if node.tag != "stringProp" || siblings.len() > MAX_PROPERTIES {
        return None;
    }
    let kind = tree.attribute_text(node, "name")?.strip_suffix(".value")?;
    let names_kind = |name: &str| name.strip_suffix(".name") == Some(kind);
    siblings
        .iter()
        .copied()
        .find(|index| tree.attribute_text(&tree.nodes[*index], "name").is_some_and(names_kind))
}

/// Returns whether an element declares or documents a field, and holds no data: XSD, XSLT, and the comments of .NET.
pub(super) fn is_declaration(tree: &Tree<'_>, node: &Node<'_>) -> bool {
    let prefix = node.tag.split_once(':').map(|(prefix, _)| prefix);
    let before = tree.text[..node.span.start].trim_end_matches(' ');
    matches!(prefix, Some("xs" | "xsd" | "xsl" | "wsdl"))
        || (node.tag == "param" && (before.ends_with("///") || before.ends_with("'''")))
}
