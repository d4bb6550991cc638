/* The system-wide files of /proc. */
#include <linux/stat.h>
#include <string.h>

#include "include/disk/cpu_features.h"
#include "objects/core/abi_calls.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/ipc/calls.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/frame_locks.h"
#include "objects/linux/memory/frames.h"
#include "objects/linux/memory/meminfo.h"
#include "objects/linux/memory/own_heap.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/memory/tables.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/namespaces/uname.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/init.h"
#include "objects/linux/process/load.h"
#include "objects/linux/process/usage.h"
#include "objects/linux/procfs/limits.h"
#include "objects/linux/procfs/proc.h"

#define NS_PER_S 1000000000ul

/* --- Memory ----------------------------------------------------------------------------------- */

/* A child of vfork has its parent's. */
static bool has_own_space(const struct process *process)
{
    return process->space != NULL && !process->is_vfork_child;
}

static uint64_t table_bytes(const struct meminfo *info)
{
    uint64_t count = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process))
        count += has_own_space(process) ? space_tables(process->space)->count : 0;
    return count * PAGE_BYTES < info->programs ? count * PAGE_BYTES : info->programs;
}

/* What programs would need if they wrote to all their private memory. */
static uint64_t committed_bytes(void)
{
    uint64_t bytes = 0, regions = 0;
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (!has_own_space(process))
            continue;
        bytes += space_bytes(process->space);
        for (const struct region *region = space_region(process->space, 0);
             region != NULL && regions++ < PROC_MEMINFO_REGIONS; region = region->next) {
            if (region->shared || (region->prot & PROT_WRITE) == 0)
                bytes -= region->end - region->first;
        }
    }
    return bytes;
}

static int64_t fill_memory(struct text *text, const struct inode *inode)
{
    (void)inode;
    const struct meminfo info = meminfo_read();
    const uint64_t tables = table_bytes(&info), anonymous = info.programs - tables;
    const uint64_t active = anonymous + info.shared, inactive = info.cached - info.shared;
    const uint64_t own = own_heap_use().bytes;
    proc_add_sizes(text, "MemTotal MemFree MemAvailable Buffers Cached SwapCached",
                   (uint64_t[]){info.total, info.free, info.available, 0, info.cached, 0});
    proc_add_sizes(text, "Active Inactive Active(anon) Inactive(anon) Active(file) Inactive(file)",
                   (uint64_t[]){active, inactive, active, 0, 0, inactive});
    const struct frame_locks_use locks = frame_locks_use();
    proc_add_sizes(text, "Unevictable Mlocked",
                   (uint64_t[]){locks.frames * PAGE_BYTES, locks.mapped * PAGE_BYTES});
    proc_add_sizes(text, "SwapTotal SwapFree Dirty Writeback",
                   (uint64_t[]){info.swap_total, info.swap_free, 0, 0});
    proc_add_sizes(text, "AnonPages Shmem Slab SReclaimable SUnreclaim PageTables",
                   (uint64_t[]){anonymous, info.shared, own, 0, own, tables});
    proc_add_sizes(text, "KernelStack",
                   (uint64_t[]){census_tasks() * (uint64_t)THREAD_PROGRAM_STACK_BYTES});
    proc_add_sizes(text, "CommitLimit Committed_AS",
                   (uint64_t[]){info.total + info.swap_total, committed_bytes() + info.shared});
    proc_add_sizes(text, "VmallocTotal VmallocUsed VmallocChunk", NULL);
    return 0;
}

static int64_t fill_pages(struct text *text, const struct inode *inode)
{
    (void)inode;
    const struct meminfo info = meminfo_read();
    const uint64_t tables = table_bytes(&info), page = PAGE_BYTES;
    text_add(text,
             "nr_free_pages %lu\nnr_anon_pages %lu\nnr_file_pages %lu\nnr_dirty 0\nnr_writeback 0\n"
             "nr_shmem %lu\nnr_page_table_pages %lu\npgpgin 0\npgpgout 0\npswpin 0\npswpout 0\n"
             "pgfault %lu\npgmajfault 0\noom_kill %lu\n",
             info.free / page, (info.programs - tables) / page, info.cached / page,
             info.shared / page, tables / page, load_counters()->faults,
             load_counters()->oom_kills);
    return 0;
}

static int64_t fill_swaps(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "Filename\t\t\t\tType\t\tSize\t\tUsed\t\tPriority\n");
    const struct meminfo info = meminfo_read();
    if (info.swap_total > 0)
        text_add(text, "%-40svirtual\t\t%lu\t\t%lu\t\t0\n", "none", info.swap_total / 1024,
                 (info.swap_total - info.swap_free) / 1024);
    return 0;
}

/* --- Time --------------------------------------------------------------------------------------- */

static struct cpu_times total_times(void)
{
    struct cpu_times total = {0};
    for (unsigned cpu = 0; cpu < cpus_count(); cpu++) {
        const struct cpu_times times = cpus_times(cpu);
        total.user_ns += times.user_ns;
        total.nice_ns += times.nice_ns;
        total.system_ns += times.system_ns;
        total.idle_ns += times.idle_ns;
    }
    return total;
}

