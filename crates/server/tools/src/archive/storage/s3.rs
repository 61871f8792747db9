//! Objects in an S3-compatible storage, which the usual `AWS_*` variables describe.
//!
//! No transfer has a fixed time. A download fails if it stays silent, and resumes where it broke off. The progress of an upload
//! is known only to the kernel, which ends one that has stalled.

mod settings;

use std::error::Error;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures_util::{StreamExt, TryStreamExt, stream};
use object_store::aws::{AmazonS3, AmazonS3Builder};
use object_store::list::{PaginatedListOptions, PaginatedListStore};
use object_store::path::Path;
use object_store::prefix::PrefixStore;
use object_store::{ClientOptions, GetOptions, GetRange, ObjectStore, ObjectStoreExt, PutPayload, RetryError};
use tokio::runtime::Handle;
use tokio::time::{sleep, timeout};

use self::settings::{from_environment, with_cure};
use super::{Listed, Storage};
use crate::archive::time::WallTime;

/// A server that sends nothing for so long is asked again.
const SILENCE_LIMIT: Duration = Duration::from_secs(30);
/// Once the storage has answered, a reader outlasts so long without progress.
const OUTAGE_LIMIT: Duration = Duration::from_secs(120);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// The first attempt of an upload gets the time that this rate needs. Each further one gets twice as much.
const SLOW_BYTES_PER_SECOND: u64 = 16 << 10;
/// The last of so many attempts allows half a kibibyte per second.
const UPLOAD_ATTEMPTS: u32 = 6;

pub(super) struct Bucket {
    store: PrefixStore<AmazonS3>,
    /// Without the limit on silence, towards which the library would count the whole upload.
    uploads: PrefixStore<AmazonS3>,
    /// For providers that cannot delete many objects with one request.
    single_deletions: PrefixStore<AmazonS3>,
    /// A `PrefixStore` does not list page by page.
    pages: AmazonS3,
    prefix: Path,
    has_answered: AtomicBool,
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
        let options = ClientOptions::new().with_timeout_disabled();
        let patient = from_environment(options.clone(), may_ask_cloud)?;
        let usual = from_environment(options.with_read_timeout(SILENCE_LIMIT), may_ask_cloud)?;

        // It fails only if the process has chosen one already.
        #[allow(
            deprecated,
            reason = "as for the server's TLS: the alternative needs a second library for cryptography"
        )]
        let _ = rustls::crypto::ring::default_provider().install_default();
        let build = |builder: AmazonS3Builder| {
            builder.with_bucket_name(bucket).build().map_err(|error| format!("cannot use S3: {}", with_cure(error)))
        };
        let prefixed = |store| PrefixStore::new(store, prefix.clone());
        let store = build(usual.clone())?;
        Ok(Self {
            store: prefixed(store.clone()),
            uploads: prefixed(build(patient)?),
            single_deletions: prefixed(build(usual.with_disable_bulk_delete(true))?),
            pages: store,
            prefix,
            has_answered: AtomicBool::new(false),
            runtime: runtime.clone(),
        })
    }

    /// Repeats `attempt` through an outage. It notes the moment of each progress in its argument.
    fn outlast<T>(&self, mut attempt: impl AsyncFnMut(&mut Instant) -> object_store::Result<T>) -> io::Result<T> {
        let mut progressed_at = Instant::now();
        let result = self.runtime.block_on(async {
            loop {
                let result = attempt(&mut progressed_at).await;
                let has_answered = self.has_answered.fetch_or(result.is_ok(), Ordering::Relaxed);
                let may_pass = has_answered && result.as_ref().is_err_and(is_transient);
                if !may_pass || progressed_at.elapsed() > OUTAGE_LIMIT {
                    return result;
                }
                sleep(RETRY_PAUSE).await;
            }
        });
        result.map_err(with_cure)
    }
}

fn is_transient(error: &object_store::Error) -> bool {
    let mut causes = std::iter::successors(error.source(), |&cause| cause.source());
    let status = causes.find_map(|cause| cause.downcast_ref::<RetryError>()?.status());
    let is_refusal = status.is_some_and(|status| !matches!(status.as_u16(), 408 | 429 | 500 | 502..));
    matches!(error, object_store::Error::Generic { .. }) && !is_refusal
}

impl Storage for Bucket {
    fn put(&self, name: &str, object: &[u8]) -> io::Result<()> {
        let payload = PutPayload::from(object.to_vec());
        // This is for a server that takes all bytes, and never answers.
        let mut limit = SILENCE_LIMIT + Duration::from_secs(object.len() as u64 / SLOW_BYTES_PER_SECOND);
        let may_be_slow = object.len() as u64 > SLOW_BYTES_PER_SECOND;
        for _ in 0..if may_be_slow { UPLOAD_ATTEMPTS } else { 1 } {
            let attempt = async { timeout(limit, self.uploads.put(&name.into(), payload.clone())).await };
            match self.runtime.block_on(attempt) {
                Ok(answer) => return answer.map(drop).map_err(with_cure),
                Err(_elapsed) => limit *= 2,
            }
        }
        Err(io::Error::new(io::ErrorKind::TimedOut, "the server does not answer"))
    }

    fn get(&self, name: &str, max_bytes: u64) -> io::Result<Vec<u8>> {
        let mut object = Vec::new();
        self.outlast(async |progressed_at| {
            let range = (!object.is_empty()).then_some(GetRange::Offset(object.len() as u64));
            let response = self.store.get_opts(&name.into(), GetOptions { range, ..GetOptions::default() }).await?;
            let mut chunks = response.into_stream();
            while (object.len() as u64) < max_bytes
                && let Some(chunk) = chunks.try_next().await?
            {
                object.extend_from_slice(&chunk);
                *progressed_at = Instant::now();
            }
            Ok(())
        })?;
        Ok(object)
    }

    fn delete(&self, names: Vec<String>) -> io::Result<()> {
        let delete = |store: &PrefixStore<AmazonS3>| {
            let results = store.delete_stream(stream::iter(names.clone()).map(|name| Ok(name.into())).boxed());
            let failures = results
                .filter(|result| std::future::ready(!matches!(result, Err(object_store::Error::NotFound { .. }))));
            self.runtime.block_on(failures.try_for_each(async |_| Ok(())))
        };
        delete(&self.store).or_else(|_| delete(&self.single_deletions)).map_err(with_cure)
    }

    fn folders(&self) -> io::Result<Vec<String>> {
        let listing = self.outlast(async |_| self.store.list_with_delimiter(None).await)?;
        Ok(listing.common_prefixes.into_iter().map(String::from).collect())
    }

    fn list(&self, folder: &str, visit: &mut dyn FnMut(Listed<'_>)) -> io::Result<()> {
        let path: Path = self.prefix.parts().chain(Path::from(folder).parts()).collect();
        let prefix = format!("{path}/");

        // Only the server's token says where to resume: some, such as directory buckets, do not list in the order of names.
        let mut options = PaginatedListOptions::default();
        loop {
            let page = self.outlast(async |_| self.pages.list_paginated(Some(&prefix), options.clone()).await)?;
            for object in page.result.objects {
                if let Some(name) = object.location.as_ref().strip_prefix(&prefix).filter(|name| !name.contains('/')) {
                    let written_at = WallTime(object.last_modified.timestamp_millis());
                    visit(Listed { name, size_bytes: object.size, written_at });
                }
            }

            options.page_token = page.page_token.filter(|token| !token.is_empty());
            if options.page_token.is_none() {
                return Ok(());
            }
        }
    }
}
