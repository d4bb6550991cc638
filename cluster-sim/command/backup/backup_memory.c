#include "cluster-sim/command/backup/backup_memory.h"

#include <errno.h>
#include <glib.h>
#include <inttypes.h>
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "cluster-sim/command/state/disk.h"

enum { FANOUT_BITS = 6 };
static_assert(TREE_FANOUT == 1 << FANOUT_BITS, "a page's number is its path in the tree");

struct backup_memory {
    struct backup_input *input;
    /* Of a repository: */
    struct tree_node path[TREE_LEVELS + 1]; /* [level]: the last one read; none has level 0 */
    GHashTable *lost;                       /* numbers of pages */
    /* Of a file: */
    struct stretch copy; /* has each page at its own offset */
    uint8_t key[crypto_stream_chacha20_KEYBYTES];
};

/* --- A repository --- */

/* False: it is damaged. */
static bool find_page(struct backup_memory *memory, uint32_t page, struct tree_item *item)
{
    *item = tree_top(memory->input->entry->root.top);
    while (item->level > 0 && item->address.run != 0) {
        struct tree_node *node = &memory->path[item->level];
        if ((node->level != item->level || node->index != item->index) &&
            !tree_read_node(&memory->input->repository, item, node)) {
            node->level = 0;
            return false;
        }
        *item = tree_child(node, (page >> FANOUT_BITS * (item->level - 1)) % TREE_FANOUT);
    }
    return true;
}

static enum status read_from_repository(void *context, uint32_t page, uint8_t *content)
{
    struct backup_memory *memory = context;
    struct tree_item item;
    memset(content, 0, STORED_PAGE_BYTES);
    if (!find_page(memory, page, &item) ||
        (item.address.run != 0 && !tree_read_page(&memory->input->repository, &item, content))) {
        g_hash_table_add(memory->lost, GUINT_TO_POINTER(page));
    }
    return replay_apply(&memory->input->replay, page, content);
}

static bool is_lost(void *context, uint32_t page)
{
    const struct backup_memory *memory = context;
    return g_hash_table_contains(memory->lost, GUINT_TO_POINTER(page));
}

/* --- A file --- */

/* It also decrypts. */
static void encrypt_page(const struct backup_memory *memory, uint64_t page, uint8_t *content)
{
    static_assert(sizeof page == crypto_stream_chacha20_NONCEBYTES, "the number is the nonce");
    (void)crypto_stream_chacha20_xor(content, content, STORED_PAGE_BYTES, (const uint8_t *)&page,
                                     memory->key);
}

static enum status read_from_copy(void *context, uint32_t page, uint8_t *content)
{
    const struct backup_memory *memory = context;
    if ((memory->input->content.pages[page / 64] >> page % 64 & 1) == 0) {
        memset(content, 0, STORED_PAGE_BYTES);
        return STATUS_OK;
    }
    if (pread(memory->copy.file, content, STORED_PAGE_BYTES, (off_t)page * STORED_PAGE_BYTES) !=
        STORED_PAGE_BYTES) {
        return STATUS_IO_ERROR;
    }
    encrypt_page(memory, page, content);
    return STATUS_OK;
}

static enum outcome refuse_copy(const struct backup_memory *memory, const char *directory,
                                const char *why)
{
    const uint64_t bytes = (uint64_t)memory->input->content.facts.page_count * STORED_PAGE_BYTES;
    return outcome_fail(OUTCOME_FAILED,
                        "a temporary copy of the backup needs %" PRIu64 " MiB in %s (%s); set "
                        "TMPDIR to another directory",
                        (bytes >> 20) + 1, directory, why);
}

static enum outcome copy_file(struct backup_memory *memory)
{
    _Alignas(64) uint8_t content[STORED_PAGE_BYTES];
    const char *chosen = getenv("TMPDIR");
    const char *directory = chosen != NULL && *chosen != 0 ? chosen : "/var/tmp";
    const uint64_t bytes = (uint64_t)memory->input->content.facts.page_count * STORED_PAGE_BYTES;
    g_autofree char *within = g_build_filename(directory, "copy", NULL);
    scratch_choose(within);
    const char *wrong = access(directory, W_OK) != 0 ? strerror(errno) : scratch_new(&memory->copy);
    if (wrong != NULL) {
        return refuse_copy(memory, directory, wrong);
    }
    if (file_free_bytes(directory) < bytes + COMMAND_FREE_BYTES_MIN) {
        return refuse_copy(memory, directory, strerror(ENOSPC));
    }
    if (secrets_draw_bytes(memory->key, sizeof memory->key) != 0) {
        return outcome_fail(OUTCOME_FAILED, "this machine gives no random numbers");
    }
    struct progress_meter meter = progress_begin("reading the backup", bytes);
    for (;;) {
        uint32_t page;
        const enum status status = backup_input_next(memory->input, &page, content);
        if (status != STATUS_OK) {
            return status == STATUS_EMPTY ? OUTCOME_OK : backup_input_refuse(memory->input, status);
        }
        encrypt_page(memory, page, content);
        const int error = lseek(memory->copy.file, (off_t)page * STORED_PAGE_BYTES, SEEK_SET) < 0
                              ? errno
                              : file_write_all(memory->copy.file, content, sizeof content);
        if (error != 0) {
            return refuse_copy(memory, directory, strerror(error));
        }
        progress_add(&meter, sizeof content);
    }
}

/* --- Either --- */

enum outcome backup_memory_open(struct backup_input *input, struct stored_memory *memory)
{
    struct backup_memory *own = g_new0(struct backup_memory, 1);
    const bool is_file = input->entry == NULL;
    own->input = input;
    own->lost = g_hash_table_new(NULL, NULL);
    own->copy.file = -1;
    *memory = (struct stored_memory){.context = own,
                                     .pages_max = input->content.facts.world_memory_mib *
                                                  ((1u << 20) / STORED_PAGE_BYTES),
                                     .read = is_file ? read_from_copy : read_from_repository,
                                     .is_lost = is_lost};
    return is_file ? copy_file(own) : OUTCOME_OK;
}

void backup_memory_close(struct stored_memory *memory)
{
    struct backup_memory *own = memory->context;
    if (own->copy.file >= 0) {
        close(own->copy.file);
    }
    g_hash_table_destroy(own->lost);
    explicit_bzero(own, sizeof *own);
    g_free(own);
}
