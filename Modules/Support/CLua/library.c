// Loads the system's libraries.
#include "library.h"

#include <dlfcn.h>
#include <stdio.h>

#include "CLua.h"

struct lua_library lua;
static char *(*sha1)(const void *bytes, size_t count, char *digits);

/// Prefers the system's library, which gets its updates, to the copy in a release.
static void *open_library(const char *file, int scope) {
    char copy[64];
    snprintf(copy, sizeof copy, "$ORIGIN/../lib/toystore/%s", file);
    void *library = dlopen(file, RTLD_NOW | scope);
    return library ? library : dlopen(copy, RTLD_NOW | scope);
}

/// Opens a library by its name in Debian's family, or else by that in Fedora's.
static void *open_either(const char *debian, const char *fedora, int scope) {
    void *library = open_library(debian, scope);
    return library ? library : dlopen(fedora, RTLD_NOW | scope);
}

static void *find(void *library, const char *name) { return library ? dlsym(library, name) : NULL; }

const char *toystore_lua_load(void) {
    static const char missing[] = "liblua5.1-0 (in Fedora's family, compat-lua)";
    // Lua's modules expect its functions in the global scope.
    void *library = open_either("liblua5.1.so.0", "liblua-5.1.so", RTLD_GLOBAL);
#define LOAD(result, prefix, name, parameters) \
    if (!(lua.name = find(library, #prefix #name))) return missing;
    LUA_FUNCTIONS(LOAD)
    lua.errorf = find(library, "luaL_error");
    lua.needstack = find(library, "luaL_checkstack");
    if (!lua.errorf || !lua.needstack) return missing;
    lua.open_bit = find(open_either("liblua5.1-bitop.so.0", "/usr/lib64/lua/5.1/bit.so", RTLD_LOCAL), "luaopen_bit");
    lua.open_cjson =
        find(open_either("liblua5.1-cjson.so.0", "/usr/lib64/lua/5.1/cjson.so", RTLD_LOCAL), "luaopen_cjson");
    sha1 = find(open_library("libmd.so.0", RTLD_LOCAL), "SHA1Data");
    return sha1 ? NULL : "libmd0 (in Fedora's family, libmd)";
}

void toystore_sha1(const void *bytes, size_t count, char *digits) { sha1(bytes ? bytes : "", count, digits); }
