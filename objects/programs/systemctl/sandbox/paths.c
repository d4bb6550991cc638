#include "objects/programs/systemctl/sandbox/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/common/isolation.h"
#include "objects/programs/systemctl/directories.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/sandbox/sandbox.h"
#include "objects/programs/systemctl/words.h"

#define HOMES "-/home -/root -/run/user"
#define SYSTEM "-/usr -/bin -/sbin -/lib -/lib64 -/boot -/efi"

/* Each permitting kind comes before the one that overrides it for the same path. */
enum kind { WRITABLE, READ_ONLY, EXECUTABLE, NOT_EXECUTABLE, INACCESSIBLE };

static struct rule {
    const char *path; /* NULL: it is optional, and missing */
    enum kind kind;
    bool is_optional;
    const char *source, *tmpfs_options; /* of what covers the path; NULL: nothing does */
} rules[PATH_RULES_MAX];
static size_t rule_count;

static const char *private_path(const struct unit *unit)
{
    return record_path(unit->name, "private");
}

/* --- Rules ------------------------------------------------------------------------------------ */

static struct rule *add(enum kind kind, const char *word)
{
    const char *path = word + strspn(word, "-+");
    if (rule_count == PATH_RULES_MAX)
        die("the unit restricts more than %d paths", PATH_RULES_MAX);
    if (*path != '/')
        die("`%s` is not an absolute path", word);
    rules[rule_count] = (struct rule){.path = path, .kind = kind, .is_optional = *word == '-'};
    return &rules[rule_count++];
}

static void add_all(enum kind kind, const struct list *words)
{
    for (size_t i = 0; i < words->count; i++)
        add(kind, words->items[i]);
}

/* PATH[:OPTIONS]. It becomes read-only last, since mount points may have to be made in it. */
static void add_tmpfs(char *options)
{
    const char *path = strsep(&options, ":"), *all = text_of(",%s,", options ? options : "");
    add(strstr(all, ",ro,") != NULL ? READ_ONLY : WRITABLE, path)->tmpfs_options =
        text_of("exec,suid,mode=755%srw", all);
}

/* [-]SOURCE[:TARGET[:OPTIONS]] */
static void add_bind(enum kind kind, char *rest)
{
    const char *source = strsep(&rest, ":"), *target = strsep(&rest, ":");
    const bool is_optional = *source == '-';
    if (!is_optional || access(source + 1, F_OK) == 0)
        add(kind, target != NULL ? target : source + is_optional)->source = source + is_optional;
}

static void add_listed(const struct unit *unit)
{
    static const struct {
        const char *key;
        enum kind kind;
    } lists[] = {{"ReadWritePaths", WRITABLE},        {"ReadWriteDirectories", WRITABLE},
                 {"ReadOnlyPaths", READ_ONLY},        {"ReadOnlyDirectories", READ_ONLY},
                 {"InaccessiblePaths", INACCESSIBLE}, {"InaccessibleDirectories", INACCESSIBLE},
                 {"ExecPaths", EXECUTABLE},           {"NoExecPaths", NOT_EXECUTABLE}};
    for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
        add_all(lists[i].kind, (struct list[]){unit_words(unit, lists[i].key)});
    const struct list temporary = unit_words(unit, "TemporaryFileSystem"),
                      writable = unit_words(unit, "BindPaths"),
                      read_only = unit_words(unit, "BindReadOnlyPaths");
    for (size_t i = 0; i < temporary.count; i++)
        add_tmpfs(temporary.items[i]);
    for (size_t i = 0; i < writable.count; i++)
        add_bind(WRITABLE, writable.items[i]);
    for (size_t i = 0; i < read_only.count; i++)
        add_bind(READ_ONLY, read_only.items[i]);
}

