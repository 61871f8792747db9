/* The functions behind hooks.h, and all code that raises a Lua error on behalf of Rust.
 *
 * An error is a longjmp, which must not cross a Rust frame. So Rust returns first, and the error is raised here.
 * This file is compiled as a part of lstring.c, where it can see Lua's internal headers.
 */

#include <stdint.h>
#include <stdio.h>

#include "ldebug.h"
#include "ldo.h"
#include "lvm.h"

LUA_API int lua_resume(lua_State *L, int arguments);
static TString *newlstr(lua_State *L, const char *text, size_t length, unsigned int hash);

/* The start of `Shared` in state.rs, which documents the fields. */
typedef struct {
    int (*call_native)(void *shared, lua_State *L, void *native, int arguments);
    int (*spend)(void *shared, size_t instructions);
    void (*check_heap)(void *shared, lua_State *L);
} Shared;

/* As in meter.rs. */
#define BYTES_PER_INSTRUCTION 64

/* Budgets */

/* The coroutine whose `hookcount` is counting down from `basehookcount`, or NULL outside of a run. */
static _Thread_local lua_State *running;

/* Reports work and starts the next countdown. After a budget is exhausted, every instruction comes back here. */
static int report(lua_State *L, size_t instructions) {
    Shared *shared = G(L)->ud;
    int interval = shared->spend(shared, instructions);
    L->basehookcount = interval > 0 ? interval : 1;
    L->hookcount = L->basehookcount;
    return interval > 0;
}

/* Counts work within an instruction, and returns whether the run may continue. It neither raises nor collects. */
int script_spend(size_t instructions) {
    lua_State *L = running;
    if (L == NULL) return 1;
    if (instructions < (size_t)L->hookcount) {
        L->hookcount -= (int)instructions;
        return 1;
    }
    return report(L, L->basehookcount - L->hookcount + instructions);
}

/* Makes the next instruction check the budgets. */
void script_interrupt(void) {
    if (running == NULL) return;
    running->basehookcount -= running->hookcount - 1;
    running->hookcount = 1;
}

/* The count hook. It raises a memory error, which skips the handler of `xpcall`: that would run without hooks. */
void script_hook(lua_State *L, struct lua_Debug *event) {
    Shared *shared = G(L)->ud;
    int instructions = L->basehookcount;
    (void)event;
    L->hookcount = instructions;
    if (isLua(L->ci)) {
        /* Lua lowers the top of the frame for a hook, so a collection could shrink the stack below its registers. */
        StkId end = L->base + curr_func(L)->l.p->maxstacksize;
        if (L->ci->top < end) L->ci->top = end;
    }
    shared->check_heap(shared, L);
    if (!report(L, instructions)) luaD_throw(L, LUA_ERRMEM);
}

/* Counts one step of a library function exactly like an instruction. */
void script_step(lua_State *L) {
    if (--L->hookcount == 0) script_hook(L, NULL);
}

/* Replaces the running coroutine, and returns the previous one. */
lua_State *script_switch(lua_State *L) {
    lua_State *previous = running;
    running = L;
    return previous;
}

static void pass_countdown(lua_State *from, lua_State *to) {
    to->basehookcount = from->basehookcount;
    to->hookcount = from->hookcount;
    running = to;
}

/* With a countdown for each coroutine, a tree of short-lived ones would never reach the hook. */
int script_resume(lua_State *L, lua_State *coroutine, int arguments) {
    pass_countdown(L, coroutine);
    int status = lua_resume(coroutine, arguments);
    pass_countdown(coroutine, L);
    return status;
}

/* Strings */

int script_spend_text(const char *text) {
    /* The first step spares an exhausted run the measuring. */
    return script_spend(1) && script_spend(strlen(text) / BYTES_PER_INSTRUCTION);
}

/* Counts the reading of a number. One call can read thousands, so an exhausted run gets an empty text instead. */
void script_spend_numeral(const char **text) {
    /* Any other text is rejected at its first byte, however long it is. */
    int may_be_number = strchr("0123456789+-. \t\n\v\f\riInN", **text) != NULL;
    if (may_be_number && !script_spend_text(*text)) *text = "";
}

/* Scripts build their keys from IDs, and the C library writes an integer several times faster than a double. */
void script_write_number(char *text, double number) {
    int is_id = number >= 1 && number < 1e14 && number == (double)(long long)number;
    if (is_id) {
        sprintf(text, "%lld", (long long)number);
    } else {
        sprintf(text, LUA_NUMBER_FMT, number);
    }
}

