/* Disk selection with a built-in agent: installed disks, labels, the store's bounds, the list. */
#include <string.h>
#include <sys/mman.h>

#include "cluster-sim/command/install/media/partition_table.h"
#include "drivers/disk/disk.h"
#include "drivers/disk/disk_kind.h"
#include "drivers/limits.h"
#include "include/disk/format.h"
#include "include/disk/hash64.h"
#include "tests/unit/support/fake_board.h"
#include "tests/unit/support/test.h"

#define MIB (1ull << 20)
#define TAIL_BYTES (DISK_STATE_BYTES + BLOCK)

enum { DISKS = 3, BLOCK = 4096, MAPPED_MIB = 2048 };

static const struct boot_config boot = {.magic = BOOT_CONFIG_MAGIC,
                                        .cluster_id = "this cluster",
                                        .node_number = 2,
                                        .world_memory_bytes = 16 * MIB};

static struct fake_disk {
    uint8_t *content;
    uint64_t bytes;
    uint32_t sector_bytes;
    char serial[DISK_NAME_BYTES];
    unsigned writes, writes_max;
    bool fails;
} disks[DISKS], *current;
static unsigned disk_count, pending_slot, done_count;
static struct disk_transfer pending;
static bool is_pending;
static struct disk_layout layout;
static char reason[REASON_BYTES_MAX];
static uint8_t block[BLOCK];

static enum status start(unsigned n, struct disk_shape *shape)
{
    if (n >= disk_count) {
        return STATUS_NOT_FOUND;
    }
    current = &disks[n];
    *shape = (struct disk_shape){current->bytes, 1, MACHINE_REQUEST_BYTES_MAX, 0};
    return STATUS_OK;
}

static bool describe(struct disk_info *disk)
{
    disk->sector_bytes = current->sector_bytes;
    memcpy(disk->serial, current->serial, sizeof disk->serial);
    return true;
}

static void stop(void)
{
    current = NULL;
    is_pending = false;
}

static void put(unsigned slot, const struct disk_transfer *transfer)
{
    assert_true(transfer->offset + transfer->bytes <= current->bytes);
    pending = *transfer;
    pending_slot = slot;
    is_pending = true;
}

static enum status take(unsigned *slot, enum status *outcome)
{
    if (!is_pending) {
        return STATUS_EMPTY;
    }
    is_pending = false;
    *slot = pending_slot;
    *outcome = STATUS_OK;
    if (current->fails ||
        (pending.command == DISK_WRITE && current->writes++ >= current->writes_max)) {
        *outcome = STATUS_IO_ERROR;
    } else if (pending.command == DISK_WRITE) {
        memcpy(current->content + pending.offset, fake_board_memory(pending.address),
               pending.bytes);
    } else if (pending.command == DISK_READ) {
        memcpy(fake_board_memory(pending.address), current->content + pending.offset,
               pending.bytes);
    }
    return STATUS_OK;
}

static enum status no_disk(unsigned n, struct disk_shape *shape)
{
    (void)n;
    return start(DISKS, shape);
}

const struct disk_kind virtio_blk_kind = {.start = no_disk};
const struct disk_kind virtio_scsi_kind = {.start = no_disk};
const struct disk_kind ahci_kind = {.start = no_disk};
const struct disk_kind nvme_kind = {
    .name = "test", .start = start, .describe = describe, .stop = stop, .put = put, .take = take};

