#include "objects/linux/services/systemctl/launch.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/linux/services/places.h"
#include "objects/linux/services/systemctl/record.h"
#include "objects/linux/services/systemctl/words.h"

#define PREFIXES "-@+!:"
#define GROUPS_MAX 32 /* as a world has it */

struct user {
    const char *unknown; /* the name of a user or a group that is not there; NULL: all are */
    const char *name, *home, *shell; /* the name is NULL for a number that /etc/passwd has not */
    uid_t id;
    gid_t group;
};

static const struct {
    const char *key, *below, *variable;
} folder_kinds[] = {{"RuntimeDirectory", "/run", "RUNTIME_DIRECTORY"},
                    {"StateDirectory", "/var/lib", "STATE_DIRECTORY"},
                    {"CacheDirectory", "/var/cache", "CACHE_DIRECTORY"},
                    {"LogsDirectory", "/var/log", "LOGS_DIRECTORY"},
                    {"ConfigurationDirectory", "/etc", "CONFIGURATION_DIRECTORY"}};
#define FOLDER_KINDS (sizeof folder_kinds / sizeof *folder_kinds)

/* --- Who ---------------------------------------------------------------------------------------- */

static bool is_number(const char *text, unsigned *number)
{
    char *end;
    unsigned long value = strtoul(text, &end, 10);
    *number = (unsigned)value;
    return isdigit((unsigned char)*text) && *end == 0 && value < UINT32_MAX;
}

static bool find_group(const char *name, gid_t *id)
{
    const struct group *group = getgrnam(name);
    if (group == NULL)
        return is_number(name, id);
    *id = group->gr_gid;
    return true;
}

static struct user user_of(const struct unit *unit)
{
    const char *name = unit_value(unit, "User", "0"), *group = unit_value(unit, "Group", NULL);
    struct user user = {.home = "/", .shell = "/bin/sh"};
    bool is_id = is_number(name, &user.id);
    const struct passwd *entry = is_id ? getpwuid(user.id) : getpwnam(name);
    if (entry != NULL)
        user = (struct user){.name = text_of("%s", entry->pw_name),
                             .home = text_of("%s", entry->pw_dir),
                             .shell = text_of("%s", entry->pw_shell),
                             .id = entry->pw_uid,
                             .group = entry->pw_gid};
    else if (!is_id)
        user.unknown = name;
    if (group != NULL && !find_group(group, &user.group))
        user.unknown = group;
    return user;
}

static _Noreturn void give_up(const char *what, const char *which)
{
    (void)complain("cannot %s %s: %s", what, which, strerror(errno));
    _exit(LAUNCH_FAILED);
}

/* Of all capabilities the one that servers ask for; the others have nothing to act on here. */
static bool wants_low_ports(const struct unit *unit)
{
    struct list names = unit_words(unit, "AmbientCapabilities");
    bool wants = false;
    for (size_t i = 0; i < names.count; i++)
        wants = wants || strcasecmp(names.items[i], "CAP_NET_BIND_SERVICE") == 0;
    return wants;
}

static void keep_low_ports(void)
{
    /* As capset(2) has them; this C library has no header of them. */
    enum { VERSION = 0x20080522, BIND_SERVICE = 10, BIT = 1 << BIND_SERVICE };
    uint32_t head[2] = {VERSION, 0}, sets[2][3] = {{BIT, BIT, BIT}};
    if (syscall(SYS_capset, head, sets) != 0 ||
        prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, BIND_SERVICE, 0, 0) != 0)
        give_up("keep the capability", "CAP_NET_BIND_SERVICE");
}

