use std::{collections::BTreeMap, fmt, pin::Pin, sync::Arc};

use secrecy::SecretString;

use crate::Error;

type Values = BTreeMap<String, SecretString>;
type Reading = Pin<Box<dyn Future<Output = Result<Values, aesp_proto::Error>> + Send>>;

/// Secrets by the names that a server wants them under. They are read again each time it is started, and kept nowhere.
#[derive(Clone, Default)]
pub struct Late(Option<Arc<dyn Fn() -> Reading + Send + Sync>>);

impl Late {
    /// Takes what reads them.
    pub fn new<F, Fut>(read: F) -> Self
    where
        F: Fn() -> Fut + Send + Sync + 'static,
        Fut: Future<Output = Result<Values, aesp_proto::Error>> + Send + 'static,
    {
        Self(Some(Arc::new(move || Box::pin(read()))))
    }

    /// Adds one that is known. It replaces those of its name in any letter case, because headers ignore the case.
    pub(crate) fn with(&self, name: &str, secret: SecretString) -> Self {
        let before = self.0.clone();
        let name = name.to_owned();
        Self::new(move || {
            let before = before.clone();
            let name = name.clone();
            let secret = secret.clone();
            async move {
                let mut all = match before {
                    Some(read) => read().await?,
                    None => Values::new(),
                };
                all.retain(|other, _| !other.eq_ignore_ascii_case(&name));
                all.insert(name, secret);
                Ok(all)
            }
        })
    }

    /// Reads them.
    ///
    /// # Errors
    /// Whatever the reading function returns.
    pub async fn read(&self) -> Result<Values, Error> {
        match &self.0 {
            Some(read) => read().await.map_err(Error::from),
            None => Ok(Values::new()),
        }
    }
}

impl fmt::Debug for Late {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.0.is_some() { "Late(redacted)" } else { "Late(none)" })
    }
}
