// Preloaded, it delays each sync by as many milliseconds as the file in SYNC_DELAY has bytes. It keeps looking at the
// file, so a huge one is a disk that hangs until the file shrinks.
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int sync_late(long call, int file) {
    const char *path = getenv("SYNC_DELAY");
    struct stat delay;
    for (long waited = 0; path && stat(path, &delay) == 0 && waited < delay.st_size; waited += 10) usleep(10000);
    return syscall(call, file);
}

int fsync(int file) { return sync_late(SYS_fsync, file); }
int fdatasync(int file) { return sync_late(SYS_fdatasync, file); }
