#include "cluster-sim/command/install/media/installed_disk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/install/media/boot_loader.h"
#include "cluster-sim/command/install/media/partition_table.h"
#include "cluster-sim/command/install/media/workshop.h"
#include "replicate/agent/kernel_slot.h"

enum { BLOCK = DISK_BLOCK_BYTES };

/* In the order of writing. */
enum step {
    STEP_MARKER,
    STEP_FRONT,
    STEP_CORE,
    STEP_ESP,
    STEP_HEADER_0,
    STEP_KERNEL,
    STEP_HEADER_1,
    STEP_CONFIGURATION,
    STEP_STATE,
    STEP_STORE,
    STEP_WORLD, /* its data are records (first_world.h) */
    STEP_BACK,
    STEP_MBR,
    STEPS,
};

/* `data`, and then zeros to the end of `extent`. */
struct region {
    struct disk_extent extent;
    const void *data;
    size_t data_bytes;
};

struct installed_disk {
    struct region regions[STEPS];
    enum step step;
    uint64_t step_bytes_done;
    struct boot_loader loader;
    struct partition_table table;
    uint8_t first_block[BLOCK]; /* with the MBR */
    uint8_t headers[DISK_KERNEL_SLOTS][KERNEL_SLOT_BLOCK_BYTES];
    uint8_t buffer[INSTALLED_EXTENT_BYTES_MAX];
    uint8_t kernel[];
};

enum outcome installed_disk_check_tools(void)
{
    static const char *const programs[] = {"grub-mkimage", "mformat", "mmd", "mcopy", NULL};
    return workshop_check_tools(programs, "an installed disk");
}

static uint64_t store_bytes(const struct cluster *cluster)
{
    return (uint64_t)cluster->disk_mib << 20;
}

uint64_t installed_disk_bytes_min(const struct cluster *cluster)
{
    return partition_extent(GPT_DATA, 0).offset + store_bytes(cluster) + PARTITION_ALIGNMENT;
}

static uint64_t block_number(const char *record)
{
    uint64_t number;
    memcpy(&number, record, sizeof number);
    return number;
}

static bool is_world_valid(const struct bundle *bundle)
{
    const size_t bytes = bundle->parts[BUNDLE_FIRST_WORLD].bytes;
    uint64_t next = DISK_LOG_OFFSET / BLOCK;
    if (bytes % sizeof(struct first_world_block) != 0) {
        return false;
    }
    for (size_t at = 0; at < bytes; at += sizeof(struct first_world_block)) {
        const uint64_t number = block_number(bundle->parts[BUNDLE_FIRST_WORLD].data + at);
        if (number < next || number >= store_bytes(&bundle->cluster) / BLOCK) {
            return false;
        }
        next = number + 1;
    }
    return true;
}

static enum outcome check_plan(const struct installed_disk_plan *plan)
{
    const struct cluster *cluster = &plan->bundle->cluster;
    const uint64_t least = installed_disk_bytes_min(cluster);
    const uint64_t ample = least + disk_staging_bytes((uint64_t)cluster->world_memory_mib << 20);
    if ((plan->sector_bytes != 512 && plan->sector_bytes != BLOCK) ||
        plan->disk_bytes % plan->sector_bytes != 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "the disk does not consist of sectors of 512 or 4096 bytes; use another");
    }
    if (plan->disk_bytes < least) {
        return outcome_fail(OUTCOME_FAILED,
                            "the disk has %" PRIu64 " MiB; use one of at least %" PRIu64 " MiB",
                            plan->disk_bytes >> 20, least >> 20);
    }
    if (plan->module_bytes > DISK_CONFIGURATION_BYTES || !is_world_valid(plan->bundle)) {
        return outcome_fail(OUTCOME_FAILED, "the node's bundle does not fit the cluster's sizes; "
                                            "create or restore the cluster again");
    }
    if (plan->disk_bytes < ample) {
        progress("warning: `recover` may lack room on this disk; %" PRIu64 " MiB would be enough",
                 (ample >> 20) + 1);
    }
    if (plan->sector_bytes == BLOCK) {
        progress("warning: this disk has sectors of 4096 bytes, so it boots only by UEFI");
    }
    return installed_disk_check_tools();
}

