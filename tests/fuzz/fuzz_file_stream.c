/* A file stream from a hostile world: no path that its reader accepts leaves the tree. */
#include <string.h>
#include <sys/stat.h>

#include "include/check.h"
#include "objects/programs/file_stream/stream.h"
#include "tests/fuzz/support/fuzz.h"

static void check_path(const char *path)
{
    char enclosed[PATH_MAX + 2];
    (void)snprintf(enclosed, sizeof enclosed, "/%s/", path);
    CHECK(*path != '/');
    CHECK(strstr(enclosed, "/../") == NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    static struct stream stream;
    const struct stream_entry *entry = &stream.entry;
    struct stream_xattr xattr;
    stream.file = fmemopen((void *)data, bytes, "r");
    CHECK(stream.file != NULL);
    *stream.error = *stream.entry.path = 0;
    while (stream_read_entry(&stream)) {
        check_path(entry->path);
        check_path(S_ISLNK(entry->header.mode) ? "" : entry->link);
        for (size_t at = 0; stream_next_xattr(entry, &at, &xattr);) {
            CHECK((const char *)xattr.value + xattr.bytes <=
                  entry->xattrs + entry->header.xattr_bytes);
        }
        for (uint64_t left = entry->header.bytes; left > 0 && *stream.error == 0;) {
            left -= stream_read_piece(&stream, left);
        }
    }
    CHECK(strpbrk(stream.error, "\n\033") == NULL);
    (void)fclose(stream.file);
    return 0;
}
