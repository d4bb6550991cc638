/* Files of /proc/sys that state how a world works, and small tables of /proc and /sys. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/files/locks.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/meminfo.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/load.h"
#include "objects/linux/procfs/proc.h"

enum { INTERRUPTS = 3 }; /* its text is followed by a heading for each CPU */

/* Nodes have the index of their row, so rows are added at the end, and a removed one is empty.
 * A path without a text is a setting of lib/sysctl.h. */
static const struct {
    const char *path, *text;
} constants[] = {
    {"diskstats", ""},
    {"modules", ""},
    {"partitions", "major minor  #blocks  name\n\n"},
    [INTERRUPTS] = {"interrupts", "           "},
    {"tty/drivers", "/dev/tty             /dev/tty        5       0 system:/dev/tty\n"
                    "/dev/ptmx            /dev/ptmx       5       2 system\n"
                    "pty_slave            /dev/pts      136 0-1048575 pty:slave\n"},
    {"sys/fs/epoll/max_user_watches", NULL},
    {"sys/fs/leases-enable", "1\n"},
    {"sys/fs/overflowgid", "65534\n"},
    {"sys/fs/overflowuid", "65534\n"},
    {"sys/fs/protected_fifos", NULL},
    {"sys/fs/protected_hardlinks", "1\n"},
    {"sys/fs/protected_regular", NULL},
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
    {NULL, NULL},
    {NULL, NULL},
    {"sys/net/ipv4/tcp_allowed_congestion_control", "reno cubic\n"},
    {"sys/net/ipv4/tcp_available_congestion_control", "reno cubic\n"},
    {NULL, NULL},
    {"sys/net/ipv4/tcp_ecn", "0\n"},
    {"sys/net/ipv4/tcp_fastopen", "0\n"},
    {NULL, NULL},
    {NULL, NULL},
    {NULL, NULL},
    {NULL, NULL},
    {"sys/net/ipv4/tcp_syncookies", "0\n"},
    {"sys/net/ipv4/tcp_timestamps", "0\n"},
    {"sys/net/ipv4/tcp_window_scaling", "1\n"},
    {"sys/net/ipv6/auto_flowlabels", "0\n"},
    {"sys/net/ipv6/bindv6only", "0\n"},
    {"sys/net/ipv6/conf/all/disable_ipv6", "0\n"},
    {"sys/net/ipv6/conf/all/forwarding", "0\n"},
    {"sys/net/ipv6/conf/default/disable_ipv6", "0\n"},
    {"sys/net/ipv6/conf/eth0/disable_ipv6", "0\n"},
    {"sys/net/ipv6/conf/lo/disable_ipv6", "0\n"},
    {"sys/vm/min_free_kbytes", "0\n"},
    {"sys/vm/nr_hugepages", "0\n"},
    {"sys/vm/overcommit_ratio", NULL},
    {"sys/vm/panic_on_oom", "0\n"},
    {"sys/vm/swappiness", NULL},
    {"sys/fs/aio-max-nr", NULL},
    {"sys/fs/file-max", NULL},
    {"sys/fs/inotify/max_queued_events", NULL},
    {"sys/fs/inotify/max_user_instances", NULL},
    {"sys/fs/inotify/max_user_watches", NULL},
    {"sys/fs/mqueue/msg_default", "10\n"},
    {"sys/fs/mqueue/msg_max", NULL},
    {"sys/fs/mqueue/msgsize_default", "8192\n"},
    {"sys/fs/mqueue/msgsize_max", NULL},
    {"sys/fs/mqueue/queues_max", NULL},
    {"sys/fs/nr_open", NULL},
    {"sys/fs/pipe-max-size", NULL},
    {"sys/kernel/cap_last_cap", "40\n"},
    {"sys/kernel/keys/maxkeys", "200\n"},
    {"sys/kernel/msgmax", NULL},
    {"sys/kernel/msgmnb", NULL},
    {"sys/kernel/msgmni", NULL},
    {"sys/kernel/ngroups_max", "1024\n"},
    {"sys/kernel/osrelease", "6.1.0\n"},
    {"sys/kernel/ostype", "Linux\n"},
    {"sys/kernel/overflowgid", "65534\n"},
    {"sys/kernel/overflowuid", "65534\n"},
    {"sys/kernel/pid_max", NULL},
    {"sys/kernel/randomize_va_space", NULL},
    {"sys/kernel/sem", NULL},
    {"sys/kernel/shmall", NULL},
    {"sys/kernel/shmmax", NULL},
    {"sys/kernel/shmmni", NULL},
    {"sys/kernel/threads-max", NULL},
    {NULL, NULL},
    {NULL, NULL},
    {NULL, NULL},
    {NULL, NULL},
    {NULL, NULL},
    {NULL, NULL},
    {"sys/net/ipv4/tcp_rmem", "4096\t131072\t6291456\n"},
    {"sys/net/ipv4/tcp_sack", "0\n"},
    {"sys/net/ipv4/tcp_wmem", "4096\t16384\t4194304\n"},
    {"sys/vm/max_map_count", NULL},
    {"sys/vm/mmap_min_addr", "65536\n"},
    {"sys/vm/overcommit_memory", "1\n"},
    {"sys/fs/lease-break-time", NULL},
    {"sys/net/ipv4/conf/all/accept_redirects", "0\n"},
    {"sys/net/ipv4/conf/all/send_redirects", "0\n"},
    {"sys/net/ipv4/conf/default/accept_redirects", "0\n"},
    {"sys/net/ipv4/conf/default/send_redirects", "0\n"},
    {"sys/net/ipv4/icmp_echo_ignore_broadcasts", "1\n"},
    {"sys/net/ipv4/tcp_mtu_probing", "0\n"},
    {"sys/net/ipv4/tcp_no_metrics_save", "1\n"},
    {"sys/net/ipv4/tcp_rfc1337", "1\n"},
    {"sys/net/ipv4/tcp_slow_start_after_idle", "0\n"},
    {"sys/vm/vfs_cache_pressure", NULL},
    {"sys/vm/dirty_ratio", NULL},
    {"sys/vm/dirty_background_ratio", NULL},
    {"sys/vm/dirty_bytes", NULL},
    {"sys/vm/dirty_background_bytes", NULL},
    {"sys/vm/dirty_expire_centisecs", NULL},
    {"sys/vm/dirty_writeback_centisecs", NULL},
    {"sys/vm/zone_reclaim_mode", NULL},
    {"sys/kernel/numa_balancing", NULL},
    {"sys/kernel/kptr_restrict", NULL},
    {"sys/kernel/sched_rt_period_us", NULL},
    {"sys/kernel/sched_rt_runtime_us", NULL},
    {"sys/kernel/sched_rr_timeslice_ms", NULL},
    {"sys/kernel/sched_lend_always", NULL},
};

