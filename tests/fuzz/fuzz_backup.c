/* What stands in a backup, below its seal (cluster-sim/command/disks/backup_content.h). Input: a byte of what is
 * mended, then the content. */
/* NOLINTNEXTLINE(bugprone-suspicious-include): the command is in no library */
#include "cluster-sim/command/disks/backup_content.c"

#include "include/machine.h"
#include "tests/fuzz/support/fuzz.h"

enum { MEND_FACTS = 1, MEND_RECORD = 2, MEND_PAGES = 4, WORLD_MIB = 1 };

struct backup_input {
    struct fuzz_input bytes;
    uint8_t mend;
    unsigned part;
};

static void mend_facts(struct backup_facts *facts)
{
    facts->version = BACKUP_VERSION;
    facts->bytes = sizeof *facts;
    facts->name[sizeof facts->name - 1] = facts->release[sizeof facts->release - 1] = 0;
    facts->world_memory_mib = WORLD_MIB;
    facts->program_mib &= 1;
    facts->extra_cores &= 1;
    facts->page_count %= 16;
    facts->timers_fixed &= 1;
    facts->time_server_port &= UINT16_MAX;
    facts->owner_bytes %= 2 * sizeof(struct backup_directory);
    facts->directory_bytes =
        facts->owner_bytes < sizeof(struct backup_directory) + 2 ? 0 : facts->owner_bytes - 1;
    facts->public_bytes %= 64;
    facts->ssh.magic = 0;
}

static void mend_record(struct world_record *record)
{
    memset(record, 0, sizeof *record);
    record->version = WORLD_RECORD_VERSION;
    record->abi_version = ABI_VERSION;
    record->world_number = WORLD_NUMBER;
    record->memory_bytes = (uint64_t)WORLD_MIB << 20;
    record->epoch = 1;
}

/* An input that ends is a file that was cut. */
static enum status read_input(void *context, void *data, size_t bytes)
{
    struct backup_input *input = context;
    unsigned part = input->part++;
    if (input->bytes.left == 0 && bytes > 0) {
        return STATUS_TRUNCATED;
    }
    fuzz_copy(&input->bytes, data, bytes);
    if (part == 0 && (input->mend & MEND_FACTS) != 0) {
        mend_facts(data);
    } else if (part == 1 && (input->mend & MEND_RECORD) != 0) {
        mend_record(data);
    } else if (part == 2 && (input->mend & MEND_FACTS) != 0 && bytes > 0) {
        *(uint8_t *)data = 0; /* no key, and behind that the folder */
    } else if (part == 4 && (input->mend & MEND_PAGES) != 0) {
        struct backup_page *pages = data;
        for (size_t at = 0; at < bytes / sizeof *pages; at++) {
            pages[at].page = (uint32_t)at * 2;
            pages[at].hash |= 1;
        }
    }
    return STATUS_OK;
}

static void check_accepted(struct backup_content *content)
{
    const struct backup_facts *facts = &content->facts;
    uint64_t pages_most = (uint64_t)facts->world_memory_mib * 256;
    CHECK(facts->world_memory_mib <= COMMAND_SIZE_MIB_MAX);
    CHECK(facts->page_count >= 1);
    CHECK(memchr(facts->name, 0, sizeof facts->name) != NULL);
    CHECK(memchr(content->owner, 0, sizeof content->owner) != NULL);
    CHECK(memchr(content->public, 0, sizeof content->public) != NULL);
    CHECK(content->lines == NULL || strlen(content->lines) < sizeof content->owner);
    uint32_t count = 0;
    for (uint32_t page, least = 0; backup_content_next_page(content, &page); least = page + 1) {
        CHECK(page >= least);
        CHECK(page < pages_most);
        count++;
    }
    CHECK(count == facts->page_count);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct backup_input input = {.bytes = {data, bytes}};
    struct backup_content content;
    input.mend = fuzz_byte(&input.bytes);
    if (backup_content_read(&content, read_input, &input) == STATUS_OK) {
        check_accepted(&content);
    }
    backup_content_free(&content);
    return 0;
}
