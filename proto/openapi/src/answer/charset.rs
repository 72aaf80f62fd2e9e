//! Decodes text by its byte order mark, the header's `charset`, or its own declaration.

/// How far into XML or HTML a declaration is looked for.
const DECLARATION_BYTES: usize = 1024;

// The characters of the bytes from 0x80.
const WINDOWS_1250: &str = "€\u{81}‚\u{83}„…†‡\u{88}‰Š‹ŚŤŽŹ\u{90}‘’“”•–—\u{98}™š›śťžź\u{a0}ˇ˘Ł¤Ą¦§¨©Ş«¬\u{ad}®Ż°±˛ł´µ¶·¸ąş»Ľ\
    ˝ľżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢßŕáâăäĺćçčéęëěíîďđńňóôőö÷řůúűüýţ˙";
const WINDOWS_1251: &str = "ЂЃ‚ѓ„…†‡€‰Љ‹ЊЌЋЏђ‘’“”•–—\u{98}™љ›њќћџ\u{a0}ЎўЈ¤Ґ¦§Ё©Є«¬\u{ad}®Ї°±Ііґµ¶·ё№є»јЅѕїАБВГДЕЖЗИЙКЛМНОПР\
    СТУФХЦЧШЩЪЫЬЭЮЯабвгдежзийклмнопрстуфхцчшщъыьэюя";
const WINDOWS_1252: &str = "€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8d}Ž\u{8f}\u{90}‘’“”•–—˜™š›œ\u{9d}žŸ\u{a0}¡¢£¤¥¦§¨©ª«¬\u{ad}®¯°±²³´µ¶·¸¹º»¼\
    ½¾¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõö÷øùúûüýþÿ";
const ISO_8859_2: &str = "\u{80}\u{81}\u{82}\u{83}\u{84}\u{85}\u{86}\u{87}\u{88}\u{89}\u{8a}\u{8b}\u{8c}\u{8d}\u{8e}\u{8f}\
    \u{90}\u{91}\u{92}\u{93}\u{94}\u{95}\u{96}\u{97}\u{98}\u{99}\u{9a}\u{9b}\u{9c}\u{9d}\u{9e}\u{9f}\
    \u{a0}Ą˘Ł¤ĽŚ§¨ŠŞŤŹ\u{ad}ŽŻ°ą˛ł´ľśˇ¸šşťź˝žżŔÁÂĂÄĹĆÇČÉĘËĚÍÎĎĐŃŇÓÔŐÖ×ŘŮÚŰÜÝŢßŕáâăäĺćçčéęëěíîďđńňóôő\
    ö÷řůúűüýţ˙";
const ISO_8859_15: &str = "\u{80}\u{81}\u{82}\u{83}\u{84}\u{85}\u{86}\u{87}\u{88}\u{89}\u{8a}\u{8b}\u{8c}\u{8d}\u{8e}\u{8f}\
    \u{90}\u{91}\u{92}\u{93}\u{94}\u{95}\u{96}\u{97}\u{98}\u{99}\u{9a}\u{9b}\u{9c}\u{9d}\u{9e}\u{9f}\
    \u{a0}¡¢£€¥Š§š©ª«¬\u{ad}®¯°±²³Žµ¶·ž¹º»ŒœŸ¿ÀÁÂÃÄÅÆÇÈÉÊËÌÍÎÏÐÑÒÓÔÕÖ×ØÙÚÛÜÝÞßàáâãäåæçèéêëìíîïðñòóôõ\
    ö÷øùúûüýþÿ";

pub(super) struct Decoded {
    /// Nothing if the bytes are no text that can be read.
    pub(super) text: Option<String>,
    pub(super) note: Option<&'static str>,
}

impl Decoded {
    fn exact(text: Option<String>) -> Self {
        Self { text, note: None }
    }
}

