//! Variable-length integers (LEB128): seven bits per byte, least significant first; the high bit means that more bytes follow.

/// What was read is not what was written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Malformed;

/// Appends a number.
pub(crate) fn put(out: &mut Vec<u8>, mut number: u128) {
    while number >= 0x80 {
        out.push((number & 0x7f) as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

/// Appends bytes behind their length.
pub(crate) fn put_bytes(out: &mut Vec<u8>, bytes: &[u8]) {
    put(out, bytes.len() as u128);
    out.extend_from_slice(bytes);
}

/// Takes packed bytes apart.
pub(crate) struct Reader<'a>(pub(crate) &'a [u8]);

impl<'a> Reader<'a> {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes a number.
    pub(crate) fn wide(&mut self) -> Result<u128, Malformed> {
        let mut number = 0;
        for shift in (0..128).step_by(7) {
            let (byte, rest) = self.0.split_first().ok_or(Malformed)?;
            self.0 = rest;
            number |= u128::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return Ok(number);
            }
        }
        Err(Malformed)
    }

    /// Takes a number that fits in `T`.
    pub(crate) fn number<T: TryFrom<u128>>(&mut self) -> Result<T, Malformed> {
        // Nearly all have one byte.
        if let [small @ ..0x80, rest @ ..] = self.0 {
            self.0 = rest;
            return T::try_from(u128::from(*small)).map_err(|_| Malformed);
        }
        T::try_from(self.wide()?).map_err(|_| Malformed)
    }

    /// Passes over so many numbers.
    pub(crate) fn skip(&mut self, mut numbers: usize) -> Result<(), Malformed> {
        while numbers > 0 {
            // Each has at least one byte, and exactly one that is its last.
            numbers -= self.take(numbers)?.iter().filter(|byte| **byte < 0x80).count();
        }
        Ok(())
    }

    /// Takes so many bytes.
    pub(crate) fn take(&mut self, count: usize) -> Result<&'a [u8], Malformed> {
        let (bytes, rest) = self.0.split_at_checked(count).ok_or(Malformed)?;
        self.0 = rest;
        Ok(bytes)
    }

    /// Takes bytes behind their length.
    pub(crate) fn bytes(&mut self) -> Result<&'a [u8], Malformed> {
        let count = self.number()?;
        self.take(count)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn numbers_and_bytes_come_back(number: u128, bytes: Vec<u8>) {
            let mut out = Vec::new();
            put(&mut out, number);
            put_bytes(&mut out, &bytes);
            let mut reader = Reader(&out);
            prop_assert_eq!(reader.wide(), Ok(number));
            prop_assert_eq!(reader.bytes(), Ok(bytes.as_slice()));
            prop_assert!(reader.is_empty());
            // Truncation at any point is detected.
            let mut cut = Reader(&out[..out.len() - 1]);
            prop_assert!(cut.wide().is_err() || cut.bytes().is_err());
        }
    }
}
