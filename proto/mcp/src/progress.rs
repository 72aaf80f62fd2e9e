use crate::{
    Id, Level, Notice, Revision,
    json::{Object, is_number},
    upstream::well_formed,
};

/// What the parts of a tool's stream say of its progress, on the way to the client.
///
/// A part `{"progress": 50, "total": 100, "message": "…"}` is passed on with its numbers as written, one with `level` and `data` is a log
/// message, and any other counts as one more step, with its text.
#[derive(Debug)]
pub struct Progress {
    revision: Revision,
    token: Option<Id>,
    level: Option<Level>,
    last: f64,
}

impl Progress {
    /// Reports progress under `token`, and what is logged from `level` on; what is not wanted is left out.
    #[must_use]
    pub fn new(revision: Revision, token: Option<Id>, level: Option<Level>) -> Self {
        Self { revision, token, level, last: f64::NEG_INFINITY }
    }

    /// Returns what the client hears of a part.
    pub fn part(&mut self, json: &[u8]) -> Option<Notice> {
        let json = well_formed(json);
        let part = Object::parse(&json).unwrap_or_default();
        if let Some(level) = part.read::<Level>("level")
            && let Some(data) = part.get("data")
        {
            let mut params = Object::default().with("level", level).with("data", data);
            params.set_some("logger", part.read::<String>("logger"));
            return (self.level? <= level).then(|| Notice::new("notifications/message", params));
        }
        let mut params = Object::default().with("progressToken", self.token.as_ref()?);
        if let Some(progress) = part.read::<f64>("progress") {
            // The protocol demands that it grows. A part that doesn't is dropped, rather than given a number that the tool never said.
            if progress <= self.last {
                return None;
            }
            self.last = progress;
            params.set("progress", part.get("progress"));
        } else {
            self.last = if self.last.is_finite() { self.last + 1.0 } else { 1.0 };
            params.set("progress", self.last);
        }
        params.set_some("total", part.get("total").filter(|total| is_number(total)));
        let message = part.read::<String>("message").or_else(|| serde_json::from_str(&json).ok());
        if self.revision >= Revision::Batching {
            params.set_some("message", message);
        }
        Some(Notice::new("notifications/progress", params))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::{Value, json};

    use super::*;

    fn notification(progress: &mut Progress, part: &Value) -> Value {
        progress.part(part.to_string().as_bytes()).map_or(Value::Null, |notice| notice.params())
    }

    #[test]
    fn a_tool_reports_progress_and_logs() {
        let mut progress = Progress::new(Revision::Handshake, Some(Id::from("t")), Some(Level::Info));
        let first = notification(&mut progress, &json!({"progress": 0, "total": 100}));
        assert_eq!(first, json!({"progressToken": "t", "progress": 0, "total": 100}));
        assert_eq!(notification(&mut progress, &json!("halfway"))["message"], "halfway");
        let logged = notification(&mut progress, &json!({"level": "warning", "data": "slow"}));
        assert_eq!(logged, json!({"level": "warning", "data": "slow"}));
        assert_eq!(notification(&mut progress, &json!({"level": "debug", "data": "x"})), Value::Null);
    }

    #[test]
    fn numbers_pass_as_written_and_no_step_is_invented() {
        let mut progress = Progress::new(Revision::Initial, Some(Id::from(1)), None);
        let part = br#"{"progress":0.50,"total":100000000000000000001,"message":"half"}"#;
        let written = progress.part(part).unwrap().to_json();
        assert!(written.ends_with(r#"{"progressToken":1,"progress":0.50,"total":100000000000000000001}}"#));
        assert!(progress.part(part).is_none(), "it has not grown");
    }

    #[test]
    fn unrequested_progress_and_logs_are_not_sent() {
        let mut progress = Progress::new(Revision::Handshake, None, None);
        assert_eq!(notification(&mut progress, &json!({"progress": 1})), Value::Null);
        assert_eq!(notification(&mut progress, &json!({"level": "emergency", "data": 1})), Value::Null);
    }

    proptest! {
        #[test]
        fn progress_only_grows(steps in proptest::collection::vec(proptest::option::of(-1e6..1e6), 1..20)) {
            let mut progress = Progress::new(Revision::Handshake, Some(Id::from(1)), None);
            let mut last = f64::NEG_INFINITY;
            for step in steps {
                let part = step.map_or(json!({}), |step| json!({"progress": step}));
                let Some(now) = notification(&mut progress, &part)["progress"].as_f64() else { continue };
                prop_assert!(now > last);
                last = now;
            }
        }
    }
}
