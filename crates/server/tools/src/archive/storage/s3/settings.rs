//! The `AWS_*` variables, and which of them cures an error.

use std::time::Duration;
use std::{env, fs, io};

use object_store::aws::{AmazonS3Builder, AmazonS3ConfigKey};
use object_store::{BackoffConfig, Certificate, ClientConfigKey, ClientOptions, RetryConfig};
use reqwest::Url;

use crate::error::error_line;

/// Words in an error, in lower case, and what to do about it.
const CURES: &[(&str, &str)] = &[
    ("content-md5", "a bucket with Object Lock needs AWS_CHECKSUM_ALGORITHM=sha256"),
    ("invalid peer certificate", "if the server has a private CA, name its certificate in AWS_CA_BUNDLE"),
    ("no ca certificates", "install the package ca-certificates, or name a CA in AWS_CA_BUNDLE"),
    ("requesttimetooskewed", "correct the clock of this machine"),
    ("authorizationheadermalformed", "set AWS_REGION to the region of the bucket"),
    ("incorrectly configured region", "set AWS_REGION to the region of the bucket"),
    ("object with invalid path", "move that object out of the archive's prefix"),
];

pub(super) fn with_cure(error: object_store::Error) -> io::Error {
    let line = error_line(&error);
    let lower_case = line.to_lowercase();
    match CURES.iter().find(|(words, _)| lower_case.contains(words)) {
        Some((_, cure)) => io::Error::other(format!("{}; {cure}", line.trim_start_matches("raftd: "))),
        None => error.into(),
    }
}

/// Checks the variables first, since the library panics on a value that does not fit into a URL or a header.
pub(super) fn from_environment(options: ClientOptions, may_ask_cloud: bool) -> Result<AmazonS3Builder, String> {
    use AmazonS3ConfigKey::{AccessKeyId, Client, Endpoint, Region, S3Endpoint, SecretAccessKey, Token};
    let backoff = BackoffConfig { max_backoff: Duration::from_secs(2), ..BackoffConfig::default() };
    // Only the time limits the retries. A person with a wrong address should not wait minutes for the error.
    let retry = RetryConfig { backoff, max_retries: 100, retry_timeout: Duration::from_secs(10) };
    let builder = AmazonS3Builder::new().with_client_options(with_private_cas(options)?).with_retry(retry);
    let builder = variables().fold(builder, |builder, (key, value)| builder.with_config(key, value));
    let value = |key| builder.get_config_value(&key);
    // Without a key, the library would turn to the metadata service.
    if value(AccessKeyId).is_none() && !may_ask_cloud {
        return Err(
            "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or pass --cloud-credentials to use this machine's role"
                .to_owned(),
        );
    }
    for key in [AccessKeyId, SecretAccessKey, Token, Region, Endpoint, S3Endpoint] {
        if value(key).is_some_and(|text| !text.bytes().all(|byte| byte.is_ascii_graphic())) {
            return Err(format!("{} has a space or an invisible character; remove it", key.as_ref().to_uppercase()));
        }
    }
    let Some(endpoint) = value(S3Endpoint).or_else(|| value(Endpoint)) else { return Ok(builder) };
    match Url::parse(&endpoint).as_ref().map(Url::scheme) {
        Ok("https") => Ok(builder),
        // Nothing needs TLS then, and the library fails if it looks for public CAs and finds none.
        Ok("http") if value(AccessKeyId).is_some() => {
            Ok(builder.with_allow_http(true).with_config(Client(ClientConfigKey::NoSystemCertificates), "true"))
        }
        Ok("http") => Ok(builder.with_allow_http(true)),
        Ok(_) | Err(_) => Err("AWS_ENDPOINT_URL must be https://HOST[:PORT] or http://HOST[:PORT]".to_owned()),
    }
}

/// The library's own reading of them would discard our options. An empty one, as templates leave it, is not set.
fn variables() -> impl Iterator<Item = (AmazonS3ConfigKey, String)> {
    env::vars_os().filter_map(|(name, value)| {
        let key = name.to_str().filter(|name| name.starts_with("AWS_"))?.to_ascii_lowercase().parse().ok()?;
        Some((key, value.into_string().ok().filter(|value| !value.is_empty())?))
    })
}

/// As for the AWS command line, they replace the system's.
fn with_private_cas(options: ClientOptions) -> Result<ClientOptions, String> {
    let Some(path) = env::var_os("AWS_CA_BUNDLE").filter(|path| !path.is_empty()) else { return Ok(options) };
    let pem = fs::read(path).map_err(|error| format!("cannot read AWS_CA_BUNDLE: {error}"))?;
    let (pem, ..) = encoding_rs::UTF_8.decode(&pem);
    let certificates =
        Certificate::from_pem_bundle(pem.as_bytes()).ok().filter(|certificates| !certificates.is_empty());
    let certificates = certificates.ok_or("AWS_CA_BUNDLE must name a file with certificates in PEM")?;
    Ok(certificates.into_iter().fold(options.with_no_system_certificates(true), ClientOptions::with_root_certificate))
}
