// Preloaded, it delays setsid by SETSID_SECONDS, as a busy machine may. The programs that the process starts lack it.
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

__attribute__((constructor)) static void spare_other_programs(void) { unsetenv("LD_PRELOAD"); }

pid_t setsid(void) {
    usleep((useconds_t)(atof(getenv("SETSID_SECONDS")) * 1e6));
    return (pid_t)syscall(SYS_setsid);
}
