/* The self-check's protocol. The input is both a request to the installer and a line of its
 * report. */
#include <string.h>

#include "replicate/selfcheck/requests.h"
#include "tests/fuzz/support/fuzz.h"

static enum status write_disk(uint64_t offset, const void *buffer, size_t bytes)
{
    (void)buffer;
    CHECK(offset >= SCRATCH_OFFSET);
    CHECK(offset <= SCRATCH_OFFSET + SCRATCH_BLOCKS * SCRATCH_BLOCK_BYTES - bytes);
    return STATUS_IO_ERROR;
}

static enum status read_disk(uint64_t offset, void *buffer, size_t bytes)
{
    return write_disk(offset, buffer, bytes);
}

static void examine(struct selfcheck_report *report)
{
    selfcheck_add(report, "a", SELFCHECK_INFO, "", "b");
}

static uint64_t count_up(void)
{
    static uint64_t count;
    return count += 30000000;
}

static bool echo(bool value)
{
    return value;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct selfcheck check = {
        .scratch = {.read = read_disk, .write = write_disk},
        .platform = {0, false, examine, count_up, count_up, count_up, echo, echo}};
    static struct installer installer = {.disks = {{.bytes = SCRATCH_DISK_BYTES_MIN}}};
    char text[2 * SELFCHECK_ENCODED_BYTES] = "";
    fuzz_copy(&(struct fuzz_input){data, bytes}, text, sizeof text - 1);

    installer.disk = installer.disks;
    const char *reply =
        selfcheck_execute(&check, &installer, &(struct owner_request){.line = text});
    CHECK(reply[strlen(reply) - 1] == '\n');

    check.report.count = 0;
    if (selfcheck_decode(&check.report, text)) {
        selfcheck_encode(&check.report.lines[0], text);
        for (const char *at = text; *at != '\0'; at++) {
            CHECK(*at >= ' ' && *at <= '~');
        }
        const bool decodes_again = selfcheck_decode(&check.report, text);
        CHECK(decodes_again);
    }
    return 0;
}
