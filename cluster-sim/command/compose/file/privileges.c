#include "cluster-sim/command/compose/file/privileges.h"

#include <linux/capability.h>
#include <stdint.h>
#include <string.h>
#include <sys/resource.h>

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/file/array.h"
#include "cluster-sim/command/compose/file/keys.h"
#include "cluster-sim/command/compose/file/message.h"
#include "cluster-sim/command/compose/file/text.h"
#include "cluster-sim/command/compose/file/value.h"

/* By their numbers in capabilities(7). */
static const char *const capabilities[] = {
    "CHOWN",
    "DAC_OVERRIDE",
    "DAC_READ_SEARCH",
    "FOWNER",
    "FSETID",
    "KILL",
    "SETGID",
    "SETUID",
    "SETPCAP",
    "LINUX_IMMUTABLE",
    "NET_BIND_SERVICE",
    "NET_BROADCAST",
    "NET_ADMIN",
    "NET_RAW",
    "IPC_LOCK",
    "IPC_OWNER",
    "SYS_MODULE",
    "SYS_RAWIO",
    "SYS_CHROOT",
    "SYS_PTRACE",
    "SYS_PACCT",
    "SYS_ADMIN",
    "SYS_BOOT",
    "SYS_NICE",
    "SYS_RESOURCE",
    "SYS_TIME",
    "SYS_TTY_CONFIG",
    "MKNOD",
    "LEASE",
    "AUDIT_WRITE",
    "AUDIT_CONTROL",
    "SETFCAP",
    "MAC_OVERRIDE",
    "MAC_ADMIN",
    "SYSLOG",
    "WAKE_ALARM",
    "BLOCK_SUSPEND",
    "AUDIT_READ",
    "PERFMON",
    "BPF",
    "CHECKPOINT_RESTORE",
};

static const char *const resources[] = {
    [RLIMIT_CPU] = "cpu",           [RLIMIT_FSIZE] = "fsize",
    [RLIMIT_DATA] = "data",         [RLIMIT_STACK] = "stack",
    [RLIMIT_CORE] = "core",         [RLIMIT_RSS] = "rss",
    [RLIMIT_NPROC] = "nproc",       [RLIMIT_NOFILE] = "nofile",
    [RLIMIT_MEMLOCK] = "memlock",   [RLIMIT_AS] = "as",
    [RLIMIT_LOCKS] = "locks",       [RLIMIT_SIGPENDING] = "sigpending",
    [RLIMIT_MSGQUEUE] = "msgqueue", [RLIMIT_NICE] = "nice",
    [RLIMIT_RTPRIO] = "rtprio",     [RLIMIT_RTTIME] = "rttime",
};

enum {
    CAPABILITY_COUNT = sizeof capabilities / sizeof *capabilities,
    RESOURCE_COUNT = sizeof resources / sizeof *resources,
    CAPABILITIES_REFUSED = 1 << CAP_SYS_MODULE | 1 << CAP_SYS_RAWIO,
};

static int find_name(const char *const *names, int count, const char *name)
{
    for (int index = 0; index < count; index++) {
        if (strcasecmp(names[index], name) == 0) {
            return index;
        }
    }
    return -1;
}

static json_int_t capability_mask(const struct item *item)
{
    const char *name = item->text + (strncasecmp(item->text, "CAP_", 4) == 0 ? 4 : 0);
    if (strcasecmp(name, "ALL") == 0) {
        return (1LL << CAPABILITY_COUNT) - 1;
    }
    const int number = find_name(capabilities, CAPABILITY_COUNT, name);
    if (number < 0) {
        value_invalid(item, "a name from capabilities(7), such as SYS_NICE");
        return 0;
    }
    return 1LL << number;
}

void privileges_parse_cap_drop(const struct item *item, json_t *service)
{
    json_t *mask = json_object_get(service, "capabilities");
    json_integer_set(mask, json_integer_value(mask) & ~capability_mask(item));
}

