/// The wall clock of a host, which can be wrong.
///
/// The node loads a small library that adds a number of nanoseconds to the time of day, which it reads from a file in
/// shared memory. So the clock jumps at once, while the node runs. The monotonic clocks stay right.
///
/// Only programs that are linked dynamically with the C library see it, which includes those with Swift's own libraries
/// linked statically. libfaketime 0.9.10 cannot be used: it also shifts timers of the monotonic clock, so a Swift task
/// that sleeps while the clock goes back sleeps for that long (its issue 378).
struct HostClock: Sendable {
    private let library: String
    private let file: String

    /// Compiles the library in a folder, and creates the clock of a host there. It is right at first.
    init(of host: String, in folder: String) async throws(HostFailure) {
        library = try await HostTool.compile(Self.source, as: "wall-clock", for: host, in: folder)
        file = "\(folder)/\(host)-clock"
        try set(0)
    }

    /// The variables with which a node sees this clock.
    var environment: [String: String] { ["LD_PRELOAD": library, "TEARDOWN_CLOCK": file] }

    /// Sets how many nanoseconds the clock is fast. It is slow if the number is negative.
    func set(_ nanoseconds: Int64) throws(HostFailure) {
        try FileContents.write(withUnsafeBytes(of: nanoseconds) { Array($0) }, to: file)
    }

    // A wait until a time of day is passed on in true time. Whether a condition variable uses that clock is not known
    // here, but the system has not been running since 2001.
    private static let source = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <fcntl.h>
        #include <pthread.h>
        #include <semaphore.h>
        #include <stdlib.h>
        #include <sys/mman.h>
        #include <sys/syscall.h>
        #include <sys/time.h>
        #include <sys/timerfd.h>
        #include <time.h>
        #include <unistd.h>

        static const volatile long long *shift;
        static int (*clock_of_system)(clockid_t, struct timespec *);

        __attribute__((constructor)) static void begin(void) {
            const char *path = getenv("TEARDOWN_CLOCK");
            int file = path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
            clock_of_system = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
            if (file < 0) return;
            void *memory = mmap(0, sizeof *shift, PROT_READ, MAP_SHARED, file, 0);
            if (memory != MAP_FAILED) shift = memory;
            close(file);
        }

        static struct timespec add(struct timespec time, long long nanoseconds) {
            nanoseconds += time.tv_nsec;
            time.tv_sec += nanoseconds / 1000000000;
            time.tv_nsec = nanoseconds % 1000000000;
            if (time.tv_nsec < 0) { time.tv_nsec += 1000000000; time.tv_sec--; }
            return time;
        }

        static int is_time_of_day(const struct timespec *time) { return time->tv_sec > 1000000000; }
        static struct timespec true_time(const struct timespec *time) { return add(*time, shift ? -*shift : 0); }

        int clock_gettime(clockid_t clock, struct timespec *time) {
            int result = clock_of_system ? clock_of_system(clock, time) : syscall(SYS_clock_gettime, clock, time);
            if (!result && shift && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) *time = add(*time, *shift);
            return result;
        }

        int gettimeofday(struct timeval *restrict time, void *restrict zone) {
            struct timespec now;
            if (clock_gettime(CLOCK_REALTIME, &now)) return -1;
            if (time) { time->tv_sec = now.tv_sec; time->tv_usec = now.tv_nsec / 1000; }
            return 0;
        }

        time_t time(time_t *result) {
            struct timespec now;
            clock_gettime(CLOCK_REALTIME, &now);
            if (result) *result = now.tv_sec;
            return now.tv_sec;
        }

        int pthread_cond_timedwait(
            pthread_cond_t *restrict condition, pthread_mutex_t *restrict mutex, const struct timespec *restrict end) {
            if (!is_time_of_day(end)) return pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, end);
            struct timespec time = true_time(end);
            return pthread_cond_clockwait(condition, mutex, CLOCK_REALTIME, &time);
        }

        int sem_timedwait(sem_t *restrict semaphore, const struct timespec *restrict end) {
            struct timespec time = true_time(end);
            return sem_clockwait(semaphore, CLOCK_REALTIME, &time);
        }

        int timerfd_settime(int file, int flags, const struct itimerspec *value, struct itimerspec *old) {
            struct itimerspec time = *value;
            if (flags & TFD_TIMER_ABSTIME && is_time_of_day(&time.it_value)) time.it_value = true_time(&time.it_value);
            return syscall(SYS_timerfd_settime, file, flags, &time, old);
        }
        """
}
