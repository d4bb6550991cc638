#include "drivers/disk/disk_select.h"

#include <stdio.h>
#include <string.h>

#include "drivers/disk/disk.h"
#include "drivers/disk/disk_content.h"
#include "drivers/disk/disk_device.h"
#include "drivers/disk/disk_label.h"
#include "drivers/disk/disk_owner.h"
#include "drivers/limits.h"
#include "drivers/platform.h"

#define FOREIGN_REMEDY                                                                          \
    "give the node a blank one, or erase it whole (Linux: blkdiscard -f DISK) if nobody needs " \
    "them"

/* In order of preference: a hypervisor's disk is most likely meant for the node. */
static const struct disk_kind *const kinds[] = {&virtio_blk_kind, &virtio_scsi_kind, &nvme_kind,
                                                &ahci_kind};

/* A disk's id is DISKS_MAX times the index of its driver, plus its number there. */
enum { ID_END = sizeof kinds / sizeof kinds[0] * DISKS_MAX };

/* How well a disk suits a node with a built-in agent; best first. */
enum rank {
    RANK_INSTALLED,
    RANK_OWN,
    RANK_BLANK,
    RANK_DAMAGED,    /* a store without an owner: the node reports it */
    RANK_UNREADABLE, /* this and all below are refused */
    RANK_SMALL,
    RANK_OTHER_NODE,
    RANK_FOREIGN,
    RANK_NONE,
};

struct walk {
    unsigned next_id;
    unsigned id; /* of the open disk */
    uint64_t bytes;
    enum status failure; /* of the last unusable disk; OK: there was none */
};

static struct disk_info selected; /* 0 bytes: none */
static struct disk_extent data_region;

static uint64_t whole_blocks(uint64_t bytes)
{
    return bytes - bytes % MACHINE_BLOCK_BYTES;
}

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* -- all disks -- */

static void close_disk(void)
{
    disk_device_close();
    selected.bytes = 0;
    data_region = (struct disk_extent){0};
}

static enum status open_id(unsigned id, uint64_t *bytes)
{
    return disk_device_open(kinds[id / DISKS_MAX], id % DISKS_MAX, bytes);
}

/* Open the next usable disk, after the caller has closed the previous one. */
static bool open_next(struct walk *walk)
{
    while (walk->next_id < ID_END) {
        walk->id = walk->next_id++;
        const enum status status = open_id(walk->id, &walk->bytes);
        if (status == STATUS_OK) {
            return true;
        }
        if (status == STATUS_NOT_FOUND) {
            walk->next_id = (walk->id / DISKS_MAX + 1) * DISKS_MAX;
        } else if (status != STATUS_EMPTY) {
            walk->failure = status;
        }
    }
    return false;
}

static enum status why_none(const struct walk *walk)
{
    return walk->failure != STATUS_OK ? walk->failure : STATUS_NOT_FOUND;
}

/* Trim it, and replace each run of other characters by `gap`. It is then safe to quote. */
static void clean_name(char name[DISK_NAME_BYTES], char gap)
{
    size_t length = 0;
    bool has_gap = false;
    for (size_t at = 0; at < DISK_NAME_BYTES - 1; at++) {
        const char c = name[at];
        const bool is_kept = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') ||
                             (c >= 'a' && c <= 'z') ||
                             (c != 0 && length > 0 && strchr("-_.:+/", c) != NULL);
        if (is_kept && has_gap) {
            name[length++] = gap;
        }
        if (is_kept) {
            name[length++] = c;
        }
        has_gap = !is_kept && length > 0;
    }
    memset(name + length, 0, DISK_NAME_BYTES - length);
}

static void name_by_position(unsigned id, char name[DISK_NAME_BYTES])
{
    snprintf(name, DISK_NAME_BYTES, "%s-%u", kinds[id / DISKS_MAX]->name, id % DISKS_MAX);
}

