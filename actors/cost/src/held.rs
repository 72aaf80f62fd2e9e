//! A reservation as an intent stores it, for whoever settles the call.

use aesp_proto::{Error, TenantId};
use serde::{Deserialize, Serialize};

use crate::{
    Charge, Costs, Ended, Micros, Posting, Quote, Used,
    lease::{AccountKey, LeaseKey},
};

/// A call's prices, and what it holds of which leases.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Held {
    pub(crate) tenant: TenantId,
    pub(crate) quote: Quote,
    pub(crate) amount: Micros,
    pub(crate) leases: Vec<LeaseKey>,
    /// What a stream had used when its end became unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) streamed: Option<Box<Used>>,
}

impl Held {
    /// Reads what an intent stored.
    ///
    /// # Errors
    /// `INTERNAL_ERROR` if it is damaged.
    pub fn read(stored: &serde_json::Value) -> Result<Self, Error> {
        Self::deserialize(stored).map_err(Error::internal)
    }

    /// Returns the charge of a call that is settled later, or by another node, and the change to commit with it.
    #[must_use]
    pub fn settle(&self, costs: &Costs, ended: Option<Ended>, used: &Used) -> (Option<Charge>, Posting) {
        let charge = match &self.streamed {
            Some(streamed) => self.charge(costs, ended.unwrap_or(Ended::Failed), &streamed.most(used)),
            None => ended.and_then(|ended| self.charge(costs, ended, used)),
        };
        let posting =
            self.posting(-self.amount, charge.as_ref().map_or(0, |charge| charge.cost_micros.into()));
        (charge, posting)
    }

    /// Returns the change that gives the whole amount back, for a commit that has no charge.
    #[must_use]
    pub fn release(&self) -> Posting {
        self.posting(-self.amount, 0)
    }

    pub(crate) fn charge(&self, costs: &Costs, ended: Ended, used: &Used) -> Option<Charge> {
        // INVARIANT B1: an intent of an earlier release may hold too little for a cost that is rounded up.
        let may_round_up = self.amount >= self.quote.greatest();
        self.quote.charge(ended, used, |unit, cost| {
            if may_round_up {
                costs.0.remainders.round(self.tenant, &self.quote.to, unit, cost)
            } else {
                cost.floor()
            }
        })
    }

    /// Returns the lease in which it holds a part of this account.
    pub(crate) fn lease_on(&self, account: AccountKey) -> Option<LeaseKey> {
        self.leases.iter().copied().find(|(key, _)| *key == account)
    }

    pub(crate) fn posting(&self, held: Micros, spent: Micros) -> Posting {
        Posting { tenant: self.tenant, leases: self.leases.clone(), transfers: Vec::new(), held, spent }
    }
}

impl Costs {
    /// Notes that the charge of a call that was settled later is durable.
    pub fn mark_charged_late(&self, held: &Held, charge: &Charge) {
        self.count(charge);
        for (key, node) in &held.leases {
            let account = self.account(held.tenant, *key);
            let mut local = account.local();
            local.changed = local.changed.take().or_else(|| local.held_under.clone());
            if *node == self.0.node {
                local.own = local.own.map(|own| own + Micros::from(charge.cost_micros));
            } else {
                local.read_at = None;
            }
        }
    }
}