static void add_times(struct text *text, struct cpu_times times)
{
    text_add(text, " %lu %lu %lu %lu 0 0 0 0 0 0\n", times.user_ns / NS_A_TICK,
             times.nice_ns / NS_A_TICK, times.system_ns / NS_A_TICK, times.idle_ns / NS_A_TICK);
}

static int64_t fill_uptime(struct text *text, const struct inode *inode)
{
    (void)inode;
    const uint64_t ns = timeline_now_ns(TIMELINE_BOOT), idle_ns = total_times().idle_ns;
    text_add(text, "%lu.%02lu %lu.%02lu\n", ns / NS_PER_S, ns % NS_PER_S / NS_A_TICK,
             idle_ns / NS_PER_S, idle_ns % NS_PER_S / NS_A_TICK);
    return 0;
}

/* A world has no interrupts and no disk to wait for. */
static int64_t fill_times(struct text *text, const struct inode *inode)
{
    const struct load_counters *counters = load_counters();
    unsigned runnable;
    (void)inode;
    (void)load_count_tasks(&runnable);
    text_add(text, "cpu ");
    add_times(text, total_times());
    for (unsigned cpu = 0; cpu < proc_cpu_count(); cpu++) {
        text_add(text, "cpu%u", cpu);
        add_times(text, cpus_times(cpu));
    }
    text_add(text,
             "intr 0 0 0 0 0 0 0 0 0 0 0 0 0\nctxt %lu\nbtime %lu\nprocesses %lu\n"
             "procs_running %u\nprocs_blocked 0\nsoftirq 0 0 0 0 0 0 0 0 0 0 0\n",
             counters->switches, timelines_boot_s(), counters->forks, runnable);
    return 0;
}

static int64_t fill_load(struct text *text, const struct inode *inode)
{
    unsigned runnable;
    const unsigned tasks = load_count_tasks(&runnable);
    (void)inode;
    for (unsigned i = 0; i < 3; i++) {
        const uint32_t rounded = load_averages()[i] + LOAD_ONE / 200;
        text_add(text, "%u.%02u ", rounded / LOAD_ONE, rounded % LOAD_ONE * 100 / LOAD_ONE);
    }
    const struct pid_namespace *pids = pid_namespace_current();
    text_add(text, "%u/%u %d\n", runnable, tasks,
             pids == NULL ? load_counters()->last_id : pid_namespace_last_pid(pids));
    return 0;
}

/* --- The processor ------------------------------------------------------------------------------ */

static void add_flags(struct text *text, uint64_t features)
{
    text_add(text, "flags\t\t: fpu tsc cx8 cmov clflush mmx fxsr sse sse2");
    for (unsigned i = 0; i < CPU_FEATURES_COUNT; i++) {
        if ((features >> i & 1) != 0)
            text_add(text, " %s", cpu_features[i].name);
    }
    text_add(text, " syscall nx lm\n");
}

/* The frequency is that of rdtsc, which counts nanoseconds in a world. */
static int64_t fill_processor(struct text *text, const struct inode *inode)
{
    /* The processor may have AVX although this world does not; then CPUID lacks OSXSAVE. */
    enum { OSXSAVE = 1 << 27 };
    const bool has_avx = (cpu_features_word(1, 0, CPU_ECX) & OSXSAVE) != 0;
    const uint64_t features = cpu_features_usable(cpu_features_read(), has_avx);
    const unsigned count = proc_cpu_count(), cache_kib = proc_last_cache_kib();
    (void)inode;
    for (unsigned cpu = 0; cpu < count; cpu++) {
        text_add(text,
                 "processor\t: %u\nvendor_id\t: Eidolon\ncpu family\t: 6\nmodel\t\t: 1\n"
                 "model name\t: world\nstepping\t: 1\ncpu MHz\t\t: 1000.000\n",
                 cpu);
        if (cache_kib != 0)
            text_add(text, "cache size\t: %u KB\n", cache_kib);
        text_add(text,
                 "physical id\t: 0\nsiblings\t: %u\ncore id\t\t: %u\n"
                 "cpu cores\t: %u\napicid\t\t: %u\ninitial apicid\t: %u\nfpu\t\t: yes\n"
                 "fpu_exception\t: yes\ncpuid level\t: 13\nwp\t\t: yes\n",
                 count, cpu, count, cpu, cpu);
        add_flags(text, features);
        text_add(text, "bogomips\t: 2000.00\nclflush size\t: 64\ncache_alignment\t: 64\n"
                       "address sizes\t: 46 bits physical, 48 bits virtual\npower management:\n\n");
    }
    return 0;
}

/* --- Names -------------------------------------------------------------------------------------- */

static int64_t fill_host(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "%s\n", system_name(0));
    return 0;
}

static int64_t fill_domain(struct text *text, const struct inode *inode)
{
    (void)inode;
    text_add(text, "%s\n", system_name(1));
    return 0;
}

static int64_t store_system_name(const struct inode *inode, const char *text, size_t bytes)
{
    const char *end = memchr(text, '\n', bytes);
    system_set_name(proc_file_of(inode)->fill == fill_domain, text,
                    end == NULL ? bytes : (size_t)(end - text));
    return (int64_t)bytes;
}

