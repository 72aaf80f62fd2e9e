use std::pin::Pin;

use aesp_governance::Sort;
use aesp_proto::{
    Error, TenantId,
    v1::{
        self, ConfigChange, ConfigKey, ConfigValue, GetConfigHistoryRequest, GetConfigHistoryResponse,
        GetConfigValueRequest, ListConfigKeysRequest, ListConfigKeysResponse, RollbackConfigRequest,
        SetConfigValueRequest, SubscribeToChangesRequest, enterprise_configuration_service_server,
    },
    warning,
};
use aesp_storage::Transaction;
use futures::{Stream, StreamExt, stream};
use serde_json::json;
use tonic::{Request, Response, Status};

use super::{
    Base, enter,
    governed::{self, Wanted},
    warnings::privacy,
};

/// The tenants' typed configuration.
pub struct Configuration {
    pub(super) base: Base,
    pub(super) alerts: aesp_alerts::Alerts,
    pub(super) has_name_model: bool,
}

impl Configuration {
    /// Answers with a value that was just set, and its warnings.
    async fn answer(&self, tenant: TenantId, value: ConfigValue) -> Response<ConfigValue> {
        let receivers = self.alerts.receivers(tenant);
        let receivers: Vec<&str> = receivers.iter().map(|(receiver, _)| receiver.name.as_str()).collect();
        let mut warnings = self.base.setting_warnings(tenant, &value.key, &receivers).await;
        if value.key == privacy::RULES
            && let Ok(view) = self.base.views.get(tenant).await
        {
            warnings.extend(privacy::warnings(&view, &value.value, self.has_name_model));
        }
        warning::respond(value, &warnings)
    }
}

fn wire(change: aesp_tenant::Change) -> ConfigChange {
    ConfigChange { value: Some(change.value.into()), initial: change.initial }
}

/// Returns the next version of a setting, for an approval: that of this one change. `to` is its value, or what it goes back to.
async fn next_version(
    tx: &Transaction,
    tenant: TenantId,
    key: &str,
    to: String,
    value: &str,
) -> Result<Wanted, Error> {
    let current = aesp_tenant::config_get(tx, tenant, key).await?;
    // INVARIANT: a secret is shown to nobody, not even as a digest that could be compared with guesses.
    let to = if current.sensitive { "a secret that is not shown".to_owned() } else { to };
    let content = json!({ "setting": key, "after_version": current.version, "to": to });
    let (artifact, content) = governed::change(Sort::of_setting(key), key, key.to_owned(), content);
    Ok(vec![governed::weakening(
        artifact,
        content,
        aesp_compliance::weakens_setting(tx, tenant, key, value).await?,
    )])
}

type Changes = Pin<Box<dyn Stream<Item = Result<ConfigChange, Status>> + Send>>;

impl enterprise_configuration_service_server::EnterpriseConfigurationService for Configuration {
    type SubscribeToChangesStream = Changes;

