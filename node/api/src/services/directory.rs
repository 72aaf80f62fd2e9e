use aesp_directory::{Report, Settings, State};
use aesp_identity::SourceName;
use aesp_proto::{
    Error, TenantId,
    v1::{
        ApplyDirectoryRequest, Directory, DirectoryServer, EventType, ListDirectoriesRequest,
        ListDirectoriesResponse, Outcome, RemoveDirectoryRequest, RemoveDirectoryResponse,
        SyncDirectoryRequest, TestDirectoryRequest, TestDirectoryResponse, directory_service_server,
    },
};
use aesp_storage::Transaction;
use tonic::{Request, Response, Status};

use super::{Base, enter};

/// The directories of the tenants' people.
pub struct Directories {
    pub(super) base: Base,
    pub(super) directories: aesp_directory::Directories,
}

fn resource(name: &str) -> String {
    format!("directory:{name}")
}

async fn described(
    tx: &Transaction,
    tenant: TenantId,
    directory: aesp_directory::Directory,
) -> Result<Directory, Error> {
    let state = aesp_directory::state(tx, tenant, &directory.name).await?;
    Ok(wire(tenant, directory, state))
}

fn wire(tenant: TenantId, directory: aesp_directory::Directory, state: State) -> Directory {
    let settings = directory.settings;
    Directory {
        name: directory.name.to_string(),
        tenant_id: tenant.to_string(),
        kind: settings.kind.name().into(),
        servers: settings.servers.iter().map(ToString::to_string).collect(),
        base: settings.base,
        version: directory.version,
        mode: state.mode,
        current_at_ms: state.current_at.0,
        users: state.users,
        groups: state.groups,
        people: state.people,
        held: state.held,
        trouble: state.trouble,
    }
}

impl directory_service_server::DirectoryService for Directories {
    async fn apply_directory(
        &self,
        request: Request<ApplyDirectoryRequest>,
    ) -> Result<Response<Directory>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let by = entry.caller.principal_id();
        let now = self.base.clock.now();
        let asked = entry.message;
        let read = || {
            let name: SourceName = asked.name.parse()?;
            Ok::<_, Error>((name, Settings::parse(&asked.settings, &asked.ca_pem)?))
        };
        let (name, settings) = self.base.checked(&granted, &resource(&asked.name), read()).await?;
        let keeps_ca = asked.keep_ca && settings.ca.is_none();
        let applied = self.base.change(&granted, resource(name.as_str()), move |tx| {
            let name = name.clone();
            let mut settings = settings.clone();
            Box::pin(async move {
                if keeps_ca {
                    let all = aesp_directory::list(tx, tenant).await?;
                    let stored = all.into_iter().find(|stored| stored.name == name);
                    settings.ca = stored.and_then(|stored| stored.settings.ca);
                }
                let applied = aesp_directory::apply(tx, tenant, &name, &settings, by, now).await?;
                described(tx, tenant, applied).await
            })
        });
        Ok(Response::new(applied.await?))
    }

    async fn list_directories(
        &self,
        request: Request<ListDirectoriesRequest>,
    ) -> Result<Response<ListDirectoriesResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let read = self.base.read(&granted, "directories".into(), move |tx| {
            Box::pin(async move {
                let mut directories = Vec::new();
                for directory in aesp_directory::list(tx, tenant).await? {
                    directories.push(described(tx, tenant, directory).await?);
                }
                Ok(directories)
            })
        });
        Ok(Response::new(ListDirectoriesResponse { directories: read.await? }))
    }

    async fn test_directory(
        &self,
        request: Request<TestDirectoryRequest>,
    ) -> Result<Response<TestDirectoryResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let tested = async {
            let name: SourceName = asked.name.parse()?;
            Ok(self.directories.test(granted.tenant(), &name, &asked.username).await?)
        };
        let tested: Result<Report, Error> = tested.await;
        let report =
            self.base.settled(&granted, EventType::DataAccess, &resource(&asked.name), tested).await?;
        let event = granted.event(EventType::DataAccess, Outcome::Success, resource(&asked.name));
        self.base.recorder.append(vec![event]).await.map_err(Error::from)?;
        self.base.access.still(&granted).await?;
        let servers = report.servers.into_iter().map(|(address, trouble)| DirectoryServer {
            address: address.to_string(),
            trouble: trouble.map(|trouble| trouble.to_string()).unwrap_or_default(),
        });
        Ok(Response::new(TestDirectoryResponse {
            servers: servers.collect(),
            person: report.person.as_ref().map(Into::into),
        }))
    }

    async fn sync_directory(
        &self,
        request: Request<SyncDirectoryRequest>,
    ) -> Result<Response<Directory>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let accept = entry.message.accept;
        let name = entry.message.name;
        let parsed = self.base.checked(&granted, &resource(&name), name.parse::<SourceName>()).await?;
        let asked = self.base.commit(&granted, resource(&name), move |tx| {
            let name = parsed.clone();
            Box::pin(async move {
                let directory = aesp_directory::ask(tx, tenant, &name, accept, now).await?;
                described(tx, tenant, directory).await
            })
        });
        Ok(Response::new(asked.await?))
    }

    async fn remove_directory(
        &self,
        request: Request<RemoveDirectoryRequest>,
    ) -> Result<Response<RemoveDirectoryResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let name = entry.message.name;
        let parsed = self.base.checked(&granted, &resource(&name), name.parse::<SourceName>()).await?;
        let removed = parsed.clone();
        self.base
            .commit(&granted, resource(&name), move |tx| {
                let name = removed.clone();
                Box::pin(async move { Ok(aesp_directory::remove(tx, tenant, &name).await?) })
            })
            .await?;
        self.base.shut_out(&granted, &parsed, "its directory was removed").await?;
        Ok(Response::new(RemoveDirectoryResponse {}))
    }
}