static void add_implied(const struct unit *unit)
{
    static const struct {
        const char *key, *values;
        enum kind kind;
        const char *paths;
    } implied[] = {
        {"ProtectSystem", "yes full", READ_ONLY, SYSTEM},
        {"ProtectSystem", "full", READ_ONLY, "-/etc"},
        {"ProtectSystem", "strict", READ_ONLY, "/"},
        {"ProtectSystem", "strict", WRITABLE, "-/dev -/proc -/sys"},
        {"ProtectHome", "yes", INACCESSIBLE, HOMES},
        {"ProtectHome", "read-only", READ_ONLY, HOMES},
        {"ProtectKernelTunables", "yes", READ_ONLY, "-/proc/sys -/proc/sysrq-trigger -/sys"},
        {"ProtectKernelTunables", "yes", WRITABLE, "-" CGROUPS},
        {"ProtectControlGroups", "yes", READ_ONLY, "-" CGROUPS},
        {"ProtectKernelModules", "yes", INACCESSIBLE, "-/lib/modules -/usr/lib/modules"},
        {"ProtectKernelLogs", "yes", INACCESSIBLE, "-/dev/kmsg -/proc/kmsg"},
        {"PrivateDevices", "yes", READ_ONLY, "/dev"},
        {"PrivateDevices", "yes", WRITABLE, "/dev/pts -/dev/shm -/dev/mqueue"}};
    struct list homes = {0};
    for (size_t i = 0; i < sizeof implied / sizeof *implied; i++) {
        struct list paths = {0};
        if (text_is_one_of(sandbox_value(unit, implied[i].key), implied[i].values))
            words_add(&paths, implied[i].paths);
        add_all(implied[i].kind, &paths);
    }
    if (strcmp(sandbox_value(unit, "ProtectHome"), "tmpfs") == 0)
        words_add(&homes, HOMES);
    for (size_t i = 0; i < homes.count; i++) {
        if (file_exists(homes.items[i] + 1))
            add_tmpfs(text_of("%s:ro", homes.items[i]));
    }
}

static void add_private_tmp(int private, const char *path)
{
    const char *source = text_of("%s%s", path_of_descriptor(private), path);
    (void)tree_resolve(private, path, S_IFDIR);
    must(chmod(source, 01777), "make a private %s", path);
    add(WRITABLE, path)->source = source;
}

static int compare_rules(const void *one, const void *other)
{
    const struct rule *a = one, *b = other;
    const int order = strcmp(a->path != NULL ? a->path : "", b->path != NULL ? b->path : "");
    return order != 0 ? order : (int)a->kind - (int)b->kind;
}

/* --- Mounts ----------------------------------------------------------------------------------- */

/* A syslog daemon may replace its socket, so /dev/log is a link into a view of the world's /dev. */
static void make_devices_private(int private)
{
    static const char *const shared[] = {"/dev/shm", "/dev/mqueue"};
    const char *devices = text_of("%s/dev", path_of_descriptor(private));
    mount_devices(private);
    for (size_t i = 0; i < sizeof shared / sizeof *shared; i++) {
        if (file_exists(shared[i]))
            mount_bind(private, shared[i], shared[i], 0);
    }
    mount_bind(private, "/dev", "/dev/.world", 0);
    mount_restrict(private, "/dev/.world", true);
    must(symlink(".world/log", text_of("%s/log", devices)), "create /dev/log");
    must(mount(devices, "/dev", NULL, MS_MOVE, NULL), "mount a private /dev");
}

/* A mount on the root directory would not be seen. */
static void check_coverable(const char *path)
{
    if (strcmp(path, "/") == 0)
        die("the root directory cannot be replaced or hidden without systemd");
}

/* All sources are opened first, since a mount may cover another's. */
static void cover_paths(void)
{
    const int root = directory_open("/");
    for (struct rule *rule = rules; rule < rules + rule_count; rule++) {
        if (rule->source != NULL)
            rule->source = path_of_descriptor(
                must(open(rule->source, O_PATH | O_CLOEXEC), "find %s", rule->source));
    }
    qsort(rules, rule_count, sizeof *rules, compare_rules);
    for (const struct rule *rule = rules; rule < rules + rule_count; rule++) {
        char real[PATH_MAX];
        if ((rule->source != NULL || rule->tmpfs_options != NULL) && realpath(rule->path, real))
            check_coverable(real);
        if (rule->source != NULL)
            mount_bind(root, rule->source, rule->path, MS_REC);
        if (rule->tmpfs_options != NULL)
            mount_tmpfs(root, rule->path, rule->tmpfs_options, false);
    }
    close(root);
}

/* Afterwards each path has no symbolic links, and is a mount point. */
static void separate_paths(void)
{
    for (struct rule *rule = rules; rule < rules + rule_count; rule++) {
        char real[PATH_MAX];
        const bool exists = realpath(rule->path, real) != NULL;
        if (!exists && (!rule->is_optional || (errno != ENOENT && errno != ENOTDIR)))
            must(-1, "find %s, which the unit restricts", rule->path);
        rule->path = exists ? text_of("%s", real) : NULL;
    }
    qsort(rules, rule_count, sizeof *rules, compare_rules);
    for (const struct rule *rule = rules; rule < rules + rule_count; rule++) {
        if (rule->path != NULL && rule->kind != INACCESSIBLE && strcmp(rule->path, "/") != 0)
            must(mount(rule->path, rule->path, NULL, MS_BIND | MS_REC, NULL), "mount %s",
                 rule->path);
    }
}

