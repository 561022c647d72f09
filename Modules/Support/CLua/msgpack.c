// Redis's library `cmsgpack`: MessagePack without its binary and extension types.
// https://github.com/msgpack/msgpack/blob/master/spec.md
#include <limits.h>
#include <math.h>
#include <string.h>

#include "sandbox.h"

enum {
    /// A table at this depth is packed as nil, which also ends a cycle.
    packing_depth = 16,
    unpacking_depth = 1000,
};

// MARK: Packing

static void put(toystore_lua *sandbox, uint8_t tag, uint64_t number, int width) {
    uint8_t bytes[9] = {tag};
    for (int index = width; index > 0; index--, number >>= 8) bytes[index] = (uint8_t)number;
    toystore_lua_append(sandbox, bytes, 1 + width);
}

static void put_integer(toystore_lua *sandbox, int64_t number) {
    if (number >= -32 && number <= 127) return put(sandbox, (uint8_t)number, 0, 0);
    // What has to fit into the width: for a negative number, its digits and its sign.
    uint64_t bits = number < 0 ? ~(uint64_t)number << 1 : (uint64_t)number;
    int order = bits >> 32 ? 3 : bits >> 16 ? 2 : bits >> 8 ? 1 : 0;
    put(sandbox, (number < 0 ? 0xd0 : 0xcc) + order, number, 1 << order);
}

static void put_number(toystore_lua *sandbox, double number) {
    if (number >= -0x1p63 && number < 0x1p63 && number == (int64_t)number) return put_integer(sandbox, number);
    union real single = {.single = number}, full = {.full = number};
    single.single == number ? put(sandbox, 0xca, single.single_bits, 4) : put(sandbox, 0xcb, full.full_bits, 8);
}

/// Writes the size of an array or a map, given the tags for up to 15 and for up to 65,535 entries.
static void put_count(toystore_lua *sandbox, size_t count, uint8_t short_tag, uint8_t tag) {
    if (count < 16) return put(sandbox, short_tag | count, 0, 0);
    count >> 16 ? put(sandbox, tag + 1, count, 4) : put(sandbox, tag, count, 2);
}

static void put_string(toystore_lua *sandbox, const char *bytes, size_t count) {
    int order = count >> 16 ? 2 : count >> 8 ? 1 : 0;
    count < 32 ? put(sandbox, 0xa0 | count, 0, 0) : put(sandbox, 0xd9 + order, count, 1 << order);
    toystore_lua_append(sandbox, bytes, count);
}

static void put_value(toystore_lua *sandbox, lua_State *L, int index, int depth);

// A table is an array if its keys are the numbers from 1 on, or if it is empty.
static void put_table(toystore_lua *sandbox, lua_State *L, int index, int depth) {
    make_room(sandbox, L, depth);
    size_t count = 0;
    double last = 0;
    for (lua.pushnil(L); lua.next(L, index); lua_pop(L, 1), count++) {
        double key = lua.type(L, -2) == LUA_TNUMBER ? lua.tonumber(L, -2) : 0;
        if (key < 1 || key > INT_MAX || key != (int)key) key = INFINITY;
        if (key > last) last = key;
    }
    int top = lua.gettop(L);
    if (last == count) {
        put_count(sandbox, count, 0x90, 0xdc);
        for (int position = 1; position <= last; position++, lua_pop(L, 1)) {
            lua.rawgeti(L, index, position);
            put_value(sandbox, L, top + 1, depth + 1);
        }
        return;
    }
    put_count(sandbox, count, 0x80, 0xde);
    for (lua.pushnil(L); lua.next(L, index); lua_pop(L, 1)) {
        put_value(sandbox, L, top + 1, depth + 1);
        put_value(sandbox, L, top + 2, depth + 1);
    }
}

static void put_value(toystore_lua *sandbox, lua_State *L, int index, int depth) {
    int type = lua.type(L, index);
    if (type == LUA_TSTRING) return put_string(sandbox, lua.tolstring(L, index, NULL), lua.objlen(L, index));
    if (type == LUA_TNUMBER) return put_number(sandbox, lua.tonumber(L, index));
    if (type == LUA_TTABLE && depth < packing_depth) return put_table(sandbox, L, index, depth);
    put(sandbox, type == LUA_TBOOLEAN ? 0xc2 + lua.toboolean(L, index) : 0xc0, 0, 0);
}

static int pack(lua_State *L) {
    toystore_lua *sandbox = sandbox_of(L);
    int count = lua.gettop(L);
    if (count == 0) lua.argerror(L, 0, "MessagePack pack needs input.");
    sandbox->exchanged = 0;
    for (int index = 1; index <= count; index++) put_value(sandbox, L, index, 0);
    return push_exchange(L);
}