pub(super) fn decode(content_type: &str, bytes: &[u8]) -> Decoded {
    let label = value_of("charset=", content_type).or_else(|| declared(bytes)).unwrap_or_default();
    match (bytes, label.as_str()) {
        ([0xef, 0xbb, 0xbf, rest @ ..], _) => from_bytes(rest, "utf8"),
        ([0xff, 0xfe, rest @ ..], _) => Decoded::exact(from_utf16(rest, u16::from_le_bytes)),
        ([0xfe, 0xff, rest @ ..], _) => Decoded::exact(from_utf16(rest, u16::from_be_bytes)),
        (_, "utf16be") | ([0, ..], "utf16") => Decoded::exact(from_utf16(bytes, u16::from_be_bytes)),
        // .NET declares UTF-16 in XML that it then sends as UTF-8.
        (_, "utf16le" | "utf16") if label == "utf16le" || bytes.contains(&0) => {
            Decoded::exact(from_utf16(bytes, u16::from_le_bytes))
        }
        _ => from_bytes(bytes, &label),
    }
}

/// Valid UTF-8 wins over any label: servers add a default one, and other text is hardly ever valid UTF-8.
fn from_bytes(bytes: &[u8], label: &str) -> Decoded {
    if bytes.contains(&0) {
        return Decoded::exact(None);
    }
    if let Ok(text) = str::from_utf8(bytes) {
        return Decoded::exact(Some(text.to_owned()));
    }
    if let Some(table) = table(label) {
        return Decoded::exact(Some(from_table(bytes, table)));
    }
    if !matches!(label, "" | "utf8") {
        return Decoded {
            text: None,
            note: Some("The body's charset can't be read, so it is passed on as bytes."),
        };
    }
    if has_controls(bytes) {
        return Decoded::exact(None);
    }
    if bytes.utf8_chunks().any(|chunk| !chunk.valid().is_ascii()) {
        let text = Some(String::from_utf8_lossy(bytes).into_owned());
        return Decoded {
            text,
            note: Some("The body has bytes that are not UTF-8. They are shown as U+FFFD."),
        };
    }
    let text = Some(from_table(bytes, WINDOWS_1252));
    Decoded { text, note: Some("The body is not UTF-8. It was read as windows-1252.") }
}

/// Returns whether there are control characters that text doesn't have. Logs have escapes for colours.
pub(super) fn has_controls(bytes: &[u8]) -> bool {
    bytes.iter().any(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace() && *byte != 0x1b)
}

/// As browsers do, this reads Latin-1 and ASCII as windows-1252.
fn table(label: &str) -> Option<&'static str> {
    match label {
        "windows1250" | "cp1250" => Some(WINDOWS_1250),
        "windows1251" | "cp1251" => Some(WINDOWS_1251),
        "windows1252" | "cp1252" | "iso88591" | "latin1" | "usascii" | "ascii" => Some(WINDOWS_1252),
        "iso88592" | "latin2" => Some(ISO_8859_2),
        "iso885915" | "latin9" => Some(ISO_8859_15),
        _ => None,
    }
}

fn from_table(bytes: &[u8], upper_half: &str) -> String {
    let characters: Vec<char> = ('\0'..='\x7f').chain(upper_half.chars()).collect();
    bytes.iter().map(|&byte| characters[usize::from(byte)]).collect()
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> Option<String> {
    let (pairs, []) = bytes.as_chunks() else { return None };
    let text: String = char::decode_utf16(pairs.iter().copied().map(unit)).collect::<Result<_, _>>().ok()?;
    if text.contains('\0') { None } else { Some(text) }
}

/// Returns the label in the declaration of XML, or in a `meta` element of HTML.
fn declared(bytes: &[u8]) -> Option<String> {
    let start = String::from_utf8_lossy(&bytes[..bytes.len().min(DECLARATION_BYTES)]);
    match start.strip_prefix("<?xml") {
        Some(rest) => value_of("encoding=", rest.split("?>").next()?),
        None if start.trim_start().starts_with('<') => value_of("charset=", &start),
        None => None,
    }
}

/// Returns the label behind a key, in lower case and without separators.
fn value_of(key: &str, text: &str) -> Option<String> {
    let lower = text.to_ascii_lowercase();
    let value = lower.split_once(key)?.1.trim_start_matches(['"', '\'', ' ']);
    let label = value.chars().filter(|character| !matches!(character, '-' | '_'));
    Some(label.take_while(char::is_ascii_alphanumeric).collect())
}
