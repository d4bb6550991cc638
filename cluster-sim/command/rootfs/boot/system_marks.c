#include "cluster-sim/command/rootfs/boot/system_marks.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "cluster-sim/command/base/tar_head.h"

/* What stands in a page in place of its bytes, at MARK_OFFSET, with zeros around it. */
struct mark {
    uint8_t key[16];
    uint64_t at, bytes; /* of the archive */
};

enum {
    /* The world also has stale buffers of the archive, in which a mark may stand alone at the start
     * of a page. None begins at an odd address, and the archive has no such gap before a mark. */
    MARK_OFFSET = TAR_BLOCK_BYTES + 1,
    MARK_END = MARK_OFFSET + sizeof(struct mark),
    MARKED_BYTES_MIN =
        2 * DISK_BLOCK_BYTES, /* smaller files come as they are: a map costs as much */
    MARKED_PAGES_MAX = 65536, /* pieces of a file that a world takes (tar_format.c) */
};

static uint64_t pages_of(uint64_t bytes)
{
    return (bytes + DISK_BLOCK_BYTES - 1) / DISK_BLOCK_BYTES;
}

/* `left`: of the file, from this page on. A last page that is too short comes as it is. */
static bool has_mark(uint64_t left)
{
    return left >= MARK_END;
}

static int pad(FILE *out)
{
    static const char zeros[TAR_BLOCK_BYTES];
    long at = ftell(out);
    size_t missing = at < 0 ? 0 : (size_t)(-at & (TAR_BLOCK_BYTES - 1));
    return at < 0 || fwrite(zeros, 1, missing, out) != missing ? EIO : 0;
}

static int copy(int tar, uint64_t at, uint64_t bytes, FILE *out)
{
    static char piece[1 << 16];
    while (bytes > 0) {
        size_t part = bytes < sizeof piece ? (size_t)bytes : sizeof piece;
        if (pread(tar, piece, part, (off_t)at) != (ssize_t)part ||
            fwrite(piece, 1, part, out) != part) {
            return errno != 0 ? errno : EIO;
        }
        at += part;
        bytes -= part;
    }
    return 0;
}

/* A record for the next member: it is a file with holes (GNU's form 1.0), so long when it is whole. */
static int write_record(const struct tar_head *head, uint64_t bytes, FILE *out)
{
    char text[128], number[32];
    int digits = snprintf(number, sizeof number, "%llu", (unsigned long long)bytes);
    int length =
        snprintf(text, sizeof text,
                 "22 GNU.sparse.major=1\n22 GNU.sparse.minor=0\n%d GNU.sparse.realsize=%s\n",
                 digits + 24, number);
    struct tar_head record = *head;
    record.type = 'x';
    tar_head_set_bytes(&record, (uint64_t)length);
    bool written = fwrite(&record, sizeof record, 1, out) == 1 &&
                   fwrite(text, 1, (size_t)length, out) == (size_t)length;
    return written ? pad(out) : EIO;
}

/* The member: a list of its pieces, then these. */
static int write_marked(struct system_marks *marks, const struct tar_head *head, uint64_t at,
                        uint64_t bytes, FILE *out)
{
    char *map = NULL;
    size_t map_bytes = 0;
    uint64_t all = 0, pages = pages_of(bytes);
    FILE *list = open_memstream(&map, &map_bytes);
    if (list == NULL) {
        return errno;
    }
    fprintf(list, "%llu\n", (unsigned long long)pages);
    for (uint64_t from = 0; from < bytes; from += DISK_BLOCK_BYTES) {
        const uint64_t piece = has_mark(bytes - from) ? sizeof(struct mark) : bytes - from;
        const uint64_t offset = from + (has_mark(bytes - from) ? MARK_OFFSET : 0);
        fprintf(list, "%llu\n%llu\n", (unsigned long long)offset, (unsigned long long)piece);
        all += piece;
    }
    int error = pad(list);
    error = fclose(list) != 0 ? errno : error;
    struct tar_head member = *head;
    tar_head_set_bytes(&member, map_bytes + all);
    error = error == 0 ? write_record(head, bytes, out) : error;
    if (error == 0 && (fwrite(&member, sizeof member, 1, out) != 1 ||
                       fwrite(map, 1, map_bytes, out) != map_bytes)) {
        error = EIO;
    }
    free(map);
    struct mark mark = {.at = 0};
    memcpy(mark.key, marks->key, sizeof mark.key);
    for (uint64_t from = 0; from < bytes && error == 0; from += DISK_BLOCK_BYTES) {
        uint64_t left = bytes - from;
        mark.at = at + from;
        mark.bytes = left < DISK_BLOCK_BYTES ? left : DISK_BLOCK_BYTES;
        if (!has_mark(left)) {
            error = copy(marks->tar, mark.at, left, out);
        } else {
            error = fwrite(&mark, sizeof mark, 1, out) == 1 ? 0 : EIO;
            marks->count++;
        }
    }
    return error == 0 ? pad(out) : error;
}