/* Of /sys/devices/system/node, for libnuma. Rows are added at the end here, too. */
enum { NUMA_CPU_LIST = 2, NUMA_CPU_MAP };
static const char *const numa_files[][2] = {{"online", "0\n"},
                                            {"possible", "0\n"},
                                            [NUMA_CPU_LIST] = {"node0/cpulist", NULL},
                                            [NUMA_CPU_MAP] = {"node0/cpumap", NULL},
                                            {"node0/distance", "10\n"},
                                            {"node0/meminfo", NULL}};

static int64_t fill_numa(struct text *text, const struct inode *inode)
{
    if (numa_files[inode->item][1] != NULL)
        text_add(text, "%s", numa_files[inode->item][1]);
    else if (inode->item == NUMA_CPU_LIST)
        proc_add_cpu_list(text, proc_all_cpus());
    else if (inode->item == NUMA_CPU_MAP)
        proc_add_cpu_mask(text, proc_all_cpus());
    else
        text_add(text, "Node 0 MemTotal:       %8lu kB\nNode 0 MemFree:        %8lu kB\n",
                 meminfo_read().total / 1024, meminfo_read().free / 1024);
    return 0;
}

static enum sysctl setting_of(const struct inode *inode)
{
    enum sysctl setting = 0;
    while (strcmp(sysctl_path(setting), constants[inode->item].path) != 0)
        setting++;
    return setting;
}

