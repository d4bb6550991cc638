#include "tests/native/interrupts.h"

#include <fcntl.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>

#include "drivers/timer.h"
#include "kernel/log.h"
#include "kernel/trap.h"
#include "tests/native/host.h"

enum {
    WATCHED_MAX = 5, /* two listeners with their connections, and the disk */
    STOP_CHECK_MS = 1,
    EXTRAPOLATED_NS_MAX = 200000,
};

static PERSISTENT long watched[WATCHED_MAX], owner, first_process_status;
static PERSISTENT unsigned watched_count;

static uint64_t boot_ns, boot_cycles, armed_ns = UINT64_MAX, stop_checked_ns, interrupt_count;

void interrupts_create(void)
{
    first_process_status =
        host_require(HOST(open, "/proc/self/status", O_RDONLY), "open", "/proc/self/status");
    HOST(rt_sigprocmask, SIG_BLOCK, &(uint64_t){INTERRUPT_SIGNALS}, NULL, sizeof(uint64_t));
}

/* --- Devices --- */

void interrupts_watch(long descriptor)
{
    watched[watched_count++] = descriptor;
    /* In this order, because a tap takes the caller for its owner. */
    host_require(HOST(fcntl, descriptor, F_SETFL, O_NONBLOCK | O_ASYNC), "watch", "a device");
    host_require(HOST(fcntl, descriptor, F_SETOWN, owner), "watch", "a device");
}

void interrupts_close(long descriptor)
{
    for (unsigned at = 0; at < watched_count; at++) {
        if (watched[at] == descriptor) {
            watched[at] = watched[--watched_count];
        }
    }
    HOST(close, descriptor);
}

void interrupts_hand_over(long process)
{
    owner = process;
    for (unsigned at = 0; at < watched_count; at++) {
        HOST(fcntl, watched[at], F_SETOWN, owner);
    }
    if (HOST(rt_sigtimedwait, &(uint64_t){1ull << (SIGIO - 1)}, NULL, &(struct timespec){0},
             sizeof(uint64_t)) == SIGIO) {
        HOST(kill, process, SIGIO);
    }
}

void interrupts_take_over(void)
{
    const uint64_t deadline_ns = armed_ns;
    armed_ns = UINT64_MAX;
    timer_arm(deadline_ns);
}

/* --- drivers/timer.h --- */

void timer_start(uint16_t acpi_port)
{
    (void)acpi_port;
    boot_ns = host_now_ns();
    boot_cycles = __builtin_ia32_rdtsc();
    log_line(LOG_INFO, "timer: counter of the host; this is a native node, which isolates nothing");
}

/* Without a vDSO, the host's clock costs a system call. So the time stamp counter extrapolates from
 * the last reading, but only briefly: that bounds the error if it jumps or changes its rate. */
uint64_t timer_now_ns(void)
{
    static uint64_t read_ns, read_cycles, latest_ns;
    static double ns_per_cycle;
    if (boot_ns == 0) {
        return 0;
    }
    const uint64_t cycles = __builtin_ia32_rdtsc();
    double passed_ns = (double)(cycles - read_cycles) * ns_per_cycle;
    if (passed_ns <= 0 || passed_ns > EXTRAPOLATED_NS_MAX || read_ns < EXTRAPOLATED_NS_MAX) {
        read_ns = host_now_ns() - boot_ns;
        read_cycles = cycles;
        ns_per_cycle = (double)read_ns / (double)(int64_t)(cycles - boot_cycles);
        passed_ns = 0;
    }
    const uint64_t now_ns = read_ns + (uint64_t)passed_ns;
    latest_ns = now_ns > latest_ns ? now_ns : latest_ns;
    return latest_ns;
}

uint64_t timer_wall_clock_ns(void)
{
    return (uint64_t)HOST(time, NULL) * 1000000000;
}

void timer_arm(uint64_t deadline_ns)
{
    if (deadline_ns >= armed_ns) {
        return;
    }
    armed_ns = deadline_ns;
    const uint64_t now_ns = timer_now_ns();
    const long us = (long)((deadline_ns > now_ns ? deadline_ns - now_ns : 0) / 1000 + 1);
    const struct itimerval timer = {.it_value = {us / 1000000, us % 1000000}};
    HOST(setitimer, ITIMER_REAL, &timer);
}

/* --- kernel/trap.h --- */

/* A SIGSTOP stays pending while that process flushes the disk. */
static bool is_first_process_stopped(void)
{
    static const char pending_field[] = "\nShdPnd:\t";
    enum { MASK_DIGITS = 16, STOP_DIGIT = MASK_DIGITS - 1 - (SIGSTOP - 1) / 4 };
    static_assert((SIGSTOP - 1) % 4 == 2, "the digits below have its bit");
    static char status[16 << 10];
    const long bytes = HOST(pread64, first_process_status, status, sizeof status - 1);
    status[bytes > 0 ? bytes : 0] = 0;
    const char *pending = strstr(status, pending_field);
    return strstr(status, "\nState:\tT") != NULL ||
           (pending != NULL && strchr("4567cdef", pending[strlen(pending_field) + STOP_DIGIT]));
}

void trap_interrupt(unsigned vector)
{
    interrupt_count++;
    if (vector == TRAP_VECTOR_FIRST + SIGALRM) {
        armed_ns = UINT64_MAX;
    }
    const uint64_t now_ns = timer_now_ns();
    if (now_ns >= stop_checked_ns + STOP_CHECK_MS * 1000000ull) {
        stop_checked_ns = now_ns;
        while (is_first_process_stopped()) {
            host_sleep_ms(STOP_CHECK_MS);
        }
    }
}

uint64_t trap_interrupt_count(void)
{
    return interrupt_count;
}

void processor_idle(void)
{
    const long number =
        HOST(rt_sigtimedwait, &(uint64_t){INTERRUPT_SIGNALS}, NULL, NULL, sizeof(uint64_t));
    trap_interrupt(TRAP_VECTOR_FIRST + (number == SIGALRM ? SIGALRM : SIGIO));
}
