//! The process: a single command, a script or the REPL, and its exit code.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, IsTerminal, Write};
use std::os::fd::AsFd;
use std::process::ExitCode;

use crate::error::{CommandError, Exit};
use crate::output::{self, Form, Output, Terminal};
use crate::session::{Options, Session};
use crate::shell::command_line::CommandLine;
use crate::shell::parser::{self, Origin};
use crate::shell::{caution, repl, script};
use crate::spec::{Invocation, Mode};
use crate::{commands, question};

/// The whole of the program `raftctl`. Unlike [`run`], it may start its own executable again, as the guard of a lock's command.
pub fn run_as_program() -> ExitCode {
    let arguments: Vec<OsString> = std::env::args_os().collect();
    match commands::coordination::lock::guard::take_over(&arguments) {
        Some(status) => ExitCode::from(status),
        None => run(arguments),
    }
}

/// Runs `raftctl`; the first argument is its name.
pub fn run(arguments: impl IntoIterator<Item = OsString>) -> ExitCode {
    let arguments: Vec<OsString> = arguments.into_iter().collect();
    let ended = match CommandLine::read(&arguments) {
        Ok(line) => run_line(&line),
        // `--help` and `--version`.
        Err(text) if text.exit_code() == 0 => print(&text.render().to_string()),
        Err(error) => refuse_flags(&arguments, &error),
    };

    let exit = ended.unwrap_or_else(|error| unwritable(&error));
    ExitCode::from(exit.0)
}

fn run_line(line: &CommandLine) -> io::Result<Exit> {
    let mut output = standard_output(line.flags.output);
    if line.words.is_empty() {
        return execute(line, None, &mut output);
    }

    match parser::parse(&line.words, Origin::CommandLine) {
        Ok(invocation) if matches!(invocation.mode(), Mode::WritesData(_) | Mode::Converts(_)) => {
            let mut notes = Output::new(line.flags.output, terminal(&io::stderr()), io::stderr(), io::stderr());
            execute(line, Some(invocation), &mut notes)
        }
        Ok(invocation) => execute(line, Some(invocation), &mut output),
        Err(error) => output.write_error(&error),
    }
}

/// Runs `invocation`, or without one, the REPL or a script.
fn execute<Out: Write + Send, Notes: Write + Send>(
    line: &CommandLine,
    invocation: Option<Invocation>,
    output: &mut Output<Out, Notes>,
) -> io::Result<Exit> {
    let session = match open_session(line, invocation.as_ref()) {
        Ok(session) => session,
        Err(message) => return output.write_error(&parser::usage(invocation.map(|one| one.spec), message)),
    };

    if invocation.is_none() && io::stdin().is_terminal() {
        // Watches and the observer run while the editor blocks this thread.
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
        let ended = repl::run(&runtime, session, output, &line.flags);
        runtime.shutdown_background();
        return ended;
    }

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let run = |invocation, output: &mut Output<Out, Notes>| {
        let ask = |_: &mut _, text: &str| question::ask(text);
        caution::run(&invocation, output, ask, |output, invocation| runtime.block_on(invocation.run(&session, output)))
    };

    let ended = match invocation {
        Some(invocation) => run(invocation, output).and_then(|outcome| output.write_outcome(&outcome)),
        None => script::run(File::from(io::stdin().as_fd().try_clone_to_owned()?), line.flags.keep_going, output, run),
    };

    // A pending name lookup cannot be cancelled, and may take long.
    runtime.shutdown_background();
    ended
}

fn open_session(line: &CommandLine, invocation: Option<&Invocation>) -> Result<Session, String> {
    let config = line.flags.client_config()?;
    let is_offline =
        invocation.is_some_and(|invocation| matches!(invocation.mode(), Mode::Offline | Mode::Converts(_)));
    let options = if is_offline { Options::default() } else { line.security.options()? };
    Session::open(config, options, line.flags.consistency(), invocation.is_some()).map_err(|error| error.to_string())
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

    let spec = arguments.iter().skip(1).find_map(|word| commands::find(word.to_str()?));
    let first_line = text.lines().next().unwrap_or_default().trim_start_matches("error: ");
    standard_output(Form::Json).write_error(&parser::usage(spec, format!("{first_line}; see raftctl --help")))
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

/// Returns the exit code if a result cannot be written. If the reader is gone, as in `raftctl scan | head`, that is no error.
fn unwritable(error: &io::Error) -> Exit {
    if error.kind() == io::ErrorKind::BrokenPipe {
        return Exit::DONE;
    }

    let error = CommandError::unwritable(error);
    // If standard error is gone too, only the exit code is left.
    let _ = writeln!(io::stderr(), "{}: {}", error.name(), error.message);
    error.exit()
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
