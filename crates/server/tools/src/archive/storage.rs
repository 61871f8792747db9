//! Named objects, each written once and as a whole. Names have parts that are separated by `/`.

mod directory;
#[cfg(feature = "s3")]
mod s3;

use std::io;
use std::path::Path;
use std::sync::Arc;

use tokio::runtime::Handle;

use self::directory::Directory;
use super::time::WallTime;

/// The end of the name of an object that is not complete.
pub(super) const UNFINISHED: &str = ".part";

/// What a listing shows of an object.
#[derive(Clone, Copy, Debug)]
pub(super) struct Listed<'a> {
    /// The last part of its name.
    pub(super) name: &'a str,
    pub(super) size_bytes: u64,
    /// By the storage's clock.
    pub(super) written_at: WallTime,
}

pub(super) trait Storage: Send + Sync {
    /// Makes a folder ready for objects.
    fn create_folder(&self, _folder: &str) -> io::Result<()> {
        Ok(())
    }

    /// Stores an object; durable on return. It may be repeated after a failure.
    fn put(&self, name: &str, object: &[u8]) -> io::Result<()>;

    /// Returns an object, but not much more than `max_bytes` of it.
    fn get(&self, name: &str, max_bytes: u64) -> io::Result<Vec<u8>>;

    /// Deletes objects, as far as they exist.
    fn delete(&self, names: Vec<String>) -> io::Result<()>;

    /// Returns the first parts of all names.
    fn folders(&self) -> io::Result<Vec<String>>;

    /// Visits the objects in a folder but not in its subfolders, in any order. One that is written meanwhile may be left out.
    fn list(&self, folder: &str, visit: &mut dyn FnMut(Listed<'_>)) -> io::Result<()>;
}

#[cfg_attr(not(feature = "s3"), expect(unused_variables, reason = "a directory needs only its path"))]
pub(super) fn open(place: &Path, may_ask_cloud: bool, runtime: &Handle) -> Result<Arc<dyn Storage>, String> {
    match place.to_str().and_then(|place| place.split_once("://")) {
        None if resembles_url(&place.to_string_lossy()) => {
            Err("--archive looks like a mistyped URL; write s3://BUCKET/PREFIX, or ./ before a directory of that name"
                .to_owned())
        }
        None => Ok(Arc::new(Directory(place.to_owned()))),
        #[cfg(feature = "s3")]
        Some(("s3", place)) => Ok(Arc::new(s3::Bucket::open(place, may_ask_cloud, runtime)?)),
        #[cfg(not(feature = "s3"))]
        Some(("s3", _)) => {
            Err("this raftd was built without S3; use the package, or build it with --features s3".to_owned())
        }
        Some(_) => {
            Err("--archive takes a directory or s3://BUCKET/PREFIX; an S3 server's URL goes into AWS_ENDPOINT_URL"
                .to_owned())
        }
    }
}

/// Other tools write `s3:bucket/path` or `remote:path`.
fn resembles_url(place: &str) -> bool {
    let is_scheme = |word: &str| word.starts_with(char::is_alphabetic) && word.chars().all(char::is_alphanumeric);
    place.starts_with("s3//") || place.split_once(':').is_some_and(|(start, _)| is_scheme(start))
}
