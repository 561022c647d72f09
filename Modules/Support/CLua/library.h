// What we use of Lua 5.1's API, whose binary interface is final. Declaring it here spares the build Lua's headers.
#pragma once
#include <stddef.h>

typedef struct lua_State lua_State;
typedef struct {
    int event;
    const char *name, *namewhat, *what, *source;
    int currentline, nups, linedefined, lastlinedefined;
    char short_src[60];
    /// Lua calls it `i_ci`.
    int call_depth;
} lua_Debug;
typedef int (*lua_CFunction)(lua_State *);
typedef struct {
    const char *name;
    lua_CFunction function;
} luaL_Reg;
typedef void *(*lua_Alloc)(void *, void *, size_t, size_t);

enum { LUA_TNIL, LUA_TBOOLEAN, LUA_TLIGHTUSERDATA, LUA_TNUMBER, LUA_TSTRING, LUA_TTABLE };
enum { LUA_MASKCALL = 1, LUA_MASKCOUNT = 8, LUA_GCSTOP = 0, LUA_GCCOLLECT = 2 };
enum { LUA_MULTRET = -1, LUA_GLOBALSINDEX = -10002 };
#define lua_upvalueindex(number) (LUA_GLOBALSINDEX - (number))
#define lua_pop(L, count) lua.settop(L, -(count) - 1)

// Each row has the result, the two parts of the name, and the parameters.
#define LUA_FUNCTIONS(F) \
    F(void, lua_, call, (lua_State *, int, int)) \
    F(int, lua_, checkstack, (lua_State *, int)) \
    F(void, lua_, concat, (lua_State *, int)) \
    F(int, lua_, cpcall, (lua_State *, lua_CFunction, void *)) \
    F(void, lua_, createtable, (lua_State *, int, int)) \
    F(int, lua_, dump, (lua_State *, int (*)(lua_State *, const void *, size_t, void *), void *)) \
    F(int, lua_, error, (lua_State *)) \
    F(int, lua_, gc, (lua_State *, int, int)) \
    F(lua_Alloc, lua_, getallocf, (lua_State *, void **)) \
    F(void, lua_, getfield, (lua_State *, int, const char *)) \
    F(int, lua_, getinfo, (lua_State *, const char *, lua_Debug *)) \
    F(int, lua_, getstack, (lua_State *, int, lua_Debug *)) \
    F(void, lua_, gettable, (lua_State *, int)) \
    F(int, lua_, gettop, (lua_State *)) \
    F(const char *, lua_, getupvalue, (lua_State *, int, int)) \
    F(void, lua_, insert, (lua_State *, int)) \
    F(int, lua_, isnumber, (lua_State *, int)) \
    F(int, lua_, lessthan, (lua_State *, int, int)) \
    F(int, lua_, load, (lua_State *, const char *(*)(lua_State *, void *, size_t *), void *, const char *)) \
    F(lua_State *, lua_, newstate, (lua_Alloc, void *)) \
    F(int, lua_, next, (lua_State *, int)) \
    F(size_t, lua_, objlen, (lua_State *, int)) \
    F(int, lua_, pcall, (lua_State *, int, int, int)) \
    F(void, lua_, pushboolean, (lua_State *, int)) \
    F(void, lua_, pushcclosure, (lua_State *, lua_CFunction, int)) \
    F(const char *, lua_, pushfstring, (lua_State *, const char *, ...)) \
    F(void, lua_, pushlightuserdata, (lua_State *, void *)) \
    F(void, lua_, pushlstring, (lua_State *, const char *, size_t)) \
    F(void, lua_, pushnil, (lua_State *)) \
    F(void, lua_, pushnumber, (lua_State *, double)) \
    F(void, lua_, pushvalue, (lua_State *, int)) \
    F(void, lua_, rawgeti, (lua_State *, int, int)) \
    F(void, lua_, rawset, (lua_State *, int)) \
    F(void, lua_, rawseti, (lua_State *, int, int)) \
    F(void, lua_, replace, (lua_State *, int)) \
    F(void, lua_, setfield, (lua_State *, int, const char *)) \
    F(int, lua_, sethook, (lua_State *, void (*)(lua_State *, lua_Debug *), int, int)) \
    F(void, lua_, settop, (lua_State *, int)) \
    F(int, lua_, toboolean, (lua_State *, int)) \
    F(lua_CFunction, lua_, tocfunction, (lua_State *, int)) \
    F(const char *, lua_, tolstring, (lua_State *, int, size_t *)) \
    F(double, lua_, tonumber, (lua_State *, int)) \
    F(void *, lua_, touserdata, (lua_State *, int)) \
    F(int, lua_, type, (lua_State *, int)) \
    F(int, luaL_, argerror, (lua_State *, int, const char *)) \
    F(void, luaL_, checkany, (lua_State *, int)) \
    F(ptrdiff_t, luaL_, checkinteger, (lua_State *, int)) \
    F(const char *, luaL_, checklstring, (lua_State *, int, size_t *)) \
    F(double, luaL_, checknumber, (lua_State *, int)) \
    F(void, luaL_, checktype, (lua_State *, int, int)) \
    F(int, luaL_, getmetafield, (lua_State *, int, const char *)) \
    F(ptrdiff_t, luaL_, optinteger, (lua_State *, int, ptrdiff_t)) \
    F(void, luaL_, openlib, (lua_State *, const char *, const luaL_Reg *, int)) \
    F(void, luaL_, where, (lua_State *, int)) \
    F(int, lua, open_base, (lua_State *)) \
    F(int, lua, open_math, (lua_State *)) \
    F(int, lua, open_string, (lua_State *)) \
    F(int, lua, open_table, (lua_State *))

struct lua_library {
#define DECLARE(result, prefix, name, parameters) result(*name) parameters;
    LUA_FUNCTIONS(DECLARE)
#undef DECLARE
    /// `luaL_error` and `luaL_checkstack`, whose names are taken by those with the other prefix.
    int (*errorf)(lua_State *, const char *, ...);
    void (*needstack)(lua_State *, int, const char *);
    /// NULL if the library is missing.
    lua_CFunction open_bit, open_cjson;
};

#define lua toystore_lua_library
extern struct lua_library lua;
