use aesp_node_command::{failure::Failure, file};
use aesp_proto::{Error, ErrorCode, v1};

use crate::{
    folder::Folder,
    kind::{Files, Kind},
    tenant::Tenant,
};

const FILES: [&str; 2] = ["alert-rules.toml", "alert-rules.json"];

pub(super) struct AlertRules;

impl Kind for AlertRules {
    type Object = v1::AlertRulesVersion;

    fn name(&self) -> &'static str {
        "alert rules"
    }

    fn entries(&self) -> &'static [&'static str] {
        &FILES
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Self::Object>, Failure> {
        let request = v1::GetAlertRulesRequest { tenant_id: tenant.id.clone(), version: 0 };
        match tenant.client.alerts().get_alert_rules(request).await {
            Ok(rules) => Ok(vec![rules.into_inner()]),
            Err(status) if Error::from_status(&status).code() == ErrorCode::NotFound => {
                Ok(vec![Self::Object::default()])
            }
            Err(status) => Err(status.into()),
        }
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<Self::Object>, Failure> {
        let read =
            |path: &std::path::PathBuf| Ok(Self::Object { text: file::text(path)?, ..Default::default() });
        folder.files(&FILES)?.iter().map(read).collect()
    }

    fn key(&self, _: &Self::Object) -> String {
        String::new()
    }

    fn text(&self, rules: &Self::Object) -> String {
        file::comparable(&rules.text)
    }

    fn files(&self, objects: &[Self::Object]) -> Files {
        let name = |text: &str| FILES[usize::from(text.trim_start().starts_with('{'))].to_owned();
        objects.iter().map(|rules| (name(&rules.text), rules.text.clone())).collect()
    }

    async fn check(
        &self,
        tenant: &Tenant,
        wanted: &Self::Object,
        _: Option<&Self::Object>,
    ) -> Result<(), Failure> {
        // An empty text would test the tenant's own rules.
        if wanted.text.is_empty() {
            return Ok(());
        }
        let tenant_id = tenant.id.clone();
        let text = wanted.text.clone();
        let request = v1::TestAlertRulesRequest { tenant_id, text, ..Default::default() };
        match tenant.client.alerts().test_alert_rules(request).await?.into_inner().failed.len() {
            0 => Ok(()),
            failed => Err(Failure::local(
                format!("{failed} tests failed"),
                "see which: aesp alert rules test -f FILE",
            )),
        }
    }

    async fn put(
        &self,
        tenant: &Tenant,
        wanted: Self::Object,
        held: Option<Self::Object>,
    ) -> Result<(), Failure> {
        let request = v1::ApplyAlertRulesRequest {
            tenant_id: tenant.id.clone(),
            text: wanted.text,
            expected_version: held.map(|held| held.version),
            ..Default::default()
        };
        tenant.client.alerts().apply_alert_rules(request).await?;
        Ok(())
    }
}
