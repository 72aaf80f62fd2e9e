use std::collections::BTreeMap;

/// Reads lines of `NAME=value`, with comments, `export` and quotes.
pub(super) fn parse(text: &str) -> Result<BTreeMap<String, String>, String> {
    let lines =
        (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let variable = |(number, line): (u32, &str)| {
        let wrong = || format!("line {number} of envFile is not NAME=value on one line");
        let (name, value) = line.trim_start_matches("export ").split_once('=').ok_or_else(wrong)?;
        let value = value.trim();
        let value = match value.chars().next() {
            Some(quote @ ('"' | '\'')) => {
                let (inside, after) = value[1..].split_once(quote).ok_or_else(wrong)?;
                if !after.is_empty() && !after.trim_start().starts_with('#') {
                    return Err(wrong());
                }
                if quote == '"' { inside.replace("\\n", "\n") } else { inside.to_owned() }
            }
            _ => value.split(" #").next().unwrap_or_default().trim_end().to_owned(),
        };
        Ok((name.trim().to_owned(), value))
    };
    lines.map(variable).collect()
}