static void add_uuid(struct text *text, const uint16_t parts[8])
{
    text_add(text, "%04x%04x-%04x-4%03x-a%03x-%04x%04x%04x\n", parts[0], parts[1], parts[2],
             parts[3] & 0xfffu, parts[4] & 0xfffu, parts[5], parts[6], parts[7]);
}

static int64_t fill_uuid(struct text *text, const struct inode *inode)
{
    (void)inode;
    uint16_t parts[8] = {0};
    abi_entropy(parts, sizeof parts);
    add_uuid(text, parts);
    return 0;
}

static int64_t fill_boot_id(struct text *text, const struct inode *inode)
{
    static uint16_t parts[8];
    static bool is_known;
    (void)inode;
    if (!is_known)
        abi_entropy(parts, sizeof parts);
    is_known = true;
    uint16_t id[8];
    memcpy(id, parts, sizeof id);
    init_adjust_boot_id(id);
    add_uuid(text, id);
    return 0;
}

static int64_t fill_fixed(struct text *text, const struct inode *inode);

/* --- All ---------------------------------------------------------------------------------------- */

enum {
    COMMAND,
    DEVICES,
    SYSTEMS,
    VERSION,
    FIXED_END,
    HOST = FIXED_END + 7,
    RANDOM = HOST + 2,
    IPC_PERM = RANDOM + 2,
    END = IPC_PERM + 3
};

const struct proc_file proc_system_files[] = {
    [COMMAND] = {"cmdline", S_IFREG | 0444, .fill = fill_fixed},
    [DEVICES] = {"devices", S_IFREG | 0444, .fill = fill_fixed},
    [SYSTEMS] = {"filesystems", S_IFREG | 0444, .fill = fill_fixed},
    [VERSION] = {"version", S_IFREG | 0444, .fill = fill_fixed},
    [FIXED_END] = {"meminfo", S_IFREG | 0444, .fill = fill_memory},
    {"stat", S_IFREG | 0444, .fill = fill_times},
    {"uptime", S_IFREG | 0444, .fill = fill_uptime},
    {"loadavg", S_IFREG | 0444, .fill = fill_load},
    {"cpuinfo", S_IFREG | 0444, .fill = fill_processor},
    {"vmstat", S_IFREG | 0444, .fill = fill_pages},
    {"swaps", S_IFREG | 0444, .fill = fill_swaps},
    [HOST] = {"hostname", S_IFREG | 0644, .fill = fill_host, .store = store_system_name,
              .kind = &file_changing, .changes = &system_name_changes[0]},
    {"domainname", S_IFREG | 0644, .fill = fill_domain, .store = store_system_name,
     .kind = &file_changing, .changes = &system_name_changes[1]},
    [RANDOM] = {"uuid", S_IFREG | 0444, .fill = fill_uuid},
    {"boot_id", S_IFREG | 0444, .fill = fill_boot_id},
    [IPC_PERM] = {"shm", S_IFREG | 0444, .fill_part = proc_fill_segments},
    {"sem", S_IFREG | 0444, .fill_part = proc_fill_semaphores},
    {"msg", S_IFREG | 0444, .fill_part = proc_fill_queues}};

_Static_assert(sizeof proc_system_files / sizeof *proc_system_files == END, "each has its place");

static int64_t fill_fixed(struct text *text, const struct inode *inode)
{
    static const char *const texts[FIXED_END] = {
        [COMMAND] = "world\n",
        [DEVICES] = "Character devices:\n  1 mem\n  5 /dev/tty\n136 pts\n\nBlock devices:\n",
        [SYSTEMS] = ("nodev\tproc\nnodev\ttmpfs\nnodev\tsysfs\nnodev\tdevtmpfs\n"
                     "nodev\tdevpts\nnodev\tmqueue\nnodev\tcgroup2\n"),
        [VERSION] = "Linux version 6.1.0 (eidolon) #1 Eidolon\n"};
    text_add(text, "%s", texts[inode->generator & 255]);
    return 0;
}

static void add_to(struct inode *root, const char *path, unsigned first, unsigned end)
{
    struct inode *dir = proc_make_path(root, path, S_IFDIR | 0555);
    if (dir != NULL)
        proc_add_files(dir, PROC_SYSTEM, first, end, 0, 0);
}

static void add_link(struct inode *root, const char *name, const char *target)
{
    struct inode *link = proc_make_path(root, name, S_IFLNK | 0777);
    if (link != NULL)
        (void)inode_set_target(link, target, strlen(target));
}

void proc_add_system(struct inode *dir)
{
    proc_add_files(dir, PROC_SYSTEM, COMMAND, HOST, 0, 0);
    add_to(dir, "sysvipc", IPC_PERM, END);
    add_to(dir, "sys/kernel", HOST, RANDOM);
    add_to(dir, "sys/kernel/random", RANDOM, IPC_PERM);
    add_link(dir, "mounts", "self/mounts");
    add_link(dir, "net", "self/net");
}
