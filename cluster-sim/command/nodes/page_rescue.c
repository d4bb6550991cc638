#include "cluster-sim/command/nodes/page_rescue.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/nodes/world_source.h"

struct page_rescue {
    struct cluster cluster;
    struct page_source first;
    int folder;
    uint32_t moment;
    uint32_t lost; /* UINT32_MAX: none */
};

/* The disk is opened for each page, as a running node moves on. CORRUPT: it has that content,
 * damaged. EMPTY: it has no world. NOT_FOUND: anything else. */
static enum status read_from(const struct page_rescue *rescue, unsigned node, uint32_t page,
                             struct page_sums *sums, uint8_t *content)
{
    struct world_source other;
    struct page_sums found;
    char reason[REASON_BYTES_MAX];
    enum status status =
        rescue->moment != 0
            ? world_source_of_moment(&other, &rescue->cluster, node, rescue->moment, reason)
            : world_source_open(&other, &rescue->cluster, node, reason);
    if (status != STATUS_OK) {
        return status == STATUS_EMPTY ? status : STATUS_NOT_FOUND;
    }
    const struct page_source plain = store_pinned_source(store_file_store(other.file));
    const bool is_same = plain.find(plain.context, page, &found) == STATUS_OK &&
                         found.hash == sums->hash && found.check == sums->check;
    status = is_same ? plain.read(plain.context, page, 0, content, &found) : STATUS_NOT_FOUND;
    world_source_close(&other);
    if (status == STATUS_OK) {
        *sums = found;
    }
    return status == STATUS_OK || status == STATUS_CORRUPT ? status : STATUS_NOT_FOUND;
}

static enum status find_page(void *context, uint32_t page, struct page_sums *out)
{
    const struct page_rescue *rescue = context;
    return rescue->first.find(rescue->first.context, page, out);
}

static enum status next_page(void *context, uint32_t from, uint32_t *page)
{
    const struct page_rescue *rescue = context;
    return rescue->first.next(rescue->first.context, from, page);
}

static enum status read_page(void *context, uint32_t page, uint32_t ahead, uint8_t *content,
                             struct page_sums *out)
{
    struct page_rescue *rescue = context;
    enum status status = rescue->first.read(rescue->first.context, page, ahead, content, out);
    if (status != STATUS_CORRUPT || find_page(rescue, page, out) != STATUS_OK) {
        return status;
    }
    const int before = folder_visit(rescue->folder);
    bool is_lost = true;
    for (unsigned node = 1; node <= rescue->cluster.nodes && status != STATUS_OK && before >= 0;
         node++) {
        status = read_from(rescue, node, page, out, content);
        is_lost = is_lost && (status == STATUS_CORRUPT || status == STATUS_EMPTY);
    }
    if (!folder_return(before)) {
        return STATUS_IO_ERROR;
    }
    rescue->lost = is_lost ? page : UINT32_MAX;
    return status == STATUS_OK ? STATUS_OK : STATUS_CORRUPT;
}

struct page_rescue *page_rescue_wrap(const struct cluster *cluster, uint32_t moment,
                                     struct page_source *pages)
{
    struct page_rescue *rescue = malloc(sizeof *rescue);
    if (rescue != NULL) {
        *rescue = (struct page_rescue){.cluster = *cluster,
                                       .first = *pages,
                                       .folder = open(".", O_PATH | O_CLOEXEC),
                                       .moment = moment,
                                       .lost = UINT32_MAX};
        *pages = (struct page_source){
            .context = rescue, .find = find_page, .read = read_page, .next = next_page};
    }
    return rescue;
}

bool page_rescue_is_lost(const struct page_rescue *rescue, uint32_t page)
{
    return rescue->lost == page;
}

void page_rescue_free(struct page_rescue *rescue)
{
    if (rescue != NULL) {
        close(rescue->folder);
        free(rescue);
    }
}
