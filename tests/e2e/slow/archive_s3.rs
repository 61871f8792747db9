//! The archive in a storage that is as awkward as real providers and networks can be.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use raftd_tests::archive::{Archive, field};
use raftd_tests::patience::until;
use raftd_tests::shorthand::done;
use raftd_tests::{Cluster, Redis};
use rand_core::{Rng, SeedableRng};
use rand_pcg::Pcg64Mcg;

/// A bucket with Object Lock and without bulk deletion. It lists one name per page, in descending order.
#[derive(Default)]
struct Bucket {
    objects: BTreeMap<String, Vec<u8>>,
    /// So many requests get "slow down".
    refusals: u32,
    /// Whether the next object takes longer than the library's default limit, and then breaks off.
    trickles: bool,
    /// Whether the next piece of a base takes longer than a node keeps a snapshot that nobody reads.
    delays_piece: bool,
    /// Whether the second page of the next listing of the log breaks off, which the library does not retry.
    interrupts_listing: bool,
}

impl Bucket {
    /// Returns the status with any further headers, and the body.
    fn answer(&mut self, head: &str, body: Vec<u8>) -> (String, Vec<u8>) {
        let (method, target) = head.split_once(" /bucket").unwrap();
        let target = target.split(' ').next().unwrap().trim_start_matches('/').replace("%2F", "/");
        let refusal = |status: &str, text: &str| (status.to_owned(), text.into());
        let done = |body| ("200 OK".to_owned(), body);
        match (method, self.objects.get(&target)) {
            _ if self.refusals > 0 => {
                self.refusals -= 1;
                refusal("503 Slow Down", "")
            }
            ("PUT", _) if !head.contains("x-amz-checksum-") => refusal("400 Bad Request", "Content-MD5 is required"),
            ("PUT", _) => done(self.objects.insert(target, body).unwrap_or_default()),
            ("DELETE", _) => done(self.objects.remove(&target).unwrap_or_default()),
            ("POST", _) => refusal("501 Not Implemented", ""),
            _ if target.starts_with('?') => done(self.listing(&target).into()),
            (_, None) => refusal("404 Not Found", ""),
            (_, Some(object)) => match number_after(head, "range: bytes=") {
                Some(first) => {
                    let range = format!("bytes {first}-{}/{}", object.len() - 1, object.len());
                    (format!("206 Partial Content\r\nContent-Range: {range}"), object[first..].to_vec())
                }
                None => done(object.clone()),
            },
        }
    }

    fn listing(&mut self, query: &str) -> String {
        let parameter = |name| query.split(['?', '&']).find_map(|pair| pair.strip_prefix(name)).unwrap_or_default();
        let prefix = parameter("prefix=");
        let is_wanted = |name: &&String| name.starts_with(prefix) && name.as_str() > parameter("start-after=");
        let mut rows = Vec::from_iter(self.objects.keys().rev().filter(is_wanted).map(|name| {
            if query.contains("delimiter") {
                return format!(
                    "<CommonPrefixes><Prefix>{}/</Prefix></CommonPrefixes>",
                    name.split('/').next().unwrap()
                );
            }
            format!(
                "<Contents><Key>{name}</Key><Size>1</Size><LastModified>2026-01-01T00:00:00Z</LastModified></Contents>"
            )
        }));
        rows.dedup();

        let place = parameter("continuation-token=").parse().unwrap_or(0);
        let mut page = rows.get(place).cloned().unwrap_or_default();
        if place + 1 < rows.len() {
            page = format!("{page}<NextContinuationToken>{}</NextContinuationToken>", place + 1);
        }
        if place > 0 && prefix.ends_with("/log/") && std::mem::take(&mut self.interrupts_listing) {
            return "<ListBucketResult><Conte".to_owned();
        }
        format!("<ListBucketResult>{page}</ListBucketResult>")
    }
}

fn number_after(head: &str, start: &str) -> Option<usize> {
    head.split_once(start)?.1.split(['-', '\r']).next()?.parse().ok()
}

