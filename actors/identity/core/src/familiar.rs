//! Stores the addresses from which a user has given the right password, so that every node can distinguish the user from password guessers.

use std::net::{IpAddr, Ipv6Addr};

use aesp_proto::TenantId;
use aesp_storage::{Blind, Row, Transaction};

use crate::{Error, SourceName, provision::key_of, rows::PersonRow};

/// Addresses that are kept of a person.
const KEPT: usize = 8;

/// Returns what an address counts as: whoever has one of IPv6 has the other ones of its /64, too.
#[must_use]
pub fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() & (u128::MAX << 64)).into(),
        address @ IpAddr::V4(_) => address,
    }
}

/// Returns whether [`provision_from`](crate::provision_from) has kept an address of a person. Reads as much of one who does not exist.
///
/// # Errors
/// The store's.
pub async fn is_familiar(
    tx: &Transaction,
    tenant: TenantId,
    source: &SourceName,
    external_id: &str,
    address: IpAddr,
) -> Result<bool, Error> {
    let key = key_of(tx, tenant, source, external_id).await?;
    let address = blind(tx, tenant, key, address).await?;
    Ok(tx.get::<PersonRow>(tenant, &key).await?.is_some_and(|row| row.familiar.contains(&address)))
}

/// Differs by person, so that rows do not reveal who shares an address.
pub(crate) async fn blind(
    tx: &Transaction,
    tenant: TenantId,
    person: Blind,
    address: IpAddr,
) -> Result<Blind, Error> {
    let text = format!("@{:x}/{}", u128::from_be_bytes(person.0), network(address));
    Ok(tx.blind(tenant, PersonRow::KIND, &text).await?)
}

/// Keeps an address, and returns whether that changed anything. One in the newer half stays where it is, so that who goes back and forth
/// between a few places writes nothing.
pub(crate) fn keep(familiar: &mut Vec<Blind>, address: Blind) -> bool {
    if familiar.iter().take(KEPT / 2).any(|known| *known == address) {
        return false;
    }
    familiar.retain(|known| *known != address);
    familiar.insert(0, address);
    familiar.truncate(KEPT);
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_usual_address_outlasts_passing_ones_and_is_seldom_written() {
        let usual = Blind([0; 16]);
        let mut familiar = vec![usual];
        for passing in 1..=20 {
            assert!(keep(&mut familiar, Blind([passing; 16])));
            assert!(familiar.contains(&usual));
            assert_eq!(keep(&mut familiar, usual), [4, 8, 12, 16, 20].contains(&passing));
        }
        assert_eq!(familiar.len(), KEPT);
    }
}
