use std::fmt;

use data_encoding::HEXLOWER;

/// Names a distributed trace. The client chooses it: it joins records, and proves nothing.
///
/// Source: W3C Trace Context, §3.2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceId([u8; 16]);

impl TraceId {
    /// Reads 32 hexadecimal digits in lower case, not all zero.
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
        bytes(text).filter(|id| *id != [0; 16]).map(Self)
    }

    /// Returns the trace that a `traceparent` names; nothing for a malformed one, which is to be ignored.
    #[must_use]
    pub fn of_traceparent(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        let [version] = bytes(parts.next()?)?;
        let trace = Self::read(parts.next()?)?;
        let parent: [u8; 8] = bytes(parts.next()?)?;
        let [_flags] = bytes(parts.next()?)?;
        // Later versions may say more.
        let ends_well = version > 0 || parts.next().is_none();
        (version != 0xff && parent != [0; 8] && ends_well).then_some(trace)
    }
}

impl fmt::Display for TraceId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", u128::from_be_bytes(self.0))
    }
}

fn bytes<const N: usize>(text: &str) -> Option<[u8; N]> {
    let mut out = [0; N];
    (text.len() == 2 * N && HEXLOWER.decode_mut(text.as_bytes(), &mut out).is_ok()).then_some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_well_formed_traceparent_names_a_trace() {
        let (id, parent) = ("0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331");
        for good in [format!("00-{id}-{parent}-01"), format!("07-{id}-{parent}-00-more")] {
            assert_eq!(TraceId::of_traceparent(&good).unwrap().to_string(), id);
        }
        for bad in [
            String::new(),
            format!("00-{id}-{parent}"),
            format!("00-{id}-{parent}-01-more"),
            format!("ff-{id}-{parent}-01"),
            format!("00-{}-{parent}-01", id.to_uppercase()),
            format!("00-{:032}-{parent}-01", 0),
            format!("00-{id}-{:016}-01", 0),
            format!("00-{id}0-{parent}-01"),
            format!("ü-{id}-{parent}-01"),
        ] {
            assert_eq!(TraceId::of_traceparent(&bad), None, "{bad}");
        }
    }
}
