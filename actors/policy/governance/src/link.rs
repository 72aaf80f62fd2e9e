use aesp_proto::{ApprovalId, PrincipalId, TenantId, Timestamp};
use aesp_storage::TenantKeys;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::BASE64URL_NOPAD;

use crate::{Error, Verdict};

/// What is signed begins with it, so that no other digest of the tenant's keys is a signature.
const PURPOSE: &[u8] = b"aesp approval link 1";
const CONTENT_BYTES: usize = 3 * 16 + 2 + 1 + 8;
const SIGNATURE_BYTES: usize = 32;

/// A decision that somebody may take by a link: one approver's, on one stage of one request, and only this one. It is good once because
/// nobody decides twice in a stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Link {
    /// Whose request it is.
    pub tenant: TenantId,
    /// The request.
    pub approval: ApprovalId,
    /// Who decides by it.
    pub approver: PrincipalId,
    /// The stage whose turn it was.
    pub stage: u16,
    /// What is decided.
    pub verdict: Verdict,
    /// Until when.
    pub expires_at: Timestamp,
}

impl Link {
    /// Returns the token of the link, signed with the tenant's keys: 124 letters, digits, `-` and `_`.
    #[must_use]
    pub fn sign(&self, keys: &TenantKeys) -> String {
        let verdict = u8::from(self.verdict == Verdict::Approve);
        let mut content = Vec::with_capacity(CONTENT_BYTES + SIGNATURE_BYTES);
        content.extend_from_slice(self.tenant.as_bytes());
        content.extend_from_slice(self.approval.as_bytes());
        content.extend_from_slice(self.approver.as_bytes());
        content.extend_from_slice(&self.stage.to_be_bytes());
        content.push(verdict);
        content.extend_from_slice(&self.expires_at.0.to_be_bytes());
        let signature = signature(keys, &content);
        content.extend_from_slice(&signature);
        BASE64URL_NOPAD.encode(&content)
    }

    /// Returns the tenant whose keys must have signed the token.
    ///
    /// # Errors
    /// [`Error::Link`] if it is none.
    pub fn tenant_of(token: &str) -> Result<TenantId, Error> {
        let bytes = decode(token)?;
        Ok(TenantId::from_bytes(part(&bytes, 0)))
    }

    /// Reads a token that the tenant's keys have signed, before its time is over.
    ///
    /// # Errors
    /// [`Error::Link`].
    pub fn verify(token: &str, keys: &TenantKeys, now: Timestamp) -> Result<Self, Error> {
        let bytes = decode(token)?;
        let (content, signed) = bytes.split_at(CONTENT_BYTES);
        if verify_slices_are_equal(&signature(keys, content), signed).is_err() {
            return Err(Error::Link("the link is not of this Host, or not whole"));
        }
        let link = Self {
            tenant: TenantId::from_bytes(part(content, 0)),
            approval: ApprovalId::from_bytes(part(content, 16)),
            approver: PrincipalId::from_bytes(part(content, 32)),
            stage: u16::from_be_bytes(part(content, 48)),
            verdict: if part::<1>(content, 50) == [1] { Verdict::Approve } else { Verdict::Reject },
            expires_at: Timestamp(i64::from_be_bytes(part(content, 51))),
        };
        if now >= link.expires_at {
            return Err(Error::Link("the link is too old"));
        }
        Ok(link)
    }
}

fn decode(token: &str) -> Result<Vec<u8>, Error> {
    let bytes = BASE64URL_NOPAD.decode(token.as_bytes()).ok();
    let bytes = bytes.filter(|bytes| bytes.len() == CONTENT_BYTES + SIGNATURE_BYTES);
    bytes.ok_or(Error::Link("the link is not of this Host, or not whole"))
}

/// Returns a part of what has the length of a token.
fn part<const N: usize>(bytes: &[u8], from: usize) -> [u8; N] {
    *bytes[from..].first_chunk().expect("the length was checked")
}

fn signature(keys: &TenantKeys, content: &[u8]) -> [u8; SIGNATURE_BYTES] {
    keys.digest(&[PURPOSE, content].concat())
}

#[cfg(test)]
mod tests {
    use aesp_storage::Store;

    use super::*;

    #[tokio::test]
    async fn a_link_is_good_for_what_was_signed_and_in_time() {
        let now = Timestamp(1_000);
        let keys = async || {
            let store = Store::for_tests();
            store
                .run::<_, Error, _>(|tx| {
                    Box::pin(async move { Ok(tx.tenant_keys(TenantId::PLATFORM).await?) })
                })
                .await
        };
        let others = keys().await.unwrap();
        let keys = keys().await.unwrap();
        let link = Link {
            tenant: TenantId::PLATFORM,
            approval: ApprovalId::from_bytes([1; 16]),
            approver: PrincipalId::from_bytes([2; 16]),
            stage: 300,
            verdict: Verdict::Reject,
            expires_at: Timestamp(2_000),
        };
        let token = link.sign(&keys);
        assert_eq!(Link::verify(&token, &keys, now).unwrap(), link);
        assert_eq!(Link::tenant_of(&token).unwrap(), TenantId::PLATFORM);
        assert!(Link::verify(&token, &keys, Timestamp(2_000)).is_err(), "it is too old");
        assert!(Link::verify(&token, &others, now).is_err(), "another Host signed it");
        // Each bit counts: of the decision, too.
        for at in 0..CONTENT_BYTES + SIGNATURE_BYTES {
            let mut bytes = BASE64URL_NOPAD.decode(token.as_bytes()).unwrap();
            bytes[at] ^= 1;
            assert!(Link::verify(&BASE64URL_NOPAD.encode(&bytes), &keys, now).is_err(), "byte {at}");
        }
        assert!(["", "AAAA", &token[1..]].iter().all(|text| Link::verify(text, &keys, now).is_err()));
    }
}
