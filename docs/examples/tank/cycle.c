/* The control cycle: read the inputs, compute, write the outputs. */
#include <err.h>
#include <errno.h>
#include <modbus/modbus.h>
#include <pthread.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>

#include "controller.h"

enum {
    SECOND_NS = 1000000000,
    PERIOD_NS = 100000000,
    PRIORITY = 50,            /* above the server's, which tank.service sets */
    STACK_BYTES = 256 * 1024, /* mlockall() makes all of it resident */
    TIMEOUT_S = 10,           /* above EIDOLON_MAX_OUTAGE: a failover counts as elapsed time */
    COMMANDS_MAX = 16,
    LOW_MM = 400,
    HIGH_MM = 600,
};

static pthread_mutex_t lock; /* for the variables below */
static struct tank tank;
static enum command commands[COMMANDS_MAX];
static unsigned queued, taken;

bool cycle_command(enum command command)
{
    pthread_mutex_lock(&lock);
    if (command == COMMAND_STOP) {
        taken = queued;
    }
    const bool has_room = queued - taken < COMMANDS_MAX;
    if (has_room) {
        commands[queued++ % COMMANDS_MAX] = command;
    }
    pthread_mutex_unlock(&lock);
    return has_room;
}

struct tank cycle_state(void)
{
    pthread_mutex_lock(&lock);
    const struct tank state = tank;
    pthread_mutex_unlock(&lock);
    return state;
}

static struct tank compute(uint16_t level, uint32_t missed)
{
    pthread_mutex_lock(&lock);
    if (taken != queued) {
        const enum command command = commands[taken++ % COMMANDS_MAX];
        if (command == COMMAND_DOSE) {
            tank.doses += tank.running; /* a stopped plant does not move */
        } else {
            tank.running = command == COMMAND_START;
        }
    }
    tank.level = level;
    tank.pump = tank.running && level < (tank.pump ? HIGH_MM : LOW_MM);
    tank.cycles++;
    tank.missed += missed;
    const struct tank state = tank;
    pthread_mutex_unlock(&lock);
    return state;
}

/* Sleep until the next period begins, and return its number. Missed cycles are not made up. */
static int64_t await_period(void)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    const int64_t period = (time.tv_sec * SECOND_NS + time.tv_nsec) / PERIOD_NS + 1;
    time = (struct timespec){period * PERIOD_NS / SECOND_NS, period * PERIOD_NS % SECOND_NS};
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &time, NULL) == EINTR) {
    }
    return period;
}

static void *run_cycles(void *coupler)
{
    for (int64_t previous = await_period(), period;; previous = period) {
        period = await_period();
        uint16_t level;
        if (modbus_read_input_registers(coupler, 0, 1, &level) < 0) {
            errx(1, "cannot read the inputs: %s", modbus_strerror(errno));
        }
        const struct tank state = compute(level, (uint32_t)(period - previous - 1));
        const uint16_t outputs[] = {(uint16_t)state.pump, (uint16_t)state.doses,
                                    (uint16_t)state.cycles};
        if (modbus_write_registers(coupler, 0, 3, outputs) < 0) {
            errx(1, "cannot write the outputs: %s", modbus_strerror(errno));
        }
    }
    return NULL;
}

static void check(int error, const char *action)
{
    if (error != 0) {
        errx(1, "cannot %s: %s", action, strerror(error));
    }
}

void cycle_start(const char *host, const char *port)
{
    if (mlockall(MCL_CURRENT | MCL_FUTURE) != 0) {
        err(1, "cannot lock the memory");
    }
    modbus_t *coupler = modbus_new_tcp_pi(host, port);
    if (coupler == NULL || modbus_set_response_timeout(coupler, TIMEOUT_S, 0) != 0 ||
        modbus_set_byte_timeout(coupler, TIMEOUT_S, 0) != 0 || modbus_connect(coupler) != 0) {
        errx(1, "cannot connect to %s port %s: %s", host, port, modbus_strerror(errno));
    }

    pthread_mutexattr_t protocol;
    pthread_mutexattr_init(&protocol);
    pthread_mutexattr_setprotocol(&protocol, PTHREAD_PRIO_INHERIT);
    check(pthread_mutex_init(&lock, &protocol), "use priority inheritance");

    pthread_t thread;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    pthread_attr_setinheritsched(&attributes, PTHREAD_EXPLICIT_SCHED);
    pthread_attr_setschedpolicy(&attributes, SCHED_FIFO);
    pthread_attr_setschedparam(&attributes, &(struct sched_param){.sched_priority = PRIORITY});
    check(pthread_create(&thread, &attributes, run_cycles, coupler), "start a SCHED_FIFO thread");
}
