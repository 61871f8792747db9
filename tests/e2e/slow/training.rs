//! The load that the packaged programs are trained on.

use raftd_tests::programs::{folder, programs};

/// The training itself fails if a request does, or if a node does not exit in order.
#[tokio::test]
async fn the_training_takes_snapshots_with_and_without_tls() {
    let folder = folder();
    let directory = programs().raftd.parent().unwrap().to_owned();
    let training = raftd_load::Training { programs: directory, folder: folder.path().into(), one_in: 20 };
    training.run().await.unwrap();

    for cluster in ["Open", "TlsAndUsers"] {
        let files = std::fs::read_dir(folder.path().join(cluster).join("n1")).unwrap();
        let names: Vec<_> = files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect();
        assert!(names.iter().any(|name| name.starts_with("snapshot-")), "{cluster}: {names:?}");
    }
    let again = training.run().await.unwrap_err();
    assert!(format!("{again:#}").ends_with("exists; name a new folder"), "{again:#}");
}
