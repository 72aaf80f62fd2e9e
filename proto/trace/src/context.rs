use std::fmt;

use data_encoding::HEXLOWER;

/// Names a distributed trace. The client chooses it: it joins records, and proves nothing.
///
/// Source: W3C Trace Context, §3.2.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceId(pub(crate) [u8; 16]);

impl TraceId {
    /// Reads 32 hexadecimal digits in lower case, not all zero.
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
        bytes(text).filter(|id| *id != [0; 16]).map(Self)
    }
}

/// A place in a trace: the parent of the spans that follow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceContext {
    /// The trace.
    pub id: TraceId,
    /// None at the root of a trace that began here.
    pub(crate) span: Option<[u8; 8]>,
    pub(crate) is_sampled: bool,
}

impl TraceContext {
    /// Reads a `traceparent`. A malformed one is ignored.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.split('-');
        let [version] = bytes(parts.next()?)?;
        let id = TraceId::read(parts.next()?)?;
        let span: [u8; 8] = bytes(parts.next()?)?;
        let [flags] = bytes(parts.next()?)?;
        // Later versions may say more.
        let ends_well = version > 0 || parts.next().is_none();
        let context = Self { id, span: Some(span), is_sampled: flags & 1 == 1 };
        (version != 0xff && span != [0; 8] && ends_well).then_some(context)
    }

    /// Returns it as a `traceparent`; empty before the trace has a span.
    #[must_use]
    pub fn traceparent(&self) -> String {
        let text = |span| {
            format!("00-{}-{:016x}-{:02x}", self.id, u64::from_be_bytes(span), u8::from(self.is_sampled))
        };
        self.span.map(text).unwrap_or_default()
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
        let id = "0af7651916cd43dd8448eb211c80319c";
        let parent = "b7ad6b7169203331";
        for good in [format!("00-{id}-{parent}-01"), format!("07-{id}-{parent}-00-more")] {
            assert_eq!(TraceContext::parse(&good).unwrap().traceparent()[2..], good[2..55]);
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
            assert_eq!(TraceContext::parse(&bad), None, "{bad}");
        }
    }
}
