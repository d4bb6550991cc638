#include "objects/programs/systemctl/resources.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/programs/systemctl/unit.h"
#include "objects/programs/systemctl/words.h"

enum { PRIORITY_MAX = 99 };

typedef bool value_reader(const char *text, rlim_t *value);

static bool read_count(const char *text, rlim_t *value)
{
    *value = strtoull(text, NULL, 10);
    return *text != 0 && text[strspn(text, "0123456789")] == 0;
}

static bool read_bytes(const char *text, rlim_t *value)
{
    static const char suffixes[] = "BKMGTPE";
    const size_t digits = strspn(text, "0123456789");
    if (read_count(text, value))
        return true;
    const char *suffix = digits == 0 ? NULL : strchr(suffixes, text[digits]);
    return suffix != NULL && text[digits + 1] == 0 &&
           !__builtin_mul_overflow(*value, 1ull << 10 * (suffix - suffixes), value);
}

static bool read_us(const char *text, rlim_t *value)
{
    if (read_count(text, value))
        return true;
    *value = words_us(text, NEVER);
    return *value != NEVER;
}

static bool read_value(const char *text, value_reader *reader, rlim_t *value)
{
    *value = RLIM_INFINITY;
    return strcmp(text, "infinity") == 0 || reader(text, value);
}

/* `BOTH` or `SOFT:HARD`. */
static bool read_limit(const char *text, value_reader *reader, struct rlimit *limit)
{
    char *hard = text_of("%s", text);
    const char *soft = strsep(&hard, ":");
    return read_value(soft, reader, &limit->rlim_cur) &&
           read_value(hard == NULL ? soft : hard, reader, &limit->rlim_max) &&
           limit->rlim_cur <= limit->rlim_max;
}

bool resources_is_count_limit(const char *value)
{
    return read_limit(value, read_count, &(struct rlimit){0});
}

bool resources_is_size_limit(const char *value)
{
    return read_limit(value, read_bytes, &(struct rlimit){0});
}

bool resources_is_time_limit(const char *value)
{
    return read_limit(value, read_us, &(struct rlimit){0});
}

bool resources_is_priority(const char *value)
{
    rlim_t priority;
    return read_count(value, &priority) && priority <= PRIORITY_MAX;
}

static void set_limit(uint8_t resource, const char *text, value_reader *reader)
{
    struct rlimit wanted, nearest;
    if (read_limit(text, reader, &wanted) && setrlimit(resource, &wanted) != 0 &&
        getrlimit(resource, &nearest) == 0) {
        nearest.rlim_cur = wanted.rlim_cur < nearest.rlim_max ? wanted.rlim_cur : nearest.rlim_max;
        (void)setrlimit(resource, &nearest);
    }
}

void resources_set_limits(const struct unit *unit)
{
    static const struct {
        const char *key;
        uint8_t resource;
        value_reader *reader;
    } limits[] = {
        {"LimitNOFILE", RLIMIT_NOFILE, read_count}, {"LimitNPROC", RLIMIT_NPROC, read_count},
        {"LimitRTPRIO", RLIMIT_RTPRIO, read_count}, {"LimitMEMLOCK", RLIMIT_MEMLOCK, read_bytes},
        {"LimitCORE", RLIMIT_CORE, read_bytes},     {"LimitFSIZE", RLIMIT_FSIZE, read_bytes},
        {"LimitAS", RLIMIT_AS, read_bytes},         {"LimitDATA", RLIMIT_DATA, read_bytes},
        {"LimitSTACK", RLIMIT_STACK, read_bytes},   {"LimitRTTIME", RLIMIT_RTTIME, read_us}};
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
        set_limit(limits[i].resource, unit_value(unit, limits[i].key, ""), limits[i].reader);
}

static int policy_of(const char *name)
{
    static const char *const names[] = {
        [SCHED_FIFO] = "fifo", [SCHED_RR] = "rr", [SCHED_BATCH] = "batch", [SCHED_IDLE] = "idle"};
    for (int policy = 0; policy <= SCHED_IDLE; policy++) {
        if (names[policy] != NULL && strcmp(names[policy], name) == 0)
            return policy;
    }
    return SCHED_OTHER;
}

bool resources_set_scheduling(const struct unit *unit)
{
    const char *text = unit_value(unit, "CPUSchedulingPriority", "");
    const int wanted = resources_is_priority(text) ? (int)strtol(text, NULL, 10) : 0;
    int policy = policy_of(unit_value(unit, "CPUSchedulingPolicy", "")), priority = 0;
    if (policy == SCHED_FIFO || policy == SCHED_RR)
        priority = wanted > 0 ? wanted : 1;
    if (unit_says_yes(unit, "CPUSchedulingResetOnFork"))
        policy |= SCHED_RESET_ON_FORK;
    (void)setpriority(PRIO_PROCESS, 0, (int)strtol(unit_value(unit, "Nice", "0"), NULL, 10));
    return policy == SCHED_OTHER || syscall(SYS_sched_setscheduler, 0, policy, &priority) == 0;
}
