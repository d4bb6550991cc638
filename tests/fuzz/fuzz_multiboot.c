/* What a boot loader tells: any bytes as Multiboot2's table (kernel/boot/multiboot.h). */
#include <stdlib.h>

/* NOLINTBEGIN(bugprone-suspicious-include): metal code is in no host library */
#include "kernel/boot/boot_info.c"
#include "kernel/boot/multiboot.c"
/* NOLINTEND(bugprone-suspicious-include) */
#include "tests/fuzz/support/fuzz.h"

static void check_accepted(const struct boot_info *info)
{
    CHECK(info->ram_count <= BOOT_RAM_RANGES_MAX);
    CHECK(info->module_count <= BOOT_MODULES);
    for (unsigned at = 0; at < info->module_count; at++) {
        CHECK(info->modules[at].start <= info->modules[at].end);
    }
    for (unsigned at = 0; at < info->ram_count; at++) {
        CHECK(info->ram[at].start < info->ram[at].end);
        for (unsigned other = 0; other < at; other++) {
            bool apart = info->ram[at].start > info->ram[other].end ||
                         info->ram[at].end < info->ram[other].start;
            CHECK(apart);
        }
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    struct fuzz_input input = {data, bytes};
    struct boot_info info = {0};
    uint8_t *table = malloc(bytes > 0 ? bytes : 1); /* an exact end for the sanitizer */
    CHECK(table != NULL);
    fuzz_copy(&input, table, bytes);
    if (bytes >= HEADER_BYTES) {
        CHECK(multiboot_bytes(table) <= BOOT_TABLE_BYTES_MAX);
    }
    if (multiboot_read(table, bytes, &info) == STATUS_OK) {
        check_accepted(&info);
    }
    free(table);
    return 0;
}
