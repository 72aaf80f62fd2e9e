//! The session history that policies can read.

use aesp_policy::{History, Window};
use aesp_proto::{
    Error, Timestamp,
    v1::{GetSessionHistoryRequest, SessionHistory, ToolHistory, session_history_service_server},
};
use tonic::{Request, Response, Status};

use super::{Base, enter};

/// Returns what sessions did, as far as policies read it.
pub struct SessionHistories {
    pub(super) base: Base,
}

fn described(history: &History, now: Timestamp) -> SessionHistory {
    let counts = |within: Option<Window>| history.counts(within.map(|window| (window, now)));
    let all = counts(None);
    let [minute, hour, day] = [Window::Minute, Window::Hour, Window::Day].map(|window| counts(Some(window)));
    let tool = |name: &str| ToolHistory {
        tool: name.to_owned(),
        calls: all.get(name).copied().unwrap_or_default(),
        last_minute: minute.get(name).copied().unwrap_or_default(),
        last_hour: hour.get(name).copied().unwrap_or_default(),
        last_day: day.get(name).copied().unwrap_or_default(),
        last_at_ms: history.last_of(name).map_or(0, |at| at.0),
    };
    let last = history.last();
    SessionHistory {
        calls: all.get("*").copied().unwrap_or_default(),
        tools: history.tools().map(tool).collect(),
        classifications: history.classifications().into_iter().map(str::to_owned).collect(),
        labels: history.labels().iter().cloned().collect(),
        last_tool: last.map(|(tool, _)| tool.to_owned()).unwrap_or_default(),
        last_at_ms: last.map_or(0, |(_, at)| at.0),
    }
}

impl session_history_service_server::SessionHistoryService for SessionHistories {
    async fn get_session_history(
        &self,
        request: Request<GetSessionHistoryRequest>,
    ) -> Result<Response<SessionHistory>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let named = aesp_call::session_id(&entry.message.session_id);
        let session = self.base.checked(&granted, "session", named).await?;
        // As it is stored: the session may be another node's.
        let read = self.base.read(&granted, format!("session:{session}"), move |tx| {
            Box::pin(async move { Ok::<_, Error>(tx.get::<History>(tenant, &session).await?) })
        });
        let history = read.await?.unwrap_or_default();
        Ok(Response::new(described(&history, self.base.clock.now())))
    }
}
