/* The host's system calls. The program has the kernel's C library, which makes none: the host's
 * headers give only constants, types and the declarations of string functions. */
#ifndef EIDOLON_TESTS_NATIVE_HOST_H
#define EIDOLON_TESTS_NATIVE_HOST_H

#include <stdint.h>
#include <sys/syscall.h>

/* A variable that keeps its value when the node restarts, as the state of a device does. */
#define PERSISTENT __attribute__((section(".persistent")))

/* Returns the result, or -errno. */
static inline long host_call(long number, long a, long b, long c, long d, long e, long f)
{
    register long r10 __asm__("r10") = d;
    register long r8 __asm__("r8") = e;
    register long r9 __asm__("r9") = f;
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(r10), "r"(r8), "r"(r9)
                     : "rcx", "r11", "memory");
    return number;
}

/* HOST(read, descriptor, buffer, bytes). Omitted arguments are 0. */
#define HOST(name, ...) HOST_PADDED(SYS_##name, __VA_ARGS__, 0, 0, 0, 0, 0, 0)
#define HOST_PADDED(number, a, b, c, d, e, f, ...) \
    host_call(number, (long)(a), (long)(b), (long)(c), (long)(d), (long)(e), (long)(f))

/* Print a line on the standard error, and end the node with the status 1. */
_Noreturn void host_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Returns `result`. If it is -errno, fails with "cannot `action` `object`". */
long host_require(long result, const char *action, const char *object);

/* Zeroed memory above a guard page, outside the addresses of worlds. `sharing` is MAP_SHARED for
 * all of the node's processes, or MAP_PRIVATE for a copy in each. Only before carriers start. */
void *host_allocate(uint64_t bytes, int sharing);

/* CLOCK_MONOTONIC. */
uint64_t host_now_ns(void);

void host_sleep_ms(int ms);

#endif
