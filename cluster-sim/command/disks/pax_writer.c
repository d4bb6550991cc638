#include "cluster-sim/command/disks/pax_writer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "cluster-sim/command/base/tar_head.h"

static const char zeros[2 * TAR_BLOCK_BYTES];

void pax_add_record(struct pax_writer *writer, const char *key, const void *value, size_t bytes)
{
    const size_t rest = strlen(key) + bytes + strlen(" =\n");
    size_t all = rest; /* counts its own digits */
    while (all != rest + (size_t)snprintf(NULL, 0, "%zu", all)) {
        all++;
    }
    if (all > sizeof writer->records - writer->record_bytes) {
        writer->error = writer->error != 0 ? writer->error : E2BIG;
        return;
    }
    char *record = writer->records + writer->record_bytes;
    memcpy(record + snprintf(record, all, "%zu %s=", all, key), value, bytes);
    record[all - 1] = '\n';
    writer->record_bytes += all;
}

void pax_print_record(struct pax_writer *writer, const char *key, const char *format, ...)
{
    char value[101];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(value, sizeof value, format, arguments);
    va_end(arguments);
    pax_add_record(writer, key, value, strlen(value));
}

void pax_write(struct pax_writer *writer, const void *data, size_t bytes)
{
    if (writer->error == 0 && fwrite(data, 1, bytes, writer->file) != bytes) {
        writer->error = errno != 0 ? errno : EIO;
    }
    writer->bytes += bytes;
}

static void fill_block(struct pax_writer *writer)
{
    pax_write(writer, zeros, -writer->bytes % TAR_BLOCK_BYTES);
}

static void write_head(struct pax_writer *writer, const struct pax_member *member, uint64_t bytes)
{
    struct tar_head head = {
        .name = "pax", .type = member->type, .magic = "ustar", .version = {'0', '0'}};
    const uint32_t rdev = member->rdev;
    (void)snprintf(head.mode, sizeof head.mode, "%07o", member->mode & 07777);
    (void)snprintf(head.device, 8, "%07o", rdev >> 8 & 0xfff);
    (void)snprintf(head.device + 8, 8, "%07o", ((rdev & 0xff) | (rdev >> 12 & 0xfff00)) & 0xfffff);
    tar_head_set_bytes(&head, bytes);
    fill_block(writer);
    pax_write(writer, &head, sizeof head);
}

void pax_begin_member(struct pax_writer *writer, const struct pax_member *member)
{
    pax_add_record(writer, "path", member->path, strlen(member->path));
    if (member->link != NULL) {
        pax_add_record(writer, "linkpath", member->link, strlen(member->link));
    }
    pax_print_record(writer, "uid", "%" PRIu32, member->uid);
    pax_print_record(writer, "gid", "%" PRIu32, member->gid);
    pax_print_record(writer, "size", "%" PRIu64, member->bytes);
    write_head(writer, &(struct pax_member){.type = 'x'}, writer->record_bytes);
    pax_write(writer, writer->records, writer->record_bytes);
    write_head(writer, member, 0);
    writer->record_bytes = 0;
    writer->member_count++;
}

void pax_add_text(struct pax_writer *writer, const char *path, const char *text)
{
    const struct pax_member file = {.type = '0', .path = path, .mode = 0600, .bytes = strlen(text)};
    pax_begin_member(writer, &file);
    pax_write(writer, text, file.bytes);
}

int pax_flush(struct pax_writer *writer)
{
    if (writer->error == 0 && fflush(writer->file) != 0) {
        writer->error = errno;
    }
    return writer->error;
}

int pax_finish(struct pax_writer *writer)
{
    fill_block(writer);
    pax_write(writer, zeros, sizeof zeros);
    return pax_flush(writer);
}
