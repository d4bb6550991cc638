/* /sys/devices/system/cpu: one package, with one thread in each core. Each reader sees the CPUs of
 * its own process (process/cpus.h). Directories are filled when they are first used. */
#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdio.h>

#include "include/abi/cores.h"
#include "include/disk/cpu_features.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/process.h"
#include "objects/linux/procfs/proc.h"

/* An inode's item is (CPU * CACHES_MAX + cache) * VALUES_MAX + value, so only append values. */
enum { CACHES_MAX = 8, VALUES_MAX = 64 };
enum value {
    ALL_LIST,
    ALL_MASK,
    OWN_LIST,
    OWN_MASK,
    EMPTY,
    ZERO,
    ONE,
    KERNEL_MAX,
    NODE_LINK,
    CACHE_ID,
    CACHE_LEVEL,
    CACHE_LINE,
    CACHE_PARTITIONS,
    CACHE_WAYS,
    CACHE_SETS,
    CACHE_SIZE,
    CACHE_TYPE,
    CACHE_LIST,
    CACHE_MASK,
};

/* Rows of proc_sysfs_cpu_files. */
enum { CPU_FILE, CPU_LINK, CPUS_DIRECTORY, CPU_DIRECTORY, CACHES_DIRECTORY, CACHE_FILE };

struct attribute {
    const char *path; /* NULL ends a list */
    enum value value;
};

static const struct attribute of_system[] = {
    {"online", ALL_LIST},
    {"possible", ALL_LIST},
    {"present", ALL_LIST},
    {"offline", EMPTY},
    {"isolated", EMPTY},
    {"kernel_max", KERNEL_MAX},
    {0},
};

static const struct attribute of_cpu[] = {
    {"online", ONE},
    {"topology/core_id", OWN_LIST},
    {"topology/physical_package_id", ZERO},
    {"topology/thread_siblings", OWN_MASK},
    {"topology/thread_siblings_list", OWN_LIST},
    {"topology/core_cpus", OWN_MASK},
    {"topology/core_cpus_list", OWN_LIST},
    {"topology/core_siblings", ALL_MASK},
    {"topology/core_siblings_list", ALL_LIST},
    {"topology/package_cpus", ALL_MASK},
    {"topology/package_cpus_list", ALL_LIST},
    {0},
};

static const struct attribute of_cache[] = {
    {"id", CACHE_ID},
    {"level", CACHE_LEVEL},
    {"type", CACHE_TYPE},
    {"size", CACHE_SIZE},
    {"coherency_line_size", CACHE_LINE},
    {"physical_line_partition", CACHE_PARTITIONS},
    {"ways_of_associativity", CACHE_WAYS},
    {"number_of_sets", CACHE_SETS},
    {"shared_cpu_list", CACHE_LIST},
    {"shared_cpu_map", CACHE_MASK},
    {0},
};

/* --- Sets of CPUs --- */

unsigned proc_cpu_count(void)
{
    return cpus_count_of(process_current());
}

uint32_t proc_all_cpus(void)
{
    return (1u << proc_cpu_count()) - 1;
}

void proc_add_cpu_mask(struct text *text, uint32_t cpus)
{
    text_add(text, "%0*x\n", (int)(proc_cpu_count() + 3) / 4, cpus);
}

void proc_add_cpu_list(struct text *text, uint32_t cpus)
{
    while (cpus != 0) {
        const int first = __builtin_ctz(cpus), end = first + __builtin_ctz(~(cpus >> first));
        cpus = cpus >> end << end;
        if (end > first + 1)
            text_add(text, "%d-", first);
        text_add(text, "%d%c", end - 1, cpus != 0 ? ',' : '\n');
    }
}

/* --- Caches --- */

struct cache {
    unsigned type, level, line_bytes, partitions, ways, sets, kib;
    bool is_shared;
};

/* From the current node's CPUID: leaf 4 (Intel SDM, volume 2A), or AMD's of the same layout.
 * False: there is no such cache. */
static bool read_cache(unsigned index, struct cache *cache)
{
    enum { TYPE_MASK = 0x1f, TYPE_UNIFIED = 3, SHARERS_MASK = 0xfff << 14 };
    const uint32_t leaf = (cpu_features_word(4, 0, CPU_EAX) & TYPE_MASK) != 0 ? 4 : 0x8000001d;
    const uint32_t eax = cpu_features_word(leaf, index, CPU_EAX);
    const uint32_t ebx = cpu_features_word(leaf, index, CPU_EBX);
    *cache = (struct cache){.type = eax & TYPE_MASK,
                            .level = eax >> 5 & 7,
                            .line_bytes = (ebx & 0xfff) + 1,
                            .partitions = (ebx >> 12 & 0x3ff) + 1,
                            .ways = (ebx >> 22) + 1,
                            .sets = cpu_features_word(leaf, index, CPU_ECX) + 1};
    cache->kib =
        (unsigned)((uint64_t)cache->line_bytes * cache->partitions * cache->ways * cache->sets >>
                   10);
    /* CPU numbers are not tied to cores, so a cache that spans cores is shown as shared by all. */
    cache->is_shared = (eax & SHARERS_MASK) > (cpu_features_word(leaf, 0, CPU_EAX) & SHARERS_MASK);
    return index < CACHES_MAX && cache->type != 0 && cache->type <= TYPE_UNIFIED;
}

unsigned proc_last_cache_kib(void)
{
    struct cache cache;
    unsigned kib = 0;
    for (unsigned index = 0; read_cache(index, &cache); index++)
        kib = cache.kib;
    return kib;
}

