//! Compiles a check of the memory budget in before each concatenation.
//!
//! The machine allocates the result of `..` unasked. One instruction can join a hundred large strings, and a few dozen
//! can double a string until the node has no memory, all before the hook is called. A hook at every instruction would
//! slow every script down, so the code of each function is rewritten to call [`check`] first.

use lua_code::opcodes::{Instruction, MAXARG_A, MAXARG_BX, OpCode};
use lua_types::{AbsLineInfo, GcRef, LocalVar, LuaProto, LuaValue, opcode};
use lua_vm::state::LuaState;

use crate::budget;
use crate::values::{Result, argument, as_number, as_text, function, plain_error};

/// Says in place of a difference between lines that the line is in the list of absolute ones.
const ABSOLUTE_LINE: i8 = i8::MIN;

/// How many instructions the call of the check has.
const CALL_LENGTH: usize = 3;

/// Shorter results are left to the hook.
const SMALL_BYTES: usize = 4096;

/// Its argument is the number of operands, which lie on the stack just below the function itself.
fn check(lua: &mut LuaState) -> Result<usize> {
    let count = as_number(argument(lua, 1)).unwrap_or_default() as i32;
    let end = lua.current_call_info().func;
    let bytes = (1..=count).filter_map(|back| as_text(lua.get_at(end - back))).map(|text| text.len()).sum();
    if bytes > SMALL_BYTES {
        budget::make_room(lua, bytes)?;
    }
    Ok(0)
}

/// Returns a function with the checks in it and in all functions that it defines. The parser limits their depth.
pub(crate) fn with_checks(lua: &mut LuaState, old: &LuaProto) -> Result<GcRef<LuaProto>> {
    // For each old instruction, and for the end, this is where the code that replaces it starts.
    let mut starts = vec![0];
    starts.extend(old.code.iter().scan(0, |end, word| {
        *end += if Instruction(word.0).opcode() == Some(OpCode::Concat) { 1 + CALL_LENGTH as i32 } else { 1 };
        Some(*end)
    }));
    let moved = |position: i32| starts.get(position as usize).or(starts.last()).copied().unwrap_or_default();
    let move_local = |old: &LocalVar| LocalVar { startpc: moved(old.startpc), endpc: moved(old.endpc), ..old.clone() };
    let mut new = LuaProto {
        numparams: old.numparams,
        is_vararg: old.is_vararg,
        maxstacksize: old.maxstacksize,
        upvalues: old.upvalues.clone(),
        k: old.k.iter().copied().chain([function(lua, check)]).collect::<Vec<LuaValue>>(),
        p: old.p.iter().map(|inner| with_checks(lua, inner)).collect::<Result<_>>()?,
        locvars: old.locvars.iter().map(move_local).collect(),
        linedefined: old.linedefined,
        lastlinedefined: old.lastlinedefined,
        source: old.source,
        vararg_table_reg: old.vararg_table_reg,
        vararg_table_needed: old.vararg_table_needed,
        ..LuaProto::placeholder()
    };
    for ((position, word), line) in (0..).zip(&old.code).zip(lines(old)) {
        let instruction = Instruction(word.0);
        if instruction.opcode() == Some(OpCode::Concat) {
            let free = instruction.arg_a() + instruction.arg_b();
            new.maxstacksize = new.maxstacksize.max(within(free + 2, MAXARG_A)? as u8);
            let mut load_count = Instruction::abx(OpCode::LoadI, free + 1, 0);
            load_count.set_arg_s_bx(instruction.arg_b() as i32);
            let load_check = Instruction::abx(OpCode::LoadK, free, within(old.k.len() as u32, MAXARG_BX)?);
            let call: [_; CALL_LENGTH] = [load_check, load_count, Instruction::abck(OpCode::Call, free, 2, 1, 0)];
            call.into_iter().for_each(|instruction| emit(&mut new, instruction, line));
        }
        // Jumps are relative to the instruction that follows them.
        let stretched = |distance: i32| moved(position + 1 + distance) - moved(position + 1);
        emit(&mut new, retarget(instruction, stretched)?, line);
    }
    let new = GcRef::new(new);
    new.account_buffer(new.buffer_bytes() as isize);
    Ok(new)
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
