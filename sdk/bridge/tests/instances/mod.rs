//! A server's instances for single callers.

use aesp_counterpart::until;
use aesp_proto::v1::{Enclosed, EndInstance};

use super::*;

/// Answers with its process id and the number of lists that it was asked for.
const COUNTER: &str = r#"import json, os, sys
def say(**message): print(json.dumps({"jsonrpc": "2.0", **message}), flush=True)
lists = 0
for line in sys.stdin:
    ask = json.loads(line)
    if "id" not in ask: continue
    if ask["method"] == "initialize":
        say(id=ask["id"], result={"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "serverInfo": {"name": "s", "version": "1"}})
    elif ask["method"] == "tools/call":
        say(id=ask["id"], result={"content": [], "structuredContent": {"pid": os.getpid(), "lists": lists}})
    else:
        lists += 1
        say(id=ask["id"], result={"tools": [{"name": "work", "inputSchema": {"type": "object"}}]})
"#;

struct Callers {
    bridge: Running,
    calls: u8,
}

impl Callers {
    async fn start() -> Self {
        Self { bridge: Running::start(options(&["python3", "-c", COUNTER])).await, calls: 0 }
    }

    async fn call(&mut self, user: &str, key: &str) -> Result<Value, ToolFailure> {
        self.calls += 1;
        let mut call = stub::runtime::call(self.calls, "work", &json!({}));
        call.enclosed =
            Some(Enclosed { instance_key: key.into(), instance_user: user.into(), ..Enclosed::default() });
        self.bridge.host.send(host_frame::Frame::Call(call));
        let result = self.bridge.host.result().await;
        self.bridge.host.acknowledge(&result);
        outcome(result).map(|mut content| content["structuredContent"].take())
    }

    async fn pid(&mut self, user: &str, key: &str) -> String {
        self.call(user, key).await.expect("the call succeeds")["pid"].to_string()
    }
}

async fn gone(pid: &str) {
    let process = format!("/proc/{pid}");
    let ended = until("the process is gone", async || match fs::metadata(&process) {
        Ok(_) => Err(std::io::Error::other("it runs").into()),
        Err(_) => Ok(()),
    });
    ended.await.expect("it ends");
}

#[tokio::test]
async fn each_key_has_a_process_that_is_listed_once_replaced_after_a_crash_and_ended_with_the_bridge() {
    let mut callers = Callers::start().await;
    let shared = callers.pid("", "").await;
    let ann = callers.pid("ann", "ann").await;
    let bob = callers.pid("bob", "bob").await;
    assert!(ann != bob && ann != shared && bob != shared);
    let again = callers.call("ann", "ann").await.unwrap();
    assert_eq!(again["pid"].to_string(), ann);
    assert_eq!(again["lists"], 1);

    kill(&ann);
    gone(&ann).await;
    let restarted = callers.pid("ann", "ann").await;
    assert_ne!(restarted, ann);
    assert_eq!(callers.pid("bob", "bob").await, bob);

    callers.bridge.drain().await;
    for pid in [restarted, bob] {
        assert!(running_in(&pid).is_empty(), "{pid} outlives the bridge");
    }
}

#[tokio::test]
async fn a_user_at_the_limit_is_refused_until_a_session_ends_and_nobody_loses_an_instance() {
    let mut callers = Callers::start().await;
    let mut pids = Vec::new();
    for session in 0..16 {
        pids.push(callers.pid("ann", &session.to_string()).await);
    }
    let refusal = callers.call("ann", "one more").await.unwrap_err();
    assert!(refusal.to_string().contains("16 instances"), "{refusal}");
    callers.pid("bob", "bob").await;
    assert_eq!(callers.pid("ann", "0").await, pids[0]);

    callers.bridge.host.send(host_frame::Frame::EndInstance(EndInstance { instance_key: "1".into() }));
    gone(&pids[1]).await;
    callers.pid("ann", "one more").await;
    callers.bridge.drain().await;
}
