//! The settings of `aesp tenant config`. The key `privacy.mode` is `mode` in the table `[privacy]`.

use std::collections::BTreeMap;

use aesp_node_command::failure::Failure;
use aesp_policy::{NameKind, Reference};
use aesp_proto::{Error, v1};
use aesp_tenant::Key;
use serde_json::Value as Json;
use toml::Value as Toml;

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "settings.toml";
/// A cost system reports it, so a file would bring back an old state.
const BUDGET_STATE: &str = "budget.state";
const LOGIN_MFA: &str = "logins.mfa";

pub(super) struct Settings;

#[derive(Clone)]
pub(super) struct Setting {
    key: &'static Key,
    value: String,
    is_default: bool,
}

impl Setting {
    fn json(&self) -> Option<Json> {
        if self.key.type_name() == "json" { serde_json::from_str(&self.value).ok() } else { None }
    }

    /// Returns the value as a number, a table or a list where TOML can hold it exactly, and otherwise as its text.
    fn to_toml(&self) -> Toml {
        if let Some(json) = self.json()
            && let Ok(native) = Toml::try_from(&json)
            && serde_json::to_value(&native).is_ok_and(|back| back == json)
        {
            return native;
        }
        match self.value.parse() {
            Ok(number) if self.key.type_name() == "integer" => Toml::Integer(number),
            _ => Toml::String(self.value.clone()),
        }
    }

    fn from_toml(name: &str, value: Toml) -> Result<Self, Failure> {
        let key = Key::find(name).map_err(Error::from)?;
        if key.is_sensitive() {
            let next = format!("remove it, and run aesp tenant config set {name} VALUE");
            return Err(Failure::usage(format!("{name} is a secret, and the files hold none"), next));
        }
        let value = match value {
            Toml::String(text) => text,
            other => serde_json::to_string(&other).expect("every value of TOML has a form in JSON"),
        };
        let value = key.canonical(&value);
        key.check(value).map_err(Error::from)?;
        Ok(Self { key, value: value.to_owned(), is_default: false })
    }
}

fn is_exported(key: &Key) -> bool {
    !key.is_sensitive() && key.name != BUDGET_STATE
}

/// Returns the keys that are set and that the file doesn't hold.
pub(crate) async fn not_exported(tenant: &Tenant) -> Result<Vec<String>, Failure> {
    let mut names = Vec::new();
    for key in aesp_tenant::KEYS.iter().filter(|key| !is_exported(key)) {
        if !get(tenant, key).await?.is_default {
            names.push(key.name.to_owned());
        }
    }
    Ok(names)
}

async fn get(tenant: &Tenant, key: &'static Key) -> Result<Setting, Failure> {
    let request = v1::GetConfigValueRequest { tenant_id: tenant.id.clone(), key: key.name.into() };
    let stored = tenant.client.configuration().get_config_value(request).await?.into_inner();
    Ok(Setting { key, value: stored.value, is_default: stored.is_default })
}

fn text(settings: &[Setting]) -> String {
    let mut tables = BTreeMap::<&str, BTreeMap<&str, Toml>>::new();
    for setting in settings {
        let (table, name) = setting.key.name.split_once('.').expect("every key is TABLE.NAME");
        tables.entry(table).or_default().insert(name, setting.to_toml());
    }
    to_toml(&tables)
}

/// Returns the file's values by their keys, which it may also give whole, in quotes.
fn flatten(file: toml::Table) -> Vec<(String, Toml)> {
    let mut values = Vec::new();
    for (outer, value) in file {
        match value {
            Toml::Table(table) if !outer.contains('.') => {
                values.extend(table.into_iter().map(|(name, value)| (format!("{outer}.{name}"), value)));
            }
            value => values.push((outer, value)),
        }
    }
    values
}

impl Kind for Settings {
    type Object = Setting;

    fn name(&self) -> &'static str {
        "setting"
    }

    fn defines(&self, setting: &Setting) -> Vec<Reference> {
        let mut defined = Vec::new();
        if setting.key.name != "privacy.rules" {
            return defined;
        }
        let rules = setting.json().unwrap_or_default();
        let types = rules["types"].as_array().or(rules["type"].as_array());
        for data in types.into_iter().flatten() {
            defined.extend(data["name"].as_str().map(|name| Reference::new(NameKind::DataType, name)));
            let labels = data["labels"].as_array().into_iter().flatten().filter_map(Json::as_str);
            defined.extend(labels.map(|label| Reference::new(NameKind::Label, label)));
        }
        defined
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Setting>, Failure> {
        let mut all = Vec::new();
        for key in aesp_tenant::KEYS {
            all.push(get(tenant, key).await?);
        }
        Ok(all)
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<Setting>, Failure> {
        let mut all = Vec::new();
        for (name, value) in flatten(folder.toml(FILE)?) {
            all.push(Setting::from_toml(&name, value).map_err(|failure| failure.about(FILE))?);
        }
        // Rules come before the modes that put them in force.
        all.sort_by_key(|setting| (setting.key.type_name() != "json", setting.key.name));
        Ok(all)
    }

    fn key(&self, setting: &Setting) -> String {
        setting.key.name.to_owned()
    }

    fn text(&self, setting: &Setting) -> String {
        text(std::slice::from_ref(setting))
    }

    fn files(&self, all: &[Setting]) -> Files {
        vec![(FILE.to_owned(), text(all))]
    }

    fn is_managed(&self, setting: &Setting) -> bool {
        is_exported(setting.key) && !setting.is_default
    }

    fn is_same(&self, wanted: &Setting, held: &Setting) -> bool {
        match wanted.json() {
            Some(json) => held.json() == Some(json),
            None => wanted.value == held.value,
        }
    }

    fn can_lock_out(&self, setting: &Setting) -> bool {
        setting.key.name == LOGIN_MFA
    }

    async fn put(&self, tenant: &Tenant, wanted: Setting, _: Option<Setting>) -> Result<(), Failure> {
        let request = v1::SetConfigValueRequest {
            tenant_id: tenant.id.clone(),
            key: wanted.key.name.into(),
            value: wanted.value,
            ..Default::default()
        };
        tenant.client.configuration().set_config_value(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Setting) -> Result<(), Failure> {
        let request =
            v1::RollbackConfigRequest { tenant_id: tenant.id.clone(), key: held.key.name.into(), version: 0 };
        tenant.client.configuration().rollback_config(request).await?;
        Ok(())
    }
}
