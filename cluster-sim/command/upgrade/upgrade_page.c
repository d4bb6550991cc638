#include "cluster-sim/command/upgrade/upgrade_page.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/desktop.h"
#include "cluster-sim/command/client/remote.h"
#include "cluster-sim/command/client/tar_write.h"

#define PAGE_INDEX DESKTOP_PAGE_PATH "index"

enum { TEXT_BYTES = 16384 };

/* The beginning of a file of the world; empty if it cannot be read. */
static enum outcome read_text(struct remote *remote, const char *path, char text[TEXT_BYTES])
{
    static struct remote_item item;
    static char rest[TEXT_BYTES];
    enum status status;
    bool over = true;
    memset(text, 0, TEXT_BYTES);
    TRY(remote_ask(remote, "get", path));
    TRY(remote_take(remote, &item, &over, &status));
    if (over) {
        return OUTCOME_OK;
    }
    for (uint64_t done = 0, step; done < item.bytes; done += step) {
        step = item.bytes - done < TEXT_BYTES - 1 ? item.bytes - done : TEXT_BYTES - 1;
        TRY(remote_read(remote, done == 0 ? text : rest, (size_t)step));
    }
    return remote_finish(remote, &status);
}

/* Copy a directory of this release's Python into the world, ending with the file `last`. */
static enum outcome send_directory(const struct cluster *cluster, const char *directory,
                                   const char *last)
{
    char path[PATH_MAX];
    TRY(own_file_find(OWN_FILE_PYTHON, path));
    const int file = memfd_create("upgrade", MFD_CLOEXEC);
    struct tar_writer tar = tar_begin(file < 0 ? NULL : fdopen(file, "w+"));
    tar_add_members(&tar, path, directory, last);
    tar_add_members(&tar, path, last, "");
    return tar_send(&tar, cluster, "upgrade", path);
}

/* Without an index the world's Python predates the desktop, and could not serve the page. */
enum outcome upgrade_page(const struct cluster *cluster)
{
    static struct remote remote;
    static char text[TEXT_BYTES];
    TRY(remote_open(&remote, cluster, "upgrade"));
    const enum outcome outcome = read_text(&remote, PAGE_INDEX, text);
    remote_close(&remote);
    return outcome != OUTCOME_OK || text[0] == 0
               ? outcome
               : send_directory(cluster, DESKTOP_PAGE_PATH, PAGE_INDEX);
}