static struct region padded(uint64_t offset, const void *data, size_t bytes)
{
    return (struct region){{offset, (bytes + BLOCK - 1) / BLOCK * BLOCK}, data, bytes};
}

/* The first and the last write differ only in sector 0, so the last cannot be torn. */
static void add_table(const struct installed_disk_plan *plan, struct installed_disk *disk)
{
    struct partition_table *table = &disk->table;
    partition_table_encode(plan->disk_bytes, plan->sector_bytes, disk->loader.environment_offset,
                           table);
    memcpy(table->mbr.code, disk->loader.mbr.data, sizeof table->mbr.code);
    memcpy(disk->first_block, table->front, BLOCK);
    memcpy(disk->first_block, &table->mbr, sizeof table->mbr);
    memcpy(table->front, GPT_UNFINISHED_TEXT, sizeof GPT_UNFINISHED_TEXT);

    const struct disk_extent data = partition_extent(GPT_DATA, plan->disk_bytes);
    const uint64_t end = data.offset + data.bytes, back_bytes = plan->disk_bytes - end;
    disk->regions[STEP_MARKER] = padded(0, table->front, BLOCK);
    disk->regions[STEP_FRONT] = padded(BLOCK, table->front + BLOCK, sizeof table->front - BLOCK);
    disk->regions[STEP_BACK] = (struct region){{end, back_bytes}, table->back, back_bytes};
    disk->regions[STEP_MBR] = padded(0, disk->first_block, BLOCK);
}

/* A node ignores log records of other incarnations. But its first may have run on this disk, if the
 * cluster's directory is an old copy or has never seen the node. */
static uint64_t store_bytes_to_clear(const struct installed_disk_plan *plan)
{
    const bool may_have_run = plan->bundle->parts[BUNDLE_FIRST_DISK].bytes > 0 &&
                              plan->holds != DISK_HOLDS_NOTHING && plan->holds != DISK_HOLDS_OTHER;
    return may_have_run ? disk_store_offset(store_bytes(&plan->bundle->cluster))
                        : DISK_LOG_OFFSET + BLOCK;
}

/* Whatever a boot could mistake for its own is zeroed: an old kernel, state or superblock. */
static void add_partitions(const struct installed_disk_plan *plan, struct installed_disk *disk)
{
    const struct bundle *bundle = plan->bundle;
    const struct boot_loader *loader = &disk->loader;
    struct region *regions = disk->regions;
    struct disk_extent at[GPT_PARTITIONS];
    for (unsigned partition = 0; partition < GPT_PARTITIONS; partition++) {
        at[partition] = partition_extent(partition, plan->disk_bytes);
    }
    regions[STEP_CORE] = padded(at[GPT_BIOS_BOOT].offset, loader->core.data, loader->core.bytes);
    regions[STEP_ESP] = padded(at[GPT_ESP].offset, loader->esp.data, loader->esp.bytes);
    regions[STEP_HEADER_0] = padded(at[GPT_KERNEL_0].offset, disk->headers[0], BLOCK);
    regions[STEP_KERNEL] =
        padded(at[GPT_KERNEL_0].offset + BLOCK, disk->kernel, bundle->parts[BUNDLE_KERNEL].bytes);
    regions[STEP_HEADER_1] = (struct region){
        {at[GPT_KERNEL_1].offset, INSTALLED_EXTENT_BYTES_MAX}, disk->headers[1], BLOCK};
    regions[STEP_CONFIGURATION] =
        (struct region){at[GPT_CONFIGURATION], plan->module, plan->module_bytes};
    regions[STEP_STATE] = (struct region){.extent = at[GPT_STATE]};
    regions[STEP_STORE] = (struct region){{at[GPT_DATA].offset, store_bytes_to_clear(plan)},
                                          bundle->parts[BUNDLE_FIRST_DISK].data,
                                          bundle->parts[BUNDLE_FIRST_DISK].bytes};
    const size_t blocks =
        bundle->parts[BUNDLE_FIRST_WORLD].bytes / sizeof(struct first_world_block);
    regions[STEP_WORLD] =
        padded(at[GPT_DATA].offset, bundle->parts[BUNDLE_FIRST_WORLD].data, blocks * BLOCK);
}