/* The rules are sorted, so the nearest one above `point` comes last. */
static unsigned long flags_for(const char *point)
{
    bool is_read_only = false, is_executable = true;
    for (const struct rule *rule = rules; rule < rules + rule_count; rule++) {
        if (rule->path == NULL || !text_begins(point, rule->path) ||
            (rule->path[1] != 0 && strchr("/", point[strlen(rule->path)]) == NULL))
            continue;
        if (rule->kind == WRITABLE || rule->kind == READ_ONLY)
            is_read_only = rule->kind == READ_ONLY;
        if (rule->kind == EXECUTABLE || rule->kind == NOT_EXECUTABLE)
            is_executable = rule->kind == EXECUTABLE;
    }
    return (is_read_only ? MS_RDONLY : 0ul) | (is_executable ? 0ul : MS_NOEXEC);
}

/* A mount that another one covers is out of reach, for the service too. */
static void add_flags(const char *point, unsigned long flags)
{
    enum { ST_NO_SYMLINKS = 0x2000 };
    struct statvfs facts;
    if (statvfs(point, &facts) == 0) {
        flags |= facts.f_flag & (MS_RDONLY | HARMLESS);
        flags |= (facts.f_flag & ST_NO_SYMLINKS) != 0 ? MS_NOSYMFOLLOW : 0ul;
        if (mount(NULL, point, NULL, MS_REMOUNT | MS_BIND | flags, NULL) == 0)
            return;
    }
    must(errno == ENOENT || errno == ENOTDIR || errno == EINVAL ? 0 : -1, "restrict %s", point);
}

/* The mount point of a line of /proc/self/mounts, which has blanks as \ooo. */
static const char *point_of(char *line)
{
    (void)strsep(&line, " ");
    char *point = strsep(&line, " "), *to = point;
    for (const char *from = point; *from != 0; from++) {
        const bool is_escape = *from == '\\';
        *to++ = (char)(is_escape ? strtol((char[]){from[1], from[2], from[3], 0}, NULL, 8) : *from);
        from += is_escape ? 3 : 0;
    }
    *to = 0;
    return point;
}

static void restrict_mounts(void)
{
    char *rest = text_of_file("/proc/self/mounts");
    must(rest == NULL ? -1 : 0, "list the mounts");
    while (rest != NULL && *rest != 0) {
        const char *point = point_of(strsep(&rest, "\n"));
        const unsigned long flags = flags_for(point);
        if (flags != 0)
            add_flags(point, flags);
    }
}

/* The innermost first. `empty` is a file without permissions. */
static void hide_paths(const char *empty)
{
    for (const struct rule *rule = rules + rule_count; rule-- > rules;) {
        struct stat facts;
        if (rule->path == NULL || rule->kind != INACCESSIBLE)
            continue;
        check_coverable(rule->path);
        must(stat(rule->path, &facts), "find %s", rule->path);
        must(S_ISDIR(facts.st_mode) ? mount("tmpfs", rule->path, "tmpfs", MS_RDONLY, "mode=0")
                                    : mount(empty, rule->path, NULL, MS_BIND, NULL),
             "hide %s", rule->path);
        add_flags(rule->path, MS_RDONLY | HARMLESS);
    }
}

void paths_restrict(const struct unit *unit)
{
    add_listed(unit);
    add_implied(unit);
    if (rule_count == 0 && !sandbox_has(unit, "PrivateTmp") &&
        !sandbox_has(unit, "PrivateMounts") && !sandbox_has(unit, "PrivateIPC"))
        return;
    const struct list own = directories_paths(unit);
    for (size_t i = 0; i < own.count; i++)
        add(WRITABLE, own.items[i])->is_optional = true;
    must(unshare(CLONE_NEWNS), "create a mount namespace");
    must(mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL), "make the mounts private");
    (void)mkdir(private_path(unit), 0700);
    const int private = directory_open(private_path(unit));
    const int empty = must(openat(private, "empty", O_CREAT | O_CLOEXEC, 0), "create a file");
    const char *source = path_of_descriptor(empty);
    if (sandbox_has(unit, "PrivateTmp")) {
        add_private_tmp(private, "/tmp");
        add_private_tmp(private, "/var/tmp");
    }
    if (sandbox_has(unit, "PrivateDevices"))
        make_devices_private(private);
    if (sandbox_has(unit, "PrivateIPC") && file_exists("/dev/mqueue"))
        must(mount("mqueue", "/dev/mqueue", "mqueue", HARMLESS, NULL) == 0 || errno == EBUSY ? 0
                                                                                             : -1,
             "mount /dev/mqueue");
    cover_paths();
    separate_paths();
    restrict_mounts();
    hide_paths(source);
}

void paths_remove_private(const struct unit *unit)
{
    directories_remove_tree(private_path(unit));
}
