//! The flags that restrict access. Each is honoured or refused.

use super::given::{Flag, Given};
use super::members::Schemes;
use super::{Refusal, Translation};
use crate::config::table::TABLE;
use crate::units::parse_duration;

/// The defaults of etcd.
const DEFAULT_JWT_TTL: &str = "5m";
const DEFAULT_SIMPLE_TTL_SECONDS: u32 = 300;

pub(super) fn translate(given: &mut Given, schemes: Schemes, settings: &mut Translation) -> Result<(), Refusal> {
    clients(given, schemes.clients_use_tls, settings)?;
    peers(given, schemes.peers_use_tls, settings)?;
    versions(given, settings)?;
    settings.copy(&TABLE.allowed_hosts, &given.take_or("host-whitelist", "*"));
    tokens(given, settings)
}

/// raftd has one kind of token. Like etcd's simple ones it lasts while it is used, unless JWTs are asked for.
fn tokens(given: &mut Given, settings: &mut Translation) -> Result<(), Refusal> {
    let kind = given.take_or("auth-token", "simple");
    let options = kind.items();
    if options.first().is_some_and(|name| name == "jwt") {
        let ttl = options.iter().find_map(|option| option.strip_prefix("ttl=")).unwrap_or(DEFAULT_JWT_TTL);
        let ttl = parse_duration(ttl).map_err(|_| kind.refusal("expected a ttl such as 10m"))?;
        settings.set_seconds(&TABLE.token_ttl, ttl, &kind.source);
        settings.set(&TABLE.token_ttl_fixed, "true", &kind.source);
        settings.notes.push(format!("{}: tokens are not JWTs here, so only their ttl has an effect", kind.source));
    } else {
        let flag = given.take_or("auth-token-ttl", "0");
        let seconds = flag.as_integer::<u32>().ok_or_else(|| flag.refusal("expected a number of seconds"))?;
        // As in etcd, 0 asks for the default.
        let seconds = if seconds == 0 { DEFAULT_SIMPLE_TTL_SECONDS } else { seconds };
        settings.set(&TABLE.token_ttl, format!("{seconds}s"), &flag.source);
    }
    Ok(())
}

/// As in etcd, a trusted CA means that each client needs a certificate.
fn clients(given: &mut Given, uses_tls: bool, settings: &mut Translation) -> Result<(), Refusal> {
    let rows = [&TABLE.cert_file, &TABLE.key_file, &TABLE.trusted_ca_file];
    let (files, required) = (rows.map(|row| given.take(row.name)), given.take_if_on("client-cert-auth")?);
    check_scheme("listen-client-urls", "cert-file", uses_tls, &files, required.as_ref())?;

    // Without that flag a certificate only opens the connection, and its name proves nothing.
    if uses_tls && required.is_none() {
        settings.set(&TABLE.client_cert_users, "false", "raftd etcd");
    }
    for (row, flag) in rows.into_iter().zip(files).chain([(&TABLE.client_cert_auth, required.map(as_true))]) {
        flag.inspect(|flag| settings.copy(row, flag));
    }
    Ok(())
}

/// Peers always need a certificate here.
fn peers(given: &mut Given, uses_tls: bool, settings: &mut Translation) -> Result<(), Refusal> {
    let rows = [&TABLE.peer_cert_file, &TABLE.peer_key_file, &TABLE.peer_trusted_ca_file];
    let (files, required) = (rows.map(|row| given.take(row.name)), given.take_if_on("peer-client-cert-auth")?);
    let names = [("peer-cert-allowed-cn", "CN="), ("peer-cert-allowed-hostname", "SAN=")];
    let names: Vec<_> = names.into_iter().filter_map(|(name, prefix)| Some((given.take(name)?, prefix))).collect();
    let restriction = required.as_ref().or(names.first().map(|(flag, _)| flag));
    check_scheme("listen-peer-urls", "peer-cert-file", uses_tls, &files, restriction)?;
    for (name, for_accepting) in ["peer-client-cert-file", "peer-client-key-file"].into_iter().zip(&files) {
        if let Some(flag) = given.take(name).filter(|flag| for_accepting.as_ref().is_none_or(|of| of.text != flag.text))
        {
            return Err(
                flag.refusal("raftd dials its peers with --peer-cert-file, which must be valid for clients too")
            );
        }
    }
    for (row, flag) in rows.into_iter().zip(files) {
        flag.inspect(|flag| settings.copy(row, flag));
    }
    match names.as_slice() {
        [] if uses_tls => any_peer(settings),
        [] => {}
        [(flag, prefix)] => {
            let names: Vec<String> = flag.items().iter().map(|name| format!("{prefix}{name}")).collect();
            settings.set(&TABLE.peer_cert_allowed_name, names.join(","), &flag.source);
        }
        [_, (second, _), ..] => return Err(second.refusal("use either this or --peer-cert-allowed-cn, as in etcd")),
    }
    Ok(())
}

/// By default raftd refuses a CA that clients and peers share, which is what kubeadm sets up.
fn any_peer(settings: &mut Translation) {
    let ca = |name| settings.values.get(name).map(|value| &value.text);
    if ca(TABLE.trusted_ca_file.name).is_some_and(|of_clients| Some(of_clients) == ca(TABLE.peer_trusted_ca_file.name))
    {
        let note =
            "clients and peers have the same CA, so any client can act as a peer; --peer-cert-allowed-cn prevents that";
        settings.notes.push(note.to_owned());
    }
    settings.set(&TABLE.allow_shared_ca, "true", "raftd etcd");
}

/// etcd ignores certificates beside `http`, and so serves everybody although the operator has asked otherwise.
fn check_scheme(
    urls: &str,
    needed: &str,
    uses_tls: bool,
    files: &[Option<Flag>; 3],
    restriction: Option<&Flag>,
) -> Result<(), Refusal> {
    match (uses_tls, files, restriction.or(files.iter().flatten().next())) {
        (true, [None, ..], _) => Err(Refusal(format!("--{urls} has https, which needs --{needed}"))),
        (false, _, Some(flag)) => Err(flag.refusal(format_args!("--{urls} has http; use https there, or remove this"))),
        (true, ..) | (false, _, None) => Ok(()),
    }
}

fn as_true(flag: Flag) -> Flag {
    Flag { text: "true".into(), ..flag }
}

/// As in Go, the cipher suites apply to TLS 1.2 alone.
fn versions(given: &mut Given, settings: &mut Translation) -> Result<(), Refusal> {
    let (least, suites) = (given.take_or("tls-min-version", "TLS1.2"), given.take("cipher-suites"));
    match (least.as_text().as_str(), suites) {
        ("TLS1.3", _) => settings.set(&TABLE.tls12_ciphers, "none", &least.source),
        ("TLS1.2", Some(suites)) => {
            // Go also has names without the hash for two of them.
            let is_listed = |ours: &&str| {
                suites
                    .items()
                    .iter()
                    .any(|name| name == ours || format!("{name}_SHA256") == *ours && name.ends_with("1305"))
            };
            let listed: Vec<&str> = raft_tls::internal::TLS12_CIPHERS.into_iter().filter(is_listed).collect();
            let text = if listed.is_empty() { "none".to_owned() } else { listed.join(",") };
            settings.set(&TABLE.tls12_ciphers, text, &suites.source);
        }
        ("TLS1.2", None) => {}
        _ => return Err(least.refusal("expected TLS1.2 or TLS1.3")),
    }
    Ok(())
}
