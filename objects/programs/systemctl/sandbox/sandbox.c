#include "objects/programs/systemctl/sandbox/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/sysinfo.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/systemctl/sandbox/addresses.h"
#include "objects/programs/systemctl/sandbox/paths.h"
#include "objects/programs/systemctl/user.h"
#include "objects/programs/systemctl/words.h"

static struct shared {
    const char *key, *name;
    int flag;
    int world; /* the namespace that the supervisor has left; -1: none */
} shared[] = {{"PrivateNetwork", "net", CLONE_NEWNET, -1}, {"PrivateIPC", "ipc", CLONE_NEWIPC, -1}};
#define SHARED (sizeof shared / sizeof *shared)

const char *sandbox_value(const struct unit *unit, const char *key)
{
    const char *value = unit_value(unit, key, "no");
    value = words_say_no(value) ? "no" : words_say_yes(value) ? "yes" : value;
    if (!unit_says_yes(unit, "DynamicUser"))
        return value;
    if (strcmp(key, "ProtectSystem") == 0)
        return "strict";
    if (strcmp(key, "ProtectHome") == 0 && strcmp(value, "no") == 0)
        return "read-only";
    return text_is_one_of(key, "PrivateTmp RestrictSUIDSGID") ? "yes" : value;
}

bool sandbox_has(const struct unit *unit, const char *key)
{
    return strcmp(sandbox_value(unit, key), "no") != 0;
}

/* --- The control group ------------------------------------------------------------------------ */

static const char *group_of(const struct unit *unit)
{
    return text_of(CGROUPS "/%s", unit->name);
}

/* A number, perhaps with a unit, or a percentage of `whole`. Negative: it is invalid. */
static double read_limit(const char *text, double whole)
{
    char *suffix;
    const double number = strtod(text, &suffix);
    const int power = text_index_in(suffix, "B K M G T");
    if (suffix == text || number > 1e18)
        return -1;
    if (strcmp(suffix, "%") == 0)
        return number * whole / 100;
    return *suffix == 0 ? number : power < 0 ? -1 : number * (double)(1ull << 10 * power);
}

bool sandbox_is_limit(const char *value)
{
    return strcmp(value, "infinity") == 0 || read_limit(value, 100) > 0;
}

/* NULL: there is none, or it is above `most`, which no world reaches. */
static const char *limit_of(const char *value, double whole, double most)
{
    const double limit = read_limit(value, whole);
    return limit < 0 || limit > most ? NULL : text_of("%llu", (unsigned long long)limit);
}

/* The unit with the address lists of its slices before its own. A slice's name has its parents'. */
static struct unit with_slices(const struct unit *unit)
{
    static const char *const keys[] = {"IPAddressAllow", "IPAddressDeny"};
    const char *slice = unit_value(unit, "Slice", "system.slice");
    struct unit all = {.name = unit->name, .path = unit->path};
    for (size_t bytes = 0; bytes <= strlen(slice); bytes++) {
        if (strchr("-.", slice[bytes]) == NULL)
            continue;
        const struct unit one =
            slice[bytes] == 0 ? *unit : unit_read(text_of("%.*s.slice", (int)bytes, slice));
        for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
            const struct list values = unit_values(&one, keys[i]);
            if (values.count > 0)
                list_add(&all.settings, text_of("%s=%s", keys[i], list_join(&values, " ")));
        }
    }
    return all;
}

static void join_group(const struct unit *unit)
{
    struct sysinfo world;
    must(sysinfo(&world), "ask for the world's memory");
    const char *threads = text_of_file("/proc/sys/kernel/threads-max");
    const char *memory =
        limit_of(unit_value(unit, "MemoryMax", unit_value(unit, "MemoryLimit", "")),
                 (double)world.totalram * world.mem_unit, 1e18);
    const char *tasks = limit_of(unit_value(unit, "TasksMax", ""),
                                 threads == NULL ? INT16_MAX : strtod(threads, NULL), 1 << 22);
    const struct unit lists = with_slices(unit);
    if (memory == NULL && tasks == NULL && !addresses_are_denied(&lists) &&
        !addresses_are_denied((struct unit[]){unit_read(ADDRESSES_ROOT_SLICE)}))
        return;
    cgroup_mount();
    cgroup_enter(group_of(unit), memory, tasks);
    const char *fault = addresses_apply(&lists, group_of(unit));
    if (fault != NULL)
        die("%s", fault);
}

/* --- The supervisor --------------------------------------------------------------------------- */

const char *sandbox_begin(const struct unit *unit)
{
    paths_remove_private(unit);
    for (struct shared *one = shared; one < shared + SHARED; one++) {
        if (!sandbox_has(unit, one->key))
            continue;
        const int world = open(text_of("/proc/self/ns/%s", one->name), O_RDONLY | O_CLOEXEC);
        if (world < 0 || unshare(one->flag) != 0) {
            const char *fault = text_of("cannot apply %s=: %s", one->key, strerror(errno));
            close(world);
            return fault;
        }
        one->world = world;
    }
    return NULL;
}

bool sandbox_leave(void)
{
    for (struct shared *one = shared; one < shared + SHARED; one++) {
        if (one->world < 0)
            continue;
        if (setns(one->world, one->flag) != 0)
            return false;
        close(one->world);
        one->world = -1;
    }
    return true;
}

void sandbox_end(const struct unit *unit)
{
    (void)sandbox_leave();
    paths_remove_private(unit);
    (void)rmdir(group_of(unit));
}

/* --- A command -------------------------------------------------------------------------------- */

void sandbox_join(const struct unit *unit, pid_t supervisor)
{
    join_group(unit);
    for (const struct shared *one = shared; one < shared + SHARED; one++) {
        if (one->world >= 0 || !sandbox_has(unit, one->key))
            continue;
        const char *path = text_of("/proc/%d/ns/%s", supervisor, one->name);
        must(supervisor == 0 ? unshare(one->flag) : setns(open(path, O_RDONLY | O_CLOEXEC), 0),
             "apply %s=", one->key);
    }
    if (sandbox_has(unit, "PrivateNetwork") && supervisor == 0)
        loopback_bring_up(must(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), "create a socket"));
}

void sandbox_enter(const struct unit *unit)
{
    static const char *const dropped[][2] = {{"PrivateDevices", "CAP_MKNOD CAP_SYS_RAWIO"},
                                             {"ProtectClock", "CAP_SYS_TIME CAP_WAKE_ALARM"},
                                             {"ProtectKernelLogs", "CAP_SYSLOG"},
                                             {"ProtectKernelModules", "CAP_SYS_MODULE"}};
    uint64_t kept = user_bounding_set(unit);
    paths_restrict(unit);
    if (sandbox_has(unit, "ProtectHostname"))
        must(unshare(CLONE_NEWUTS), "apply ProtectHostname=");
    for (size_t i = 0; i < sizeof dropped / sizeof *dropped; i++)
        kept &= sandbox_has(unit, dropped[i][0]) ? ~user_capabilities_named(dropped[i][1]) : kept;
    (void)capabilities_bound(kept);
}