static enum outcome fill(const struct installed_disk_plan *plan, struct installed_disk *disk)
{
    const size_t kernel_bytes = plan->bundle->parts[BUNDLE_KERNEL].bytes;
    memcpy(disk->kernel, plan->bundle->parts[BUNDLE_KERNEL].data, kernel_bytes);
    if (!kernel_slot_install(disk->kernel, kernel_bytes, disk->headers)) {
        return outcome_fail(OUTCOME_FAILED, "the node's kernel is not an ELF file of under %d MiB",
                            DISK_KERNEL_SLOT_BYTES >> 20);
    }
    TRY(boot_loader_build(plan->sector_bytes, plan->module_bytes, &disk->loader));
    add_table(plan, disk);
    add_partitions(plan, disk);
    return OUTCOME_OK;
}

enum outcome installed_disk_build(const struct installed_disk_plan *plan,
                                  struct installed_disk **disk)
{
    TRY(check_plan(plan));
    struct installed_disk *made =
        calloc(1, sizeof *made + plan->bundle->parts[BUNDLE_KERNEL].bytes);
    if (made == NULL) {
        return outcome_fail(OUTCOME_FAILED, "out of memory");
    }
    const enum outcome outcome = fill(plan, made);
    if (outcome == OUTCOME_OK) {
        *disk = made;
    } else {
        installed_disk_free(made);
    }
    return outcome;
}

uint64_t installed_disk_total_bytes(const struct installed_disk *disk)
{
    uint64_t bytes = 0;
    for (unsigned step = 0; step < STEPS; step++) {
        bytes += disk->regions[step].extent.bytes;
    }
    return bytes;
}

/* A run of consecutive blocks. */
static struct disk_extent take_world(const struct region *region, uint64_t done, size_t bytes_max,
                                     uint8_t *buffer)
{
    const char *record =
        (const char *)region->data + done / BLOCK * sizeof(struct first_world_block);
    const uint64_t first = block_number(record);
    size_t bytes = 0;
    for (; bytes < bytes_max && block_number(record) == first + bytes / BLOCK; bytes += BLOCK) {
        memcpy(buffer + bytes, record + offsetof(struct first_world_block, content), BLOCK);
        record += sizeof(struct first_world_block);
    }
    return (struct disk_extent){region->extent.offset + first * BLOCK, bytes};
}

static struct disk_extent take_plain(const struct region *region, uint64_t done, size_t bytes,
                                     uint8_t *buffer)
{
    memset(buffer, 0, bytes);
    if (done < region->data_bytes) {
        const size_t left = region->data_bytes - done;
        memcpy(buffer, (const char *)region->data + done, left < bytes ? left : bytes);
    }
    return (struct disk_extent){region->extent.offset + done, bytes};
}

bool installed_disk_next(struct installed_disk *disk, struct installed_extent *extent)
{
    while (disk->step < STEPS && disk->step_bytes_done == disk->regions[disk->step].extent.bytes) {
        disk->step++;
        disk->step_bytes_done = 0;
    }
    if (disk->step == STEPS) {
        return false;
    }
    const struct region *region = &disk->regions[disk->step];
    const uint64_t done = disk->step_bytes_done, left = region->extent.bytes - done;
    const size_t bytes_max = left < sizeof disk->buffer ? left : sizeof disk->buffer;
    const struct disk_extent taken = disk->step == STEP_WORLD
                                         ? take_world(region, done, bytes_max, disk->buffer)
                                         : take_plain(region, done, bytes_max, disk->buffer);
    disk->step_bytes_done += taken.bytes;
    *extent = (struct installed_extent){
        .offset = taken.offset,
        .bytes = taken.bytes,
        .data = disk->buffer,
        .needs_flush = taken.bytes == left && (disk->step <= STEP_FRONT || disk->step >= STEP_BACK),
        .is_committal = disk->step == STEP_MBR,
    };
    return true;
}

void installed_disk_free(struct installed_disk *disk)
{
    if (disk != NULL) {
        explicit_bzero(disk->buffer, sizeof disk->buffer);
        boot_loader_free(&disk->loader);
        free(disk);
    }
}
