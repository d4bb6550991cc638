#include "objects/programs/container/launch.h"

#include <errno.h>
#include <grp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/systemctl/accounts.h"

#define DEFAULT_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

/* Returns the hard limit. */
static rlim_t raise_limit(uint8_t resource, rlim_t soft)
{
    struct rlimit limit;
    must(getrlimit(resource, &limit), "read the resource limit %d", resource);
    limit.rlim_cur = soft < limit.rlim_max ? soft : limit.rlim_max;
    must(setrlimit(resource, &limit), "set the resource limit %d", resource);
    return limit.rlim_max;
}

static void set_limits(const struct spec *spec)
{
    uint8_t resource;
    long long soft, hard;
    (void)raise_limit(RLIMIT_NOFILE, RLIM_INFINITY);
    for (size_t i = 0;
         sscanf(spec_field(spec, "ulimit", i), "%hhu %lld %lld", &resource, &soft, &hard) == 3;
         i++) {
        if (setrlimit(resource, &(struct rlimit){(rlim_t)soft, (rlim_t)hard}) == 0)
            continue;
        const rlim_t granted = raise_limit(resource, (rlim_t)soft);
        if (getpid() == 1)
            say("ulimits: %lld is more than a world allows; the limit is %llu", hard,
                (unsigned long long)granted);
    }
    if (spec_has(spec, "oom_score_adj"))
        file_overwrite("/proc/self/oom_score_adj", spec_text(spec, "oom_score_adj", ""));
}

/* A number needs no entry. */
static struct account find_account(enum account_kind kind, const char *name)
{
    struct account account;
    uint32_t id = 0;
    const bool is_number = *name == 0 || account_read_id(name, &id);
    const char *fault = account_find(kind, is_number ? NULL : name, id, &account);
    if (fault != NULL)
        die("%s", fault);
    if (account.name == NULL && !is_number)
        die("the image has no %s `%s`", kind == ACCOUNT_USER ? "user" : "group", name);
    return account.name != NULL ? account : (struct account){.id = id, .home = "/"};
}

static void set_groups(const struct spec *spec, const struct account *user, const char *group)
{
    struct list names = spec_list(spec, "group");
    const char *fault =
        *group == 0 && user->name != NULL ? account_add_groups(user->name, &names) : NULL;
    if (fault != NULL)
        die("%s", fault);
    gid_t *ids = pool_take((names.count + 1) * sizeof *ids);
    size_t count = 1;
    ids[0] = *group == 0 ? user->group : find_account(ACCOUNT_GROUP, group).id;
    for (size_t i = 0; i < names.count; i++) {
        ids[count] = find_account(ACCOUNT_GROUP, names.items[i]).id;
        count += ids[count] != ids[0];
    }
    must(setgroups(count, ids), "join %zu groups", count);
    must(setgid(ids[0]), "become group %u", ids[0]);
}

static void set_user(uid_t user, uint64_t capabilities)
{
    capabilities = capabilities_bound(capabilities);
    must(setuid(user), "become user %u", user);
    const uint32_t low = user == 0 ? (uint32_t)capabilities : 0;
    const uint32_t high = user == 0 ? (uint32_t)(capabilities >> 32) : 0;
    const uint32_t head[] = {CAPABILITY_VERSION_3, 0}, sets[] = {low, low, 0, high, high, 0};
    must(syscall(SYS_capset, head, sets), "drop capabilities");
}

/* Programs open /dev/stderr by its name. The terminal of `exec` belongs to the world. */
static void give_streams(uid_t user)
{
    struct stat facts;
    for (int file = STDIN_FILENO; file <= STDERR_FILENO; file++) {
        if ((fstat(file, &facts) == 0 && S_ISFIFO(facts.st_mode)) ||
            (getpid() == 1 && isatty(file)))
            must(fchown(file, user, (gid_t)-1), "give a stream to user %u", user);
    }
}

static void set_variables(const struct spec *spec, const char *home)
{
    const char *terminal = isatty(STDIN_FILENO) ? getenv("TERM") : NULL;
    const char *const defaults[][2] = {{"PATH", DEFAULT_PATH},
                                       {"HOSTNAME", spec_text(spec, "hostname", NULL)},
                                       {"HOME", home},
                                       {"TERM", terminal}};
    environ = spec_list(spec, "variable").items;
    for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++) {
        if (defaults[i][1] != NULL)
            must(setenv(defaults[i][0], defaults[i][1], 0), "set %s", defaults[i][0]);
    }
}

static int kept = STDERR_FILENO;

void launch_keep(int socket)
{
    kept = socket;
}

void launch_prepare(const struct spec *spec, const char *user)
{
    const char *directory = spec_text(spec, "directory", "/");
    char *group = text_of("%s", user != NULL ? user : spec_text(spec, "user", ""));
    const struct account account = find_account(ACCOUNT_USER, strsep(&group, ":"));
    set_limits(spec);
    set_variables(spec, account.home);
    give_streams(account.id);
    /* Before any path is opened: /proc/self/fd could lead to the world's files. */
    for (int file = STDERR_FILENO + 1; file < kept; file++)
        close(file);
    must(syscall(SYS_close_range, kept + 1, ~0u, 0), "close the runtime's files");
    must(chdir(directory), "enter the working directory %s", directory);
    set_groups(spec, &account, group == NULL ? "" : group);
    set_user(account.id, (uint64_t)spec_number(spec, "capabilities", 0));
    if (spec_has(spec, "no_new_privileges"))
        must(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0), "set no-new-privileges");
    must(prctl(PR_SET_PDEATHSIG, SIGKILL), "follow the parent");
}

void launch_execute(char *const *words)
{
    for (int number = 1; number < SIGRTMIN; number++)
        (void)signal(number, SIG_DFL);
    mask_all_signals(SIG_UNBLOCK);
    execvp(words[0], words);
    const int error = errno;
    say("cannot execute %s: %s", words[0], strerror(error));
    _exit(error == ENOENT ? CONTAINER_NO_PROGRAM : CONTAINER_CANNOT_EXECUTE);
}
