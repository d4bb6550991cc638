/* The order in which an archive's bytes come, and what is due then. Members are put into the tree by
 * tar_members.c.
 *
 * | state   | takes                         | then                                             |
 * |---------|-------------------------------|--------------------------------------------------|
 * | HEAD    | a block                       | TEXT, MAP, LIST or DATA, as it says; OVER: empty |
 * | TEXT    | a long name, or records       | HEAD, of the member that they belong to          |
 * | MAP     | blocks of a file's pieces     | DATA                                             |
 * | LIST    | the same as text in its bytes | DATA                                             |
 * | DATA    | the member's bytes            | HEAD; the member is whole, and gets its name     |
 * | OVER    | what fills up the last record | -                                                |
 * | WRONG   | nothing                       | -                                                |
 */
#include "objects/world/tar/tar_reader.h"

#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/world/tar/limits.h"
#include "objects/world/tar/tar_format.h"
#include "objects/world/tar/tar_members.h"

enum state { HEAD, TEXT, MAP, LIST, DATA, OVER, WRONG };

struct tar_reader {
    enum state state;
    enum tar_status status; /* why it is wrong */
    uint64_t taken;         /* bytes of the archive */
    uint64_t head_at;       /* where the last head begins */
    uint64_t left;          /* of the text, or of the member's bytes; */
    uint32_t padding;       /* ... then what fills up their last block */
    uint32_t filled;        /* of the block, or of the text */
    uint8_t block[TAR_BLOCK_BYTES];
    char *text;
    uint32_t extent;      /* of a file with holes: the one that comes, */
    uint64_t extent_done; /* ... and how much of it has */
    uint64_t listed;      /* numbers of a list; the first says how many pieces there are */
    uint64_t extents, number, number_before;
    struct inode *inode; /* the file whose bytes come; NULL: they are of no use */
    struct tar_member member;
    struct tar_metadata of_all;
    struct tar_count count;
    bool continues; /* behind its end: nobody reads that */
    uint64_t reserved[8];
};

struct tar_reader *tar_reader_new(void)
{
    struct tar_reader *reader = calloc(1, sizeof *reader);
    if (reader != NULL)
        reader->count.begun_ns = inode_now_ns();
    return reader;
}

/* What belongs to one member only. */
static void forget_member(struct tar_reader *reader)
{
    if (reader->inode != NULL) {
        inode_put(reader->inode);
        reader->inode = NULL;
    }
    free(reader->member.extents);
    attributes_free(&reader->member.attributes);
    reader->member = (struct tar_member){.metadata = reader->of_all};
    reader->extent = 0;
    reader->extent_done = reader->listed = reader->extents = reader->number = 0;
}

void tar_reader_free(struct tar_reader *reader)
{
    if (reader == NULL)
        return;
    forget_member(reader);
    free(reader->text);
    free(reader);
}

/* --- Heads ------------------------------------------------------------------------------------ */

static enum tar_status begin_text(struct tar_reader *reader)
{
    if (reader->left > TAR_TEXT_BYTES_MAX)
        return TAR_TOO_LONG;
    reader->text = malloc(reader->left + 1);
    reader->state = TEXT;
    return reader->text == NULL ? TAR_MEMORY : TAR_OK;
}

/* The member's metadata is complete; its data follows. */
static enum tar_status begin_data(struct tar_reader *reader)
{
    const struct tar_member *member = &reader->member;
    uint64_t bytes = 0, end = 0;
    for (uint32_t i = 0; i < member->extent_count; i++) {
        bytes += member->extents[i].bytes; /* no more than `end`, which is no overflow */
        end = member->extents[i].at + member->extents[i].bytes;
    }
    if (member->is_sparse && (bytes != reader->left || end > member->whole))
        return TAR_SIZES;
    reader->state = DATA;
    if (member->kind != TAR_FILE && member->kind != TAR_SPARSE)
        return TAR_OK;
    reader->inode = inode_new(S_IFREG | member->mode);
    if (reader->inode == NULL)
        return TAR_MEMORY;
    inode_get(reader->inode);
    return TAR_OK;
}

static enum tar_status begin_member(struct tar_reader *reader)
{
    struct tar_member *member = &reader->member;
    enum tar_status status = tar_take_head(reader->block, member);
    if (status != TAR_OK)
        return status;
    reader->left = member->bytes;
    reader->padding = (uint32_t)(-reader->left % TAR_BLOCK_BYTES);
    if (tar_kind_is_extension(member->kind))
        return begin_text(reader);
    if (!member->map_in_bytes && !member->map_continues)
        return begin_data(reader);
    reader->state = member->map_in_bytes ? LIST : MAP;
    return TAR_OK;
}

/* True: the block is whole. */
static bool fill_block(struct tar_reader *reader, const uint8_t *data, size_t bytes, size_t *taken)
{
    size_t left = TAR_BLOCK_BYTES - reader->filled;
    *taken = bytes < left ? bytes : left;
    memcpy(reader->block + reader->filled, data, *taken);
    reader->filled = (uint32_t)(reader->filled + *taken) % TAR_BLOCK_BYTES;
    return reader->filled == 0;
}