fn serve(mut stream: &TcpStream, bucket: &Mutex<Bucket>) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if reader.read_line(&mut head)? == 0 {
            return Ok(());
        }
    }
    let mut body = vec![0; number_after(&head, "content-length: ").unwrap_or(0)];
    reader.read_exact(&mut body)?;
    if head.starts_with("PUT") && head.contains("/base/") && std::mem::take(&mut bucket.lock().unwrap().delays_piece) {
        stream.set_read_timeout(Some(Duration::from_secs(36)))?;
        let _ = reader.read(&mut [0]);
    }
    let (status, body) = bucket.lock().unwrap().answer(&head, body);
    let usual = "Connection: close\r\nETag: \"1\"\r\nLast-Modified: Thu, 01 Jan 2026 00:00:00 GMT";
    write!(stream, "HTTP/1.1 {status}\r\n{usual}\r\nContent-Length: {}\r\n\r\n", body.len())?;
    if !(body.starts_with(b"raftdarc") && std::mem::take(&mut bucket.lock().unwrap().trickles)) {
        return stream.write_all(&body);
    }
    // One byte per second, unless the client hangs up.
    stream.set_read_timeout(Some(Duration::from_secs(1)))?;
    for byte in &body[..32] {
        stream.write_all(&[*byte])?;
        let _ = reader.read(&mut [0]);
    }
    Ok(())
}

#[test]
fn locks_strays_outages_slow_links_and_missing_features_do_not_prevent_a_restore() {
    let bucket = Arc::new(Mutex::new(Bucket::default()));
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let served = Arc::clone(&bucket);
    std::thread::spawn(move || {
        for (stream, bucket) in listener.incoming().flatten().zip(std::iter::repeat(served)) {
            std::thread::spawn(move || serve(&stream, &bucket));
        }
    });
    let cluster = Cluster::start(1);
    let variables = [
        ("RAFTD_ARCHIVE", "s3://bucket"),
        ("AWS_ENDPOINT_URL", &url),
        // Even if the guard below failed, nothing but this server would be asked.
        ("AWS_METADATA_ENDPOINT", &url),
        ("AWS_ACCESS_KEY_ID", "test"),
        ("AWS_SECRET_ACCESS_KEY", "test"),
        ("SSL_CERT_FILE", "/dev/null"),
    ];
    let archive = variables.iter().fold(Archive::of(&cluster), |archive, (name, value)| archive.with(name, value));
    archive.clone().with("AWS_ACCESS_KEY_ID", "").refuses("list", 2, "pass --cloud-credentials");
    archive.clone().with("AWS_ENDPOINT_URL", &url.replace("http", "https")).refuses("list", 2, "ca-certificates");
    archive.clone().with("AWS_CA_BUNDLE", "/dev/null").refuses("list", 2, "certificates in PEM");
    archive.refuses("run", 1, "AWS_CHECKSUM_ALGORITHM=sha256");

    let archive = archive.with("AWS_CHECKSUM_ALGORITHM", "sha256");
    // Two pieces, of which the first is large enough to be given that time.
    let mut redis = Redis::ready(&cluster.address(1));
    redis.ask("SETRANGE large 11000000 x");
    let mut noise = vec![0; 500_000];
    Pcg64Mcg::seed_from_u64(1).fill_bytes(&mut noise);
    redis.send(&[&b"SETRANGE"[..], b"large", b"0", &noise]).unwrap();
    redis.receive().unwrap();
    bucket.lock().unwrap().delays_piece = true;
    let archiver = archive.start("--interval 50ms");
    until(|| bucket.lock().unwrap().objects.keys().any(|name| name.contains("/base/")), |has_piece| *has_piece);
    archive.wait_for(&cluster);
    done(&cluster.ctl(), "incr n");
    archive.stop(archiver);
    assert!(!archive.log_text().contains("fails"), "{}", archive.log_text());
    {
        let mut bucket = bucket.lock().unwrap();
        let last = bucket.objects.keys().next_back().unwrap().clone();
        assert!(!last.contains("probe"), "it is deleted singly");
        let (folder, _) = last.rsplit_once('/').unwrap();
        bucket.objects.insert(format!("{folder}/damaged/{0:020}-{0:020}-{0:016}", 999), Vec::new());
        bucket.refusals = 5;
        bucket.trickles = true;
        bucket.interrupts_listing = true;
    }
    assert_eq!(field(&archive.done("extract --latest out"), "revision"), "1");
    assert!(!bucket.lock().unwrap().interrupts_listing);
}
