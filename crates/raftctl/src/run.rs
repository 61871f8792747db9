//! The process: a single command, a script or the REPL, and its exit code.

use std::ffi::OsString;
use std::io::{self, IsTerminal, Write};
use std::os::unix::ffi::OsStringExt;
use std::process::ExitCode;

use kv_client::Options;

use crate::answer::Answer;
use crate::command::Command;
use crate::execute::{Session, reply_to_output};
use crate::failure::{Exit, Failure, FailureKind};
use crate::flags::Flags;
use crate::output::{Form, Output, Terminal};
use crate::request::Request;
use crate::security::Security;
use crate::{caution, output, parse, repl, script, table, top};

/// Runs `raftctl`; the first argument is its name.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let ended = match Flags::read_all(arguments.clone()) {
        Ok((flags, security)) => run_with(flags, &security),
        // `--help` and `--version`.
        Err(text) if text.exit_code() == 0 => print(&text.render().to_string()),
        Err(error) => refuse_flags(&arguments, &error),
    };
    let exit = ended.unwrap_or_else(|error| unwritable(&error));
    ExitCode::from(exit.0)
}

fn run_with(flags: Flags, security: &Security) -> io::Result<Exit> {
    let words: Vec<Vec<u8>> = flags.command.iter().cloned().map(OsString::into_vec).collect();
    let mut output = standard_output(flags.output);
    match words.is_empty() {
        true => execute(flags, security, None, &mut output),
        false => match parse::request(&words) {
            // Standard output carries the backup.
            Ok(request @ Request::BackupToOutput) => {
                let mut notes = Output::new(flags.output, terminal(&io::stderr()), io::stderr(), io::stderr());
                execute(flags, security, Some(request), &mut notes)
            }
            Ok(request) => execute(flags, security, Some(request), &mut output),
            Err(failure) => output.write(&Err(failure)),
        },
    }
}

/// Executes `request`; without one, runs the REPL or a script.
fn execute<Out: Write + Send, Notes: Write + Send>(
    flags: Flags,
    security: &Security,
    request: Option<Request>,
    output: &mut Output<Out, Notes>,
) -> io::Result<Exit> {
    let session = match session(&flags, security, request.as_ref()) {
        Ok(session) => session,
        Err(message) => {
            let (op, writes) = request.as_ref().map_or(("", false), |request| (request.op(), request.writes()));
            return output.write(&Err(Failure::unsent(op, writes, FailureKind::Usage, message)));
        }
    };
    if request.is_none() && io::stdin().is_terminal() {
        // Watches and the observer run while the editor blocks this thread.
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let ended = repl::run(&runtime, session, output, &flags);
        runtime.shutdown_background();
        return ended;
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let run = |request, output: &mut Output<Out, Notes>| match caution::check(&request, caution::ask) {
        Ok(()) => runtime.block_on(reply_to_output(&session, request, output)),
        Err(unwanted) => Ok(Err(unwanted.into())),
    };
    let ended = match request {
        Some(Request::Top { interval, count }) => runtime
            .block_on(top::run(session.client(), interval, count, flags.output))
            .and_then(|shown| output.write(&shown.map(|()| Answer::Told))),
        Some(request) => run(request, output).and_then(|result| output.write_reply(&result)),
        None => script::run_requests(io::stdin().lock(), flags.keep_going, output, run),
    };
    // A pending name lookup cannot be cancelled, and may take long.
    runtime.shutdown_background();
    ended
}

fn session(flags: &Flags, security: &Security, request: Option<&Request>) -> Result<Session, String> {
    let config = flags.client_config()?;
    let is_offline = matches!(request, Some(Request::Command(Command::Help { .. } | Command::Completions { .. })));
    let options = if is_offline { Options::default() } else { security.options()? };
    Session::open(config, options, flags.consistency(), request.is_some()).map_err(|error| error.to_string())
}

fn standard_output(form: Form) -> Output<io::BufWriter<io::Stdout>, io::Stderr> {
    Output::new(form, terminal(&io::stdout()), io::BufWriter::new(io::stdout()), io::stderr())
}

/// The properties of the terminal, if answers go to `out`.
fn terminal(out: &impl IsTerminal) -> Terminal {
    Terminal { out: out.is_terminal(), colour: io::stderr().is_terminal() && output::wants_colour() }
}

/// Reports invalid global flags, in the output format that the valid ones request.
fn refuse_flags(arguments: &[OsString], error: &clap::Error) -> io::Result<Exit> {
    let text = error.render().to_string();
    if !wants_json(arguments) {
        eprint!("{text}");
        return Ok(Exit::USAGE);
    }
    let spec = arguments.iter().skip(1).find_map(|word| table::find(word.to_str()?));
    let first_line = text.lines().next().unwrap_or_default().trim_start_matches("error: ");
    let message = format!("{first_line}; see raftctl --help");
    let (op, writes) = spec.map_or(("", false), |spec| (spec.name, spec.writes));
    let failure: Result<Answer, Failure> = Err(Failure::unsent(op, writes, FailureKind::Usage, message));
    standard_output(Form::Json).write(&failure)
}

fn wants_json(arguments: &[OsString]) -> bool {
    let flag =
        arguments.iter().zip(arguments.iter().skip(1)).any(|(flag, value)| flag == "--output" && value == "json");
    flag || arguments.iter().any(|word| word == "--output=json")
        || std::env::var_os("RAFTCTL_OUTPUT").is_some_and(|form| form == "json")
}

fn print(text: &str) -> io::Result<Exit> {
    io::stdout().write_all(text.as_bytes())?;
    Ok(Exit::DONE)
}

/// Returns the exit code if an answer cannot be written. If the reader is gone, as in `raftctl scan | head`, that is no error.
fn unwritable(error: &io::Error) -> Exit {
    if error.kind() == io::ErrorKind::BrokenPipe {
        return Exit::DONE;
    }
    // If standard error is gone too, only the exit code is left.
    let _ = writeln!(io::stderr(), "server: cannot write the result: {error}");
    Exit::REFUSED
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_is_recognised_among_invalid_flags() {
        let wants = |line: &[&str]| wants_json(&line.iter().map(OsString::from).collect::<Vec<_>>());
        assert!(wants(&["raftctl", "--output", "json", "--frob"]));
        assert!(wants(&["raftctl", "--frob", "--output=json"]));
        assert!(!wants(&["raftctl", "--frob"]));
    }
}
