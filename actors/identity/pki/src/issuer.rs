use std::{collections::BTreeSet, time::Duration};

use aesp_outbound::{Cause, Failure};
use aesp_proto::Timestamp;
use async_trait::async_trait;

use crate::{Certificate, Name, Request, certificate::chain};

/// Who a certificate is for: issuers have rules of their own for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Purpose {
    /// A node, which serves clients and links to other nodes.
    Node,
    /// A Runtime, which connects.
    Runtime,
    /// A client or Runtime that asks the issuer itself, not through the Host.
    Client,
}

/// A certificate that is wanted.
#[derive(Clone, Debug)]
pub struct Order {
    /// The key, and the proof that its holder asks.
    pub request: Request,
    /// Who it is for.
    pub purpose: Purpose,
    /// Exactly the names that it is to have.
    pub names: Vec<Name>,
    /// How long it is to hold; none for what the issuer gives by itself.
    pub life: Option<Duration>,
}

/// Who makes certificates.
#[async_trait]
pub trait Issuer: Send + Sync + 'static {
    /// Returns what the configuration calls it.
    fn name(&self) -> &'static str;

    /// Makes a certificate and returns it with the authorities between it and the root, PEM. [`obtain`] asks, and checks the answer.
    async fn issue(&self, order: &Order) -> Result<String, Failure>;
}

/// A certificate that was made as it was asked for.
#[derive(Clone, Debug)]
pub struct Issued {
    /// The certificate with the authorities between it and the root, PEM.
    pub pem: String,
    /// What it says.
    pub certificate: Certificate,
}

/// Has a certificate made.
///
/// # Errors
/// The issuer's refusal; [`Cause::Garbled`] for a certificate of another key, of other names, or that has ended.
pub async fn obtain(issuer: &dyn Issuer, order: &Order, now: Timestamp) -> Result<Issued, Failure> {
    let pem = issuer.issue(order).await?;
    let wrong =
        |why: String| Failure::new(Cause::Garbled, format!("the issuer made another certificate: {why}"));
    let made = chain(pem.as_bytes()).unwrap_or_default();
    let certificate = made.first().and_then(|der| Certificate::read(der));
    let certificate = certificate.ok_or_else(|| wrong("it can't be read".into()))?;
    if certificate.key != order.request.key() {
        return Err(wrong("it is of another key".into()));
    }
    let asked = set(&order.names);
    let given = set(&certificate.names);
    if asked != given {
        let list =
            |names: BTreeSet<&Name>| names.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        return Err(wrong(format!(
            "it names {} and should name {}; docs/operations/pki.md has the rules that the issuer needs",
            if given.is_empty() { "nobody".into() } else { list(given) },
            list(asked)
        )));
    }
    if certificate.not_after <= now {
        return Err(wrong("it has ended".into()));
    }
    Ok(Issued { pem, certificate })
}

fn set(names: &[Name]) -> BTreeSet<&Name> {
    names.iter().collect()
}
