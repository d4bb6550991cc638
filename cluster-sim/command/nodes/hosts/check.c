#include "cluster-sim/command/nodes/hosts/check.h"

#include <net/if.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/nodes/hosts/shell.h"

/* Exit statuses of the scripts, beside those of enum host_shell_end. */
enum {
    ELSEWHERE = 96,
    NO_BRIDGE = 98,
    NO_MEMORY = 99,
    HAS_NODE = 100 /* plus its number */
};

#define HAS_MEMORY "read label kib unit </proc/meminfo; test $((kib / 1024)) -gt %u || exit 99; "
#define HAS_NODE_N                                                               \
    "{ $as test -e " HOSTS_NODE_DIRECTORIES "/$name$n/node$n/boot.conf || test " \
    "-e /etc/systemd/system/eidolon-$name$n.service; }"

static const char check_script[] =
    HOST_SHELL_BEGIN "name=%s; command -v qemu-system-x86_64 >/dev/null || exit 92; "
                     "test -d /sys/class/net/%s/bridge || exit 98; " HAS_MEMORY "n=%u; " HAS_NODE_N
                     " && ! $as test -e " HOSTS_NODE_DIRECTORIES "/$name$n && exit 96; "
                     "for n in 1 2 3 4 5; do test $n != %u && " HAS_NODE_N " && exit 10$n; done; "
                     "exit 0" HOST_SHELL_END;

static const char content_script[] =
    HOST_SHELL_BEGIN "name=%s; n=%u; " HAS_NODE_N " && exit 0; exit 95" HOST_SHELL_END;

static_assert(COMMAND_NODES_MAX == 5, "the script lists all numbers");

/* A node's name on its host, without the number. */
static const char *name_prefix(const struct cluster *cluster, char name[HOSTS_NODE_NAME_BYTES])
{
    name[strlen(hosts_node_name(cluster->id, 1, name)) - 1] = '\0';
    return name;
}

enum outcome host_check_bridge_name(const char *bridge)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    const size_t bytes = strlen(bridge);
    return bytes == 0 || bytes >= IFNAMSIZ || bridge[0] == '-' || strspn(bridge, letters) != bytes
               ? outcome_fail(OUTCOME_USAGE, "`%s` is not a valid bridge name", bridge)
               : OUTCOME_OK;
}

static const char *explain(int end)
{
    switch (end) {
    case HOST_SHELL_NO_QEMU:
        return "it has no QEMU; there, run: apt-get install qemu-system-x86";
    case HOST_SHELL_NO_ROOT:
        return "it needs a root login, or sudo without a password";
    case ELSEWHERE:
        return "its node was installed with --folder; first `node uninstall --erase` it there";
    case NO_MEMORY:
        return "it has less RAM than the node needs";
    default:
        return "the check failed there (see the reason above)";
    }
}

enum outcome host_check(const struct cluster *cluster, const char *host, const char *bridge,
                        unsigned memory_mib, unsigned tolerated)
{
    char name[HOSTS_NODE_NAME_BYTES], line[sizeof check_script + sizeof name + IFNAMSIZ + 20];
    TRY(host_check_bridge_name(bridge));
    (void)snprintf(line, sizeof line, check_script, name_prefix(cluster, name), bridge, memory_mib,
                   tolerated, tolerated);
    const int end = host_shell_run(host, line, "/dev/null");
    TRY(host_shell_explain(host, end));
    if (end > HAS_NODE && end <= HAS_NODE + COMMAND_NODES_MAX) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s has node %d of this cluster already; if that node was removed, run "
                            "as root there: eidolon node uninstall " HOSTS_NODE_DIRECTORIES
                            "/%s%d --erase",
                            host, end - HAS_NODE, name, end - HAS_NODE);
    }
    if (end == NO_BRIDGE) {
        return outcome_fail(OUTCOME_FAILED,
                            "%s has no bridge %s; create it (see docs/hosts.md), or name another "
                            "one with --bridge",
                            host, bridge);
    }
    return end == 0 ? OUTCOME_OK
                    : outcome_fail(OUTCOME_FAILED, "%s cannot take a node: %s", host, explain(end));
}

enum outcome host_check_memory(const char *host, unsigned memory_mib)
{
    static const char script[] = "sh -c '" HAS_MEMORY "'";
    char line[sizeof script + 10];
    (void)snprintf(line, sizeof line, script, memory_mib);
    const int end = host_shell_run(host, line, "/dev/null");
    TRY(host_shell_explain(host, end));
    return end == 0 ? OUTCOME_OK
                    : outcome_fail(OUTCOME_FAILED, "%s cannot give its node %u MiB: %s", host,
                                   memory_mib, explain(end));
}

enum host_content host_check_content(const struct cluster *cluster, unsigned node)
{
    char name[HOSTS_NODE_NAME_BYTES], line[sizeof content_script + sizeof name + 10];
    (void)snprintf(line, sizeof line, content_script, name_prefix(cluster, name), node);
    const int end = host_shell_run(cluster->hosts.names[node - 1], line, "/dev/null");
    return end == 0 ? HOST_HAS_NODE : end == HOST_SHELL_NO_NODE ? HOST_BLANK : HOST_MAY_HAVE_NODE;
}
