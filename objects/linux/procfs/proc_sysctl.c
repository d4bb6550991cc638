/* Files of /proc/sys that state how a world works, and small tables of /proc. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/files/locks.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/misc/text.h"
#include "objects/linux/process/load.h"
#include "objects/linux/procfs/proc.h"

/* Nodes have the index of their row, so rows are added at the end. */
static const struct {
    const char *path, *text;
} constants[] = {
    {"diskstats", ""},
    {"modules", ""},
    {"partitions", "major minor  #blocks  name\n\n"},
    {"interrupts", "           CPU0       \n"},
    {"tty/drivers", "/dev/tty             /dev/tty        5       0 system:/dev/tty\n"
                    "/dev/ptmx            /dev/ptmx       5       2 system\n"
                    "pty_slave            /dev/pts      136 0-1048575 pty:slave\n"},
    {"sys/fs/epoll/max_user_watches", "65536\n"},
    {"sys/fs/leases-enable", "0\n"},
    {"sys/fs/overflowgid", "65534\n"},
    {"sys/fs/overflowuid", "65534\n"},
    {"sys/fs/protected_fifos", "0\n"},
    {"sys/fs/protected_hardlinks", "1\n"},
    {"sys/fs/protected_regular", "0\n"},
    {"sys/fs/protected_symlinks", "1\n"},
    {"sys/fs/suid_dumpable", "0\n"},
    {"sys/kernel/dmesg_restrict", "1\n"},
    {"sys/kernel/modules_disabled", "1\n"},
    {"sys/kernel/pty/max", "1024\n"},
    {"sys/kernel/random/entropy_avail", "256\n"},
    {"sys/kernel/random/poolsize", "256\n"},
    {"sys/kernel/sysrq", "0\n"},
    {"sys/kernel/tainted", "0\n"},
    {"sys/kernel/version", "#1 Eidolon\n"},
    {"sys/net/ipv4/conf/all/forwarding", "0\n"},
    {"sys/net/ipv4/ip_forward", "0\n"},
    {"sys/net/ipv4/ip_nonlocal_bind", "0\n"},
    {"sys/net/ipv4/ip_unprivileged_port_start", "1024\n"},
    {"sys/net/ipv4/tcp_ecn", "0\n"},
    {"sys/net/ipv4/tcp_fastopen", "0\n"},
    {"sys/net/ipv4/tcp_keepalive_intvl", "75\n"},
    {"sys/net/ipv4/tcp_keepalive_probes", "9\n"},
    {"sys/net/ipv4/tcp_keepalive_time", "7200\n"},
    {"sys/net/ipv4/tcp_syn_retries", "6\n"},
    {"sys/net/ipv4/tcp_syncookies", "0\n"},
    {"sys/net/ipv4/tcp_timestamps", "0\n"},
    {"sys/net/ipv4/tcp_window_scaling", "0\n"},
    {"sys/net/ipv6/bindv6only", "0\n"},
    {"sys/net/ipv6/conf/all/disable_ipv6", "0\n"},
    {"sys/net/ipv6/conf/all/forwarding", "0\n"},
    {"sys/net/ipv6/conf/default/disable_ipv6", "0\n"},
    {"sys/net/ipv6/conf/eth0/disable_ipv6", "0\n"},
    {"sys/net/ipv6/conf/lo/disable_ipv6", "0\n"},
    {"sys/vm/min_free_kbytes", "0\n"},
    {"sys/vm/nr_hugepages", "0\n"},
    {"sys/vm/overcommit_ratio", "100\n"},
    {"sys/vm/panic_on_oom", "0\n"},
    {"sys/vm/swappiness", "0\n"},
};

static int64_t fill_constant(struct text *text, const struct node *node)
{
    text_add(text, "%s", constants[node->item].text);
    return 0;
}

/* Only the value that it has is accepted. */
static int64_t store_constant(const struct node *node, const char *text, size_t bytes)
{
    const char *value = constants[node->item].text;
    const size_t length = strlen(value);
    const bool is_same =
        (bytes == length || bytes + 1 == length) && memcmp(text, value, bytes) == 0;
    return is_same ? (int64_t)bytes : -EPERM;
}

static int64_t fill_file_count(struct text *text, const struct node *node)
{
    (void)node;
    text_add(text, "%lu\t0\t1048576\n", load_counters()->open_files);
    return 0;
}

static int64_t fill_cgroups(struct text *text, const struct node *node)
{
    (void)node;
    cgroupfs_add_summary(text);
    return 0;
}

enum { TABLE, SETTING, FILE_COUNT, LOCKS, CORE_PATTERN, CORE_USES_PID, CGROUPS };

const struct proc_file proc_sysctl_files[] = {
    [TABLE] = {.mode = S_IFREG | 0444, .fill = fill_constant},
    [SETTING] = {.mode = S_IFREG | 0644, .fill = fill_constant, .store = store_constant},
    [LOCKS] = {.mode = S_IFREG | 0444, .fill_part = proc_fill_locks},
    [CORE_PATTERN] = {.mode = S_IFREG | 0644,
                      .fill = proc_fill_core_pattern,
                      .store = proc_store_core_pattern},
    [CORE_USES_PID] = {.mode = S_IFREG | 0644,
                       .fill = proc_fill_core_uses_pid,
                       .store = proc_store_core_uses_pid},
    [FILE_COUNT] = {.mode = S_IFREG | 0444, .fill = fill_file_count},
    [CGROUPS] = {.mode = S_IFREG | 0444, .fill = fill_cgroups}};

void proc_add_sysctl(struct node *root)
{
    for (unsigned i = 0; i < sizeof constants / sizeof *constants; i++) {
        const char *path = constants[i].path;
        proc_add_path(root, path, PROC_SYSCTL, strncmp(path, "sys/", 4) == 0 ? SETTING : TABLE,
                      (int)i);
    }
    proc_add_path(root, "sys/fs/file-nr", PROC_SYSCTL, FILE_COUNT, 0);
    proc_add_path(root, "locks", PROC_SYSCTL, LOCKS, 0);
    proc_add_path(root, "sys/kernel/core_pattern", PROC_SYSCTL, CORE_PATTERN, 0);
    proc_add_path(root, "sys/kernel/core_uses_pid", PROC_SYSCTL, CORE_USES_PID, 0);
    proc_add_path(root, "cgroups", PROC_SYSCTL, CGROUPS, 0);
}