/* --- Files --- */

static unsigned cpu_of(const struct inode *inode)
{
    return (unsigned)inode->item / VALUES_MAX / CACHES_MAX;
}

static int64_t fill_cache(struct text *text, const struct inode *inode)
{
    static const char *const types[] = {"Data", "Instruction", "Unified"};
    const enum value value = (unsigned)inode->item % VALUES_MAX;
    struct cache cache;
    if (!read_cache((unsigned)inode->item / VALUES_MAX % CACHES_MAX, &cache))
        return -ENODEV;
    const uint32_t cpus = cache.is_shared ? proc_all_cpus() : 1u << cpu_of(inode);
    const unsigned numbers[] = {[CACHE_ID] = cache.is_shared ? 0 : cpu_of(inode),
                                [CACHE_LEVEL] = cache.level,
                                [CACHE_LINE] = cache.line_bytes,
                                [CACHE_PARTITIONS] = cache.partitions,
                                [CACHE_WAYS] = cache.ways,
                                [CACHE_SETS] = cache.sets};
    if (value <= CACHE_SETS)
        text_add(text, "%u\n", numbers[value]);
    else if (value == CACHE_SIZE)
        text_add(text, "%uK\n", cache.kib);
    else if (value == CACHE_TYPE)
        text_add(text, "%s\n", types[cache.type - 1]);
    else if (value == CACHE_LIST)
        proc_add_cpu_list(text, cpus);
    else
        proc_add_cpu_mask(text, cpus);
    return 0;
}

static int64_t fill_cpu(struct text *text, const struct inode *inode)
{
    static const char *const texts[] = {
        [EMPTY] = "\n", [ZERO] = "0\n", [ONE] = "1\n", [NODE_LINK] = "../../node/node0"};
    const enum value value = (unsigned)inode->item % VALUES_MAX;
    const uint32_t cpus = value <= ALL_MASK ? proc_all_cpus() : 1u << cpu_of(inode);
    if (value == ALL_LIST || value == OWN_LIST)
        proc_add_cpu_list(text, cpus);
    else if (value == ALL_MASK || value == OWN_MASK)
        proc_add_cpu_mask(text, cpus);
    else if (value == KERNEL_MAX)
        text_add(text, "%u\n", ABI_CORES_MAX - 1);
    else
        text_add(text, "%s", texts[value]);
    return 0;
}

/* --- Directories --- */

static void add_attributes(struct inode *dir, const struct attribute *list, unsigned row, int item)
{
    for (; list->path != NULL; list++)
        proc_add_path(dir, list->path, PROC_SYSFS_CPU, row, item + (int)list->value);
}

/* After a failover, the processor may have other caches. */
static void list_caches(struct inode *dir)
{
    bool exists = true;
    for (unsigned index = 0; index < CACHES_MAX; index++) {
        char name[16];
        struct cache cache;
        (void)snprintf(name, sizeof name, "index%u", index);
        exists = exists && read_cache(index, &cache);
        if (exists)
            add_attributes(proc_make_path(dir, name, S_IFDIR | 0555), of_cache, CACHE_FILE,
                           dir->item + (int)index * VALUES_MAX);
        else
            proc_remove(dir, name);
    }
}

static void list_cpu(struct inode *dir)
{
    add_attributes(dir, of_cpu, CPU_FILE, dir->item);
    proc_add_path(dir, "node0", PROC_SYSFS_CPU, CPU_LINK, NODE_LINK);
    proc_add_path(dir, "cache", PROC_SYSFS_CPU, CACHES_DIRECTORY, dir->item);
}

static void list_cpus(struct inode *dir)
{
    for (unsigned cpu = 0; cpu < ABI_CORES_MAX; cpu++) {
        char name[16];
        (void)snprintf(name, sizeof name, "cpu%u", cpu);
        if (cpu < cpus_count())
            proc_add_path(dir, name, PROC_SYSFS_CPU, CPU_DIRECTORY,
                          (int)cpu * CACHES_MAX * VALUES_MAX);
        struct dentry *dentry = directory_lookup(dir, name);
        const bool hidden = cpu >= proc_cpu_count();
        if (dentry == NULL)
            return;
        if (cpu >= cpus_count())
            proc_remove(dir, name);
        else if (dentry->hidden != hidden)
            dentry->hidden = hidden;
    }
}

const struct proc_file proc_sysfs_cpu_files[] = {
    [CPU_FILE] = {.mode = S_IFREG | 0444, .fill = fill_cpu},
    [CPU_LINK] = {.mode = S_IFLNK | 0777, .fill = fill_cpu},
    [CPUS_DIRECTORY] = {.mode = S_IFDIR | 0755, .list = list_cpus},
    [CPU_DIRECTORY] = {.mode = S_IFDIR | 0755, .list = list_cpu},
    [CACHES_DIRECTORY] = {.mode = S_IFDIR | 0755, .list = list_caches},
    [CACHE_FILE] = {.mode = S_IFREG | 0444, .fill = fill_cache}};

void sysfs_add_cpus(struct inode *root)
{
    struct inode *dir = proc_make_path(root, "devices/system/cpu", S_IFDIR | 0755);
    if (dir == NULL)
        return;
    dir->generator = PROC_SYSFS_CPU << 8 | CPUS_DIRECTORY;
    add_attributes(dir, of_system, CPU_FILE, 0);
    list_cpus(dir);
}
