/* The files of /proc/sys/net that can be changed (objects/network/tunables.h). */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/procfs/proc.h"
#include "objects/linux/sockets/defaults.h"
#include "objects/linux/sockets/net_namespace.h"

#define LINE_BYTES 64

/* An inode's item is its tunable. */
static const char *const paths[] = {
    [TUNABLE_SOMAXCONN] = "core/somaxconn",
    [TUNABLE_RMEM_DEFAULT] = "core/rmem_default",
    [TUNABLE_RMEM_MAX] = "core/rmem_max",
    [TUNABLE_WMEM_DEFAULT] = "core/wmem_default",
    [TUNABLE_WMEM_MAX] = "core/wmem_max",
    [TUNABLE_LOCAL_PORT_FIRST] = "ipv4/ip_local_port_range",
    [TUNABLE_UNPRIVILEGED_PORT_START] = "ipv4/ip_unprivileged_port_start",
    [TUNABLE_NONLOCAL_BIND] = "ipv4/ip_nonlocal_bind",
    [TUNABLE_KEEPALIVE_TIME] = "ipv4/tcp_keepalive_time",
    [TUNABLE_KEEPALIVE_INTVL] = "ipv4/tcp_keepalive_intvl",
    [TUNABLE_KEEPALIVE_PROBES] = "ipv4/tcp_keepalive_probes",
    [TUNABLE_SYN_RETRIES] = "ipv4/tcp_syn_retries",
    [TUNABLE_FIN_TIMEOUT] = "ipv4/tcp_fin_timeout",
    [TUNABLE_MAX_SYN_BACKLOG] = "ipv4/tcp_max_syn_backlog",
    [TUNABLE_MAX_TW_BUCKETS] = "ipv4/tcp_max_tw_buckets",
    [TUNABLE_TW_REUSE] = "ipv4/tcp_tw_reuse",
    [TUNABLE_CUBIC] = "ipv4/tcp_congestion_control",
};

static const char *const algorithms[] = {"reno", "cubic"};

/* On the bridge every user may bind every port. */
static unsigned value_of(enum tunable tunable)
{
    if (tunable == TUNABLE_UNPRIVILEGED_PORT_START && netns_host(net_namespace_current()) != 0)
        return 0;
    return tunable_get(tunable);
}

static int64_t fill(struct text *text, const struct inode *inode)
{
    const unsigned value = value_of((enum tunable)inode->item);
    if (inode->item == TUNABLE_CUBIC)
        text_add(text, "%s\n", algorithms[value]);
    else if (inode->item == TUNABLE_LOCAL_PORT_FIRST)
        text_add(text, "%u\t%u\n", value, tunable_get(TUNABLE_LOCAL_PORT_LAST));
    else
        text_add(text, "%u\n", value);
    return 0;
}

static int64_t parse_algorithm(char *line, long *value)
{
    line[strcspn(line, "\n")] = 0;
    *value = strcmp(line, algorithms[1]) == 0;
    return strcmp(line, algorithms[*value]) == 0 ? 0 : -ENOENT;
}

/* As on Linux, no ephemeral port may be a privileged one. */
static bool is_consistent(enum tunable tunable, const long *values)
{
    if (tunable == TUNABLE_LOCAL_PORT_FIRST)
        return values[0] <= values[1] && values[0] >= tunable_get(TUNABLE_UNPRIVILEGED_PORT_START);
    return tunable != TUNABLE_UNPRIVILEGED_PORT_START ||
           values[0] <= tunable_get(TUNABLE_LOCAL_PORT_FIRST);
}

static int64_t parse_numbers(const char *line, enum tunable first, unsigned count, long *values)
{
    for (unsigned i = 0; i < count; i++) {
        char *end;
        values[i] = strtol(line, &end, 0);
        if (end == line || !tunable_accepts(first + i, values[i]))
            return -EINVAL;
        line = end;
    }
    return line[strspn(line, " \t\n")] == 0 && is_consistent(first, values) ? 0 : -EINVAL;
}

/* All namespaces share the settings, so a container must not change them. */
static bool may_change(void)
{
    return net_namespace_current() == NETNS_FIRST && !pid_namespace_confines_caller() &&
           credentials_capable(credentials_current(), CAP_NET_ADMIN);
}

static int64_t store(const struct inode *inode, const char *text, size_t bytes)
{
    const enum tunable first = (enum tunable)inode->item;
    const unsigned count = first == TUNABLE_LOCAL_PORT_FIRST ? 2 : 1;
    char line[LINE_BYTES] = {0};
    long values[2] = {0};
    if (bytes >= sizeof line)
        return -EINVAL;
    memcpy(line, text, bytes);
    const int64_t error = first == TUNABLE_CUBIC ? parse_algorithm(line, values)
                                                 : parse_numbers(line, first, count, values);
    if (error != 0)
        return error;
    for (unsigned i = 0; i < count; i++) {
        if (values[i] == value_of(first + i))
            continue;
        if (!may_change())
            return -EPERM;
        defaults_change(first + i, (unsigned)values[i]);
    }
    return (int64_t)bytes;
}

const struct proc_file proc_net_sysctl_files[] = {
    {.mode = S_IFREG | 0644, .fill = fill, .store = store}};

void proc_add_net_sysctl(struct inode *root)
{
    struct inode *net = proc_make_path(root, "sys/net", S_IFDIR | 0555);
    for (unsigned i = 0; i < sizeof paths / sizeof *paths; i++) {
        struct inode *inode =
            paths[i] == NULL ? NULL : proc_make_path(net, paths[i], S_IFREG | 0644);
        if (inode == NULL)
            continue;
        if (inode->size != 0) /* earlier releases had a plain file or a constant here */
            (void)inode_resize(inode, 0);
        inode->generator = 0;
        proc_add_path(net, paths[i], PROC_NET_SYSCTL, 0, (int)i);
    }
}
