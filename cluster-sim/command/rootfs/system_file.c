#include "cluster-sim/command/rootfs/system_file.h"

#include <errno.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/tar_head.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "include/disk_format.h"

const char *const system_root_folders[] = {"bin", "usr", "lib", "lib64", "sbin", "etc", NULL};

bool system_is_of_root(const char *name)
{
    name += strncmp(name, "./", 2) == 0 ? 2 : name[0] == '/';
    size_t bytes = strcspn(name, "/");
    for (const char *const *folder = system_root_folders; *folder != NULL; folder++) {
        if (strlen(*folder) == bytes && memcmp(name, *folder, bytes) == 0) {
            return true;
        }
    }
    return false;
}

static uint64_t rounded_up(uint64_t bytes, uint64_t unit)
{
    return (bytes + unit - 1) / unit * unit;
}

const char *system_file_check(struct stretch tar, uint64_t *bytes)
{
    struct tar_head head;
    uint64_t size, at = 0;
    bool of_root = false;
    for (*bytes = 0; pread(tar.file, &head, sizeof head, (off_t)at) == sizeof head;
         at += sizeof head + rounded_up(size, TAR_BLOCK_BYTES)) {
        if (head.name[0] == 0) { /* the end; what stands behind it is padding */
            return at == 0   ? "it is empty"
                   : of_root ? NULL
                             : "it has no folder that a system's root has, such as usr or bin; "
                               "make it inside that root, as in: tar -C ROOT -cf FILE .";
        }
        if (!tar_head_read(&head, &size)) {
            return at == 0 ? "it is no tar archive" : "it is damaged";
        }
        if (size > tar.bytes) {
            return "it ends too early";
        }
        of_root = of_root || system_is_of_root(head.name);
        bool is_file = head.type == '0' || head.type == 0 || head.type == 'S';
        *bytes += BRING_FILE_BYTES + (is_file ? rounded_up(size, DISK_BLOCK_BYTES) : 0);
    }
    return at == 0 ? "it is no tar archive" : "it ends too early";
}

/* Where its last member ends. */
static uint64_t end_of(struct stretch tar)
{
    struct tar_head head;
    uint64_t size, at = 0;
    while (pread(tar.file, &head, sizeof head, (off_t)at) == sizeof head && head.name[0] != 0 &&
           tar_head_read(&head, &size)) {
        at += sizeof head + rounded_up(size, TAR_BLOCK_BYTES);
    }
    return at;
}

static const char *add_beginning(struct stretch *to, int from, uint64_t bytes)
{
    static char piece[BRING_PIECE_BYTES];
    const char *wrong = NULL;
    for (uint64_t at = 0; at < bytes && wrong == NULL; at += sizeof piece) {
        size_t part = bytes - at < sizeof piece ? (size_t)(bytes - at) : sizeof piece;
        wrong = pread(from, piece, part, (off_t)at) == (ssize_t)part
                    ? scratch_add(to, piece, part)
                    : fault("it cannot be read to its end");
    }
    return wrong;
}

/* One that has no name is ours, and goes on where it is. */
const char *system_file_join(struct stretch *tar, struct stretch more)
{
    struct stat facts;
    struct stretch joined = {.file = tar->file, .bytes = end_of(*tar)};
    const char *wrong = NULL;
    if (fstat(tar->file, &facts) != 0 || facts.st_nlink > 0 ||
        ftruncate(joined.file, (off_t)joined.bytes) != 0 || lseek(joined.file, 0, SEEK_END) < 0) {
        wrong = scratch_new(&joined);
        wrong = wrong == NULL ? add_beginning(&joined, tar->file, end_of(*tar)) : wrong;
        close(tar->file);
    }
    wrong = wrong == NULL ? add_beginning(&joined, more.file, more.bytes) : wrong;
    *tar = joined;
    return wrong;
}
