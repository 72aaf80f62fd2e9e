//! Accounts that nobody uses are disabled when their time is over.

use aesp_accounts::DAY;
use aesp_proto::{
    PrincipalId, TenantId,
    v1::{
        EnableAccountRequest, ExemptAccountRequest, ListUnusedAccountsRequest, SetConfigValueRequest,
        account_lifecycle_service_server::AccountLifecycleService as _,
        enterprise_configuration_service_server::EnterpriseConfigurationService as _,
    },
};

use crate::world::{World, login};

#[tokio::test]
async fn an_account_that_nobody_uses_is_disabled_in_time_and_let_in_again() {
    let world = World::new().await;
    let tenant_id = world.tenant().await;
    let account = async |name: &str| -> (PrincipalId, String) {
        let made = world.account(&tenant_id, name, "agent").await;
        (made.principal.unwrap().principal_id.parse().unwrap(), made.api_key)
    };
    let (idle, api_key) = account("idle").await;
    let (yearly, _) = account("yearly").await;
    let node = &world.node;
    let tenant = tenant_id.parse::<TenantId>().unwrap();
    let lifecycle = node.lifecycle_service();
    let fence = node.node.cluster.ownership().fence(tenant.as_bytes()).unwrap();
    let after = async |days: u32| {
        node.base
            .accounts
            .disable_unused(tenant, fence, node.base.clock.now().plus(DAY * days))
            .await
            .unwrap()
    };
    let is_active =
        async |who: PrincipalId| node.base.views.get(tenant).await.unwrap().identity.active(who).is_some();
    assert_eq!(after(1_000).await, 0, "nobody has made a rule");

    let rule = SetConfigValueRequest {
        tenant_id: tenant_id.clone(),
        key: aesp_tenant::DISABLE_UNUSED_DAYS.into(),
        value: "30".into(),
        ..Default::default()
    };
    let rule = world.request("EnterpriseConfigurationService/SetConfigValue", rule);
    node.configuration_service().set_config_value(rule).await.unwrap();
    let exempt = ExemptAccountRequest {
        keep_end: false,
        tenant_id: tenant_id.clone(),
        principal_id: "yearly".into(),
        reason: "closes the year".into(),
        ..Default::default()
    };
    lifecycle.exempt_account(world.request("AccountLifecycleService/ExemptAccount", exempt)).await.unwrap();
    assert_eq!((after(29).await, after(31).await, after(31).await), (0, 1, 0));
    assert!(!is_active(idle).await && is_active(yearly).await);
    let list = ListUnusedAccountsRequest { tenant_id: tenant_id.clone(), ..Default::default() };
    let list = world.request("AccountLifecycleService/ListUnusedAccounts", list);
    assert_eq!(lifecycle.list_unused_accounts(list).await.unwrap().into_inner().accounts, vec![]);

    // Whoever lets it in again gives it as much time as if it had been used.
    let enable = EnableAccountRequest { tenant_id, principal_id: "idle".into() };
    lifecycle.enable_account(world.request("AccountLifecycleService/EnableAccount", enable)).await.unwrap();
    login(node, api_key).await;
    assert_eq!(after(29).await, 0);
    assert!(is_active(idle).await);
}