static void examine(struct walk *walk, struct disk_info *disk, struct disk_layout *layout)
{
    const struct disk_kind *driver = kinds[walk->id / DISKS_MAX];
    *disk = (struct disk_info){.id = walk->id,
                               .bytes = walk->bytes,
                               .sector_bytes = MACHINE_SECTOR_BYTES,
                               .holds = DISK_HOLDS_UNKNOWN};
    *layout = (struct disk_layout){0};
    snprintf(disk->driver, sizeof disk->driver, "%s", driver->name);
    bool is_open = driver->describe == NULL || driver->describe(disk);
    if (!is_open) {
        close_disk();
        is_open = open_id(walk->id, &walk->bytes) == STATUS_OK;
    }
    clean_name(disk->model, ' ');
    clean_name(disk->serial, '_');
    if (disk->serial[0] == 0) {
        name_by_position(disk->id, disk->serial);
    }
    if (is_open) {
        disk_owner_find(disk, layout);
    }
}

/* A name decides which disk is erased, so none may fit two. */
static void make_serials_unique(struct disk_info *disks, unsigned count)
{
    for (unsigned round = 0; round < count; round++) { /* a serial number may equal a position */
        bool is_shared[ID_END] = {false};
        for (unsigned at = 0; at < count; at++) {
            for (unsigned other = 0; other < count; other++) {
                is_shared[at] |= other != at && strcmp(disks[at].serial, disks[other].serial) == 0;
            }
        }
        for (unsigned at = 0; at < count; at++) {
            if (is_shared[at]) {
                name_by_position(disks[at].id, disks[at].serial);
            }
        }
    }
}

unsigned disk_list(struct disk_info *disks, unsigned capacity)
{
    struct walk walk = {0};
    struct disk_layout layout;
    unsigned count = 0;
    for (close_disk(); count < capacity && open_next(&walk); close_disk()) {
        examine(&walk, &disks[count++], &layout);
    }
    make_serials_unique(disks, count);
    return count;
}

/* A driver's disks must be started in order. */
enum status disk_open(const struct disk_info *disk)
{
    const struct disk_info wanted = *disk; /* it may be `selected` */
    struct walk walk = {.next_id = wanted.id - wanted.id % DISKS_MAX};
    for (close_disk(); walk.next_id <= wanted.id && open_next(&walk); close_disk()) {
        if (walk.id != wanted.id) {
            continue;
        }
        struct disk_info found;
        struct disk_layout layout;
        char position[DISK_NAME_BYTES];
        examine(&walk, &found, &layout);
        name_by_position(walk.id, position);
        if (found.bytes == wanted.bytes && strcmp(found.model, wanted.model) == 0 &&
            (strcmp(found.serial, wanted.serial) == 0 || strcmp(position, wanted.serial) == 0)) {
            selected = found;
            return STATUS_OK;
        }
    }
    return why_none(&walk);
}

const struct disk_info *disk_selected(void)
{
    return selected.bytes != 0 ? &selected : NULL;
}

static void log_choice(unsigned id, uint64_t bytes)
{
    platform_log(LOG_INFO, "disk: %s, %llu MiB", kinds[id / DISKS_MAX]->name,
                 (unsigned long long)(bytes >> 20));
}

/* -- a node without a built-in agent -- */