static enum tar_status take_head(struct tar_reader *reader, const uint8_t *data, size_t bytes,
                                 size_t *taken)
{
    if (reader->filled == 0)
        reader->head_at = reader->taken;
    if (!fill_block(reader, data, bytes, taken))
        return TAR_OK;
    if (tar_is_empty(reader->block)) {
        reader->state = OVER;
        return TAR_OK;
    }
    enum tar_status status = begin_member(reader);
    return status == TAR_DAMAGED && reader->head_at == 0 ? TAR_NOT_ONE : status;
}

/* --- Texts and maps --------------------------------------------------------------------------- */

/* It belongs to the member whose head comes next. */
static enum tar_status end_text(struct tar_reader *reader)
{
    struct tar_member *member = &reader->member;
    enum tar_status status = TAR_OK;
    reader->text[reader->filled] = 0;
    if (member->kind == TAR_ALL_RECORDS) {
        member->metadata = reader->of_all;
        status = tar_take_records(reader->text, reader->filled, member);
        reader->of_all = member->metadata;
        reader->of_all.present &= ~(unsigned)(HAS_PATH | HAS_LINK | HAS_SIZE);
        reader->of_all.attributes = 0;
        forget_member(reader);
    } else if (member->kind == TAR_ITS_RECORDS) {
        status = tar_take_records(reader->text, reader->filled, member);
    } else if (strlen(reader->text) >= PATH_BYTES_MAX) {
        status = TAR_TOO_LONG;
    } else {
        bool is_path = member->kind == TAR_LONG_NAME;
        strcpy(is_path ? member->path : member->link, reader->text);
        member->metadata.present |= is_path ? HAS_PATH : HAS_LINK;
    }
    free(reader->text);
    reader->text = NULL;
    reader->filled = 0;
    reader->state = HEAD;
    return status;
}

/* One number a line: how many pieces there are, then two for each; then zeros to the block's end. */
static enum tar_status take_list(struct tar_reader *reader, char letter)
{
    enum tar_status status = TAR_OK;
    bool is_whole = reader->listed > 2 * reader->extents;
    if (reader->left == 0)
        return TAR_SIZES;
    if (is_whole ? letter != 0 : letter != '\n' && (letter < '0' || letter > '9'))
        return TAR_RECORDS;
    reader->left--;
    if (!is_whole && letter != '\n') {
        if (reader->number > INT64_MAX / 10 - 1)
            return TAR_SIZES;
        reader->number = reader->number * 10 + (uint64_t)(letter - '0');
    } else if (!is_whole) {
        if (reader->listed == 0)
            reader->extents = reader->number;
        else if (reader->listed % 2 == 0)
            status = tar_add_extent(&reader->member, reader->number_before, reader->number);
        reader->number_before = reader->number;
        reader->number = 0;
        reader->listed++;
        if (reader->extents > TAR_EXTENTS_MAX)
            return TAR_TOO_LONG;
    }
    uint64_t taken = reader->member.bytes - reader->left;
    if (status == TAR_OK && reader->listed > 2 * reader->extents && taken % TAR_BLOCK_BYTES == 0)
        status = begin_data(reader);
    return status;
}

/* --- Bytes ------------------------------------------------------------------------------------ */

/* Some of the text's or the member's bytes, which are there. */
static enum tar_status take_bytes(struct tar_reader *reader, const uint8_t *data, size_t bytes,
                                  size_t *taken)
{
    const struct tar_member *member = &reader->member;
    uint64_t at = member->bytes - reader->left;
    *taken = bytes < reader->left ? bytes : reader->left;
    if (reader->state == TEXT) {
        memcpy(reader->text + reader->filled, data, *taken);
        reader->filled += (uint32_t)*taken;
    } else if (member->is_sparse) {
        const struct tar_extent *extent = &member->extents[reader->extent];
        uint64_t left = extent->bytes - reader->extent_done;
        *taken = *taken < left ? *taken : left;
        at = extent->at + reader->extent_done;
        reader->extent_done = *taken < left ? reader->extent_done + *taken : 0;
        reader->extent += *taken == left;
    }
    reader->left -= *taken;
    if (reader->inode == NULL || inode_write(reader->inode, at, data, *taken) == *taken)
        return TAR_OK;
    return TAR_MEMORY;
}

static enum tar_status end_member(struct tar_reader *reader)
{
    struct tar_member *member = &reader->member;
    if (member->is_sparse && reader->inode != NULL)
        (void)inode_resize(reader->inode, member->whole);
    bool done = tar_put_member(member, reader->inode, &reader->count);
    forget_member(reader);
    reader->state = HEAD;
    return done ? TAR_OK : TAR_MEMORY;
}

static bool is_at_end(const struct tar_reader *reader)
{
    return (reader->state == TEXT || reader->state == DATA) && reader->left == 0 &&
           reader->padding == 0;
}

