//! Rewrites compiled code where an instruction of the machine does not do what is needed.

use lua_code::opcodes::{Instruction, MAXARG_A, MAXARG_BX, OpCode};
use lua_types::{AbsLineInfo, GcRef, LocalVar, LuaProto, LuaValue, opcode};
use lua_vm::state::LuaState;

use crate::concatenation;
use crate::values::{Result, function, plain_error};

/// Says in place of a difference between lines that the line is in the list of absolute ones.
const ABSOLUTE_LINE: i8 = i8::MIN;

/// Rewrites a function and all functions that it defines. The parser limits their depth.
pub(crate) fn rewrite(lua: &mut LuaState, old: &LuaProto) -> Result<GcRef<LuaProto>> {
    let mut registers = old.maxstacksize.into();
    let replacements = old.code.iter().map(|word| replacement(Instruction(word.0), old, &mut registers));
    let replacements = replacements.collect::<Result<Vec<_>>>()?;
    // For each old instruction, and for the end, this is where the code that replaces it starts.
    let mut starts = vec![0];
    starts.extend(replacements.iter().scan(0, |end, replacement| {
        *end += replacement.as_ref().map_or(1, Vec::len) as i32;
        Some(*end)
    }));
    let moved = |position: i32| starts.get(position as usize).or(starts.last()).copied().unwrap_or_default();
    let move_local = |old: &LocalVar| LocalVar { startpc: moved(old.startpc), endpc: moved(old.endpc), ..old.clone() };
    let mut new = LuaProto {
        numparams: old.numparams,
        is_vararg: old.is_vararg,
        maxstacksize: within(registers, MAXARG_A)? as u8,
        upvalues: old.upvalues.clone(),
        k: old.k.iter().copied().chain([function(lua, concatenation::check)]).collect::<Vec<LuaValue>>(),
        p: old.p.iter().map(|inner| rewrite(lua, inner)).collect::<Result<_>>()?,
        locvars: old.locvars.iter().map(move_local).collect(),
        linedefined: old.linedefined,
        lastlinedefined: old.lastlinedefined,
        source: old.source,
        vararg_table_reg: old.vararg_table_reg,
        vararg_table_needed: old.vararg_table_needed,
        ..LuaProto::placeholder()
    };
    for (((position, word), replacement), line) in (0..).zip(&old.code).zip(&replacements).zip(lines(old)) {
        // Jumps are relative to the instruction that follows them.
        let stretched = |distance: i32| moved(position + 1 + distance) - moved(position + 1);
        let original = Instruction(word.0);
        for instruction in replacement.as_deref().unwrap_or(&[original]) {
            let is_original = instruction.0 == original.0;
            emit(&mut new, if is_original { retarget(original, stretched)? } else { *instruction }, line);
        }
    }
    let new = GcRef::new(new);
    new.account_buffer(new.buffer_bytes() as isize);
    Ok(new)
}

/// The code that takes the place of an instruction of `old`, if it needs any. It raises `registers` to what that uses.
fn replacement(original: Instruction, old: &LuaProto, registers: &mut u32) -> Result<Option<Vec<Instruction>>> {
    let (a, b) = (original.arg_a(), original.arg_b());
    let spare = u32::from(old.maxstacksize);
    let (code, used) = match original.opcode() {
        Some(OpCode::Concat) => {
            let load_check = Instruction::abx(OpCode::LoadK, a + b, within(old.k.len() as u32, MAXARG_BX)?);
            let call = Instruction::abck(OpCode::Call, a + b, 2, 1, 0);
            (vec![load_check, load_number(a + b + 1, b as i32), call, original], a + b + 2)
        }
        // A length is an integer, with which the machine would compute as Lua 5.4 does. Adding zero converts it.
        Some(OpCode::Len) => {
            let add = Instruction::abck(OpCode::Add, a, a, spare, 0);
            (vec![original, load_number(spare, 0), add, skipped(spare)], spare + 1)
        }
        Some(OpCode::Mod) => (remainder(original, OpCode::IDiv, OpCode::Mul, spare), spare + 1),
        Some(OpCode::ModK) => (remainder(original, OpCode::IDivK, OpCode::MulK, spare), spare + 1),
        // The machine would close a fourth value of `for ... in`, which Lua 5.1 drops.
        Some(OpCode::TForPrep) => (vec![Instruction::abck(OpCode::LoadNil, a + 3, 0, 0, 0), original], a + 4),
        _ => return Ok(None),
    };
    *registers = used.max(*registers);
    Ok(Some(code))
}

/// Lua 5.1 computes `b - floor(b / c) * c`, which rounds, where the machine takes the exact remainder.
fn remainder(original: Instruction, divide: OpCode, multiply: OpCode, spare: u32) -> Vec<Instruction> {
    let (a, b, c) = (original.arg_a(), original.arg_b(), original.arg_c());
    // Unless both are numbers, this leads to the call of the metamethod that follows the original.
    let mut to_metamethod = Instruction::sj(OpCode::Jmp, 0, 0);
    to_metamethod.set_arg_s_j(3);
    vec![
        Instruction::abck(divide, spare, b, c, 0),
        to_metamethod,
        Instruction::abck(multiply, spare, spare, c, 0),
        skipped(spare),
        Instruction::abck(OpCode::Sub, a, b, spare, 0),
    ]
}

/// Arithmetic on numbers skips the next instruction, which is meant for calling a metamethod.
fn skipped(spare: u32) -> Instruction {
    load_number(spare, 0)
}

fn load_number(register: u32, number: i32) -> Instruction {
    let mut instruction = Instruction::abx(OpCode::LoadF, register, 0);
    instruction.set_arg_s_bx(number);
    instruction
}

fn retarget(mut instruction: Instruction, stretched: impl Fn(i32) -> i32) -> Result<Instruction> {
    let direction = match instruction.opcode() {
        Some(OpCode::Jmp) => {
            instruction.set_arg_s_j(stretched(instruction.arg_s_j()));
            return Ok(instruction);
        }
        Some(OpCode::ForPrep | OpCode::TForPrep) => 1,
        Some(OpCode::ForLoop | OpCode::TForLoop) => -1,
        _ => return Ok(instruction),
    };
    instruction.set_arg_bx(within(stretched(direction * instruction.arg_bx() as i32).unsigned_abs(), MAXARG_BX)?);
    Ok(instruction)
}

fn within(operand: u32, limit: u32) -> Result<u32> {
    if operand <= limit { Ok(operand) } else { Err(plain_error("user_script: function or expression too complex")) }
}

fn emit(function: &mut LuaProto, instruction: Instruction, line: i32) {
    function.abslineinfo.push(AbsLineInfo { pc: function.code.len() as i32, line });
    function.lineinfo.push(ABSOLUTE_LINE);
    function.code.push(opcode::Instruction(instruction.0));
}

/// The line of each instruction.
fn lines(function: &LuaProto) -> impl Iterator<Item = i32> {
    let mut absolute = function.abslineinfo.iter();
    function.lineinfo.iter().scan(function.linedefined, move |line, difference| {
        let listed = if *difference == ABSOLUTE_LINE { absolute.next() } else { None };
        *line = listed.map_or(*line + i32::from(*difference), |listed| listed.line);
        Some(*line)
    })
}