enum status disk_start(const struct boot_config *boot)
{
    struct walk walk = {0};
    enum disk_content best = DISK_OF_OTHERS;
    unsigned best_id = 0, usable = 0, foreign = 0;
    while (best != DISK_OF_NODE && open_next(&walk)) {
        const enum disk_content content =
            disk_content_look(boot, whole_blocks(walk.bytes), disk_raw_read);
        usable++;
        foreign += content == DISK_OF_OTHERS;
        if (content < best) {
            best = content;
            best_id = walk.id;
        }
        if (content != DISK_OF_NODE) {
            close_disk();
        }
    }
    /* An unreadable disk is taken if it is the only one, so that the node reports it. */
    if (best == DISK_OF_OTHERS || (best == DISK_UNREADABLE && usable > 1)) {
        if (foreign > 0) {
            platform_restart(
                "boot: the disk holds data of others, and is not written: " FOREIGN_REMEDY);
        }
        return usable > 0 ? STATUS_IO_ERROR : why_none(&walk);
    }
    const enum status status = best == DISK_OF_NODE ? STATUS_OK : open_id(best_id, &walk.bytes);
    if (status == STATUS_OK) {
        disk_device_set_store((struct disk_extent){
            0, disk_content_used_bytes(boot, whole_blocks(walk.bytes), disk_raw_read)});
        log_choice(best_id, walk.bytes);
    }
    return status;
}

/* -- a node with a built-in agent -- */

static enum rank rank_of(const struct disk_info *disk, const struct boot_config *boot)
{
    switch (disk->holds) {
    case DISK_HOLDS_NOTHING:
        return disk->bytes >= disk_bytes_min(boot->world_memory_bytes) ? RANK_BLANK : RANK_SMALL;
    case DISK_HOLDS_UNKNOWN:
        return RANK_UNREADABLE;
    case DISK_HOLDS_NODE:
        break;
    default:
        return RANK_FOREIGN;
    }
    if (disk->node_number == 0) {
        return disk->is_installed ? RANK_FOREIGN : RANK_DAMAGED;
    }
    if (disk->node_number != boot->node_number ||
        memcmp(disk->cluster_id, boot->cluster_id, sizeof disk->cluster_id) != 0) {
        return RANK_OTHER_NODE;
    }
    return disk->is_installed ? RANK_INSTALLED : RANK_OWN;
}

static enum status explain(enum rank rank, const struct disk_info *disk,
                           const struct boot_config *boot, char reason[REASON_BYTES_MAX])
{
    const bool is_ours = memcmp(disk->cluster_id, boot->cluster_id, sizeof disk->cluster_id) == 0;
    switch (rank) {
    case RANK_SMALL:
        snprintf(reason, REASON_BYTES_MAX,
                 "the disk has %llu MiB; give the node one of at least %llu MiB",
                 (unsigned long long)(disk->bytes >> 20),
                 (unsigned long long)(disk_bytes_min(boot->world_memory_bytes) >> 20) + 1);
        return STATUS_NO_SPACE;
    case RANK_OTHER_NODE:
        snprintf(
            reason, REASON_BYTES_MAX,
            "the disk holds data of node %u of %s cluster, and is not written: " FOREIGN_REMEDY,
            (unsigned)disk->node_number, is_ours ? "this" : "another");
        return STATUS_FOREIGN;
    case RANK_FOREIGN:
        snprintf(reason, REASON_BYTES_MAX,
                 "the disk holds data of others, and is not written: " FOREIGN_REMEDY);
        return STATUS_FOREIGN;
    default:
        snprintf(reason, REASON_BYTES_MAX,
                 "the disk %s cannot be read or written; check its cables, or replace it",
                 disk->serial);
        return STATUS_IO_ERROR;
    }
}

/* A store whose size is unknown may reach the end of the disk. */
static enum status lay_out_whole_disk(const struct boot_config *boot, enum rank rank,
                                      uint64_t bytes, struct disk_layout *layout)
{
    const uint64_t store_bytes = disk_owner_store_bytes(0);
    const uint64_t reserved_bytes =
        rank == RANK_BLANK || store_bytes != 0 ? disk_bytes_min(boot->world_memory_bytes) : bytes;
    const enum status status =
        disk_label_claim(boot, bytes, store_bytes, reserved_bytes, &layout->state);
    const bool has_state = layout->state.bytes != 0;
    layout->data.bytes = has_state ? layout->state.offset : bytes;
    layout->end.bytes = smaller(DISK_END_BYTES, bytes - layout->state.offset - layout->state.bytes);
    layout->end.offset = bytes - layout->end.bytes;
    return status;
}

