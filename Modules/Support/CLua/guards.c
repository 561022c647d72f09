// Library functions that can do much work without a call or an allocation, at which the sandbox would end them, or that
// are unsafe with some arguments. A guard runs first in the same frame, so errors are those of the function itself.
#include <limits.h>
#include <string.h>

#include "sandbox.h"

static void expect_steps(lua_State *L, int64_t steps) { require_time(sandbox_of(L), steps); }

// Each of thousands of arguments can be a long string that is read as a number.
static void guard_arguments(lua_State *L) {
    int64_t bytes = 0;
    for (int index = lua.gettop(L); index > 0; index--) {
        if (lua.type(L, index) == LUA_TSTRING) bytes += lua.objlen(L, index);
    }
    expect_steps(L, bytes / 8);
}

// MARK: Strings

static void guard_rep(lua_State *L) {
    size_t length;
    lua.checklstring(L, 1, &length);
    int count = (int)lua.checkinteger(L, 2);
    if (count > 0) toystore_lua_reserve(L, count * length);
    expect_steps(L, count);
}

static size_t starting_offset(lua_State *L, size_t length) {
    ptrdiff_t position = lua.optinteger(L, 3, 1);
    if (position < 0) position += length + 1;
    return position < 1 ? 0 : (size_t)position > length ? length : (size_t)position - 1;
}

static void expect_search(lua_State *L, size_t offset, bool has_anchors, int matches, size_t steps_per_match) {
    size_t length;
    const char *subject = lua.checklstring(L, 1, &length), *pattern = lua.checklstring(L, 2, NULL);
    bool is_anchored = has_anchors && *pattern == '^';
    toystore_lua_expect_search(
        sandbox_of(L), subject, length, offset, pattern + is_anchored, is_anchored, matches, steps_per_match);
}

static void guard_match(lua_State *L) {
    size_t length;
    lua.checklstring(L, 1, &length);
    expect_search(L, starting_offset(L, length), true, 1, 0);
}

static void guard_find(lua_State *L) {
    size_t length, needed;
    const char *subject = lua.checklstring(L, 1, &length), *text = lua.checklstring(L, 2, &needed);
    if (!lua.toboolean(L, 4) && strpbrk(text, "^$*+?.([%-")) return guard_match(L);
    // A plain search compares the text wherever its first byte occurs.
    const char *place = subject + starting_offset(L, length), *end = subject + length;
    for (; needed && (place = memchr(place, *text, end - place)) && needed <= (size_t)(end - place); place++) {
        check_time(sandbox_of(L));
        if (memcmp(place, text, needed) == 0) break;
    }
}

// The iterator has no guard, so all of its searches are tried here.
static void guard_gmatch(lua_State *L) { expect_search(L, 0, false, INT_MAX, 0); }

static int look_up(lua_State *L) {
    lua.settop(L, 1);
    lua.gettable(L, lua_upvalueindex(1));
    return 1;
}

// With a function in place of a table, each lookup is a call, which checks the limits.
static void guard_gsub(lua_State *L) {
    if (lua.type(L, 3) == LUA_TTABLE) {
        lua.pushvalue(L, 3);
        lua.pushcclosure(L, look_up, 1);
        lua.replace(L, 3);
    }
    size_t replacement = lua.type(L, 3) == LUA_TSTRING ? lua.objlen(L, 3) : 0;
    expect_search(L, 0, true, (int)lua.optinteger(L, 4, INT_MAX), replacement);
}

// MARK: Tables

// A read-only table is empty, and its metatable has the real one as `__contents`.
static void guard_read(lua_State *L) {
    if (lua.type(L, 1) == LUA_TTABLE && lua.getmetafield(L, 1, "__contents")) lua.replace(L, 1);
}

static void guard_write(lua_State *L) {
    if (lua.type(L, 1) != LUA_TTABLE || !lua.getmetafield(L, 1, "__contents")) return;
    const char text[] = "Attempt to modify a readonly table";
    lua.pushlstring(L, text, sizeof text - 1);
    lua.error(L);
}

// A table with few entries can have any length, and a position can be negative.
static void guard_shift(lua_State *L) {
    lua.checktype(L, 1, LUA_TTABLE);
    expect_steps(L, 4 * ((int64_t)lua.objlen(L, 1) - (int)lua.optinteger(L, 2, INT_MAX)));
}

