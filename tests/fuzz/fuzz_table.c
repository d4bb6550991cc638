/* The table of moments and the maps of their images, as they stand on a disk, all sealed by the
 * cluster's key. A disk with three moments is there; the input changes bytes of one image's leaf, root
 * and record, of the table, and of the ledger's header, or removes that.
 * What is accepted can be surveyed, read and gone back to, and no
 * checkpoint is harmed by it. */
#include <string.h>

#include "crypto/random.h"
#include "include/abi/abi.h"
#include "replicate/store/store_private.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/store_fill.h"

enum { PAGES = 128, NODE = 2, MOMENTS = 3, TURNS_MAX = 10000 };
#define DISK (64ull << 20)

static struct fuzz_machine machine;
static struct seal_keys keys;
static struct store *store;
static struct image *image;

static enum page_rights writable(void *context, uint32_t page)
{
    (void)context, (void)page;
    return PAGE_WRITE;
}

static void changing(void *context, uint32_t page, const uint8_t *captured)
{
    (void)context;
    store_page_changing(store, page, captured);
}

static void survey(void)
{
    for (unsigned turn = 0; store_upkeep_deadline_ns(store) != UINT64_MAX; turn++) {
        CHECK(turn < TURNS_MAX);
        store_upkeep_step(store);
        fake_disk_drain(&machine.fake);
        machine.fake.now_ns += 1000000;
    }
}

static void finish_checkpoint(void)
{
    enum status status = STATUS_OK;
    for (unsigned turn = 0; turn < TURNS_MAX && status == STATUS_OK; turn++) {
        status = store_checkpoint_step(store);
        fake_disk_complete(&machine.fake, false);
        machine.fake.now_ns += 1000000;
    }
    CHECK(status == STATUS_EMPTY);
}

/* Some pages change, and the checkpoint of that is a new moment of `list`. */
static void keep(struct moment_list *list, uint8_t epoch)
{
    const uint8_t content[STORE_BLOCK_BYTES] = {epoch};
    CHECK(image_put_page(image, 0, content) == STATUS_OK);
    CHECK(image_put_page(image, epoch * 25u % PAGES, content) == STATUS_OK);
    struct checkpoint next = {.raft_index = epoch,
                              .epoch = epoch,
                              .record = {.version = WORLD_RECORD_VERSION,
                                         .abi_version = ABI_VERSION,
                                         .memory_bytes = (uint64_t)PAGES * STORE_BLOCK_BYTES,
                                         .epoch = epoch}};
    next.digest = image_digest(image) + world_record_hash(&next.record);
    const struct moment moment = {
        .kind = MOMENT_SCHEDULED, .world = WORLD_NUMBER, .epoch = epoch, .digest = next.digest};
    (void)moment_list_add(list, &moment, NULL);
    store_tell_moments(store, list);
    survey();
    CHECK(store_checkpoint_begin(store, image, &next) == STATUS_OK);
    finish_checkpoint();
}

static enum store_disk open_store(void)
{
    enum store_disk disk = STORE_DISK_FAILED;
    char reason[REASON_BYTES_MAX];
    CHECK(store_open(store, &disk, reason) == STATUS_OK);
    return disk;
}

static void prepare(void)
{
    static const uint8_t key[32] = {1}, cluster[16] = {2};
    static struct moment_list list;
    if (store != NULL) {
        fuzz_machine_reset(&machine);
        return;
    }
    fuzz_machine_init(&machine, PAGES, DISK);
    CHECK(crypto_init(&machine.fake.machine) == STATUS_OK);
    seal_keys_derive(&keys, key, cluster);
    const struct machine *seam = &machine.fake.machine;
    const struct store_config config = {.machine = seam,
                                        .keys = &keys,
                                        .node_number = NODE,
                                        .world_pages_max = PAGES,
                                        .synchronous = true};
    CHECK(store_create(&store, &config) == STATUS_OK);
    const struct image_config image_config = {.machine = seam,
                                              .before_change = changing,
                                              .segment_rights = writable,
                                              .source = store_source(store)};
    CHECK(image_create(&image, &image_config) == STATUS_OK);
    CHECK(open_store() == STORE_DISK_BLANK);
    CHECK(store_adopt(store, 7) == STATUS_OK);
    moment_list_clear(&list);
    for (unsigned epoch = 1; epoch <= MOMENTS; epoch++) {
        keep(&list, (uint8_t)epoch);
    }
    fuzz_machine_keep(&machine);
}

/* -- what the input changes -- */

static void change(struct fuzz_input *input, uint8_t *plain, size_t bytes)
{
    for (unsigned left = fuzz_byte(input) % 8u; left > 0; left--) {
        size_t at = fuzz_short(input) % bytes;
        plain[at] = fuzz_byte(input);
    }
}

static uint8_t *slot_of(const struct disk_block_reference *reference)
{
    return fuzz_machine_disk(&machine, store_slot_offset(store, reference->slot),
                             STORE_BLOCK_BYTES);
}

