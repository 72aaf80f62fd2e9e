//! The facts of the checks that name a setting.

use aesp_proto::{Error, TenantId};
use aesp_storage::Transaction;

use crate::{Facts, check::CHECKS};

pub(crate) async fn read(tx: &Transaction, tenant: TenantId) -> Result<Facts, Error> {
    let mut facts = Facts::new();
    for check in CHECKS.iter() {
        if let Some(key) = &check.setting {
            let value = aesp_tenant::config_get(tx, tenant, key).await?.value;
            facts.insert(&check.id, vec![check.of_setting(&value)]);
        }
    }
    Ok(facts)
}
