//! Objects in an S3-compatible storage, which the usual `AWS_*` variables describe.

use std::io;
use std::time::Duration;

use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::aws::{AmazonS3, AmazonS3Builder, AmazonS3ConfigKey};
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{ObjectStore, ObjectStoreExt, RetryConfig};
use reqwest::Url;
use tokio::runtime::Handle;

use super::{Listed, Storage};
use crate::archive::time::WallTime;

pub(super) struct Bucket {
    store: PrefixStore<AmazonS3>,
    runtime: Handle,
}

impl Bucket {
    /// `place` is `BUCKET/PREFIX`. No request is sent yet.
    pub(super) fn open(place: &str, may_ask_cloud: bool, runtime: &Handle) -> Result<Self, String> {
        let (bucket, prefix) = place.split_once('/').unwrap_or((place, ""));
        if bucket.is_empty() || !bucket.bytes().all(|byte| byte.is_ascii_alphanumeric() || b".-_".contains(&byte)) {
            return Err(
                "--archive names no valid bucket; write s3://BUCKET/PREFIX, with the server in AWS_ENDPOINT_URL"
                    .to_owned(),
            );
        }
        let prefix = Path::parse(prefix).map_err(|error| format!("--archive has an invalid prefix: {error}"))?;
        // A person should not wait minutes for an error, and the archiver has retries of its own.
        let retry = RetryConfig { max_retries: 3, retry_timeout: Duration::from_secs(10), ..RetryConfig::default() };
        let builder = from_environment(may_ask_cloud)?.with_bucket_name(bucket).with_retry(retry);

        // It fails only if the process has chosen one already.
        #[allow(
            deprecated,
            reason = "as for the server's TLS: the alternative needs a second library for cryptography"
        )]
        let _ = rustls::crypto::ring::default_provider().install_default();
        let store = builder.build().map_err(|error| format!("cannot use the AWS_* variables: {error}"))?;
        Ok(Self { store: PrefixStore::new(store, prefix), runtime: runtime.clone() })
    }

    fn wait<T>(&self, request: impl Future<Output = object_store::Result<T>>) -> io::Result<T> {
        Ok(self.runtime.block_on(request)?)
    }
}

/// Checks the variables first, since the library panics on a value that does not fit into a URL or a header.
fn from_environment(may_ask_cloud: bool) -> Result<AmazonS3Builder, String> {
    use AmazonS3ConfigKey::{AccessKeyId, Endpoint, Region, S3Endpoint, SecretAccessKey, Token};
    let builder = AmazonS3Builder::from_env();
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
        Ok("http") => Ok(builder.with_allow_http(true)),
        Ok(_) | Err(_) => Err("AWS_ENDPOINT_URL must be https://HOST[:PORT] or http://HOST[:PORT]".to_owned()),
    }
}

impl Storage for Bucket {
    fn put(&self, name: &str, object: &[u8]) -> io::Result<()> {
        self.wait(self.store.put(&name.into(), object.to_vec().into())).map(drop)
    }

    fn get(&self, name: &str, max_bytes: u64) -> io::Result<Vec<u8>> {
        let mut chunks = self.wait(self.store.get(&name.into()))?.into_stream();
        let mut object = Vec::new();
        while (object.len() as u64) < max_bytes
            && let Some(chunk) = self.wait(chunks.try_next())?
        {
            object.extend_from_slice(&chunk);
        }
        Ok(object)
    }

    fn delete(&self, names: Vec<String>) -> io::Result<()> {
        let paths = stream::iter(names).map(|name| Ok(name.into())).boxed();
        self.wait(self.store.delete_stream(paths).try_for_each(async |_| Ok(())))
    }

    fn folders(&self) -> io::Result<Vec<String>> {
        let listing = self.wait(self.store.list_with_delimiter(None))?;
        Ok(listing.common_prefixes.into_iter().map(String::from).collect())
    }

    fn list(&self, folder: &str, visit: &mut dyn FnMut(Listed<'_>)) -> io::Result<()> {
        let mut objects = self.store.list(Some(&folder.into()));
        while let Some(object) = self.wait(objects.try_next())? {
            let name = object.location.filename().unwrap_or_default();
            visit(Listed {
                name,
                size_bytes: object.size,
                written_at: WallTime(object.last_modified.timestamp_millis()),
            });
        }
        Ok(())
    }
}
