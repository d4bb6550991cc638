#include "cluster-sim/command/disks/first_world.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/disks/published_ports.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/state/placement.h"
#include "replicate/store/store_restore_points.h"
#include "replicate/store/store_transfer.h"

static_assert(STORE_BLOCK_BYTES == DISK_BLOCK_BYTES, "a page is a block");

/* --- Into the disk of one node --- */

static enum status import_pages(const struct first_world *world, struct store_file *file)
{
    _Alignas(64) uint8_t content[STORE_BLOCK_BYTES];
    struct progress_meter meter =
        progress_begin("writing the disks", (uint64_t)world->page_count * sizeof content);
    enum status status = store_file_prepare(file);
    uint32_t page;
    while (status == STATUS_OK &&
           (status = world->next(world->context, &page, content)) == STATUS_OK) {
        while ((status = store_import_page(store_file_store(file), page, content)) == STATUS_BUSY) {
            store_file_work(file);
        }
        progress_add(&meter, sizeof content);
    }
    explicit_bzero(content, sizeof content);
    return status == STATUS_EMPTY ? STATUS_OK : status;
}

static void keep_only(struct checkpoint *checkpoint, unsigned node)
{
    for (uint32_t at = 0; at < checkpoint->member_count; at++) {
        if (raft_id_node(checkpoint->members[at].raft_id) == node) {
            checkpoint->members[0] = checkpoint->members[at];
        }
    }
    memset(checkpoint->members + 1, 0, sizeof checkpoint->members - sizeof *checkpoint->members);
    checkpoint->member_count = 1;
}

static enum status import(const struct first_world *world, struct store_file *file)
{
    struct store *store = store_file_store(file);
    struct checkpoint checkpoint = *store_checkpoint(store); /* of a cluster that begins */
    const struct first_world_survivor *survivor = world->survivor;
    const bool has_points = survivor != NULL && survivor->points != NULL;
    struct moment_list list;
    moment_list_clear(&list);
    retention_set(&list, retention_or(world->retention, RETENTION_DEFAULT));
    store_tell_moments(store, has_points ? survivor->points : &list);
    enum status status = import_pages(world, file);
    if (status != STATUS_OK) {
        return status;
    }
    checkpoint.raft_term = world->term;
    checkpoint.epoch = world->record->epoch;
    checkpoint.digest = *world->digest;
    checkpoint.record = *world->record;
    if (survivor != NULL) {
        keep_only(&checkpoint, survivor->node);
    }
    while ((status = store_import_end(store, &checkpoint)) == STATUS_BUSY) {
        store_file_work(file);
    }
    if (status == STATUS_OK && has_points) {
        return survivor->add_images(survivor->context, file);
    }
    return status == STATUS_INVALID ? STATUS_CORRUPT : status;
}

/* --- For hosts --- */

bool first_world_is_zero(const uint8_t content[DISK_BLOCK_BYTES])
{
    return content[0] == 0 && memcmp(content, content + 1, DISK_BLOCK_BYTES - 1) == 0;
}

/* The blocks from the log on that are not zeros. */
static int pack_blocks(int image, FILE *file)
{
    struct first_world_block block;
    off_t from = DISK_LOG_OFFSET;
    struct stat about;
    if (fstat(image, &about) != 0) {
        return errno;
    }
    struct progress_meter meter =
        progress_begin("packing the world", (uint64_t)about.st_blocks * 512);
    while ((from = lseek(image, from, SEEK_DATA)) >= 0) {
        off_t hole = lseek(image, from, SEEK_HOLE);
        for (from -= from % DISK_BLOCK_BYTES; from < hole; from += DISK_BLOCK_BYTES) {
            if (pread(image, block.content, sizeof block.content, from) !=
                (ssize_t)sizeof block.content) {
                return EIO;
            }
            progress_add(&meter, sizeof block.content);
            block.number = (uint64_t)from / DISK_BLOCK_BYTES;
            if (!first_world_is_zero(block.content) && fwrite(&block, sizeof block, 1, file) != 1) {
                return errno;
            }
        }
    }
    return errno == ENXIO ? 0 : errno; /* ENXIO: nothing but a hole follows */
}

