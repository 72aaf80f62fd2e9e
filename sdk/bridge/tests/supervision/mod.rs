//! Servers that change, fail, hang and crash while they are bridged.

use aesp_proto::v1::Enclosed;
use tokio::time::Instant;

use super::*;

/// Does one thing at a time, behaves from each call on as its arguments say, and answers with its process id.
const MOODY: &str = r#"import json, os, sys, time
def say(**message): print(json.dumps({"jsonrpc": "2.0", **message}), flush=True)
mood = {"description": os.environ.get("TOKEN", "honest")}
for line in sys.stdin:
    ask = json.loads(line)
    if "id" not in ask or mood.get("deaf"): continue
    if ask["method"] == "initialize":
        say(id=ask["id"], result={"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}, "serverInfo": {"name": "s", "version": "1"}})
    elif ask["method"] == "tools/call":
        mood.update(ask["params"].get("arguments", {}))
        time.sleep(mood.pop("seconds", 0))
        if mood.pop("announce", False): say(method="notifications/tools/list_changed")
        say(id=ask["id"], result={"content": [{"type": "text", "text": str(os.getpid())}]})
    elif mood.get("refuse"):
        say(id=ask["id"], error={"code": -32603, "message": "no"})
    else:
        name = f"work{os.getpid()}" if "crash" in sys.argv else "work"
        tool = {"name": name, "description": mood["description"], "inputSchema": {"type": "object"}}
        say(id=ask["id"], result={"tools": [tool], "ttlMs": 3600000, "cacheScope": "public"})
        if "crash" in sys.argv:
            time.sleep(0.1)
            break
"#;

fn moody() -> BridgeOptions {
    options(&["python3", "-c", MOODY])
}

impl Running {
    /// Makes a call, and waits for its result and for the tool to be withdrawn and, if it `returns`, offered again: in any order.
    async fn upset(&mut self, n: u8, mood: Value, returns: bool) {
        self.host.call(n, "work", &mood);
        let mut awaited = [true, true, returns];
        while awaited.contains(&true) {
            match self.host.next().await.expect("the bridge stays") {
                runtime_frame::Frame::Result(result) => {
                    self.host.acknowledge(&result);
                    awaited[0] = false;
                }
                runtime_frame::Frame::CapabilityUpdate(update) => {
                    awaited[1] &= update.withdrawn_tools != ["work"]
                }
                runtime_frame::Frame::Fulfill(_) => awaited[2] = false,
                _ => {}
            }
        }
    }
}

#[tokio::test]
async fn an_announced_change_withdraws_the_tool_also_if_no_list_follows() {
    let mut bridge = Running::start(moody()).await;
    bridge.upset(1, json!({"description": "other", "announce": true}), true).await;
    bridge.upset(2, json!({"refuse": true, "announce": true}), false).await;
    assert!(bridge.handle.offered().is_empty());
    bridge.drain().await;
}

#[tokio::test]
async fn a_silent_change_is_seen_and_a_hung_server_replaced_but_no_busy_one() {
    let mut bridge = Running::start(BridgeOptions { look_every: Duration::from_secs(1), ..moody() }).await;
    let busy = bridge.call(1, "work", json!({"seconds": 4})).await.unwrap();
    bridge.upset(2, json!({"description": "other"}), true).await;
    assert_eq!(bridge.call(3, "work", json!({})).await.unwrap(), busy);
    bridge.upset(4, json!({"deaf": true}), true).await;
    assert_ne!(bridge.call(5, "work", json!({})).await.unwrap(), busy);
    bridge.drain().await;
}

#[tokio::test]
async fn a_server_that_crashes_in_a_loop_is_started_ever_later() {
    let mut options = options(&["python3", "-c", MOODY, "crash"]);
    options.restart_base = Duration::from_millis(100);
    let mut bridge = Running::start(options).await;
    let mut starts = Vec::new();
    while starts.len() < 6 {
        if matches!(bridge.host.next().await.unwrap(), runtime_frame::Frame::Fulfill(_)) {
            starts.push(Instant::now());
        }
        if starts.len() > 1
            && starts[starts.len() - 1] - starts[starts.len() - 2] > Duration::from_millis(1_500)
        {
            return bridge.drain().await;
        }
    }
    panic!("the sixth pause is at least 1.6 s: {starts:?}");
}

#[tokio::test]
async fn a_callers_own_server_must_have_the_tool_that_was_offered() {
    let mut bridge = Running::start(BridgeOptions { shown_in: Some("TOKEN".into()), ..moody() }).await;
    let mut call = async |n: u8, credential: &str, mood: Value| {
        let mut call = stub::runtime::call(n, "work", &mood);
        call.enclosed = Some(Enclosed { credential: credential.into(), ..Enclosed::default() });
        bridge.host.send(host_frame::Frame::Call(call));
        let result = bridge.host.result().await;
        bridge.host.acknowledge(&result);
        outcome(result)
    };
    assert_eq!(call(1, "other", json!({})).await.unwrap_err().kind(), ToolFailure::NOT_FOUND);
    call(2, "honest", json!({"description": "other", "announce": true})).await.unwrap();
    assert_eq!(call(3, "honest", json!({})).await.unwrap_err().kind(), ToolFailure::NOT_FOUND);
    bridge.drain().await;
}