    async fn get_config_value(
        &self,
        request: Request<GetConfigValueRequest>,
    ) -> Result<Response<ConfigValue>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let key = entry.message.key;
        let read = self.base.read(&granted, format!("config:{key}"), move |tx| {
            let key = key.clone();
            Box::pin(async move { Ok(aesp_tenant::config_get(tx, tenant, &key).await?) })
        });
        Ok(Response::new(read.await?.into()))
    }

    async fn set_config_value(
        &self,
        request: Request<SetConfigValueRequest>,
    ) -> Result<Response<ConfigValue>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let by = entry.caller.principal_id();
        let now = self.base.clock.now();
        let mut asked = entry.message;
        // Approvals and compliance profiles judge the value that will be stored.
        if let Ok(key) = aesp_tenant::Key::find(&asked.key) {
            asked.value = key.canonical(&asked.value).to_owned();
        }
        let key = asked.key.clone();
        let to = asked.value.clone();
        let set = self.base.governed(
            &granted,
            format!("config:{key}"),
            move |tx| {
                let key = key.clone();
                let to = to.clone();
                Box::pin(async move { next_version(tx, tenant, &key, to.clone(), &to).await })
            },
            move |tx| {
                let asked = asked.clone();
                Box::pin(async move {
                    let note = aesp_tenant::ChangeNote { by, at: now, comment: &asked.comment };
                    let expected = asked.expected_version;
                    Ok(aesp_tenant::config_set(tx, tenant, &asked.key, &asked.value, expected, note).await?)
                })
            },
        );
        let value = set.await?;
        Ok(self.answer(tenant, value.into()).await)
    }

    async fn list_config_keys(
        &self,
        request: Request<ListConfigKeysRequest>,
    ) -> Result<Response<ListConfigKeysResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        self.base.read(&granted, "config keys".into(), |_| Box::pin(async { Ok(()) })).await?;
        let keys = aesp_tenant::KEYS.iter().map(|key| ConfigKey {
            key: key.name.to_owned(),
            r#type: key.type_name().to_owned(),
            description: key.description.to_owned(),
            default_value: key.default.to_owned(),
            sensitive: key.is_sensitive(),
        });
        Ok(Response::new(ListConfigKeysResponse { keys: keys.collect() }))
    }

    async fn subscribe_to_changes(
        &self,
        request: Request<SubscribeToChangesRequest>,
    ) -> Result<Response<Changes>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        self.base.read(&granted, "config changes".into(), |_| Box::pin(async { Ok(()) })).await?;
        let changes = aesp_tenant::config_changes(self.base.store.clone(), tenant, &entry.message.keys);
        let changes = changes.map_err(Error::from)?;
        // INVARIANT R1: a subscription ends with the right to it.
        let base = self.base.clone();
        let caller = entry.caller;
        let action = entry.action;
        let permitted = changes.then(move |changes| {
            let base = base.clone();
            let caller = caller.clone();
            let action = action.clone();
            async move {
                base.authenticator.recheck(&caller).await?;
                base.access.permit_tenant(&caller, &action, tenant).await?;
                Ok::<_, Error>(changes?)
            }
        });
        let flat = permitted.flat_map(|changes| match changes {
            Ok(changes) => {
                stream::iter(changes.into_iter().map(|change| Ok(wire(change))).collect::<Vec<_>>())
            }
            Err(error) => stream::iter(vec![Err(Status::from(error))]),
        });
        let mut ended = false;
        let until_refused = flat.take_while(move |change| {
            let show = !ended;
            ended = change.is_err();
            async move { show }
        });
        Ok(Response::new(Box::pin(until_refused)))
    }

    async fn get_config_history(
        &self,
        request: Request<GetConfigHistoryRequest>,
    ) -> Result<Response<GetConfigHistoryResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let key = entry.message.key;
        let page: v1::Page = entry.message.page.unwrap_or_default();
        let limit = super::limit(&page);
        let before: Option<u32> = super::optional(&page.cursor)?;
        let read = self.base.read(&granted, format!("config:{key}"), move |tx| {
            let key = key.clone();
            Box::pin(async move { Ok(aesp_tenant::config_history(tx, tenant, &key, before, limit).await?) })
        });
        let versions = read.await?;
        let full = versions.len() == limit;
        let next_cursor = match versions.last() {
            Some(last) if full => last.version.to_string(),
            _ => String::new(),
        };
        let versions = versions.into_iter().map(Into::into).collect();
        Ok(Response::new(GetConfigHistoryResponse { versions, next_cursor }))
    }

    async fn rollback_config(
        &self,
        request: Request<RollbackConfigRequest>,
    ) -> Result<Response<ConfigValue>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let by = entry.caller.principal_id();
        let now = self.base.clock.now();
        let asked = entry.message;
        let key = asked.key.clone();
        let version = asked.version;
        let set = self.base.governed(
            &granted,
            format!("config:{key}"),
            move |tx| {
                let key = key.clone();
                let to = format!("its value of version {version}");
                Box::pin(async move {
                    let value = aesp_tenant::config_value_at(tx, tenant, &key, version).await?;
                    let default = aesp_tenant::Key::find(&key)?.default;
                    next_version(tx, tenant, &key, to, value.as_deref().unwrap_or(default)).await
                })
            },
            move |tx| {
                let asked = asked.clone();
                Box::pin(async move {
                    let note = aesp_tenant::ChangeNote { by, at: now, comment: "rolled back" };
                    Ok(aesp_tenant::config_rollback(tx, tenant, &asked.key, asked.version, note).await?)
                })
            },
        );
        let value = set.await?;
        Ok(self.answer(tenant, value.into()).await)
    }
}
