//! A Runtime inside a node. Its frames pass through memory; all else is as over a connection.

use std::{fmt, sync::Arc};

use aesp_proto::{
    Error,
    v1::{HostFrame, RuntimeFrame},
};
use futures::{FutureExt, Stream, StreamExt, future::BoxFuture, stream::BoxStream};
use tonic::Status;

use super::{Runtime, RuntimeBuilder};
use crate::tls::Tls;

pub(crate) type HostFrames = BoxStream<'static, Result<HostFrame, Status>>;
type RuntimeFrames = BoxStream<'static, RuntimeFrame>;
type Connect = dyn Fn(RuntimeFrames) -> BoxFuture<'static, Result<HostFrames, Error>> + Send + Sync;

/// Gives the node what the Runtime sends, and returns what the node sends.
#[derive(Clone)]
pub(crate) struct InProcess(pub(crate) Arc<Connect>);

impl fmt::Debug for InProcess {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("InProcess")
    }
}

impl Runtime {
    /// Starts the description of a Runtime that a node runs itself. Its tools can't call others. Not part of the SDK's interface.
    #[doc(hidden)]
    pub fn in_process<F, S>(
        runtime_id: &str,
        connect: impl Fn(RuntimeFrames) -> F + Send + Sync + 'static,
    ) -> Result<RuntimeBuilder, Error>
    where
        F: Future<Output = Result<S, Error>> + Send + 'static,
        S: Stream<Item = Result<HostFrame, Status>> + Send + 'static,
    {
        let connect = move |frames| connect(frames).map(|host| Ok(host?.boxed())).boxed();
        let builder = Self::builder(runtime_id, Tls::trusting_nobody()?);
        // The endpoint is only a name in the log.
        Ok(builder.endpoint("this-node.invalid".parse()?).inside(InProcess(Arc::new(connect))))
    }
}
