#define _GNU_SOURCE
#include "processes.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "CCommandKeeper.h"

enum { descriptor_limit = 4096, depth_limit = 4096 };
static bool is_inherited[descriptor_limit];

// The folder is read first, so that a process that cleans up after a signal does not get that signal too.
static void for_each_number(const char *folder, void (*visit)(int number, int argument), int argument) {
    struct dirent **entries = NULL;
    int count = scandir(folder, &entries, NULL, NULL);
    for (int index = 0; index < count; index++) {
        const char *name = entries[index]->d_name;
        if (name[0] >= '0' && name[0] <= '9') visit(atoi(name), argument);
        free(entries[index]);
    }
    free(entries);
}

// Returns 0 if the process is gone. Otherwise it sets `name`, unless that is null.
static pid_t parent_of(pid_t process, char name[16]) {
    char path[32], line[256] = {0};
    snprintf(path, sizeof path, "/proc/%d/stat", process);
    int file = open(path, O_RDONLY);
    if (file < 0) return 0;
    // The line begins with "PID (NAME) STATE PARENT", and the name may contain anything.
    char *rest = read(file, line, sizeof line - 1) > 0 ? strrchr(line, ')') : NULL;
    close(file);
    pid_t parent;
    if (!rest || sscanf(rest, ") %*c %d", &parent) != 1) return 0;
    *rest = 0;
    if (name) snprintf(name, 16, "%s", strchr(line, '(') + 1);
    return parent;
}

static bool is_descendant(pid_t process, char name[16]) {
    pid_t self = getpid(), ancestor = parent_of(process, name);
    for (int depth = 0; ancestor > 0 && ancestor != self && depth < depth_limit; depth++) {
        ancestor = parent_of(ancestor, NULL);
    }
    return ancestor == self;
}

static void signal_if_descendant(int process, int signal) {
    if (is_descendant(process, NULL)) kill(process, signal);
}

void toystore_signal_descendants(int signal) { for_each_number("/proc", signal_if_descendant, signal); }

static char *names;

static void name_if_descendant(int process, int size) {
    char name[16];
    size_t length = strlen(names);
    if (!is_descendant(process, name)) return;
    snprintf(names + length, size - length, "%s%s %d", length ? ", " : "", name, process);
}

void toystore_name_descendants(char *text, int size) {
    names = text;
    for_each_number("/proc", name_if_descendant, size);
}

static void note_descriptor(int descriptor, int unused) {
    if (descriptor < descriptor_limit) is_inherited[descriptor] = fcntl(descriptor, F_GETFD) == 0;
}

bool toystore_keeper_prepare(void) {
    for_each_number("/proc/self/fd", note_descriptor, 0);
    char name[16] = {0};
    return readlink("/proc/self", name, sizeof name - 1) > 0 && atoi(name) == getpid();
}

static void close_if_new(int descriptor, int kept) {
    if (descriptor != kept && !(descriptor < descriptor_limit && is_inherited[descriptor])) close(descriptor);
}

void toystore_close_new_descriptors(int kept) { for_each_number("/proc/self/fd", close_if_new, kept); }