/* Compares by bytes whatever the locale is, and counts the work. */
int script_compare(const char *left, const char *right) {
    size_t same = 0;
    while (left[same] != '\0' && left[same] == right[same]) same++;
    int order = (unsigned char)left[same] - (unsigned char)right[same];
    /* Lua calls again for what follows each zero byte, unless the strings differ. */
    size_t instructions = same / BYTES_PER_INSTRUCTION + (order == 0);
    return script_spend(instructions) ? order : 1;
}

/* A longer string is hardly ever a key, so it gets a faster hash than that of Redis. */
#define MAX_KEY_BYTES 1024

/* The hash decides the order of `pairs`, so it must have the value that it has in Redis. */
static unsigned int hash_key(const char *text, size_t length) {
    unsigned int hash = (unsigned int)length;
    while (length > 0) hash ^= hash * 32 + hash / 4 + (unsigned char)text[--length];
    return hash;
}

static unsigned int hash_long_text(const char *text, size_t length) {
    uint64_t word;
    size_t odd_bytes = length % sizeof word;
    uint64_t hash = length + hash_key(text, odd_bytes);
    for (size_t at = odd_bytes; at < length; at += sizeof word) {
        memcpy(&word, text + at, sizeof word);
        hash = (hash ^ word) * 0x9e3779b97f4a7c15u;
        hash ^= hash >> 32;
    }
    return (unsigned int)((hash * 0x9e3779b97f4a7c15u) >> 32);
}

/* Interns a string. Lua's own function hashes at most 32 of its bytes, so reading a list of similar jobs would take
 * quadratic time. Like Redis, this one hashes all. */
TString *luaS_newlstr(lua_State *L, const char *text, size_t length) {
    if (length >= BYTES_PER_INSTRUCTION) script_spend(length / BYTES_PER_INSTRUCTION);
    unsigned int hash = length <= MAX_KEY_BYTES ? hash_key(text, length) : hash_long_text(text, length);
    stringtable *strings = &G(L)->strt;
    for (GCObject *entry = strings->hash[lmod(hash, strings->size)]; entry != NULL; entry = entry->gch.next) {
        TString *known = rawgco2ts(entry);
        if (known->tsv.hash != hash || known->tsv.len != length) continue;
        if (memcmp(getstr(known), text, length) != 0) continue;
        /* The collector may be about to free it. */
        if (isdead(G(L), entry)) changewhite(entry);
        return known;
    }
    return newlstr(L, text, length, hash);
}

/* Frees all garbage, and the buffer of `..`, which is as large as the longest result. */
void script_collect(lua_State *L) {
    luaZ_freebuffer(L, &G(L)->buff);
    luaC_fullgc(L);
}

/* Read-only tables */

void script_freeze(const void *table) {
    ((Table *)table)->marked |= SCRIPT_READONLY;
}

void script_check_writable(lua_State *L, const void *table) {
    if (((const Table *)table)->marked & SCRIPT_READONLY) luaG_runerror(L, "Attempt to modify a readonly table");
}

/* Calls between Lua and Rust */

/* As in state.rs. Any other negative outcome is the status of an error that needs no handler. */
#define NEW_ERROR (-1)

/* The body of every function that is written in Rust. */
int script_call_native(lua_State *L) {
    Shared *shared = G(L)->ud;
    void *native = pvalue(&curr_func(L)->c.upvalue[0]);
    int outcome = shared->call_native(shared, L, native, (int)(L->top - L->base));
    if (outcome == NEW_ERROR) luaG_errormsg(L);
    if (outcome < 0) luaD_throw(L, -outcome);
    return outcome;
}

static void apply(lua_State *L, void *arguments) {
    StkId target = L->top - *(int *)arguments - 1;
    if (ttisfunction(target)) {
        luaD_call(L, target, 1);
    } else {
        L->top = target + 2;
        luaV_gettable(L, target, target + 1, target);
        L->top--;
    }
}

/* Calls a function, or indexes a table with the first argument. Unlike `lua_pcall` it keeps the current error
 * handler, which must see the place of an error. */
int script_apply(lua_State *L, int arguments) {
    return luaD_pcall(L, apply, &arguments, savestack(L, L->top - arguments - 1), L->errfunc);
}

/* `lua_checkstack` without its limit of 8,000 values, which the arguments alone may exceed. */
void script_reserve(lua_State *L, int slots) {
    luaD_checkstack(L, slots);
    if (L->ci->top < L->top + slots) L->ci->top = L->top + slots;
}
