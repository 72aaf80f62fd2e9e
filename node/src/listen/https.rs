use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use aesp_node_tls::{Connection, Proxies};
use axum::{
    Extension, Router,
    http::{HeaderValue, Request, Version, header},
    response::{IntoResponse, Response},
    routing::get,
};
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto::Builder,
    service::TowerToHyperService,
};
use tokio::time::sleep;
use tokio_stream::{StreamExt, wrappers::ReceiverStream};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tower::{
    Layer,
    util::{MapRequest, MapResponse},
};

use super::timer::ConnectionTimer;

const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// HTTP/1 has no GOAWAY: a request that crosses the close of its connection fails. So a stopping node first gives its clients this
/// long to make a request, whose answer says that the connection closes.
const HTTP1_NOTICE: Duration = Duration::from_secs(1);
/// How long relying parties may keep the keys; a new key is published at least this long before it signs alone.
const KEYS_CACHE: &str = "public, max-age=60";

/// Returns what the HTTPS listener shows: the public signing keys and whether it is there.
pub(crate) fn router(jwks: Arc<dyn Fn() -> String + Send + Sync>) -> Router {
    let keys = move || async move {
        let headers =
            [(header::CONTENT_TYPE, "application/jwk-set+json"), (header::CACHE_CONTROL, KEYS_CACHE)];
        (headers, jwks()).into_response()
    };
    Router::new().route("/.well-known/jwks.json", get(keys)).route("/healthz", get(|| async { "ok\n" }))
}

/// Serves until `stop`; then returns when the running requests have been answered.
pub(crate) async fn serve(
    router: Router,
    mut incoming: ReceiverStream<io::Result<Connection>>,
    streams: u32,
    proxies: Proxies,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let open = TaskTracker::new();
    while let Some(accepted) = tokio::select! {
        accepted = incoming.next() => accepted,
        () = stop.cancelled() => None,
    } {
        if let Ok(connection) = accepted {
            open.spawn(serve_connection(router.clone(), connection, streams, proxies.clone(), stop.clone()));
        }
    }
    drop(incoming);
    open.close();
    open.wait().await;
    Ok(())
}

async fn serve_connection(
    router: Router,
    connection: Connection,
    streams: u32,
    proxies: Proxies,
    stop: CancellationToken,
) {
    let is_http1 = Arc::new(AtomicBool::new(false));
    let noted = Arc::clone(&is_http1);
    // Around the router, not by `Router::layer`, which would copy every route for each connection.
    let router = MapRequest::new(router, move |request: Request<_>| {
        noted.store(request.version() < Version::HTTP_2, Ordering::Relaxed);
        proxies.with_client(request)
    });
    let noted = Arc::clone(&is_http1);
    let stopping = stop.clone();
    let router = MapResponse::new(router, move |mut response: Response| {
        if noted.load(Ordering::Relaxed) && stopping.is_cancelled() {
            response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        response
    });
    let router = Extension(connection.peer().clone()).layer(router);
    let mut builder = Builder::new(TokioExecutor::new());
    builder.http1().timer(ConnectionTimer).header_read_timeout(HEADER_TIMEOUT);
    builder
        .http2()
        .timer(ConnectionTimer)
        .keep_alive_interval(Some(HEADER_TIMEOUT))
        .max_concurrent_streams(streams);
    let serving = builder.serve_connection(TokioIo::new(connection), TowerToHyperService::new(router));
    tokio::pin!(serving);
    let closing = async {
        stop.cancelled().await;
        if is_http1.load(Ordering::Relaxed) {
            sleep(HTTP1_NOTICE).await;
        }
    };
    let outcome = tokio::select! {
        outcome = &mut serving => outcome,
        () = closing => {
            serving.as_mut().graceful_shutdown();
            serving.await
        }
    };
    if let Err(error) = outcome {
        tracing::debug!(%error, "https connection ended");
    }
}
