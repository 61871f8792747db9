//! How the Redis is reached and logged in to.

use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::time::Duration;

use raft_net::Encryption;
use raft_tls::Context;

use super::plan::Plan;
use super::url::Login;
use crate::commands::movers::redis_client::error::CopyError;
use crate::commands::movers::redis_client::link::Link;
use crate::dial;
use crate::password;

/// Where Debian, Red Hat, and Alpine and macOS keep the public CAs.
const SYSTEM_BUNDLES: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];

/// Reads the certificates and the password, and connects.
pub(super) async fn to_redis(plan: &Plan, patience: Duration) -> Result<Link, CopyError> {
    let ca = plan.url.has_tls.then(|| plan.ca.clone().map_or_else(system_bundle, Ok)).transpose()?;
    let certificates = dial::certificates(ca.as_deref(), plan.identity.as_ref()).map_err(CopyError::Usage)?;
    let tls = certificates.map(Context::new);
    let given = password::of_redis(plan.password_file.as_deref()).transpose().map_err(CopyError::Usage)?;
    let typed = || password::typed_for_redis().map_err(CopyError::Usage);

    let tls = tls.as_ref().map(|tls| tls as &dyn Encryption);
    let mut link = Link::open(plan.direction.redis_side(), &plan.url.address, tls, patience).await?;
    match (&plan.url.login, given) {
        (Login::None, None) => {}
        (Login::None, Some(password)) => link.log_in(None, password.expose()).await?,
        (Login::Complete { user, password }, _) => link.log_in(user.as_deref(), password.expose()).await?,
        (Login::User(user), given) => link.log_in(Some(user), given.map_or_else(typed, Ok)?.expose()).await?,
        (Login::Word(user), Some(password)) => link.log_in(Some(user.expose()), password.expose()).await?,
        (Login::Word(word), None) => match link.log_in(None, word.expose()).await {
            Err(CopyError::Denied(..)) if io::stdin().is_terminal() => {
                link.log_in(Some(word.expose()), typed()?.expose()).await?;
            }
            result => result?,
        },
    }
    Ok(link)
}

fn system_bundle() -> Result<PathBuf, CopyError> {
    let named = std::env::var_os("SSL_CERT_FILE").filter(|file| !file.is_empty()).map(PathBuf::from);
    let found = named.or_else(|| SYSTEM_BUNDLES.into_iter().map(PathBuf::from).find(|file| file.exists()));
    found.ok_or_else(|| CopyError::Usage("rediss needs --redis-cacert, as this system has no bundle of CAs".to_owned()))
}
