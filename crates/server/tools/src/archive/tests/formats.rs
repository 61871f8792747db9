//! Envelopes, contents and times.

use kv_store::protocol::{BackupLabel, CopiedEntry, EntryContent, EntryMark, LogPage};

use crate::archive::envelope::{Key, Unopened, open, seal};
use crate::archive::objects::{Base, DatedPage, encode};
use crate::archive::time::{WallTime, parse_period};

fn key(letter: u8) -> Option<Key> {
    Key::new(&[letter; 32])
}

#[test]
fn an_object_opens_only_whole_under_its_name_and_with_its_key() {
    for own in [None, key(b'k')] {
        let object = seal("name", b"content", own.as_ref(), &[1; 32]);
        let open = |name, bytes: &[u8]| open(name, &mut bytes.to_vec(), own.as_ref());
        assert_eq!(open("name", &object).unwrap(), b"content");
        assert_eq!(open("other", &object), Err(Unopened::Corrupt));
        for place in 0..object.len() {
            let mut altered = object.clone();
            altered[place] ^= 1;
            assert!(open("name", &altered).is_err() && open("name", &object[..place]).is_err(), "{place}");
        }
    }
    let cases = [
        (key(b'k'), key(b'x'), Unopened::WrongKey),
        (key(b'k'), None, Unopened::KeyMissing),
        (None, key(b'k'), Unopened::NotEncrypted),
    ];
    for (writer, reader, why) in cases {
        assert_eq!(open("name", &mut seal("name", b"", writer.as_ref(), &[1; 32]), reader.as_ref()), Err(why));
    }
}

/// Another implementation has made these from the description of the format.
#[test]
fn objects_of_version_1_open() {
    for (object, key) in [(&include_bytes!("plain-1")[..], None), (include_bytes!("encrypted-1"), key(b'k'))] {
        assert_eq!(open("name", &mut object.to_vec(), key.as_ref()).unwrap(), b"content");
    }
}

#[test]
fn contents_keep_their_bytes() {
    let previous = EntryMark { index: 1, term: 2, stamp: 3 };
    let contents = [EntryContent::Noop, EntryContent::Command("c".into()), EntryContent::FeatureLevel(6)];
    let entries = contents.map(|content| CopiedEntry { term: 4, stamp: 5, content }).into();
    let dated = DatedPage {
        received_at: WallTime(10),
        cluster_time: 8,
        page: LogPage { previous, entries, state_hash: Some(7) },
    };
    assert_eq!(encode(&dated), [20, 8, 1, 2, 3, 3, 4, 5, 0, 4, 5, 1, 1, b'c', 4, 5, 2, 6, 1, 7]);
    let base = Base {
        label: BackupLabel { last: previous, feature_level: 4 },
        taken_at: WallTime(10),
        pieces: 5,
        size_bytes: 6,
    };
    assert_eq!(encode(&base), [1, 2, 3, 4, 20, 5, 6]);
}

#[test]
fn times_are_read_as_people_write_them() {
    for text in [
        "2026-03-02T14:06:00.000Z",
        "2026-03-02 14:06Z",
        " 2026-03-02 14:06 utc",
        "2026-03-02T15:06:00+01:00",
        "2026-03-02 15:06:00 +0100",
        "2026-03-02 15:06 Europe/Berlin",
        "Mon, 02 Mar 2026 14:06:00 GMT",
        "Mon Mar  2 14:06:00 UTC 2026",
        "@1772460360",
        "2026-03-02T14:06+00:00 UTC",
        "2026-03-02T15:06+01:00 Europe/Berlin",
        "2026-03-02T15:06+01:00[Europe/Berlin]",
        "2026-03-02T14:06Z[Europe/Berlin]",
    ] {
        assert_eq!(text.parse(), Ok(WallTime(1_772_460_360_000)), "{text}");
    }
    let period = parse_period("90m").unwrap();
    for text in ["1h30m", "90 minutes ago", "1.5h"] {
        let earliest = WallTime::now().before(period);
        let time: WallTime = text.parse().unwrap();
        assert!((earliest..=WallTime::now().before(period)).contains(&time), "{text}");
    }
}

#[test]
fn an_ambiguous_time_is_refused_with_the_reason() {
    for (text, reason) in [
        ("2026-03-02 14:06", "no time zone"),
        ("2026-03-02", "no time zone"),
        ("14:06:31", "no date"),
        ("14:06 UTC", "no date"),
        ("2026-03-02 14:06 IST", "abbreviations"),
        ("2026-10-25 02:30 Europe/Berlin", "repeated or skipped"),
        ("02/03/2026 14:06 UTC", "year first"),
        ("Mon, 02 Mar 2026 14:06:00 IST", "year first"),
        ("2026-03-02T14:06:00-08:00 UTC", "disagree"),
        ("2026-07-02T14:06+01:00 Europe/Berlin", "disagree"),
        ("2026-07-02T14:06+01:00[Europe/Berlin]", "disagree"),
        ("2026-03-02T14:06[Europe/Berlin] UTC", "disagree"),
        ("2026-03-02T14:06Z Europe/Berlin", "disagree"),
        ("2026-03-02T14:06-08:00 +01:00", "one offset"),
        ("Mon, 02 Mar 2026 14:06:00 -0800 GMT", "year first"),
        ("Tue Mar  2 14:06:00 UTC 2026", "year first"),
        ("+10m", "counts back"),
        ("446", "a number is ambiguous"),
    ] {
        let error = text.parse::<WallTime>().unwrap_err();
        assert!(error.contains(reason), "{text}: {error}");
    }
    assert!(["7", "0s", "-1d", "1 month"].into_iter().all(|text| parse_period(text).is_err()));
}
