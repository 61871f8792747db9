/* Adapts Lua 5.1 to untrusted scripts without changing its source.
 *
 * lua.h includes this file as LUA_USER_H. Each file of Lua first defines a macro with its own name, such as lvm_c,
 * so a section below applies to one file. The functions are in hooks.c.
 */

int script_spend(size_t instructions);
void script_step(lua_State *L);
int script_spend_text(const char *text);
void script_spend_numeral(const char **text);
void script_write_number(char *text, double number);
int script_compare(const char *left, const char *right);
int script_resume(lua_State *L, lua_State *coroutine, int arguments);
void script_reserve(lua_State *L, int slots);
void script_check_writable(lua_State *L, const void *table);

/* Marks a read-only table. The collector uses the other seven bits of `marked`. */
#define SCRIPT_READONLY 0x80

#if defined(llex_c) || defined(lstring_c) || defined(ltable_c) || defined(lvm_c)
/* The internal headers need these types, which lua.h declares only after this file. */
typedef LUA_NUMBER lua_Number;
struct lua_Debug;
typedef void (*lua_Hook)(lua_State *L, struct lua_Debug *event);
#include "lstring.h"
#include "ltable.h"
#endif

#ifdef lbaselib_c
#define lua_rawset(L, slot) (script_check_writable(L, lua_topointer(L, slot)), lua_rawset(L, slot))
/* Only `newproxy` passes anything but a table, and scripts do not get that function. */
#define lua_setmetatable(L, slot) (script_check_writable(L, lua_topointer(L, slot)), lua_setmetatable(L, slot))
#define lua_resume(coroutine, arguments) script_resume(L, coroutine, arguments)
/* `xpcall` pushes its status after any number of results, without making room. */
#define lua_pushboolean(L, value) (script_reserve(L, 1), lua_pushboolean(L, value))
#undef strtoul
#define strtoul(text, end, base) (script_spend_text(text), strtoul(text, end, base))
#endif

#ifdef llex_c
/* The parser keeps its strings alive in a table, which may lose entries (see ltable_c). So it must not collect. */
#undef luaC_checkGC
#define luaC_checkGC(L) ((void)0)
#endif

#ifdef lobject_c
#undef lua_str2number
#define lua_str2number(text, end) (script_spend_numeral(&text), strtod(text, end))
#endif

#ifdef lstring_c
#include "hooks.c"
/* Moves Lua's own definition out of the way. */
#define luaS_newlstr script_replaced_newlstr
#endif

#ifdef ltable_c
/* Moves one entry while a table is resized, which takes quadratic time if the keys were chosen to collide. An error
 * would leak the old entries, so an exhausted run drops the rest of them instead. Its state is never used again. */
#undef setobjt2t
#define setobjt2t(L, to, from) { if (script_spend(1)) setobj(L, to, from) }
#endif

#ifdef ltablib_c
/* A few keys can give a table a length of billions, so every loop of the library counts its steps. */
#define lua_rawgeti(L, slot, index) (script_step(L), lua_rawgeti(L, slot, index))
#define lua_next(L, slot) (script_step(L), lua_next(L, slot))
#define lua_rawseti(L, slot, index) (script_check_writable(L, lua_topointer(L, slot)), lua_rawseti(L, slot, index))
#endif

#ifdef lvm_c
#define luaH_set(L, table, key) \
    ((table)->marked & SCRIPT_READONLY ? script_check_writable(L, table) : (void)0, luaH_set(L, table, key))
#undef lua_number2str
#define lua_number2str script_write_number
#undef strcoll
#define strcoll script_compare
#endif
