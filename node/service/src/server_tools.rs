//! Takes the tool lists that bridges report.

use aesp_proto::Error;
use aesp_server_tools::Report;
use futures::FutureExt as _;

use super::Base;

impl Base {
    /// Stores the list that a bridge reports of a server's tools, and returns its digest. Fails as
    /// [`ServerTools::report`](aesp_server_tools::ServerTools::report) does.
    pub async fn store_server_tools(&self, report: Report, list: Vec<u8>) -> Result<String, Error> {
        let tenant = report.tenant;
        let reported = self.server_tools.report(report, list).boxed().await?;
        if reported.has_drafts {
            self.propagation.apply(tenant).await?;
        }
        Ok(reported.digest)
    }
}