static int64_t fill_constant(struct text *text, const struct inode *inode)
{
    if (constants[inode->item].path == NULL) /* in a proc that no live update has found */
        return -ENOENT;
    if (constants[inode->item].text == NULL)
        sysctl_read(setting_of(inode), text);
    else
        text_add(text, "%s", constants[inode->item].text);
    for (unsigned cpu = 0; inode->item == INTERRUPTS && cpu < proc_cpu_count(); cpu++)
        text_add(text, "CPU%-8u%s", cpu, cpu + 1 == proc_cpu_count() ? "\n" : "");
    return 0;
}

static int64_t store_setting(enum sysctl setting, const char *text, size_t bytes)
{
    const int64_t result = sysctl_write(setting, text, bytes);
    if (result > 0 && setting >= SYSCTL_SWAPPINESS && setting <= SYSCTL_KPTR_RESTRICT)
        kmsg_print(KERN_WARNING, "/proc/%s has no effect in a world", sysctl_path(setting));
    return result;
}

/* A constant accepts only the value that it has. */
static int64_t store_constant(const struct inode *inode, const char *text, size_t bytes)
{
    const char *value = constants[inode->item].text;
    if (constants[inode->item].path == NULL)
        return -ENOENT;
    if (value == NULL)
        return store_setting(setting_of(inode), text, bytes);
    const size_t length = strlen(value);
    bool is_same = bytes == length || bytes + 1 == length;
    for (size_t i = 0; is_same && i < bytes; i++)
        is_same = text[i] == value[i] || (text[i] == ' ' && value[i] == '\t');
    return is_same ? (int64_t)bytes : -EPERM;
}

static int64_t fill_file_count(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "%lu\t0\t%lu\n", load_counters()->open_files, sysctl_get(SYSCTL_FILE_MAX));
    return 0;
}

static int64_t fill_cgroups(struct text *text, const struct inode *inode)
{
    (void)inode;
    cgroupfs_add_summary(text);
    return 0;
}

enum { TABLE, SETTING, FILE_COUNT, LOCKS, CORE_PATTERN, CORE_USES_PID, CGROUPS, NUMA, SLABINFO };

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
    [SLABINFO] = {.mode = S_IFREG | 0400, .fill = proc_fill_slabinfo},
    [NUMA] = {.mode = S_IFREG | 0444, .fill = fill_numa},
    [CGROUPS] = {.mode = S_IFREG | 0444, .fill = fill_cgroups}};

void proc_add_sysctl(struct inode *root)
{
    for (unsigned i = 0; i < sizeof constants / sizeof *constants; i++) {
        const char *path = constants[i].path;
        if (path == NULL)
            continue;
        proc_add_path(root, path, PROC_SYSCTL, strncmp(path, "sys/", 4) == 0 ? SETTING : TABLE,
                      (int)i);
    }
    proc_add_net_sysctl(root);
    proc_add_path(root, "sys/fs/file-nr", PROC_SYSCTL, FILE_COUNT, 0);
    proc_add_path(root, "slabinfo", PROC_SYSCTL, SLABINFO, 0);
    proc_add_path(root, "locks", PROC_SYSCTL, LOCKS, 0);
    proc_add_path(root, "sys/kernel/core_pattern", PROC_SYSCTL, CORE_PATTERN, 0);
    proc_add_path(root, "sys/kernel/core_uses_pid", PROC_SYSCTL, CORE_USES_PID, 0);
    proc_add_path(root, "cgroups", PROC_SYSCTL, CGROUPS, 0);
    struct inode *numa =
        proc_make_path(volume_of_type(VOLUME_SYSTEM)->root, "devices/system/node", S_IFDIR | 0555);
    for (unsigned i = 0; i < sizeof numa_files / sizeof *numa_files; i++)
        proc_add_path(numa, numa_files[i][0], PROC_SYSCTL, NUMA, (int)i);
}