/* Records may say more of the next member than its head: of one with holes or another length all. */
static bool says_length(int tar, uint64_t at, uint64_t bytes)
{
    char text[8192];
    size_t part = bytes < sizeof text ? (size_t)bytes : sizeof text;
    return bytes > sizeof text || pread(tar, text, part, (off_t)at) != (ssize_t)part ||
           memmem(text, part, " size=", 6) != NULL ||
           memmem(text, part, " GNU.sparse.", 12) != NULL;
}

static int write_members(struct system_marks *marks, FILE *out)
{
    struct tar_head head;
    uint64_t at = 0, bytes;
    int error = 0;
    bool plain = true; /* what comes next is as long as its head says */
    while (error == 0 && pread(marks->tar, &head, sizeof head, (off_t)at) == sizeof head &&
           head.name[0] != 0) {
        if (!tar_head_read(&head, &bytes)) {
            return EINVAL;
        }
        uint64_t body = at + sizeof head;
        uint64_t padded = (bytes + TAR_BLOCK_BYTES - 1) / TAR_BLOCK_BYTES * TAR_BLOCK_BYTES;
        bool is_file = head.type == '0' || head.type == 0;
        if (is_file && plain && bytes >= MARKED_BYTES_MIN && pages_of(bytes) <= MARKED_PAGES_MAX) {
            error = write_marked(marks, &head, body, bytes, out);
        } else {
            error = copy(marks->tar, at, sizeof head + padded, out);
        }
        bool reports = head.type == 'x' || head.type == 'L' || head.type == 'K';
        plain =
            reports ? plain && (head.type != 'x' || !says_length(marks->tar, body, bytes)) : true;
        at = body + padded;
    }
    static const char end[2 * TAR_BLOCK_BYTES];
    return error != 0 ? error : fwrite(end, sizeof end, 1, out) == 1 ? 0 : EIO;
}

int system_marks_write(struct system_marks *marks, int tar, const char *path)
{
    *marks = (struct system_marks){.tar = tar};
    if (getrandom(marks->key, sizeof marks->key, 0) != (ssize_t)sizeof marks->key) {
        return EIO;
    }
    FILE *out = fopen(path, "wxe");
    if (out == NULL) {
        return errno;
    }
    int error = write_members(marks, out);
    return fclose(out) != 0 && error == 0 ? errno : error;
}

bool system_marks_fill(const struct system_marks *marks, uint8_t page[DISK_BLOCK_BYTES], int *error)
{
    static const uint8_t zeros[DISK_BLOCK_BYTES];
    struct mark mark;
    memcpy(&mark, page + MARK_OFFSET, sizeof mark);
    if (memcmp(mark.key, marks->key, sizeof mark.key) != 0 || mark.bytes > DISK_BLOCK_BYTES ||
        memcmp(page, zeros, MARK_OFFSET) != 0 ||
        memcmp(page + MARK_END, zeros, DISK_BLOCK_BYTES - MARK_END) != 0) {
        return false;
    }
    memset(page + MARK_OFFSET, 0, sizeof mark);
    errno = 0;
    if (pread(marks->tar, page, mark.bytes, (off_t)mark.at) != (ssize_t)mark.bytes) {
        *error = errno != 0 ? errno : EIO;
    }
    return true;
}