static void guard_insert(lua_State *L) {
    guard_write(L);
    if (lua.gettop(L) == 3) guard_shift(L);
}

static void guard_concat(lua_State *L) {
    lua.checktype(L, 1, LUA_TTABLE);
    int64_t first = (int)lua.optinteger(L, 3, 1), last = (int)lua.optinteger(L, 4, lua.objlen(L, 1));
    expect_steps(L, 4 * (last - first));
}

static int is_less(lua_State *L) {
    lua.pushboolean(L, lua.lessthan(L, 1, 2));
    return 1;
}

// With a function for the order, each comparison is a call, which checks the limits.
static void guard_sort(lua_State *L) {
    lua.checktype(L, 1, LUA_TTABLE);
    if (lua.type(L, 2) > LUA_TNIL) return;
    lua.settop(L, 1);
    lua.pushcclosure(L, is_less, 0);
}

// CVE-2025-46817: the size of the range overflows.
static void guard_unpack(lua_State *L) {
    lua.checktype(L, 1, LUA_TTABLE);
    int64_t first = (int)lua.optinteger(L, 2, 1), last = (int)lua.optinteger(L, 3, lua.objlen(L, 1));
    if (last - first >= SHRT_MAX) fail(L, "too many results to unpack");
}

// MARK: Modules

// CVE-2024-31449: the least integer overflows a buffer. More than 8 digits are never written.
static void guard_tohex(lua_State *L) {
    double digits = lua.tonumber(L, 2);
    if (digits >= -8 && digits <= 8) return;
    lua.pushnumber(L, digits < 0 ? -8 : 8);
    lua.replace(L, 2);
}

// Other thresholds would let it write any number of nulls for one entry.
static void guard_sparse_array(lua_State *L) {
    if (lua.gettop(L) > 1) fail(L, "the thresholds for sparse arrays cannot be changed");
}

// MARK: Installing

static const struct guard {
    const char *library, *function;
    void (*check)(lua_State *);
} guards[] = {
    {"string", "char", guard_arguments},
    {"string", "format", guard_arguments},
    {"string", "rep", guard_rep},
    {"string", "find", guard_find},
    {"string", "match", guard_match},
    {"string", "gmatch", guard_gmatch},
    {"string", "gfind", guard_gmatch},
    {"string", "gsub", guard_gsub},
    {"table", "concat", guard_concat},
    {"table", "insert", guard_insert},
    {"table", "remove", guard_shift},
    {"table", "sort", guard_sort},
    {"_G", "unpack", guard_unpack},
    {"_G", "next", guard_read},
    {"_G", "pairs", guard_read},
    {"_G", "rawget", guard_read},
    {"_G", "rawset", guard_write},
    {"_G", "setmetatable", guard_write},
    {"math", "max", guard_arguments},
    {"math", "min", guard_arguments},
    {"bit", "band", guard_arguments},
    {"bit", "bor", guard_arguments},
    {"bit", "bxor", guard_arguments},
    {"bit", "tohex", guard_tohex},
    {"cjson", "encode", toystore_lua_guard_encode},
    {"cjson", "decode", toystore_lua_guard_decode},
    {"cjson", "encode_sparse_array", guard_sparse_array},
};

// The first upvalue is that of the function. None of them has more.
static int call_guarded(lua_State *L) {
    const struct guard *guard = lua.touserdata(L, lua_upvalueindex(2));
    guard->check(L);
    return lua.tocfunction(L, lua_upvalueindex(3))(L);
}

void toystore_lua_install_guards(lua_State *L) {
    for (const struct guard *guard = guards; guard < guards + sizeof guards / sizeof *guards; guard++) {
        lua.settop(L, 0);
        lua.getfield(L, LUA_GLOBALSINDEX, guard->library);
        if (lua.type(L, 1) != LUA_TTABLE) continue;
        lua.getfield(L, 1, guard->function);
        if (!lua.tocfunction(L, 2)) continue;
        if (!lua.getupvalue(L, 2, 1)) lua.pushnil(L);
        lua.pushlightuserdata(L, (void *)guard);
        lua.pushvalue(L, 2);
        lua.pushcclosure(L, call_guarded, 3);
        lua.setfield(L, 1, guard->function);
    }
}
