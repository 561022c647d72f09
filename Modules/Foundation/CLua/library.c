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

static void *find(const char *file, const char *name) {
    void *library = open_library(file, RTLD_LOCAL);
    return library ? dlsym(library, name) : NULL;
}

const char *toystore_lua_load(void) {
    // Lua's modules expect its functions in the global scope.
    void *library = open_library("liblua5.1.so.0", RTLD_GLOBAL);
#define LOAD(result, prefix, name, parameters) \
    if (!library || !(lua.name = dlsym(library, #prefix #name))) return "liblua5.1-0";
    LUA_FUNCTIONS(LOAD)
    lua.open_bit = find("liblua5.1-bitop.so.0", "luaopen_bit");
    lua.open_cjson = find("liblua5.1-cjson.so.0", "luaopen_cjson");
    sha1 = find("libmd.so.0", "SHA1Data");
    return sha1 ? NULL : "libmd0";
}

void toystore_sha1(const void *bytes, size_t count, char *digits) { sha1(bytes ? bytes : "", count, digits); }
