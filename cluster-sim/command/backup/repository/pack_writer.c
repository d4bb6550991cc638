#include "cluster-sim/command/backup/repository/pack_writer.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/command/base/try.h"
#include "include/check.h"

enum { COMPRESSION = 3 };

static_assert(ZSTD_COMPRESSBOUND(REPOSITORY_PAGE_BYTES) + REPOSITORY_TAG_BYTES <= BLOB_BYTES_MAX,
              "any page fits a blob");

struct pack_writer {
    struct repository *repository;
    ZSTD_CCtx *compressor;
    struct blob_address next;
    struct {
        uint32_t bytes;
        bool is_page;
        uint8_t stored[BLOB_BYTES_MAX];
    } blobs[PACK_BLOBS_MAX];
    struct pack_extent extents[PACK_BLOBS_MAX];
    uint8_t
        file[PACK_EXTENTS_OFFSET + PACK_BLOBS_MAX * (sizeof(struct pack_extent) + BLOB_BYTES_MAX)];
};

struct pack_writer *pack_writer_create(struct repository *repository, uint64_t run)
{
    struct pack_writer *writer = repository_need(calloc(1, sizeof *writer));
    writer->repository = repository;
    writer->compressor = repository_need(ZSTD_createCCtx());
    writer->next.run = run;
    return writer;
}

void pack_writer_free(struct pack_writer *writer)
{
    if (writer != NULL) {
        ZSTD_freeCCtx(writer->compressor);
        free(writer);
    }
}

struct blob_address pack_writer_add(struct pack_writer *writer, const void *content, size_t bytes)
{
    const struct blob_address address = writer->next;
    uint8_t nonce[REPOSITORY_NONCE_BYTES] = {0};
    CHECK(address.run != 0);
    CHECK(address.blob < PACK_BLOBS_MAX);
    uint8_t *stored = writer->blobs[address.blob].stored;
    const size_t frame_bytes =
        ZSTD_compressCCtx(writer->compressor, stored, BLOB_BYTES_MAX - REPOSITORY_TAG_BYTES,
                          content, bytes, COMPRESSION);
    repository_need(ZSTD_isError(frame_bytes) ? NULL : stored); /* nothing else can fail */
    memcpy(nonce, &address, sizeof address);
    crypto_aead_xchacha20poly1305_ietf_encrypt(stored, NULL, stored, frame_bytes, NULL, 0, NULL,
                                               nonce, writer->repository->keys[0].blobs);
    writer->blobs[address.blob].bytes = (uint32_t)frame_bytes + REPOSITORY_TAG_BYTES;
    writer->blobs[address.blob].is_page = bytes == REPOSITORY_PAGE_BYTES;
    writer->next.blob++;
    return address;
}

uint32_t pack_writer_count(const struct pack_writer *writer)
{
    return writer->next.blob;
}

/* Tree nodes come first: each backup reads them, and a hard disk then seeks once for a pack. */
static enum outcome write_file(struct pack_writer *writer, struct pack *pack,
                               const struct pack_header *header)
{
    struct repository *repository = writer->repository;
    char name[REPOSITORY_NAME_BYTES];
    const size_t extent_bytes =
        blob_set_count(header->present, PACK_BLOBS_MAX) * sizeof *writer->extents;
    uint32_t end = (uint32_t)(PACK_EXTENTS_OFFSET + extent_bytes);
    for (unsigned pass = 0; pass < 2; pass++) {
        for (uint32_t blob = 0, rank = 0; blob < PACK_BLOBS_MAX; blob++) {
            const bool is_present = blob_set_has(header->present, blob);
            if (is_present && writer->blobs[blob].is_page == (pass == 1)) {
                writer->extents[rank] = (struct pack_extent){end, writer->blobs[blob].bytes};
                memcpy(writer->file + end, writer->blobs[blob].stored, writer->blobs[blob].bytes);
                end += writer->blobs[blob].bytes;
            }
            rank += is_present;
        }
    }
    repository_box(repository->keys[pack->key].headers, pack_address(pack, 0), header,
                   sizeof *header, writer->file);
    crypto_stream_xchacha20_xor(writer->file + PACK_EXTENTS_OFFSET, (uint8_t *)writer->extents,
                                extent_bytes, writer->file, repository->keys[pack->key].extents);
    packs_name(pack_address(pack, 0), end, name);
    TRY(end == pack->bytes ? OUTCOME_OK : repository_write(repository, name, writer->file, end));
    packs_set_file(repository, pack, end);
    return OUTCOME_OK;
}

enum outcome pack_writer_flush(struct pack_writer *writer)
{
    struct pack_header header = {{0}};
    if (writer->next.blob == 0) {
        return OUTCOME_OK;
    }
    for (uint32_t blob = 0; blob < writer->next.blob; blob++) {
        blob_set_add(header.present, blob);
    }
    TRY(write_file(writer, packs_get(writer->repository, writer->next), &header));
    pack_writer_discard(writer);
    return OUTCOME_OK;
}

void pack_writer_discard(struct pack_writer *writer)
{
    writer->next.pack += writer->next.blob != 0;
    writer->next.blob = 0;
}

enum outcome pack_writer_rewrite(struct pack_writer *writer, struct pack *pack)
{
    struct pack_header header;
    CHECK(writer->next.blob == 0);
    memcpy(header.present, pack->used, sizeof header.present);
    for (uint32_t blob = 0; blob < PACK_BLOBS_MAX; blob++) {
        if (!blob_set_has(pack->used, blob)) {
            continue;
        }
        size_t content_bytes = 0;
        writer->blobs[blob].bytes = packs_read_stored(writer->repository, pack_address(pack, blob),
                                                      writer->blobs[blob].stored, &content_bytes);
        writer->blobs[blob].is_page = content_bytes == REPOSITORY_PAGE_BYTES;
        if (writer->blobs[blob].bytes == 0) {
            return OUTCOME_DEGRADED;
        }
    }
    return write_file(writer, pack, &header);
}
