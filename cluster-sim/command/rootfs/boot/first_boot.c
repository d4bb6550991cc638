#include "cluster-sim/command/rootfs/boot/first_boot.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/rootfs/boot/bootstrap.h"
#include "cluster-sim/command/rootfs/boot/ready.h"
#include "cluster-sim/command/rootfs/boot/system_marks.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "replicate/world/image/image.h"
#include "replicate/world/image/page_check.h"
#include "replicate/world/image/world_record.h"

#define FIRST_BOOT_SYSTEM "birth.tar"

struct first_boot {
    struct world_record record; /* with the checks of these pages */
    struct world_source source;
    uint64_t hashes, digest;
    struct system_marks marks;
    uint64_t filled; /* pages that had a mark */
    int error;       /* errno of reading the archive */
};

static int generate_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    (void)context;
    int error = secrets_draw_history(&secrets->network);
    return error == 0 ? ssh_keys_draw(cluster, &secrets->ssh) : error;
}

/* The next page, with the system's bytes in place of a mark. */
static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct first_boot *first_boot = context;
    struct page_sums sums;
    enum status status = world_source_next(&first_boot->source, page, &sums, content);
    if (status != STATUS_OK) {
        first_boot->digest = first_boot->hashes + world_record_hash(&first_boot->record);
        return status;
    }
    if (system_marks_fill(&first_boot->marks, content, &first_boot->error)) {
        const bool is_zero = first_world_is_zero(content);
        sums.hash = is_zero ? 0 : image_hash_content(*page, content);
        first_boot->record.checks -= sums.check;
        first_boot->record.checks += is_zero ? 0 : page_check(*page, content);
        first_boot->filled++;
    }
    first_boot->hashes += sums.hash;
    return first_boot->error == 0 ? STATUS_OK : STATUS_IO_ERROR;
}

static int put_world(struct first_boot *first_boot, const struct cluster *cluster,
                     const struct cluster_secrets *secrets)
{
    const struct first_world world = {
        .record = &first_boot->record,
        .digest = &first_boot->digest,
        .page_count = first_boot->source.pages.sums.pages,
        .term = 1,
        .next = next_page,
        .context = first_boot,
    };
    first_boot->record = first_boot->source.record;
    const int error = first_world_write(cluster, secrets, &world);
    const uint64_t filled = first_boot->filled;
    /* Fewer are right: a later member of the archive may have taken a file's place. */
    if (error == 0 &&
        (filled > first_boot->marks.count || (filled == 0 && first_boot->marks.count > 0))) {
        (void)outcome_fail(OUTCOME_FAILED,
                           "the world took %llu pages of its system's files, not %llu",
                           (unsigned long long)filled, (unsigned long long)first_boot->marks.count);
        return ECANCELED;
    }
    return first_boot->error != 0 ? first_boot->error : error;
}

static int boot_with_marks(const struct cluster *cluster, const struct cluster_secrets *secrets,
                           struct create_options options)
{
    struct first_boot first_boot = {.source = {.disk = -1}};
    int tar = open(SYSTEM_FILE, O_RDONLY | O_CLOEXEC);
    int error = tar < 0 ? errno : system_marks_write(&first_boot.marks, tar, FIRST_BOOT_SYSTEM);
    options.system = FIRST_BOOT_SYSTEM;
    error = error == 0 ? bootstrap_boot(cluster, &options, BOOTSTRAP_MARKED, &first_boot.source)
                       : error;
    error = error == 0 ? put_world(&first_boot, cluster, secrets) : error;
    world_source_close(&first_boot.source);
    if (tar >= 0) {
        close(tar);
    }
    unlink(FIRST_BOOT_SYSTEM);
    return bootstrap_remove(cluster, error);
}

static int make_world(void *context, const struct cluster *cluster,
                      const struct cluster_secrets *secrets)
{
    const struct create_options *options = context;
    int error = ready_put(cluster, secrets, options);
    return error == ENOTSUP ? boot_with_marks(cluster, secrets, *options) : error;
}

bool first_boot_is_possible(void)
{
    return getenv("EIDOLON_KERNEL") == NULL && qemu_is_there();
}

struct create_heritage first_boot_heritage(const struct create_options *options)
{
    return (struct create_heritage){
        .keys = generate_keys, .disks = make_world, .context = (void *)(uintptr_t)options};
}
