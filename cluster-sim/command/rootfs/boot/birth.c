#include "cluster-sim/command/rootfs/boot/birth.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/progress.h"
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
    struct backup_page *pages;
    uint64_t digest;
    struct system_marks marks;
    uint32_t page_count;
};

static int draw_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    (void)context;
    int error = secrets_draw_history(&secrets->network);
    return error == 0 ? ssh_keys_draw(cluster, &secrets->ssh) : error;
}

static void tell_pages(const char *work, uint32_t done, uint32_t all)
{
    if (progress_is_due()) {
        progress("  %s: %u %%", work, (unsigned)((uint64_t)done * 100 / all));
    }
}

/* Each page as it is with the system's bytes: who it is then, and whether it is there at all. */
static int fill_pages(struct birth *birth)
{
    uint8_t content[DISK_BLOCK_BYTES];
    uint32_t kept = 0;
    uint64_t filled = 0, hashes = 0;
    birth->record = birth->source.record;
    int error = 0;
    for (uint32_t at = 0; at < birth->page_count && error == 0; at++) {
        struct backup_page page = birth->pages[at];
        tell_pages("building the world's image", at, birth->page_count);
        if (world_source_page(&birth->source, page.page, content) != STATUS_OK) {
            return EIO;
        }
        if (system_marks_fill(&birth->marks, content, &error)) {
            bool is_zero = first_world_is_zero(content);
            page.hash = is_zero ? 0 : image_hash_content(page.page, content);
            birth->record.checks -= image_page_check(birth->source.image, page.page);
            birth->record.checks += is_zero ? 0 : page_check(page.page, content);
            filled++;
        }
        hashes += page.hash;
        if (page.hash != 0) {
            birth->pages[kept++] = page;
        }
    }
    birth->digest = hashes + world_record_hash(&birth->record);
    birth->page_count = kept;
    /* Fewer are right: a later member of the archive may have taken a file's place. */
    if (error == 0 && (filled > birth->marks.count || (filled == 0 && birth->marks.count > 0))) {
        (void)outcome_fail(OUTCOME_FAILED,
                           "the world took %llu pages of its system's files, not %llu",
                           (unsigned long long)filled, (unsigned long long)birth->marks.count);
        return ECANCELED;
    }
    return error;
}

static enum status read_page(void *context, uint32_t at, uint8_t content[DISK_BLOCK_BYTES])
{
    struct birth *birth = context;
    int error = 0;
    tell_pages("writing the disks", at, birth->page_count);
    enum status status = world_source_page(&birth->source, birth->pages[at].page, content);
    if (status == STATUS_OK) {
        (void)system_marks_fill(&birth->marks, content, &error);
    }
    return error == 0 ? status : STATUS_IO_ERROR;
}

static int put_world(struct birth *birth, const struct cluster *cluster,
                     const struct cluster_secrets *secrets)
{
    const struct first_world world = {
        .record = &birth->record,
        .digest = birth->digest,
        .pages = birth->pages,
        .page_count = birth->page_count,
        .term = 1,
        .read = read_page,
        .context = birth,
    };
    return first_world_write(cluster, secrets, &world);
}

static int bear_with_marks(const struct cluster *cluster, const struct cluster_secrets *secrets,
                           struct create_options options)
{
    struct birth birth = {.source = {.disk = -1}};
    int tar = open(SYSTEM_FILE, O_RDONLY | O_CLOEXEC);
    int error = tar < 0 ? errno : system_marks_write(&birth.marks, tar, BIRTH_SYSTEM);
    options.system = BIRTH_SYSTEM;
    error = error == 0 ? cradle_bear(cluster, &options, CRADLE_MARKED, &birth.source) : error;
    if (error == 0) {
        birth.pages = world_source_pages(&birth.source, &birth.page_count);
        error = birth.pages == NULL ? ENOMEM : fill_pages(&birth);
    }
    error = error == 0 ? put_world(&birth, cluster, secrets) : error;
    world_source_close(&birth.source);
    free(birth.pages);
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