static enum tar_status step(struct tar_reader *reader, const uint8_t *data, size_t bytes,
                            size_t *taken)
{
    enum tar_status status = TAR_OK;
    switch (reader->state) {
    case HEAD:
        return take_head(reader, data, bytes, taken);
    case MAP:
        if (fill_block(reader, data, bytes, taken))
            status = tar_take_map(reader->block, &reader->member);
        return status != TAR_OK || reader->member.map_continues ? status : begin_data(reader);
    case LIST:
        *taken = 1;
        return take_list(reader, (char)*data);
    case TEXT:
    case DATA:
        if (is_at_end(reader))
            return reader->state == TEXT ? end_text(reader) : end_member(reader);
        if (reader->left > 0)
            return take_bytes(reader, data, bytes, taken);
        *taken = bytes < reader->padding ? bytes : reader->padding;
        reader->padding -= (uint32_t)*taken;
        return TAR_OK;
    default:
        *taken = bytes;
        for (size_t i = 0; i < bytes && !reader->continues; i++)
            reader->continues = data[i] != 0;
        return TAR_OK;
    }
}

static bool fail(struct tar_reader *reader, enum tar_status status)
{
    reader->state = WRONG;
    reader->status = status;
    return false;
}

bool tar_reader_take(struct tar_reader *reader, const void *data, size_t bytes)
{
    const uint8_t *at = data;
    while (reader->state != WRONG && (bytes > 0 || is_at_end(reader))) {
        size_t taken = 0;
        enum tar_status status = step(reader, at, bytes, &taken);
        if (status != TAR_OK)
            return fail(reader, status);
        at += taken;
        bytes -= taken;
        reader->taken += taken;
    }
    return reader->state != WRONG;
}

bool tar_reader_end(struct tar_reader *reader)
{
    if (reader->state != OVER && reader->state != WRONG)
        return fail(reader, TAR_CUT_OFF);
    return reader->state == OVER;
}

/* --- Telling ---------------------------------------------------------------------------------- */

uint64_t tar_reader_made(const struct tar_reader *reader)
{
    return reader->count.made;
}

/* What packs files without being an archive of them. NULL: it is none of these. */
static const char *packer_of(const uint8_t *block)
{
    static const struct {
        const char *name;
        uint8_t first[4];
        uint8_t bytes;
    } packers[] = {{"gzip", {0x1f, 0x8b}, 2},
                   {"xz", {0xfd, '7', 'z', 'X'}, 4},
                   {"zstd", {0x28, 0xb5, 0x2f, 0xfd}, 4},
                   {"bzip2", {'B', 'Z', 'h'}, 3}};
    for (unsigned i = 0; i < sizeof packers / sizeof *packers; i++) {
        if (memcmp(block, packers[i].first, packers[i].bytes) == 0)
            return packers[i].name;
    }
    return NULL;
}

static void report_wrong(const struct tar_reader *reader, char *text, size_t bytes_max)
{
    static const char *const reasons[] = {
        [TAR_NOT_ONE] = "it does not begin as one: make it with `tar -c`",
        [TAR_DAMAGED] = "a member's header is invalid: it is damaged",
        [TAR_NUMBER] = "a number of a member's head is none: it is damaged",
        [TAR_RECORDS] = "a member's records are damaged",
        [TAR_SIZES] = "sizes of a member contradict each other: it is damaged",
        [TAR_TOO_LONG] = "a name, or an extended header, is longer than any that Linux takes",
        [TAR_CUT_OFF] = "it ends too early: send all of it again",
        [TAR_MEMORY] = "there is no memory left: give the world more, or leave something out"};
    char path[120];
    tar_show_path(reader->member.path, path, sizeof path);
    bool is_damaged = reader->status != TAR_CUT_OFF && reader->status != TAR_MEMORY;
    const char *packer = reader->status == TAR_NOT_ONE ? packer_of(reader->block) : NULL;
    if (packer != NULL)
        (void)snprintf(text, bytes_max, "the archive is packed by %s: unpack it first (%s -dc)",
                       packer, packer);
    else
        (void)snprintf(text, bytes_max, "the archive cannot be read on from byte %llu%s%s: %s",
                       (unsigned long long)(is_damaged ? reader->head_at : reader->taken),
                       *path == 0 ? "" : ", at ", path, reasons[reader->status]);
}

void tar_reader_report(const struct tar_reader *reader, char *text, size_t bytes_max)
{
    const struct tar_count *count = &reader->count;
    if (reader->state == WRONG) {
        report_wrong(reader, text, bytes_max);
        return;
    }
    char left_out[60] = "", attributes[60] = "";
    if (count->left_out > 0)
        (void)snprintf(left_out, sizeof left_out, ", %llu left out (see the log)",
                       (unsigned long long)count->left_out);
    if (count->attributes > 0)
        (void)snprintf(attributes, sizeof attributes, ", without %llu access control lists",
                       (unsigned long long)count->attributes);
    (void)snprintf(text, bytes_max, "%llu files%s%s%s", (unsigned long long)count->made, left_out,
                   attributes, reader->continues ? ", and nothing of what follows its end" : "");
}
