#include "cluster-sim/command/rootfs/boot/birth.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/world_source.h"
#include "cluster-sim/command/rootfs/boot/cradle.h"
#include "cluster-sim/command/rootfs/boot/ready.h"
#include "cluster-sim/command/rootfs/boot/system_marks.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "replicate/world/image.h"
#include "replicate/world/page_check.h"
#include "replicate/world/world_record.h"

#define BIRTH_SYSTEM "birth.tar"

struct birth {
    struct world_record record; /* with the checks of these pages */
    struct world_source source;
    uint64_t hashes, digest;
    struct system_marks marks;
    uint64_t filled; /* pages that had a mark */
    int error;       /* errno of reading the archive */
};

static int draw_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    (void)context;
    int error = secrets_draw_history(&secrets->network);
    return error == 0 ? ssh_keys_draw(cluster, &secrets->ssh) : error;
}

/* The next page, with the system's bytes in place of a mark. */
static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct birth *birth = context;
    struct page_sums sums;
    enum status status = world_source_next(&birth->source, page, &sums, content);
    if (status != STATUS_OK) {
        birth->digest = birth->hashes + world_record_hash(&birth->record);
        return status;
    }
    if (system_marks_fill(&birth->marks, content, &birth->error)) {
        const bool is_zero = first_world_is_zero(content);
        sums.hash = is_zero ? 0 : image_hash_content(*page, content);
        birth->record.checks -= sums.check;
        birth->record.checks += is_zero ? 0 : page_check(*page, content);
        birth->filled++;
    }
    birth->hashes += sums.hash;
    return birth->error == 0 ? STATUS_OK : STATUS_IO_ERROR;
}

static int put_world(struct birth *birth, const struct cluster *cluster,
                     const struct cluster_secrets *secrets)
{
    const struct first_world world = {
        .record = &birth->record,
        .digest = &birth->digest,
        .page_count = birth->source.pages.sums.pages,
        .term = 1,
        .next = next_page,
        .context = birth,
    };
    birth->record = birth->source.record;
    const int error = first_world_write(cluster, secrets, &world);
    const uint64_t filled = birth->filled;
    /* Fewer are right: a later member of the archive may have taken a file's place. */
    if (error == 0 && (filled > birth->marks.count || (filled == 0 && birth->marks.count > 0))) {
        (void)outcome_fail(OUTCOME_FAILED,
                           "the world took %llu pages of its system's files, not %llu",
                           (unsigned long long)filled, (unsigned long long)birth->marks.count);
        return ECANCELED;
    }
    return birth->error != 0 ? birth->error : error;
}

static int bear_with_marks(const struct cluster *cluster, const struct cluster_secrets *secrets,
                           struct create_options options)
{
    struct birth birth = {.source = {.disk = -1}};
    int tar = open(SYSTEM_FILE, O_RDONLY | O_CLOEXEC);
    int error = tar < 0 ? errno : system_marks_write(&birth.marks, tar, BIRTH_SYSTEM);
    options.system = BIRTH_SYSTEM;
    error = error == 0 ? cradle_bear(cluster, &options, CRADLE_MARKED, &birth.source) : error;
    error = error == 0 ? put_world(&birth, cluster, secrets) : error;
    world_source_close(&birth.source);
    if (tar >= 0) {
        close(tar);
    }
    unlink(BIRTH_SYSTEM);
    return cradle_remove(cluster, error);
}

static int make_world(void *context, const struct cluster *cluster,
                      const struct cluster_secrets *secrets)
{
    const struct create_options *options = context;
    int error = ready_put(cluster, secrets, options);
    return error == ENOTSUP ? bear_with_marks(cluster, secrets, *options) : error;
}

bool birth_is_possible(void)
{
    return getenv("EIDOLON_KERNEL") == NULL && qemu_is_there();
}

struct create_heritage birth_heritage(const struct create_options *options)
{
    return (struct create_heritage){
        .keys = draw_keys, .disks = make_world, .context = (void *)(uintptr_t)options};
}