static int begin(void **state)
{
    (void)state;
    for (struct fake_disk *disk = disks; disk < disks + DISKS; disk++) {
        if (disk->content != NULL) {
            munmap(disk->content, MAPPED_MIB * MIB);
        }
        *disk = (struct fake_disk){.bytes = 1024 * MIB, .sector_bytes = 512, .writes_max = ~0u};
        disk->content = mmap(NULL, MAPPED_MIB * MIB, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    }
    fake_board_reset();
    disk_count = 1;
    done_count = 0;
    return 0;
}

static void install(struct fake_disk *disk, unsigned node)
{
    static struct partition_table table;
    const struct disk_extent data = partition_extent(GPT_DATA, disk->bytes);
    const uint64_t end = data.offset + data.bytes;
    struct boot_config config = boot;
    config.node_number = node;
    partition_table_encode(disk->bytes, disk->sector_bytes, MIB, &table);
    memcpy(disk->content, table.front, sizeof table.front);
    memcpy(disk->content, &table.mbr, sizeof table.mbr);
    memcpy(disk->content + end, table.back, disk->bytes - end);
    memcpy(disk->content + partition_extent(GPT_CONFIGURATION, 0).offset, &config, sizeof config);
}

static void format(struct fake_disk *disk, unsigned node, uint64_t bytes)
{
    struct disk_superblock made = {.magic = DISK_MAGIC, .node_number = node, .disk_bytes = bytes};
    memcpy(made.cluster_id, boot.cluster_id, sizeof made.cluster_id);
    made.checksum = hash64(DISK_MAGIC, &made, offsetof(struct disk_superblock, checksum));
    memcpy(disk->content, &made, sizeof made);
}

static void assert_selected(unsigned n)
{
    fake_board.log[0] = 0;
    assert_int_equal(disk_select(&boot, false, &layout, reason), STATUS_OK);
    assert_ptr_equal(current, &disks[n]);
}

static void assert_refused(bool is_installed, enum status status, const char *text)
{
    disks[0].writes = 0;
    assert_int_equal(disk_select(&boot, is_installed, &layout, reason), status);
    assert_non_null(strstr(reason, text));
    assert_int_equal(disks[0].writes + layout.data.bytes + layout.state.bytes, 0);
    assert_null(disk_selected());
    assert_int_equal(disk_raw_write(0, block, BLOCK), STATUS_IO_ERROR);
    assert_false(disk_poll());
    disk_shut_down();
}

static uint64_t place(uint64_t wanted_bytes)
{
    disk_place_store(&boot, wanted_bytes);
    return disk_bytes();
}

TEST(test_select_prefers_its_installed_disk, begin)
{
    disk_count = 3;
    format(&disks[0], 2, 512 * MIB);
    install(&disks[1], 1);
    install(&disks[2], 2);
    assert_selected(2);
    assert_int_equal(layout.environment.offset, 3 * MIB);
    assert_int_equal(disks[0].writes + disks[1].writes + disks[2].writes, 0);
    install(&disks[1], 2);
    assert_refused(true, STATUS_EXISTS, "test-1 and test-2");
}

TEST(test_select_survives_damage_to_one_table_only, begin)
{
    for (unsigned variant = 0; variant < 4; variant++) {
        const uint32_t sector = variant < 2 ? 512 : BLOCK;
        begin(state);
        disks[0].sector_bytes = sector;
        disks[0].bytes += sector;
        install(&disks[0], 2);
        disks[0].content[(1 + variant % 2) * sector + 60] ^= 1;
        assert_selected(0);
        assert_non_null(strstr(fake_board.log, "using the backup"));
        assert_int_equal(layout.data.offset + layout.data.bytes, 1023 * MIB);
        disks[0].content[disks[0].bytes - sector + 60] ^= 1;
        assert_refused(false, STATUS_FOREIGN, "data of others");
    }
}

TEST(test_select_explains_each_refusal, begin)
{
    assert_refused(true, STATUS_IO_ERROR, "booted from");
    disks[0].bytes = 32 * MIB;
    assert_refused(false, STATUS_NO_SPACE, "has 32 MiB");
    format(&disks[0], 3, 32 * MIB);
    assert_refused(false, STATUS_FOREIGN, "node 3 of this cluster");
    disks[0].fails = true;
    assert_refused(false, STATUS_IO_ERROR, "cannot be read");
    disk_count = 0;
    assert_refused(false, STATUS_NOT_FOUND, "no usable disk");
}

TEST(test_label_finds_an_erased_store_but_not_a_reformatted_disk, begin)
{
    disk_count = 2;
    format(&disks[1], 2, 512 * MIB);
    assert_selected(1);
    disks[1].content[layout.state.offset] = 7;
    memset(disks[1].content, 0, MIB);
    disks[1].content[6 * BLOCK] = 1; /* half replaced */
    assert_selected(1);
    assert_int_equal(disks[1].content[layout.state.offset], 7);
    disks[1].content[1080] = 0x53; /* ext4 */
    assert_selected(0);
}

TEST(test_label_is_not_written_into_an_older_store, begin)
{
    format(&disks[0], 2, disks[0].bytes);
    assert_selected(0);
    assert_int_equal(place(512 * MIB), disks[0].bytes);
    disks[0].content[100] ^= 1; /* now its size is unknown */
    assert_selected(0);
    assert_int_equal(layout.state.bytes + disks[0].writes, 0);
}

TEST(test_state_follows_an_enlarged_disk_through_power_cuts, begin)
{
    static const unsigned cuts[] = {0, 1, 127, 128, 129, 130};
    for (unsigned at = 0; at < sizeof cuts / sizeof cuts[0]; at++) {
        begin(state);
        assert_selected(0);
        disks[0].content[layout.state.offset + DISK_STATE_BYTES - 1] = 7;
        disks[0].bytes += MIB; /* too little for a second copy */
        assert_selected(0);
        assert_int_equal(layout.state.offset, 1024 * MIB - TAIL_BYTES);
        disks[0].bytes += 99 * MIB;
        disks[0].writes_max = disks[0].writes + cuts[at];
        assert_int_equal(disk_select(&boot, false, &layout, reason) == STATUS_OK, cuts[at] == 130);
        disks[0].writes_max = ~0u;
        assert_selected(0);
        assert_int_equal(layout.data.bytes, 1124 * MIB - TAIL_BYTES);
        assert_int_equal(disks[0].content[layout.state.offset + DISK_STATE_BYTES - 1], 7);
    }
}

TEST(test_store_leaves_room_and_only_grows, begin)
{
    assert_selected(0);
    assert_int_equal(place(0), layout.data.bytes - disk_staging_bytes(boot.world_memory_bytes));
    format(&disks[0], 2, 600 * MIB);
    assert_int_equal(place(0), 600 * MIB);
    assert_int_equal(place(512 * MIB), 600 * MIB);
    assert_int_equal(place(700 * MIB), 700 * MIB);
    assert_int_equal(place(9000 * MIB), layout.data.bytes);
    format(&disks[0], 2, 100 * MIB);
    assert_int_equal(place(700 * MIB), 100 * MIB);
    begin(state);
    disks[0].bytes = 80 * MIB;
    assert_selected(0);
    assert_int_equal(place(0), 80 * MIB - TAIL_BYTES);
}

static void count_done(struct block_request *request, enum status status)
{
    (void)request;
    (void)status;
    done_count++;
}

static struct block_request make_write(uint64_t offset)
{
    return (struct block_request){.operation = BLOCK_WRITE,
                                  .offset = offset,
                                  .buffer = block,
                                  .bytes = BLOCK,
                                  .done = count_done};
}

TEST(test_store_confines_the_node, begin)
{
    install(&disks[0], 2);
    assert_selected(0);
    assert_int_equal(disk_write(0, block, BLOCK), STATUS_INVALID);
    const uint64_t end = place(512 * MIB);
    struct block_request request = make_write(end);
    assert_int_equal(disk_submit(&request), STATUS_INVALID);
    assert_int_equal(disk_write(0 - MIB, block, BLOCK), STATUS_INVALID);
    assert_int_equal(disk_fetch(end, block, BLOCK), STATUS_INVALID);
    block[0] = 9;
    request.offset -= BLOCK;
    assert_int_equal(disk_submit(&request), STATUS_OK);
    assert_false(disk_poll());
    assert_int_equal(disks[0].content[layout.data.offset + end - BLOCK]++, 9);
    assert_int_equal(disk_fetch(end - BLOCK, block, BLOCK), STATUS_OK);
    assert_int_equal(block[0], 10);
}

TEST(test_raw_requests_are_bounded_and_outlive_the_node, begin)
{
    assert_selected(0);
    struct block_request raw = make_write(place(512 * MIB)), own = make_write(0);
    for (unsigned at = 0; at <= DISK_RAW_REQUESTS_MAX; at++) {
        assert_int_equal(disk_raw_submit(&raw),
                         at < DISK_RAW_REQUESTS_MAX ? STATUS_OK : STATUS_FULL);
    }
    assert_int_equal(disk_submit(&own), STATUS_OK);
    assert_false(disk_abandon_store());
    assert_false(disk_poll());
    assert_int_equal(done_count, DISK_RAW_REQUESTS_MAX);
    assert_int_equal(disk_raw_submit(&raw), STATUS_OK);
    assert_true(disk_abandon_store());
}

TEST(test_raw_flush_does_not_hide_an_error_from_the_node, begin)
{
    struct block_request flush = {.operation = BLOCK_FLUSH, .done = count_done};
    assert_selected(0);
    place(0);
    disks[0].fails = true;
    assert_int_equal(disk_raw_submit(&flush), STATUS_OK);
    assert_false(disk_poll());
    disks[0].fails = false;
    assert_int_equal(disk_write(0, block, BLOCK), STATUS_IO_ERROR);
    assert_int_equal(disk_retry(), STATUS_OK);
}

TEST(test_list_says_what_disks_hold, begin)
{
    static const struct mbr marker = {.code = GPT_UNFINISHED_TEXT};
    struct disk_info list[DISKS];
    disk_count = 3;
    install(&disks[1], 3);
    install(&disks[2], 2);
    memcpy(disks[2].content, &marker, sizeof marker);
    assert_int_equal(disk_list(list, DISKS), 3);
    assert_int_equal(list[0].holds, DISK_HOLDS_NOTHING);
    assert_true(list[1].holds == DISK_HOLDS_NODE && list[1].is_installed);
    assert_int_equal(list[1].node_number, 3);
    assert_int_equal(list[2].holds, DISK_HOLDS_UNFINISHED);
    disks[2].content[BLOCK] = 0xfc; /* Linux's software RAID */
    assert_int_equal(disk_list(list, DISKS), 3);
    assert_int_equal(list[2].holds, DISK_HOLDS_OTHER);
    assert_null(current);
}

TEST(test_list_gives_each_disk_a_safe_name_of_its_own, begin)
{
    struct disk_info list[DISKS];
    disk_count = 3;
    memset(disks[0].serial, 'x', DISK_NAME_BYTES);
    memset(disks[1].serial, 'x', DISK_NAME_BYTES);
    strcpy(disks[2].serial, " -A\033\n $B-1  ");
    assert_int_equal(disk_list(list, DISKS), 3);
    assert_string_equal(list[0].serial, "test-0");
    assert_string_equal(list[2].serial, "A_B-1");
    assert_int_equal(disk_open(&list[1]), STATUS_OK);
    assert_ptr_equal(current, &disks[1]);
    strncpy(disks[2].serial, "test-0", DISK_NAME_BYTES);
    assert_int_equal(disk_open(&list[2]), STATUS_NOT_FOUND);
    assert_int_equal(disk_list(list, DISKS), 3);
    assert_string_equal(list[2].serial, "test-2");
}

int main(void)
{
    return tests_run(NULL, NULL);
}
