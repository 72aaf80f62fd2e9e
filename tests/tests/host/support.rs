use std::sync::Arc;

use aesp_sdk::{Error, ErrorCode, RuntimeBuilder};
use aesp_storage::{FileKeyProvider, Store};
use aesp_tests::{Account, Host, Postgres, Site, World, until};
use anyhow::ensure;
use tokio::{
    process::Command,
    sync::{Notify, Semaphore},
};

/// What refuses a caller who has no right.
pub(crate) const DENIALS: [ErrorCode; 4] = [
    ErrorCode::PermissionDenied,
    ErrorCode::AuthorizationDenied,
    ErrorCode::InsufficientPermissions,
    ErrorCode::TenantAccessDenied,
];

/// Asserts a refusal with one of these codes, and that it says something.
#[track_caller]
pub(crate) fn refused<T: std::fmt::Debug>(outcome: Result<T, Error>, codes: &[ErrorCode]) -> Error {
    match outcome {
        Ok(value) => panic!("it was let through: {value:?}"),
        Err(error) => {
            assert!(codes.contains(&error.code()), "{}: {error}", error.code().as_str_name());
            assert!(!error.message().is_empty());
            error
        }
    }
}

/// Returns `aesp` with these arguments, as an account runs it.
pub(crate) fn aesp(host: &Host, account: &Account, arguments: &[&str]) -> Command {
    let mut command = host.command();
    command.env("AESP_API_KEY", &account.api_key).args(["--output", "json"]).args(arguments);
    command
}

/// Returns `aesp` with these arguments, as the platform's administrator runs it about the world's tenant.
pub(crate) fn aesp_for(world: &World, arguments: &[&str]) -> Command {
    let mut command = world.host.command();
    command.env("AESP_API_KEY", world.host.administrator_key());
    command.args(["--output", "json", "--tenant", world.acme.name()]).args(arguments);
    command
}

/// Runs a command that must fail, and returns what it says.
#[track_caller]
pub(crate) fn fails(command: Command) -> impl Future<Output = String> {
    let from = std::panic::Location::caller();
    async move {
        let mut command = command;
        let output = command.output().await.unwrap();
        assert!(!output.status.success(), "{from}: {command:?} succeeded");
        format!("{}{}", String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr))
    }
}

/// A gate in a tool: the test sees when calls arrive and lets them go on.
#[derive(Clone)]
pub(crate) struct Gate {
    arrived: Arc<Semaphore>,
    open: Arc<Notify>,
}

impl Gate {
    pub(crate) fn new() -> Self {
        Self { arrived: Arc::new(Semaphore::new(0)), open: Arc::new(Notify::new()) }
    }

    /// Adds the tool `echo`, in which every call stops at the gate.
    pub(crate) fn echo(&self, runtime: RuntimeBuilder) -> RuntimeBuilder {
        let gate = self.clone();
        runtime.tool("echo", move |_, args| {
            let gate = gate.clone();
            async move {
                gate.pass().await;
                Ok(args)
            }
        })
    }

    /// Called in the tool.
    pub(crate) async fn pass(&self) {
        self.arrived.add_permits(1);
        self.open.notified().await;
    }

    /// Waits for one call to arrive.
    pub(crate) async fn arrival(&self) {
        let arrived = aesp_tests::soon("the tool is called", self.arrived.acquire()).await;
        arrived.expect("is called").expect("is open").forget();
    }

    /// Lets one call go on.
    pub(crate) fn open(&self) {
        self.open.notify_one();
    }
}

/// Opens the site's store as its nodes do.
pub(crate) async fn open_store(site: &Site) -> Store {
    let sources = aesp_node_config::Sources { file: Some(site.config()), ..Default::default() };
    let config = aesp_node_config::load(&sources).unwrap();
    let key = Arc::new(FileKeyProvider::open(&site.folder().join("data/master.key")).unwrap());
    Box::pin(aesp_node_ops::open_store(&config, key)).await.unwrap()
}

/// Starts a second server on a base backup of the first.
pub(crate) async fn copy_of(database: &Postgres) -> Postgres {
    let mut copy = Postgres::without_data(database.address().ip()).unwrap();
    copy.load_backup(database).await.unwrap();
    copy.restart().await.unwrap();
    copy
}

/// Stops a node between two commits. Stopped within one, it would keep LMDB's write lock, and the other nodes would lose their leases.
#[expect(unsafe_code, reason = "takes the store's write lock, as a node does")]
pub(crate) async fn freeze(node: &mut Host) {
    let folder = node.site().folder().join("data/store");
    let store = folder.join("data.mdb").exists().then(|| {
        let mut options = heed::EnvOpenOptions::new();
        options.map_size(1 << 30);
        // SAFETY: only LMDB changes the file.
        unsafe { options.open(&folder).unwrap() }
    });
    let _lock = store.as_ref().map(|store| store.write_txn().unwrap());
    node.process().freeze();
    let threads = format!("/proc/{}/task", node.process().id());
    until("every thread of the node stands still", async || {
        for thread in std::fs::read_dir(&threads)? {
            ensure!(
                std::fs::read_to_string(thread?.path().join("status"))?.contains("State:\tT"),
                "one runs"
            );
        }
        Ok(())
    })
    .await
    .unwrap();
}