static void open_block(struct seal_context context, const struct disk_block_reference *reference,
                       uint8_t *plain)
{
    CHECK(seal_open_body(&keys, &context, reference->nonce, slot_of(reference), STORE_BLOCK_BYTES,
                         reference->tag, plain) == STATUS_OK);
}

static void seal_block(struct seal_context context, struct disk_block_reference *reference,
                       const uint8_t *plain)
{
    seal_body(&keys, &context, reference->nonce, plain, STORE_BLOCK_BYTES, slot_of(reference),
              reference->tag);
}

/* Root, first leaf and record of the oldest moment are its own. */
static void change_image(struct fuzz_input *input, struct table_image *of)
{
    uint8_t root[STORE_BLOCK_BYTES], block[STORE_BLOCK_BYTES];
    struct disk_block_reference leaf;
    open_block(seal_context_map_node(WORLD_NUMBER, 2, 0), &of->map_root, root);
    memcpy(&leaf, root, sizeof leaf);
    open_block(seal_context_map_node(WORLD_NUMBER, 1, 0), &leaf, block);
    change(input, block, 4 * sizeof(struct store_page_reference));
    seal_block(seal_context_map_node(WORLD_NUMBER, 1, 0), &leaf, block);
    memcpy(root, &leaf, sizeof leaf);
    change(input, root, 4 * sizeof leaf);
    seal_block(seal_context_map_node(WORLD_NUMBER, 2, 0), &of->map_root, root);
    open_block(seal_context_world_record(WORLD_NUMBER), &of->world_record, block);
    change(input, block, offsetof(struct world_record, stop_reason));
    seal_block(seal_context_world_record(WORLD_NUMBER), &of->world_record, block);
}

static void change_disk(struct fuzz_input *input, uint8_t flags)
{
    static struct table table;
    uint8_t record[STORE_BLOCK_BYTES];
    struct disk_block_reference blocks[TABLE_BLOCKS];
    struct disk_superblock superblock = store->superblock;
    table = store->past.rows.table;
    if ((flags & 1) != 0) {
        change_image(input, &table.images[0]);
    }
    change(input, (uint8_t *)&table.list,
           offsetof(struct moment_list, moments) + (MOMENTS + 1) * sizeof(struct moment));
    change(input, (uint8_t *)table.images, (MOMENTS + 1) * sizeof(struct table_image));
    memcpy(blocks, store->past.rows.blocks, sizeof blocks);
    for (uint32_t block = 0; block < TABLE_BLOCKS; block++) {
        seal_block(seal_context_table(block), &blocks[block],
                   (uint8_t *)&table + (size_t)block * STORE_BLOCK_BYTES);
    }
    change(input, (uint8_t *)blocks, sizeof blocks);
    open_block(seal_context_world_record(WORLD_NUMBER), &superblock.world_record, record);
    memcpy(record + TABLE_REFERENCES_OFFSET, blocks, sizeof blocks);
    if ((flags & 8) != 0) {
        change(input, record + LEDGER_OFFSET, sizeof(struct ledger_header));
    } else {
        memset(record + LEDGER_OFFSET, 0, sizeof(struct ledger_header));
    }
    seal_block(seal_context_world_record(WORLD_NUMBER), &superblock.world_record, record);
    seal_superblock(&keys, &superblock);
    memcpy(fuzz_machine_disk(&machine, (uint64_t)store->superblock_block * STORE_BLOCK_BYTES,
                             STORE_BLOCK_BYTES),
           &superblock, sizeof superblock);
}

/* -- what is done with it -- */

static void use(uint32_t number, bool goes_back)
{
    enum status status = STATUS_BUSY;
    while (status == STATUS_BUSY) {
        status = store_moment_load(store, store, number);
    }
    while (status == STATUS_OK && (status = store_moment_verify(store)) == STATUS_BUSY) {
        status = STATUS_OK;
    }
    if (status == STATUS_OK && goes_back) {
        const struct moment_rewind rewind = {.epoch = MOMENTS + 1, .number = number};
        CHECK(store_moment_go_back(store, store_checkpoint(store), &rewind) == STATUS_OK);
        finish_checkpoint();
    } else if (status == STATUS_OK) {
        store_moment_pin(store);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct moment_list list;
    struct fuzz_input input = {data, bytes};
    prepare();
    uint8_t flags = fuzz_byte(&input);
    change_disk(&input, flags);
    if (open_store() != STORE_DISK_OK) {
        return 0;
    }
    survey();
    list = *store_moments(store);
    use(list.moments[(flags >> 4) % list.count].number, (flags & 2) != 0);
    if ((flags & 4) != 0 && list.last_number < UINT32_MAX - 1) {
        CHECK(fill_restart(&machine.fake, store, image) == STATUS_OK);
        retention_thin(&list, fuzz_number(&input), MOMENTS_EVERY_MS, NULL);
        keep(&list, MOMENTS + 2);
        CHECK(moment_list_check(&list) == STATUS_OK);
        survey();
        CHECK(store_moment_held(store, list.last_number));
    }
    store_check(store);
    if ((flags & 6) != 0) {
        CHECK(open_store() == STORE_DISK_OK);
    }
    return 0;
}
