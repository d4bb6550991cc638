#include "tests/native/host.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

#include "kernel/memory/paging.h"
#include "tests/native/layout.h"

void host_fail(const char *format, ...)
{
    char line[512] = "native node: ";
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line + strlen(line), sizeof line - strlen(line), format, arguments);
    va_end(arguments);
    const size_t bytes = strlen(line);
    line[bytes] = '\n';
    HOST(write, STDERR_FILENO, line, bytes + 1);
    for (;;) {
        HOST(exit, 1);
    }
}

long host_require(long result, const char *action, const char *object)
{
    if (result < 0) {
        host_fail("cannot %s %s: errno %ld", action, object, -result);
    }
    return result;
}

void *host_allocate(uint64_t bytes, int sharing)
{
    static PERSISTENT uint64_t next = NATIVE_ALLOCATED_BASE;
    const uint64_t address = next + PAGE_BYTES;
    next = (address + bytes + PAGE_BYTES - 1) & ~(PAGE_BYTES - 1);
    const int flags = sharing | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED_NOREPLACE;
    return (void *)host_require(HOST(mmap, address, bytes, PROT_READ | PROT_WRITE, flags, -1),
                                "allocate", "memory");
}

uint64_t host_now_ns(void)
{
    struct timespec now = {0};
    HOST(clock_gettime, CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

void host_sleep_ms(int ms)
{
    HOST(poll, NULL, 0, ms);
}
