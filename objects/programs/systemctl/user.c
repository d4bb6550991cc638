#include "objects/programs/systemctl/user.h"

#include <grp.h>
#include <limits.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "objects/programs/systemctl/accounts.h"
#include "objects/programs/systemctl/dynamic_ids.h"
#include "objects/programs/systemctl/words.h"
#include "objects/world/services/places.h"

#define NO_GROUP 65534 /* nogroup */

/* --- Users and groups ------------------------------------------------------------------------- */

static const char *missing(const char *name)
{
    return text_of("this system has no user or group `%s`", name);
}

/* The account `name` if it exists, and otherwise a dynamic id, as account->id. Half of a pair of
 * accounts is refused, as by systemd: the name would stand for two ids. */
static const char *find_or_allocate(enum account_kind kind, const char *name,
                                    struct account *account)
{
    static const char *const kinds[] = {[ACCOUNT_USER] = "user", [ACCOUNT_GROUP] = "group"};
    enum account_kind other_kind = kind == ACCOUNT_USER ? ACCOUNT_GROUP : ACCOUNT_USER;
    struct account other;
    const char *fault = account_find(kind, name, 0, account);
    if (fault != NULL || account->name != NULL)
        return fault;
    if (strpbrk(name, " \t:/,%\"'") != NULL || name[strspn(name, "+-0123456789")] == 0 ||
        strlen(name) > NAME_MAX)
        return text_of("`%.80s` is not a valid name of a %s", name, kinds[kind]);
    if (strcmp(name, "root") == 0)
        return NULL; /* its id is 0 in a system without accounts, too */
    fault = account_find(other_kind, name, 0, &other);
    if (fault == NULL && other.name != NULL)
        return text_of("DynamicUser= cannot create the %s `%s`, as a %s of that name exists; name "
                       "another one with User= or Group=",
                       kinds[kind], name, kinds[other_kind]);
    *account = (struct account){.name = name, .home = "/", .shell = "/usr/sbin/nologin"};
    fault = fault != NULL ? fault : dynamic_id_take(name, &account->id);
    account->group = account->id;
    return fault;
}

/* The unit's prefix, so the instances of a template share a user, as with systemd. */
static const char *name_by_unit(const struct unit *unit)
{
    const char *at = strchr(unit->name, '@'), *end = at != NULL ? at : strrchr(unit->name, '.');
    char *name = text_of("%.*s", (int)(end - unit->name), unit->name);
    /* A unit's name may hold a colon, or be a number; a user's name may not. */
    for (char *colon = name; (colon = strchr(colon, ':')) != NULL;)
        *colon = '=';
    return name[strspn(name, "-0123456789")] == 0 ? text_of("_du%s", name) : name;
}

static const char *find_user(const struct unit *unit, struct user *user)
{
    const char *name = unit_value(unit, "User", user->is_dynamic ? name_by_unit(unit) : "0");
    struct account account;
    bool is_id = account_read_id(name, &user->id);
    const char *fault = user->is_dynamic && !is_id
                            ? find_or_allocate(ACCOUNT_USER, name, &account)
                            : account_find(ACCOUNT_USER, is_id ? NULL : name, user->id, &account);
    if (fault != NULL)
        return fault;
    if (account.name != NULL) {
        user->name = account.name;
        user->home = account.home;
        user->shell = account.shell;
        user->id = account.id;
        user->group = account.group;
    } else if (!is_id && strcmp(name, "root") != 0) {
        return missing(name);
    } else if (user->id != 0 && strcmp(unit->name, SERVICES_MAIN) != 0) {
        user->group = user->is_dynamic ? user->id : NO_GROUP; /* only images count on group 0 */
    }
    if (user->is_dynamic && user->id == 0)
        return text_of("DynamicUser= would run it as root, by the name `%s`; name another user "
                       "with User=",
                       name);
    return NULL;
}

/* A static group, or one of another unit's DynamicUser=. */
static const char *find_group(const char *name, gid_t *id)
{
    struct account account;
    if (account_read_id(name, id))
        return NULL;
    const char *fault = account_find(ACCOUNT_GROUP, name, 0, &account);
    *id = account.id;
    if (fault != NULL || account.name != NULL || strcmp(name, "root") == 0)
        return fault;
    fault = dynamic_id_find(name, id);
    return fault != NULL || *id != 0 ? fault : missing(name);
}

