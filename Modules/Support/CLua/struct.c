// Redis's library `struct`, which turns numbers and strings into the bytes of a C structure, and back.
// https://redis.io/docs/latest/develop/programmability/lua-api/#struct-library
#include <ctype.h>
#include <limits.h>
#include <string.h>

#include "sandbox.h"

enum { widest_integer = 32, widest_alignment = 8 };

/// The rest of a format, with what its earlier options have set.
struct format {
    lua_State *L;
    const char *next;
    bool is_big_endian;
    size_t alignment;
};

struct field {
    char letter;
    /// In bytes. It is 0 for `s` and `c0`, whose sizes depend on the data.
    size_t size;
    /// The bytes before it.
    size_t padding;
};

static struct format format_of(lua_State *L) {
    bool is_big_endian = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__;
    return (struct format){L, lua.checklstring(L, 1, NULL), is_big_endian, .alignment = 1};
}

static size_t optional_number(struct format *format, size_t otherwise) {
    if (!isdigit((unsigned char)*format->next)) return otherwise;
    size_t number = 0;
    while (isdigit((unsigned char)*format->next)) {
        number = 10 * number + (*format->next++ - '0');
        if (number > INT_MAX) fail(format->L, "integral size overflow");
    }
    return number;
}

/// Returns the size of the field with a letter, or SIZE_MAX after it has applied an option that is not a field.
static size_t read_option(struct format *format, char letter) {
    lua_State *L = format->L;
    switch (letter) {
    case 's': return 0;
    case 'b': case 'B': case 'x': return 1;
    case 'h': case 'H': return 2;
    case 'f': return 4;
    case 'l': case 'L': case 'T': case 'd': return 8;
    case 'c': return optional_number(format, 1);
    case 'i': case 'I': {
        int size = (int)optional_number(format, 4);
        if (size > widest_integer) lua.errorf(L, "integral size %d is larger than limit of %d", size, widest_integer);
        return size;
    }
    case '<': case '>':
        format->is_big_endian = letter == '>';
        break;
    case '!':
        format->alignment = optional_number(format, widest_alignment);
        if (__builtin_popcountl(format->alignment) != 1) {
            lua.errorf(L, "alignment %d is not a power of 2", (int)format->alignment);
        }
        break;
    case ' ':
        break;
    default:
        lua.argerror(L, 1, lua.pushfstring(L, "invalid format option '%c'", letter));
    }
    return SIZE_MAX;
}

/// Reads the field that follows at an offset. Returns false at the end of the format.
static bool read_field(struct format *format, size_t offset, struct field *field) {
    do {
        check_time(sandbox_of(format->L));
        if (!*format->next) return false;
        field->letter = *format->next++;
    } while ((field->size = read_option(format, field->letter)) == SIZE_MAX);
    size_t unit = field->size < format->alignment ? field->size : format->alignment;
    field->padding = unit == 0 || field->letter == 'c' ? 0 : (unit - (offset & (unit - 1))) & (unit - 1);
    return true;
}

static bool is_string(struct field field) { return field.letter == 'c' || field.letter == 's'; }

/// Returns the place of a number's byte, counted from the least significant one.
static size_t place(const struct format *format, struct field field, size_t index) {
    return format->is_big_endian ? field.size - 1 - index : index;
}

static uint64_t bits_of(double number, char letter) {
    if (letter == 'f') return (union real){.single = number}.single_bits;
    if (letter == 'd') return (union real){.full = number}.full_bits;
    // Beyond the range, this is what a processor of x86 gives, and therefore Redis.
    if (number >= 0x1p64) return 0;
    return number >= 0 ? (uint64_t)number : number >= -0x1p63 ? (uint64_t)(int64_t)number : UINT64_C(1) << 63;
}

static double number_of(uint64_t bits, struct field field) {
    if (field.letter == 'f') return (union real){.single_bits = (uint32_t)bits}.single;
    if (field.letter == 'd') return (union real){.full_bits = bits}.full;
    bool is_signed = islower(field.letter) && field.size > 0;
    return is_signed ? (double)sign_extended(bits, field.size < 8 ? field.size : 8) : (double)bits;
}

static int pack(lua_State *L) {
    static const char zeros[widest_integer];
    toystore_lua *sandbox = sandbox_of(L);
    struct format format = format_of(L);
    // The error for a missing argument then says "got nil", as in Redis.
    lua.pushnil(L);
    sandbox->exchanged = 0;
    int argument = 2;
    for (struct field field; read_field(&format, sandbox->exchanged, &field);) {
        toystore_lua_append(sandbox, zeros, field.padding + (field.letter == 'x'));
        if (is_string(field)) {
            size_t count;
            const char *bytes = lua.checklstring(L, argument++, &count);
            if (count < field.size) lua.argerror(L, argument, "string too short");
            toystore_lua_append(sandbox, bytes, field.size ? field.size : count + (field.letter == 's'));
        } else if (field.letter != 'x') {
            uint8_t bytes[widest_integer];
            uint64_t bits = bits_of(lua.checknumber(L, argument++), field.letter);
            for (size_t index = 0; index < field.size; index++, bits >>= 8) bytes[place(&format, field, index)] = bits;
            toystore_lua_append(sandbox, bytes, field.size);
        }
    }
    return push_exchange(L);
}

static int unpack(lua_State *L) {
    struct format format = format_of(L);
    size_t count;
    const char *bytes = lua.checklstring(L, 2, &count);
    size_t offset = lua.optinteger(L, 3, 1);
    if (offset-- == 0) lua.argerror(L, 3, "offset must be 1 or greater");
    lua.settop(L, 2);
    for (struct field field; read_field(&format, offset, &field); offset += field.size) {
        offset += field.padding;
        if (field.size > count || offset > count - field.size) lua.argerror(L, 2, "data string too short");
        lua.needstack(L, 2, "too many results");
        if (field.letter == 's') {
            const char *end = memchr(bytes + offset, 0, count - offset);
            if (!end) fail(L, "unfinished string in data");
            field.size = end - (bytes + offset) + 1;
        } else if (field.letter == 'c' && field.size == 0) {
            // The previous result is the size.
            if (lua.gettop(L) == 2 || !lua.isnumber(L, -1)) fail(L, "format 'c0' needs a previous size");
            double size = lua.tonumber(L, -1);
            if (!(size > -1 && size < count - offset + 1)) lua.argerror(L, 2, "data string too short");
            field.size = size;
            lua_pop(L, 1);
        }
        if (is_string(field)) {
            lua.pushlstring(L, bytes + offset, field.size - (field.letter == 's'));
        } else if (field.letter != 'x') {
            uint64_t bits = 0;
            for (size_t index = field.size; index--;) {
                bits = bits << 8 | (uint8_t)bytes[offset + place(&format, field, index)];
            }
            lua.pushnumber(L, number_of(bits, field));
        }
    }
    lua.pushnumber(L, (ptrdiff_t)(offset + 1));
    return lua.gettop(L) - 2;
}

static int size(lua_State *L) {
    struct format format = format_of(L);
    size_t offset = 0;
    for (struct field field; read_field(&format, offset, &field); offset += field.padding + field.size) {
        if (field.letter == 's') lua.argerror(L, 1, "option 's' has no fixed size");
        if (field.letter == 'c' && field.size == 0) lua.argerror(L, 1, "option 'c0' has no fixed size");
    }
    lua.pushnumber(L, offset);
    return 1;
}

const luaL_Reg toystore_lua_struct[] = {{"pack", pack}, {"unpack", unpack}, {"size", size}, {NULL, NULL}};
