//! Pasted text that fails, or that was not quoted for a shell.

use raftd_tests::Cluster;

use super::{PROMPT, answers, enter, repl, repl_with, sees};

fn pasted(text: &str) -> String {
    format!("\x1b[200~{text}\x1b[201~")
}

#[test]
fn a_paste_stops_where_a_script_would_and_names_the_line() {
    let cluster = Cluster::start(1);
    let block = pasted("get absent\r\rset a 'x\ry'\rincr a\rset b reached");

    let mut terminal = repl(&cluster);
    answers(&mut terminal, &block, "line 5 failed: incr a\r\ncancelled the rest of the input: 1 command");
    answers(&mut terminal, "get b", "not found");

    let mut terminal = repl_with(&cluster, "--keep-going");
    answers(&mut terminal, &block, "line 5 failed: incr a");
    answers(&mut terminal, "get b", "reached");
}

#[test]
fn a_value_that_quoting_would_mangle_is_not_written() {
    let cluster = Cluster::start(1);
    let mut terminal = repl(&cluster);
    for (text, reason) in [
        ("set u1 O'Brien\rset u2 ok\rset u3 D'Arcy", "joins 3 lines into one command"),
        ("set u 'O''Brien'", r#"write "O'Brien""#),
        (r#"set j {"a":1}"#, "put JSON in single quotes"),
        (r"set p C:\Users\me", r"write 'C:\temp'"),
        (r#"txn 'then set j {"a":1}'"#, r#""{\"a\":1}""#),
        ("set j {\r  \"a\": 1\r}", "the first line of a document"),
        ("set e A=\"1\"\rB=\"2\"", "the first line of a document"),
        ("set y server:\r  port: 80", "the first line of a document"),
    ] {
        enter(&mut terminal, &pasted(text));
        sees(&mut terminal, "nothing was written");
        sees(&mut terminal, reason);
        sees(&mut terminal, PROMPT);
    }

    answers(&mut terminal, r"get C:\Users", "note: the backslash is removed");
    answers(&mut terminal, r"set p 'C:\Users\me'", "set, revision 1");
}