static const char *find_main_group(const struct unit *unit, struct user *user)
{
    const char *name = unit_value(unit, "Group", NULL);
    struct account account;
    if (name == NULL || account_read_id(name, &user->group))
        return NULL;
    if (!user->is_dynamic)
        return find_group(name, &user->group);
    const char *fault = find_or_allocate(ACCOUNT_GROUP, name, &account);
    user->group = account.id;
    return fault;
}

static const char *find_more_groups(const struct unit *unit, struct user *user)
{
    struct list names = unit_words(unit, "SupplementaryGroups");
    /* An image's USER:GROUP has that group alone (the OCI's image configuration). */
    const bool is_exact =
        strcmp(unit->name, SERVICES_MAIN) == 0 && unit_value(unit, "Group", NULL) != NULL;
    const char *fault =
        user->name == NULL || is_exact ? NULL : account_add_groups(user->name, &names);
    user->groups[user->group_count++] = user->group;
    for (size_t i = 0; i < names.count && fault == NULL; i++) {
        gid_t id;
        size_t at = 0;
        fault = find_group(names.items[i], &id);
        if (fault != NULL)
            return fault;
        while (at < user->group_count && user->groups[at] != id)
            at++;
        if (at == GROUPS_MAX)
            return text_of("its user would be in more than %d groups", GROUPS_MAX);
        user->groups[at] = id;
        user->group_count += at == user->group_count;
    }
    return fault;
}

const char *user_of(const struct unit *unit, struct user *user)
{
    *user = (struct user){
        .home = "/", .shell = "/bin/sh", .is_dynamic = unit_says_yes(unit, "DynamicUser")};
    const char *fault = find_user(unit, user);
    fault = fault != NULL ? fault : find_main_group(unit, user);
    return fault != NULL ? fault : find_more_groups(unit, user);
}

bool user_is_asked_for(const struct unit *unit)
{
    return unit_says_yes(unit, "DynamicUser") ||
           !text_is_one_of(unit_value(unit, "User", "root"), "root 0");
}

/* --- The process ------------------------------------------------------------------------------ */

/* Of all capabilities the one that servers ask for; the others have nothing to act on here. */
static bool wants_low_ports(const struct unit *unit)
{
    struct list names = unit_words(unit, "AmbientCapabilities");
    bool wants = false;
    for (size_t i = 0; i < names.count; i++)
        wants = wants || strcasecmp(names.items[i], "CAP_NET_BIND_SERVICE") == 0;
    return wants;
}

static bool keep_low_ports(void)
{
    /* As capset(2) has them; this C library has no header of them. */
    enum { VERSION = 0x20080522, BIND_SERVICE = 10, BIT = 1 << BIND_SERVICE };
    uint32_t head[2] = {VERSION, 0}, sets[2][3] = {{BIT, BIT, BIT}};
    return syscall(SYS_capset, head, sets) == 0 &&
           prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, BIND_SERVICE, 0, 0) == 0;
}

uint64_t user_capabilities_named(const char *line)
{
    static const char names[] = /* in the order of their numbers */
        "CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP "
        "LINUX_IMMUTABLE NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER "
        "SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE "
        "SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP "
        "MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF "
        "CHECKPOINT_RESTORE";
    struct list words = {0};
    uint64_t set = 0;
    words_add(&words, words_upper(line));
    for (size_t i = 0; i < words.count; i++) {
        const char *word = words.items[i];
        const int number = text_begins(word, "CAP_") ? text_index_in(word + 4, names) : -1;
        set |= number < 0 ? 0 : UINT64_C(1) << number;
    }
    return set;
}

uint64_t user_bounding_set(const struct unit *unit)
{
    static const char key[] = "CapabilityBoundingSet=";
    uint64_t kept = UINT64_MAX;
    for (size_t i = 0; i < unit->settings.count; i++) {
        if (!text_begins(unit->settings.items[i], key))
            continue;
        const char *line = unit->settings.items[i] + strlen(key);
        const bool is_inverted = *line == '~';
        const uint64_t named = user_capabilities_named(line + is_inverted);
        if (named == 0 || kept == UINT64_MAX)
            kept = is_inverted ? ~named : named;
        else
            kept = is_inverted ? kept & ~named : kept | named;
    }
    return kept;
}

bool user_become(const struct unit *unit, const struct user *user)
{
    bool keeps = user->id != 0 && wants_low_ports(unit);
    return prctl(PR_SET_KEEPCAPS, (long)keeps, 0, 0, 0) == 0 &&
           setgroups(user->group_count, user->groups) == 0 &&
           setresgid(user->group, user->group, user->group) == 0 &&
           setresuid(user->id, user->id, user->id) == 0 && (!keeps || keep_low_ports());
}
