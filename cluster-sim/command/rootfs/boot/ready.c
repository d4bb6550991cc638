#include "cluster-sim/command/rootfs/boot/ready.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/tar_head.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/rootfs/boot/bootstrap.h"
#include "cluster-sim/command/rootfs/boot/ready_cache.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"
#include "include/abi/abi.h"
#include "include/disk/hash64.h"
#include "include/world/system_settings.h"
#include "replicate/world/image/image.h"
#include "replicate/world/image/page_check.h"

enum { SETTINGS_PAGES = SETTINGS_LATER_BYTES / DISK_BLOCK_BYTES, READ_PAGES = 64 };

/* --- The inputs of a first boot --- */

/* 0: it cannot be read. */
static uint64_t sum_of_file(const char *path)
{
    static uint8_t pages[READ_PAGES][DISK_BLOCK_BYTES];
    uint64_t sum = 0;
    uint32_t number = 0;
    ssize_t got = -1;
    int file = open(path, O_RDONLY | O_CLOEXEC);
    while (file >= 0 && (got = read(file, pages, sizeof pages)) > 0) {
        memset((uint8_t *)pages + got, 0, sizeof pages - (size_t)got);
        for (ssize_t at = 0; at * DISK_BLOCK_BYTES < got; at++) {
            sum += page_check(number++, pages[at]);
        }
    }
    if (file >= 0) {
        close(file);
    }
    return got == 0 ? sum : 0;
}

/* The C library has chosen its functions by the processor that it found. 0: there is no key. */
static uint64_t key_of(const struct cluster *cluster, const char *kernel)
{
    const char *processor = accel_processor(cluster);
    const uint64_t parts[] = {
        sum_of_file(kernel), sum_of_file(SYSTEM_FILE), hash64(0, processor, strlen(processor)),
        !placement_of(cluster)->has_agents && accel_tries_kvm(cluster), cluster->world_memory_mib};
    return parts[0] == 0 || parts[1] == 0 ? 0 : hash64(0, parts, sizeof parts);
}

static int copy_world(struct ready_world *world, struct world_source *source, uint64_t key)
{
    const uint32_t count = source->pages.sums.pages;
    int error = ready_world_new(world, count) ? 0 : ENOMEM;
    if (error == 0) {
        world->head->record = source->record;
        world->head->key = key;
        world->head->digest = source->digest;
    }
    for (uint32_t i = 0; i < count && error == 0; i++) {
        uint32_t page = 0;
        error = world_source_next(source, &page, NULL, world->contents[i]) == STATUS_OK ? 0 : EIO;
        world->numbers[i] = page;
    }
    return error;
}

static int bear(const struct cluster *cluster, const struct create_options *options, uint64_t key,
                struct ready_world *world)
{
    static struct world_source source;
    struct create_options bare = *options;
    bare.system = SYSTEM_FILE;
    bare.settings_bytes = 0;
    progress("starting its Python, once for all clusters of this size");
    int error = bootstrap_boot(cluster, &bare, BOOTSTRAP_READY, &source);
    error = error == 0 ? copy_world(world, &source, key) : error;
    world_source_close(&source);
    return bootstrap_remove(cluster, error);
}

static int find_or_boot(const struct cluster *cluster, const struct create_options *options,
                        struct ready_world *world)
{
    static struct ready_cache cache;
    char kernel[PATH_MAX];
    if (own_file_find(OWN_FILE_KERNEL, kernel) != OUTCOME_OK) {
        return ECANCELED;
    }
    uint64_t key = key_of(cluster, kernel);
    if (key == 0 || !ready_cache_open(&cache, key)) {
        return ENOTSUP;
    }
    int error = ready_cache_load(&cache, world) || ready_cache_lock(&cache) ? 0 : ENOTSUP;
    if (error == 0 && world->head == NULL && !ready_cache_load(&cache, world)) {
        error = bear(cluster, options, key, world);
        if (error == 0 && key_of(cluster, kernel) == key) { /* else it was rebuilt meanwhile */
            ready_cache_store(&cache, world);
        }
    }
    ready_cache_close(&cache);
    return error;
}

/* --- The world of one cluster --- */

