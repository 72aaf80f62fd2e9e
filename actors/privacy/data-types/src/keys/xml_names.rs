//! Names in which SQL Server, Access, SharePoint and .NET have escaped what XML forbids: `Last_x0020_Name`.

const ESCAPE_BYTES: usize = "_x0020_".len();

/// Returns a key without such escapes, if it has any.
pub(super) fn decoded(key: &[u8]) -> Option<Vec<u8>> {
    let first = (0..key.len()).find(|at| escaped(&key[*at..]).is_some())?;
    let mut name = key[..first].to_vec();
    let mut rest = &key[first..];
    while let Some((byte, after)) = rest.split_first() {
        if let Some(character) = escaped(rest) {
            name.extend(character.encode_utf8(&mut [0; 4]).bytes());
            rest = &rest[ESCAPE_BYTES..];
        } else {
            name.push(*byte);
            rest = after;
        }
    }
    Some(name)
}

/// Returns the character whose escape some bytes begin with.
fn escaped(bytes: &[u8]) -> Option<char> {
    let [b'_', b'x', digits @ .., b'_'] = bytes.get(..ESCAPE_BYTES)? else { return None };
    let add = |code: u32, digit: &u8| Some(code * 16 + char::from(*digit).to_digit(16)?);
    char::from_u32(digits.iter().try_fold(0, add)?)
}
