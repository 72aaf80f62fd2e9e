//! Renews the access token of a saved login.

use std::{fs::File, path::PathBuf, time::Duration};

use aesp_proto::{Clock, Error, ErrorCode, SystemClock, Timestamp, chain, v1};
use aesp_sdk::{Client, TokenSource};
use futures::future::BoxFuture;
use secrecy::SecretString;

use super::profile::{Login, Profile};

/// How much longer a token must live for a request to be sent with it.
const MARGIN: Duration = Duration::from_secs(10);

/// The access token that the profile remembers, renewed when it has ended. Commands that run at once take turns: a tenant may give refresh
/// tokens no grace period, and using one twice would then end the login.
#[derive(Debug)]
pub struct Remembered {
    path: PathBuf,
    renewing: Client,
}

impl Remembered {
    /// Uses the profile at `path`, and renews its token through `renewing`.
    pub fn new(path: PathBuf, renewing: Client) -> Self {
        Self { path, renewing }
    }

    async fn token(&self) -> Result<SecretString, Error> {
        let failed = |error: &(dyn std::error::Error + 'static)| {
            Error::new(ErrorCode::ConfigurationError, format!("the profile can't be used: {}", chain(error)))
                .remedy("log in again: aesp login")
        };
        let turn = File::create(self.path.with_extension("lock")).map_err(|error| failed(&error))?;
        turn.lock().map_err(|error| failed(&error))?;
        let gone = || {
            Error::new(ErrorCode::AuthenticationFailed, "you are not logged in").remedy("log in: aesp login")
        };
        let mut profile = Profile::read(&self.path).map_err(|_| gone())?;
        let login = profile.login.as_ref().ok_or_else(gone)?;
        if SystemClock.now().plus(MARGIN) < Timestamp(login.expires_at_ms) {
            return Ok(login.access_token.as_str().into());
        }
        let request = v1::RefreshTokenRequest { refresh_token: login.refresh_token.clone() };
        let renewed = self.renewing.authentication().refresh_token(request).await;
        let tokens = renewed.map_err(|status| Error::from_status(&status))?.into_inner();
        let login = Login::new(tokens);
        let token = login.access_token.as_str().into();
        profile.login = Some(login);
        profile.write(&self.path).map_err(|_| {
            Error::new(ErrorCode::ConfigurationError, "the profile can't be written")
                .remedy("make room for it, then log in again: aesp login")
        })?;
        Ok(token)
    }
}

impl TokenSource for Remembered {
    fn access_token(&self) -> BoxFuture<'_, Result<SecretString, Error>> {
        Box::pin(self.token())
    }
}

impl Login {
    /// Takes what a login or a refresh has just given.
    pub fn new(tokens: v1::TokenResponse) -> Self {
        let life = Duration::from_secs(tokens.expires_in_seconds.into());
        Self {
            access_token: tokens.access_token,
            refresh_token: tokens.refresh_token,
            expires_at_ms: SystemClock.now().plus(life).0,
        }
    }
}