void privileges_parse_cap_add(const struct item *item, json_t *service)
{
    json_t *mask = json_object_get(service, "capabilities");
    const json_int_t added = capability_mask(item);
    if ((added & CAPABILITIES_REFUSED) != 0) {
        item_error(item,
                   "%s is not supported: a service cannot configure kernel modules or "
                   "hardware; remove it",
                   item->text);
    } else if (added == 1 << CAP_NET_ADMIN) {
        item_notice(item, "NET_ADMIN is granted, but interfaces, routes and firewall rules cannot "
                          "be changed: a VPN or a DHCP server will not work");
    }
    json_integer_set(mask, json_integer_value(mask) | added);
}

void privileges_parse_security_opt(const struct item *item, json_t *service)
{
    char *value = value_copy(item);
    const char *name = strsep(&value, ":=");
    if (strcmp(name, "no-new-privileges") == 0) {
        struct item flag = *item;
        flag.text = value != NULL ? value : "true";
        json_object_set_new(service, "no_new_privileges", value_boolean(&flag));
    } else if (text_is_among(reader_format(item->reader, "%s=%s", name, value != NULL ? value : ""),
                             "seccomp=unconfined, apparmor=unconfined, systempaths=unconfined, "
                             "label=disable, disable=, writable-cgroups=true, writable-cgroups=")) {
        item_notice(item, "\"%.64s\" is ignored: only no-new-privileges is applied", name);
    } else if (value_expect(item, ITEM_SCALAR)) {
        item_error(item, "\"%.64s\" " PRIVILEGES_UNENFORCED, name);
    }
}

/* Settings whose names are free, with the values that restrict nothing that a world allows. */
static const struct restriction {
    const char *name, *unless;
} restrictions[] = {
    {"net.ipv4.ip_unprivileged_port_start", "0"},
    {"net.ipv4.icmp_echo_ignore_all", "0"},
    {"net.ipv4.ping_group_range", "0 2147483647, 0 65535"},
    {"com.docker.network.bridge.enable_icc", "true, 1"},
    {"com.docker.network.bridge.enable_ip_masquerade", "true, 1"},
    {"com.docker.network.bridge.gateway_mode_ipv4", "nat, nat-unprotected"},
    {"com.docker.network.bridge.host_binding_ipv4", "0.0.0.0"},
    {"com.docker.network.bridge.inhibit_ipv4", "false, 0"},
};

void privileges_check_settings(const struct item *item, json_t *unused)
{
    (void)unused;
    for (const struct item *entry = item_first(item); entry != NULL; entry = item_next(entry)) {
        for (size_t at = 0; at < sizeof restrictions / sizeof *restrictions; at++) {
            if (entry->key != NULL && strcmp(entry->key, restrictions[at].name) == 0 &&
                !text_is_among(value_typed(entry), restrictions[at].unless)) {
                item_error(entry, "it " PRIVILEGES_UNENFORCED);
            }
        }
    }
}

static json_t *limit_value(const struct item *item)
{
    return value_integer(item, -1, INT64_MAX);
}

static int compare_resources(const json_t *left, const json_t *right)
{
    return (int)(member_number(left, "resource") - member_number(right, "resource"));
}

void privileges_parse_ulimit(const struct item *item, json_t *service)
{
    static const struct key keys[] = {
        {"soft", .value = limit_value, .required = true},
        {"hard", .value = limit_value, .required = true},
        {0},
    };
    const int resource = find_name(resources, RESOURCE_COUNT, item->key);
    if (resource < 0) {
        item_error(item, "unknown limit; use a resource of getrlimit(2), such as nofile or nproc");
        return;
    }
    json_t *limit = json_pack("{si}", "resource", resource);
    if (item->kind == ITEM_SCALAR) {
        json_object_set_new(limit, "soft", limit_value(item));
        json_object_set(limit, "hard", json_object_get(limit, "soft"));
    } else if (keys_read(item, keys, limit) &&
               (uint64_t)member_number(limit, "soft") > (uint64_t)member_number(limit, "hard")) {
        item_error(item, "the soft limit is above the hard limit; lower it");
    }
    json_t *limits = json_object_get(service, "ulimits");
    json_array_append_new(limits, limit);
    array_sort(limits, compare_resources);
}