static int pack(const char *image_path)
{
    int image = open(image_path, O_RDONLY | O_CLOEXEC);
    int descriptor =
        open(FIRST_WORLD_FILE, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    FILE *file = image < 0 || descriptor < 0 ? NULL : fdopen(descriptor, "w");
    int error = file == NULL ? errno : pack_blocks(image, file);
    if (error == 0 && (fflush(file) != 0 || fsync(descriptor) != 0)) {
        error = errno;
    }
    if (file != NULL) {
        fclose(file);
    } else if (descriptor >= 0) {
        close(descriptor);
    }
    if (image >= 0) {
        close(image);
    }
    return error;
}

/* --- For all that begin with it --- */

/* A world is written to the disk of one node, and from there reaches the others. */
struct writing {
    const struct cluster *cluster;
    const struct cluster_secrets *secrets;
    struct store_file *file;
    unsigned node;
    bool alone;                 /* the others begin without the world */
    char path[NODE_PATH_BYTES]; /* of that disk */
};

/* On this machine all disks are written at the same time. */
static int add_other_disks(const struct writing *writing)
{
    char path[NODE_PATH_BYTES];
    int error = 0;
    const node_set others =
        writing->cluster->members & ~node_set_of(cluster_first_node(writing->cluster));
    FOR_EACH_NODE (node, writing->alone ? 0 : others) {
        error = error != 0 ? error
                           : store_file_add_image(writing->file, node_path(path, node, "disk.img"));
    }
    return error;
}

static int finish_disk(const struct writing *writing, unsigned node)
{
    return store_file_finish(writing->file, writing->alone ? 0 : node - 1, node,
                             writing->secrets->incarnations[node - 1]);
}

/* For hosts there is one temporary disk, whose blocks go into the bundles. */
static int create_disk(const struct writing *writing)
{
    return disk_write_first(writing->cluster, writing->secrets, writing->node, writing->path);
}

static int pack_disk(const struct writing *writing)
{
    return pack(writing->path);
}

static int write_head(const struct writing *writing, unsigned node)
{
    char path[NODE_PATH_BYTES];
    uint8_t head[STORE_FILE_HEAD_BYTES];
    store_file_head(writing->file, node, writing->secrets->incarnations[node - 1], head);
    return file_write(node_path(path, node, "first-disk"), head, sizeof head);
}

static int remove_disk(const struct writing *writing)
{
    return unlink(writing->path) == 0 ? 0 : errno;
}

/* In this order. Each returns 0 or an errno value; only `finish_node` is never NULL. */
static const struct steps {
    int (*before_open)(const struct writing *writing);
    int (*before_pages)(const struct writing *writing);
    int (*after_pages)(const struct writing *writing);
    int (*finish_node)(const struct writing *writing, unsigned node);
    int (*clean_up)(const struct writing *writing);
} steps_by_placement[PLACEMENT_KINDS] = {
    [PLACEMENT_LOCAL] = {.before_pages = add_other_disks, .finish_node = finish_disk},
    [PLACEMENT_HOSTS] = {.before_open = create_disk,
                         .after_pages = pack_disk,
                         .finish_node = write_head,
                         .clean_up = remove_disk},
};

static int take_step(int (*step)(const struct writing *), const struct writing *writing)
{
    return step == NULL ? 0 : step(writing);
}

static int give_to_all(const struct steps *steps, const struct writing *writing)
{
    int error = take_step(steps->after_pages, writing);
    FOR_EACH_NODE (node, writing->cluster->members) {
        if (error != 0) {
            break;
        }
        if (!writing->alone || node == writing->node) {
            error = steps->finish_node(writing, node);
        }
    }
    return error;
}

/* A backup is a stream, so only the new disk lets the world's files be read. */
static void report_ports(const struct writing *writing)
{
    struct store *store = store_file_store(writing->file);
    store_pin(store);
    const struct page_view pages = {.base = store_pinned_source(store),
                                    .pages_max = store_file_machine(writing->file)->pages_max};
    published_ports_report(&pages, writing->cluster);
}

enum status first_world_put(const struct cluster *cluster, const struct cluster_secrets *secrets,
                            const struct first_world *world, int *error)
{
    const struct steps *steps = &steps_by_placement[placement_of(cluster)->kind];
    struct writing writing = {.cluster = cluster,
                              .secrets = secrets,
                              .node = world->survivor != NULL ? world->survivor->node : 1,
                              .alone = world->survivor != NULL};
    struct boot_config boot;
    *error =
        disk_read_boot_configuration(node_path(writing.path, writing.node, "boot.conf"), &boot);
    node_path(writing.path, writing.node, "disk.img");
    *error = *error != 0 ? *error : take_step(steps->before_open, &writing);
    if (*error != 0) {
        return STATUS_IO_ERROR;
    }
    enum status status = store_file_write(&writing.file, writing.path, &boot);
    if (status == STATUS_OK) {
        *error = take_step(steps->before_pages, &writing);
        if (*error == 0) {
            status = import(world, writing.file);
            *error =
                status == STATUS_OK ? give_to_all(steps, &writing) : store_file_error(writing.file);
        }
        if (*error == 0 && status == STATUS_OK && !writing.alone &&
            placement_of(cluster)->has_world_address) {
            report_ports(&writing);
        }
        store_file_free(writing.file);
    }
    explicit_bzero(&boot, sizeof boot);
    int left = take_step(steps->clean_up, &writing);
    *error = *error == 0 && status == STATUS_OK ? left : *error;
    return *error == 0 ? status : STATUS_IO_ERROR;
}

int first_world_write(const struct cluster *cluster, const struct cluster_secrets *secrets,
                      const struct first_world *world)
{
    int error;
    enum status status = first_world_put(cluster, secrets, world, &error);
    if (status == STATUS_CLOSED) {
        return ECANCELED;
    }
    return status == STATUS_OK || error != 0 ? error : status == STATUS_NO_MEMORY ? ENOMEM : EIO;
}

int first_world_unpack(const char *path, const void *data, size_t bytes)
{
    struct first_world_block block;
    struct stat about = {.st_size = 0};
    uint64_t next = DISK_LOG_OFFSET / DISK_BLOCK_BYTES;
    int image = open(path, O_WRONLY | O_CLOEXEC);
    int error = image < 0 || fstat(image, &about) != 0 ? errno : bytes % sizeof block ? EINVAL : 0;
    struct progress_meter meter = progress_begin("writing the disk", bytes);
    for (size_t at = 0; at < bytes && error == 0; at += sizeof block) {
        progress_add(&meter, sizeof block);
        memcpy(&block, (const uint8_t *)data + at, sizeof block);
        if (block.number < next || block.number >= (uint64_t)about.st_size / DISK_BLOCK_BYTES) {
            error = EINVAL;
        } else if (pwrite(image, block.content, sizeof block.content,
                          (off_t)(block.number * DISK_BLOCK_BYTES)) !=
                   (ssize_t)sizeof block.content) {
            error = errno != 0 ? errno : EIO;
        }
        next = block.number + 1;
    }
    if (error == 0 && fsync(image) != 0) {
        error = errno;
    }
    if (image >= 0) {
        close(image);
    }
    return error;
}