struct own_world {
    struct world_record record;
    uint8_t facts[DISK_BLOCK_BYTES]; /* its first page: struct abi_info */
    uint8_t settings[SETTINGS_PAGES][DISK_BLOCK_BYTES];
    uint32_t *pages;
    const uint8_t **contents;
    uint64_t hashes;
    uint32_t count, given;
};

static void add_page(struct own_world *own, uint64_t number, const uint8_t *content)
{
    uint32_t page = (uint32_t)number;
    own->pages[own->count] = page;
    own->hashes += image_hash_content(page, content);
    own->contents[own->count++] = content;
}

/* Erase the template's shared ssh keys: a world would keep them if its node supplied none. */
static void add_facts(struct own_world *own, const uint8_t *content)
{
    static const struct abi_info none;
    memcpy(own->facts, content, sizeof own->facts);
    memset(own->facts + offsetof(struct abi_info, ssh_host_seed), 0, sizeof none.ssh_host_seed);
    memset(own->facts + offsetof(struct abi_info, ssh_owner_key), 0, sizeof none.ssh_owner_key);
    own->record.checks -= page_check(0, content);
    own->record.checks += page_check(0, own->facts);
    add_page(own, 0, own->facts);
}

/* Returns how often the world has room for settings: the pages behind its words are missing. */
static unsigned add_pages(struct own_world *own, const struct ready_world *world)
{
    static const uint8_t room[DISK_BLOCK_BYTES] = SETTINGS_LATER_WORDS;
    unsigned rooms = 0;
    for (uint64_t at = 0; at < world->head->page_count; at++) {
        uint32_t page = (uint32_t)world->numbers[at];
        if (page == 0) {
            add_facts(own, world->contents[at]);
            continue;
        }
        if (memcmp(world->contents[at], room, sizeof room) != 0 || rooms++ > 0) {
            add_page(own, page, world->contents[at]);
            continue;
        }
        own->record.checks -= page_check(page, room);
        for (uint32_t i = 0; i < SETTINGS_PAGES; i++) {
            if (!first_world_is_zero(own->settings[i])) {
                add_page(own, page + i, own->settings[i]);
                own->record.checks += page_check(page + i, own->settings[i]);
            }
        }
    }
    return rooms;
}

static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct own_world *own = context;
    if (own->given == own->count) {
        return STATUS_EMPTY;
    }
    *page = own->pages[own->given];
    memcpy(content, own->contents[own->given++], DISK_BLOCK_BYTES);
    return STATUS_OK;
}

static int put(const struct cluster *cluster, const struct cluster_secrets *secrets,
               const struct ready_world *ready, struct own_world *own)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_REALTIME, &now);
    own->record = ready->head->record;
    /* The time in the cache does not count as downtime. */
    own->record.wall_clock_ns = (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
    if (add_pages(own, ready) != 1) {
        (void)outcome_fail(OUTCOME_FAILED, "the world that was made has no place for its settings");
        return ECANCELED;
    }
    const uint64_t digest = own->hashes + world_record_hash(&own->record);
    const struct first_world world = {
        .record = &own->record,
        .digest = &digest,
        .page_count = own->count,
        .term = 1,
        .next = next_page,
        .context = own,
    };
    return first_world_write(cluster, secrets, &world);
}

int ready_put(const struct cluster *cluster, const struct cluster_secrets *secrets,
              const struct create_options *options)
{
    static struct own_world own;
    struct ready_world ready = {.head = NULL};
    /* Another QEMU may have another processor behind the same name, or compute wrong results. */
    if (!options->system_is_ready || !qemu_is_ours() ||
        options->settings_bytes + (size_t)2 * TAR_BLOCK_BYTES > SETTINGS_LATER_BYTES) {
        return ENOTSUP;
    }
    int error = find_or_boot(cluster, options, &ready);
    if (error == 0) {
        size_t most = ready.head->page_count + SETTINGS_PAGES;
        own = (struct own_world){.pages = calloc(most, sizeof *own.pages),
                                 .contents = calloc(most, sizeof *own.contents)};
        memcpy(own.settings, options->settings, options->settings_bytes);
        error = own.pages == NULL || own.contents == NULL ? ENOMEM
                                                          : put(cluster, secrets, &ready, &own);
        free(own.pages);
        free(own.contents);
    }
    ready_world_free(&ready);
    return error;
}
