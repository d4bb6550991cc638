/* A bundle as the built-in agent receives it. Input: the size of its chunks, then the bundle. The
 * checksum is corrected, so that the checks behind it run too. */
#include "replicate/agent/bundle_reader.h"
#include "tests/fuzz/support/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct bundle_reader reader;
    uint64_t previous = DISK_LOG_OFFSET / DISK_BLOCK_BYTES - 1;
    if (bytes == 0) {
        return 0;
    }
    const size_t chunk = 1 + 37 * (size_t)data[0];
    bundle_reader_begin(&reader, data + 1, bytes - 1);
    for (size_t at = 1 + reader.header.bytes; at < bytes && reader.error == NULL;) {
        const size_t offered = bytes - at < chunk ? bytes - at : chunk;
        bool has_block;
        const size_t taken = bundle_reader_feed(&reader, data + at, offered, &has_block);
        CHECK(taken > 0 && taken <= offered);
        CHECK(!has_block || reader.block.number > previous);
        previous = has_block ? reader.block.number : previous;
        at += taken;
    }
    if (reader.error == NULL) {
        crypto_generichash_state copy = reader.checksum;
        (void)crypto_generichash_final(&copy, reader.header.checksum, BUNDLE_CHECKSUM_BYTES);
        const uint64_t store_bytes = bundle_reader_finish(&reader, reader.module);
        CHECK(reader.error != NULL || reader.next_block * DISK_BLOCK_BYTES <= store_bytes);
    }
    return 0;
}
