//! Finds the field that a browser's script types into: `getByLabel('Password').fill('x')`.

#[rustfmt::skip]
const TYPING_METHODS: [&str; 9] = [
    "fill", "type", "send_keys", "sendKeys", "SendKeys", "FillAsync", "pressSequentially", "press_sequentially", "setValue",
];
const ELEMENT_WORDS: [&str; 6] = ["_input", "_field", "_box", "Input", "Field", "Box"];

/// Returns the name of the field, if a call types into one. `selector` is the last string before the call.
pub(super) fn typed_into<'t>(
    callee: &'t str,
    selector: Option<&'t str>,
    knows: impl Fn(&str) -> bool,
) -> Option<&'t str> {
    let (receiver, method) = callee.rsplit_once('.')?;
    if !TYPING_METHODS.contains(&method) {
        return None;
    }
    // Without a variable before it, the method is called on another call's result.
    let field = if receiver.is_empty() { selected(selector?) } else { receiver.rsplit('.').next()? };
    let without_element = ELEMENT_WORDS.iter().find_map(|word| field.strip_suffix(word));
    Some(without_element.unwrap_or(field)).filter(|field| knows(field))
}

/// Returns a label, or the last name in a selector such as `input[name="ssn"]`.
fn selected(selector: &str) -> &str {
    let is_in_name = |sign: char| sign.is_alphanumeric() || "_- ".contains(sign);
    let mut names = selector.rsplit(|sign| !is_in_name(sign)).map(str::trim);
    names.find(|name| !name.is_empty()).unwrap_or_default()
}