// MARK: Unpacking

struct input {
    lua_State *L;
    const uint8_t *next, *end;
};

static const uint8_t *take(struct input *input, size_t count) {
    if (count > (size_t)(input->end - input->next)) fail(input->L, "Missing bytes in input.");
    return (input->next += count) - count;
}

static uint64_t take_number(struct input *input, int width) {
    uint64_t number = 0;
    for (const uint8_t *byte = take(input, width); byte < input->next; byte++) number = number << 8 | *byte;
    return number;
}

static void push_value(struct input *input, int depth);

static void push_string(struct input *input, size_t count) {
    lua.pushlstring(input->L, (const char *)take(input, count), count);
}

// The count is not trusted with an allocation.
static void push_table(struct input *input, size_t count, bool is_map, int depth) {
    lua_State *L = input->L;
    lua.createtable(L, 0, 0);
    for (size_t position = 1; position <= count; position++) {
        is_map ? push_value(input, depth + 1) : lua.pushnumber(L, position);
        push_value(input, depth + 1);
        lua.rawset(L, -3);
    }
}

static void push_value(struct input *input, int depth) {
    lua_State *L = input->L;
    check_time(sandbox_of(L));
    if (depth > unpacking_depth) end_script(sandbox_of(L), toystore_lua_status_depth);
    uint8_t tag = *take(input, 1);
    lua.needstack(L, 3, "too many return values at once; use unpack_one or unpack_limit instead.");
    if (tag <= 0x7f || tag >= 0xe0) return lua.pushnumber(L, (int8_t)tag);
    if (tag <= 0x9f) return push_table(input, tag & 0x0f, tag <= 0x8f, depth);
    if (tag <= 0xbf) return push_string(input, tag & 0x1f);
    switch (tag) {
    case 0xc0:
        return lua.pushnil(L);
    case 0xc2 ... 0xc3:
        return lua.pushboolean(L, tag == 0xc3);
    case 0xca:
        return lua.pushnumber(L, (union real){.single_bits = (uint32_t)take_number(input, 4)}.single);
    case 0xcb:
        return lua.pushnumber(L, (union real){.full_bits = take_number(input, 8)}.full);
    case 0xcc ... 0xcf:
        // As in Redis, numbers from 2^63 on come out negative.
        return lua.pushnumber(L, (int64_t)take_number(input, 1 << (tag - 0xcc)));
    case 0xd0 ... 0xd3:
        return lua.pushnumber(L, sign_extended(take_number(input, 1 << (tag - 0xd0)), 1 << (tag - 0xd0)));
    case 0xd9 ... 0xdb:
        return push_string(input, take_number(input, 1 << (tag - 0xd9)));
    case 0xdc ... 0xdf:
        return push_table(input, take_number(input, tag & 1 ? 4 : 2), tag >= 0xde, depth);
    default:
        fail(L, "Bad data format in input.");
    }
}

/// Returns up to `limit` values from an offset on, after the offset of the next one, which is -1 at the end. If both
/// numbers are 0, it returns all values and no offset.
static int unpack_some(lua_State *L, int limit, int offset) {
    size_t count;
    const uint8_t *bytes = (const uint8_t *)lua.checklstring(L, 1, &count);
    if (offset < 0 || limit < 0) {
        lua.errorf(L, "Invalid request to unpack with offset of %d and limit of %d.", offset, (int)count);
    }
    if ((size_t)offset > count) lua.errorf(L, "Start offset %d greater than input length %d.", offset, (int)count);
    struct input input = {L, bytes + offset, bytes + count};
    bool takes_all = limit == 0 && offset == 0;
    lua.settop(L, 1);
    for (; input.next < input.end && (takes_all || limit > 0); limit--) push_value(&input, 0);
    if (takes_all) return lua.gettop(L) - 1;
    lua.pushnumber(L, input.next < input.end ? input.next - bytes : -1);
    lua.replace(L, 1);
    return lua.gettop(L);
}

static int unpack(lua_State *L) { return unpack_some(L, 0, 0); }

static int unpack_one(lua_State *L) { return unpack_some(L, 1, (int)lua.optinteger(L, 2, 0)); }

static int unpack_limit(lua_State *L) {
    int limit = (int)lua.checkinteger(L, 2);
    return unpack_some(L, limit, (int)lua.optinteger(L, 3, 0));
}

const luaL_Reg toystore_lua_msgpack[] = {
    {"pack", pack}, {"unpack", unpack}, {"unpack_one", unpack_one}, {"unpack_limit", unpack_limit}, {NULL, NULL}};