struct choice {
    enum rank rank;
    struct disk_info disk;
    struct disk_layout layout;
};

static enum status choose(const struct boot_config *boot, struct choice *best,
                          char reason[REASON_BYTES_MAX])
{
    struct walk walk = {0};
    *best = (struct choice){.rank = RANK_NONE};
    for (close_disk(); open_next(&walk); close_disk()) {
        struct choice found;
        examine(&walk, &found.disk, &found.layout);
        found.rank = rank_of(&found.disk, boot);
        if (found.rank == RANK_INSTALLED && best->rank == RANK_INSTALLED) {
            snprintf(reason, REASON_BYTES_MAX,
                     "this node is installed on two disks, %s and %s; remove the older one",
                     best->disk.serial, found.disk.serial);
            close_disk();
            return STATUS_EXISTS;
        }
        if (found.rank < best->rank) {
            *best = found;
        }
    }
    if (best->rank == RANK_NONE) {
        snprintf(reason, REASON_BYTES_MAX,
                 "there is no usable disk; give the node one that it may write: NVMe, SATA (in "
                 "AHCI mode), virtio or virtio-scsi");
        return why_none(&walk);
    }
    return STATUS_OK;
}

enum status disk_select(const struct boot_config *loaded, bool is_installed,
                        struct disk_layout *layout, char reason[REASON_BYTES_MAX])
{
    struct choice best;
    *layout = (struct disk_layout){0};
    const enum status status = choose(loaded, &best, reason);
    if (status != STATUS_OK) {
        return status;
    }
    if (is_installed && best.rank != RANK_INSTALLED) {
        snprintf(reason, REASON_BYTES_MAX,
                 "the disk that this node booted from is unreadable, or its partitions have "
                 "changed; check it, or install the node again");
        return STATUS_IO_ERROR;
    }
    if (best.rank >= RANK_UNREADABLE) {
        return explain(best.rank, &best.disk, loaded, reason);
    }
    if (disk_open(&best.disk) != STATUS_OK || rank_of(&selected, loaded) != best.rank ||
        (best.rank != RANK_INSTALLED &&
         lay_out_whole_disk(loaded, best.rank, whole_blocks(selected.bytes), &best.layout) !=
             STATUS_OK)) {
        close_disk();
        return explain(RANK_UNREADABLE, &best.disk, loaded, reason);
    }
    *layout = best.layout;
    data_region = layout->data;
    log_choice(selected.id, selected.bytes);
    platform_log(LOG_INFO, "disk: serial number %s%s", selected.serial,
                 selected.is_installed ? ", installed" : "");
    return STATUS_OK;
}

static uint64_t default_store_bytes(uint64_t world_bytes)
{
    const uint64_t staging_bytes = disk_staging_bytes(world_bytes);
    const bool has_room = data_region.bytes >= disk_bytes_min(world_bytes) + staging_bytes;
    return smaller(data_region.bytes - (has_room ? staging_bytes : 0),
                   larger(DISK_USED_WORLDS * world_bytes, DISK_USED_BYTES_PLAIN));
}

void disk_place_store(const struct boot_config *effective, uint64_t wanted_bytes)
{
    const uint64_t limit = smaller(data_region.bytes, DISK_BYTES_MAX);
    const uint64_t existing = smaller(disk_owner_store_bytes(data_region.offset), limit);
    uint64_t bytes = larger(smaller(wanted_bytes, limit), existing);
    if (bytes == 0) {
        bytes = smaller(default_store_bytes(effective->world_memory_bytes), limit);
    } else if (existing != 0 && disk_store_offset(existing) != disk_store_offset(bytes)) {
        bytes = existing; /* its pages would have to move */
    }
    disk_device_set_store((struct disk_extent){data_region.offset, whole_blocks(bytes)});
}