static void become(const struct unit *unit, const struct user *user)
{
    gid_t groups[GROUPS_MAX] = {user->group};
    int count = GROUPS_MAX;
    if (user->name == NULL || getgrouplist(user->name, user->group, groups, &count) < 0)
        count = 1;
    struct list more = unit_words(unit, "SupplementaryGroups");
    for (size_t i = 0; i < more.count && count < GROUPS_MAX; i++)
        count += find_group(more.items[i], &groups[count]);
    bool keeps = user->id != 0 && wants_low_ports(unit);
    if (prctl(PR_SET_KEEPCAPS, (long)keeps, 0, 0, 0) != 0 ||
        setgroups((size_t)count, groups) != 0 || setgid(user->group) != 0 || setuid(user->id) != 0)
        give_up("become the user", unit_value(unit, "User", "root"));
    if (keeps)
        keep_low_ports();
}

void launch_make_folders(const struct unit *unit, int output)
{
    struct user user = user_of(unit);
    if (user.unknown != NULL)
        return; /* its first command says so */
    (void)!fchown(output, user.id, user.group);
    for (size_t kind = 0; kind < FOLDER_KINDS; kind++) {
        struct list names = unit_words(unit, folder_kinds[kind].key);
        const char *mode = unit_value(unit, text_of("%sMode", folder_kinds[kind].key), "755");
        for (size_t i = 0; i < names.count; i++) {
            const char *path = text_of("%s/%s", folder_kinds[kind].below, names.items[i]);
            path_make_folders(path);
            if (!text_begins(path, "/etc/"))
                (void)!chown(path, user.id, user.group);
            (void)chmod(path, (mode_t)strtoul(mode, NULL, 8));
        }
    }
}

/* --- Variables ---------------------------------------------------------------------------------- */

/* As shells write them: comments, and quotes around values. */
static void read_variables(struct list *environment, const char *path)
{
    bool may_miss = *path == '-';
    char *rest = text_of_file(path + may_miss), *line;
    if (rest == NULL && !may_miss)
        give_up("read", path);
    while ((line = strsep(&rest, "\n")) != NULL) {
        struct list words = {0};
        line += strspn(line, " \t");
        const char *name = strsep(&line, "=");
        if (line == NULL || *name == '#' || *name == ';')
            continue;
        words_add(&words, line);
        const char *variable = text_of("%.*s=", (int)strcspn(name, " \t"), name);
        for (size_t i = 0; i < words.count; i++)
            variable = text_of("%s%s%s", variable, i == 0 ? "" : " ", words.items[i]);
        environment_set(environment, variable);
    }
}

static struct list environment_of(const struct launch *launch, const struct user *user)
{
    const struct unit *unit = launch->unit;
    struct list environment = {0}, own = unit_words(unit, "Environment");
    char host[256] = "";
    list_add(&environment, LAUNCH_PATH);
    list_add(&environment, text_of("HOME=%s", user->home));
    if (strcmp(unit->name, SERVICES_MAIN) == 0 && gethostname(host, sizeof host - 1) == 0) {
        list_add(&environment, text_of("HOSTNAME=%s", host)); /* and no more, as in a container */
    } else if (user->name != NULL) {
        list_add(&environment, "LANG=C.UTF-8");
        list_add(&environment, text_of("USER=%s", user->name));
        list_add(&environment, text_of("LOGNAME=%s", user->name));
        list_add(&environment, text_of("SHELL=%s", user->shell));
    }
    if (launch->main != 0)
        list_add(&environment, text_of("MAINPID=%d", launch->main));
    if (text_begins(unit_value(unit, "Type", ""), "notify"))
        list_add(&environment, text_of("NOTIFY_SOCKET=%s", record_path(unit->name, "notify")));
    for (size_t kind = 0; kind < FOLDER_KINDS; kind++) {
        struct list names = unit_words(unit, folder_kinds[kind].key);
        if (names.count > 0)
            list_add(&environment, text_of("%s=%s/%s", folder_kinds[kind].variable,
                                           folder_kinds[kind].below, names.items[0]));
    }
    for (char *rest = text_of_file(SERVICES_ENVIRONMENT); rest != NULL;)
        environment_set(&environment, strsep(&rest, "\n"));
    for (size_t i = 0; i < own.count; i++)
        environment_set(&environment, own.items[i]);
    struct list files = unit_values(unit, "EnvironmentFile");
    for (size_t i = 0; i < files.count; i++)
        read_variables(&environment, files.items[i]);
    return environment;
}

/* --- The process -------------------------------------------------------------------------------- */

void launch_leave_caller(int first)
{
    sigset_t none;
    for (int number = 1; number < NSIG; number++)
        (void)signal(number, SIG_DFL);
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)syscall(SYS_close_range, first, ~0u, 0);
    (void)setsid();
}

static void direct(const struct unit *unit, const char *key, int descriptor, int otherwise)
{
    const char *where = unit_value(unit, key, ""), *colon = strchr(where, ':');
    int file = otherwise;
    int how = text_begins(where, "truncate:") ? O_TRUNC : O_APPEND;
    if (strcmp(where, "null") == 0)
        file = open("/dev/null", O_WRONLY);
    else if (colon != NULL && colon[1] == '/')
        file = open(colon + 1, O_WRONLY | O_CREAT | how, 0644);
    if (file < 0 || dup2(file, descriptor) < 0)
        give_up("write to", where);
}

static void set_limits(const struct unit *unit)
{
    struct rlimit limit;
    const char *files = unit_value(unit, "LimitNOFILE", NULL);
    if (files != NULL && getrlimit(RLIMIT_NOFILE, &limit) == 0) {
        rlim_t wanted = strtoull(files, NULL, 10); /* 0: `infinity` */
        limit.rlim_cur = wanted == 0 || wanted > limit.rlim_max ? limit.rlim_max : wanted;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
    (void)setpriority(PRIO_PROCESS, 0, (int)strtol(unit_value(unit, "Nice", "0"), NULL, 10));
    umask((mode_t)strtoul(unit_value(unit, "UMask", "022"), NULL, 8));
}

static bool has_prefix(const char *line, char prefix)
{
    return memchr(line, prefix, strspn(line, PREFIXES)) != NULL;
}

bool launch_may_fail(const char *line)
{
    return has_prefix(line, '-');
}

static _Noreturn void run(const struct launch *launch)
{
    const struct unit *unit = launch->unit;
    const char *line = launch->line;
    (void)dup2(launch->output, STDERR_FILENO);
    direct(unit, "StandardOutput", STDOUT_FILENO, launch->output);
    direct(unit, "StandardError", STDERR_FILENO, STDOUT_FILENO);
    launch_leave_caller(STDERR_FILENO + 1);
    struct user user = user_of(unit);
    if (user.unknown != NULL) {
        (void)complain("this system has no user or group `%s`", user.unknown);
        _exit(LAUNCH_FAILED);
    }
    struct list environment = environment_of(launch, &user), words = {0};
    words_add(&words, line + strspn(line, PREFIXES));
    if (!has_prefix(line, ':'))
        words = words_expand(&words, &environment);
    set_limits(unit);
    bool stays_root =
        has_prefix(line, '+') || has_prefix(line, '!') ||
        (unit_says_yes(unit, "PermissionsStartOnly") && strcmp(launch->key, "ExecStart") != 0);
    const char *folder = unit_value(unit, "WorkingDirectory", "/");
    bool may_miss = *folder == '-';
    if (chdir(strcmp(folder + may_miss, "~") == 0 ? user.home : folder + may_miss) != 0 &&
        !may_miss)
        give_up("work in", folder);
    if (!stays_root)
        become(unit, &user);
    size_t skipped = has_prefix(line, '@');
    errno = EINVAL;
    if (words.count <= skipped)
        give_up("run", line);
    environ = environment.items;
    execvp(words.items[0], words.items + skipped);
    give_up("run", words.items[0]);
}

pid_t launch_command(const struct launch *launch)
{
    pid_t process = fork();
    if (process == 0)
        run(launch);
    return process;
}
