/* Every file is created exclusively, in a directory that was created here, so no symbolic link is
 * followed. A directory gets its attributes after its contents: they would change its time, and
 * inherit its group and default ACL. */
#include "objects/programs/container/rootfs.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "objects/programs/container/index_reader.h"

/* ioctl_ficlonerange(2); musl has no header for it. */
struct file_clone_range {
    int64_t src_fd;
    uint64_t src_offset, src_length, dest_offset;
};
#define FICLONERANGE _IOW(0x94, 13, struct file_clone_range)

enum { COPY_BYTES = 1 << 16, PERMISSIONS = 0777, MODE_BITS = 07777 };

struct open_layer {
    int descriptor;
    uint64_t bytes; /* of its whole pages */
};

struct open_directory {
    int descriptor;
    struct index_file file;
};

struct creation {
    struct index_reader reader;
    uid_t uid; /* the owner of new files */
    gid_t gid;
    bool must_copy;       /* the file system cannot clone */
    size_t subtree_bytes; /* of its path */
    char **link_paths;    /* by link group: the first name, relative to the top directory */
    unsigned layer_count, directory_count;
    struct open_layer layers[CONTAINER_INDEX_LAYERS_MAX];
    struct open_directory directories[CONTAINER_INDEX_DEPTH_MAX + 1]; /* from the top down */
};

/* Returns false. An image's names may contain control characters. */
static bool report(const char *action, const char *name, const char *reason)
{
    char line[1024];
    (void)snprintf(line, sizeof line, "cannot %s %.700s: %s", action, name, reason);
    for (char *at = line; *at != 0; at++) {
        if (iscntrl((unsigned char)*at)) {
            *at = '?';
        }
    }
    (void)fprintf(stderr, "%s\n", line);
    return false;
}

/* --- One file. These functions set errno if they return false. --- */

static bool copy_contents(int layer, const struct container_index_entry *entry, int descriptor)
{
    static char buffer[COPY_BYTES];
    for (uint64_t done = 0; done < entry->bytes;) {
        const uint64_t left = entry->bytes - done;
        errno = EIO;
        ssize_t bytes = pread(layer, buffer, left < sizeof buffer ? left : sizeof buffer,
                              (off_t)(entry->offset + done));
        bytes = bytes > 0 ? write(descriptor, buffer, (size_t)bytes) : bytes;
        if (bytes <= 0) {
            return false;
        }
        done += (uint64_t)bytes;
    }
    return true;
}

static bool set_contents(struct creation *creation, const struct container_index_entry *entry,
                         int descriptor)
{
    const int layer = creation->layers[entry->layer].descriptor;
    const uint64_t padding = -entry->bytes % CONTAINER_INDEX_PAGE_BYTES;
    if (!creation->must_copy) {
        struct file_clone_range range = {layer, entry->offset, entry->bytes + padding, 0};
        if (ioctl(descriptor, FICLONERANGE, &range) == 0) {
            return padding == 0 || ftruncate(descriptor, (off_t)entry->bytes) == 0;
        }
        creation->must_copy = errno == EOPNOTSUPP || errno == EXDEV || errno == ENOTTY;
    }
    return creation->must_copy && copy_contents(layer, entry, descriptor);
}

/* Without a descriptor, the file is in the working directory. As Docker does, this leaves out what
 * the file system or the type of file cannot have, such as the attributes of macOS. */
static bool set_xattrs(const struct index_file *file, int descriptor)
{
    struct index_xattr xattr;
    for (struct index_cursor rest = file->xattrs; index_reader_next_xattr(&rest, &xattr);) {
        int result = 0;
        if (descriptor >= 0) {
            result = fsetxattr(descriptor, xattr.name, xattr.value, xattr.value_bytes, 0);
        } else if (strncmp(xattr.name, "user.", strlen("user.")) != 0) {
            result = lsetxattr(file->name, xattr.name, xattr.value, xattr.value_bytes, 0);
        }
        if (result != 0 && errno != EOPNOTSUPP) {
            return false;
        }
    }
    return true;
}

static bool set_xattrs_at(int parent, const struct index_file *file)
{
    const int before = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (before < 0) {
        return false;
    }
    const bool is_set = fchdir(parent) == 0 && set_xattrs(file, -1);
    const bool is_back = fchdir(before) == 0;
    close(before);
    return is_set && is_back;
}

static bool has_owner(const struct creation *creation, const struct container_index_entry *entry)
{
    return entry->uid == creation->uid && entry->gid == creation->gid;
}

/* Usually the final one, which saves a call. */
static mode_t initial_mode(const struct container_index_entry *entry)
{
    return (entry->mode & PERMISSIONS) | (S_ISDIR(entry->mode) ? S_IRWXU : 0U);
}

/* The owner comes first: chown(2) clears the set-user-ID bit and file capabilities. */
static bool set_attributes(const struct creation *creation, const struct index_file *file,
                           int descriptor)
{
    const struct container_index_entry *entry = &file->entry;
    const struct timespec times[] = {{.tv_sec = entry->mtime}, {.tv_sec = entry->mtime}};
    const mode_t mode = entry->mode & MODE_BITS;
    return (has_owner(creation, entry) || fchown(descriptor, entry->uid, entry->gid) == 0) &&
           set_xattrs(file, descriptor) &&
           (mode == initial_mode(entry) || fchmod(descriptor, mode) == 0) &&
           futimens(descriptor, times) == 0;
}

static bool create_regular(struct creation *creation, int parent, const struct index_file *file)
{
    const int descriptor = openat(parent, file->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                                  initial_mode(&file->entry));
    if (descriptor < 0) {
        return false;
    }
    const bool is_done =
        (file->entry.bytes == 0 || set_contents(creation, &file->entry, descriptor)) &&
        set_attributes(creation, file, descriptor);
    return close(descriptor) == 0 && is_done;
}

/* A symbolic link, device, FIFO or socket. */
static bool create_special(const struct creation *creation, int parent,
                           const struct index_file *file)
{
    const struct container_index_entry *entry = &file->entry;
    const struct timespec times[] = {{.tv_sec = entry->mtime}, {.tv_sec = entry->mtime}};
    const dev_t device = makedev(entry->device_major, entry->device_minor);
    const bool is_link = S_ISLNK(entry->mode);
    const int result = is_link ? symlinkat(file->target, parent, file->name)
                               : mknodat(parent, file->name, entry->mode, device);
    return result == 0 &&
           (has_owner(creation, entry) ||
            fchownat(parent, file->name, entry->uid, entry->gid, AT_SYMLINK_NOFOLLOW) == 0) &&
           (is_link || fchmodat(parent, file->name, entry->mode & MODE_BITS, 0) == 0) &&
           (entry->xattr_count == 0 || set_xattrs_at(parent, file)) &&
           utimensat(parent, file->name, times, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool enter_directory(struct creation *creation, int parent, const char *name,
                            const struct index_file *file)
{
    const int descriptor = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (descriptor >= 0) {
        creation->directories[creation->directory_count++] =
            (struct open_directory){descriptor, *file};
    }
    return descriptor >= 0;
}

static bool create_file(struct creation *creation, const struct index_file *file)
{
    const int parent = creation->directories[creation->directory_count - 1].descriptor;
    if (S_ISDIR(file->entry.mode)) {
        return mkdirat(parent, file->name, initial_mode(&file->entry)) == 0 &&
               enter_directory(creation, parent, file->name, file);
    }
    if (file->entry.link_group != 0) {
        char **first = &creation->link_paths[file->entry.link_group - 1];
        if (*first != NULL) {
            return linkat(creation->directories[0].descriptor, *first, parent, file->name, 0) == 0;
        }
        *first = strdup(creation->reader.path + creation->subtree_bytes + 1);
        if (*first == NULL) {
            return false;
        }
    }
    return S_ISREG(file->entry.mode) ? create_regular(creation, parent, file)
                                     : create_special(creation, parent, file);
}

/* --- The tree. These functions report their errors. --- */

static bool open_layers(struct creation *creation, int directory)
{
    while (creation->layer_count < creation->reader.header.layer_count) {
        struct stat status;
        const char *id = index_reader_layer_id(&creation->reader, creation->layer_count);
        struct open_layer *layer = &creation->layers[creation->layer_count];
        layer->descriptor = openat(directory, id, O_RDONLY | O_CLOEXEC);
        creation->layer_count += layer->descriptor >= 0;
        if (layer->descriptor < 0 || fstat(layer->descriptor, &status) != 0) {
            return report("open the layer", id, strerror(errno));
        }
        layer->bytes = (uint64_t)(status.st_size - status.st_size % CONTAINER_INDEX_PAGE_BYTES);
    }
    return true;
}

static bool check_range(const struct creation *creation, const struct container_index_entry *entry)
{
    if (entry->bytes == 0) {
        return true;
    }
    const uint64_t bytes = creation->layers[entry->layer].bytes;
    return (entry->offset <= bytes && entry->bytes <= bytes - entry->offset) ||
           report("read the layer", index_reader_layer_id(&creation->reader, entry->layer),
                  "it is shorter than the image's index says");
}

/* Complete the open directories, until `count` are left. */
static bool leave_directories(struct creation *creation, unsigned count)
{
    for (; creation->directory_count > count; creation->directory_count--) {
        const struct open_directory *last = &creation->directories[creation->directory_count - 1];
        if (!set_attributes(creation, &last->file, last->descriptor)) {
            return report("set the attributes of the directory", last->file.name, strerror(errno));
        }
        close(last->descriptor);
    }
    return true;
}

/* `top` is the entry that was read last. */
static bool create_tree(struct creation *creation, const struct index_file *top, int root)
{
    struct index_file file;
    creation->subtree_bytes = strlen(creation->reader.path);
    creation->link_paths = calloc(creation->reader.header.entry_count, sizeof(char *));
    if (creation->link_paths == NULL || fchown(root, creation->uid, creation->gid) != 0 ||
        fchmod(root, initial_mode(&top->entry)) != 0 ||
        !enter_directory(creation, root, ".", top)) {
        return report("prepare", "the directory for the image's files", strerror(errno));
    }
    while (index_reader_next(&creation->reader, &file) && file.entry.depth > top->entry.depth) {
        if (!leave_directories(creation, (unsigned)(file.entry.depth - top->entry.depth)) ||
            !check_range(creation, &file.entry)) {
            return false;
        }
        if (!create_file(creation, &file)) {
            return report("create", creation->reader.path, strerror(errno));
        }
    }
    return leave_directories(creation, 0);
}

/* `given` may have repeated and trailing slashes. */
static bool is_same_path(const char *path, const char *given)
{
    for (; *path != 0 && *path == *given; path++) {
        given += *given == '/' ? strspn(given, "/") : 1;
    }
    return *path == 0 && given[strspn(given, "/")] == 0;
}

static bool find_directory(struct index_reader *reader, const char *path, struct index_file *file)
{
    while (index_reader_next(reader, file)) {
        if (S_ISDIR(file->entry.mode) && is_same_path(reader->path, path)) {
            return true;
        }
    }
    return false;
}

static void release(struct creation *creation)
{
    for (unsigned at = 0; at < creation->layer_count; at++) {
        close(creation->layers[at].descriptor);
    }
    for (unsigned at = 0; at < creation->directory_count; at++) {
        close(creation->directories[at].descriptor);
    }
    const uint32_t count = creation->link_paths == NULL ? 0 : creation->reader.header.entry_count;
    for (uint32_t at = 0; at < count; at++) {
        free(creation->link_paths[at]);
    }
    free(creation->link_paths);
}

bool rootfs_create(int index, int layers_directory, int root_directory, const char *subtree)
{
    struct stat status;
    if (fstat(index, &status) != 0) {
        return report("read", "the image's index", strerror(errno));
    }
    const size_t bytes = (size_t)status.st_size;
    void *data = mmap(NULL, bytes, PROT_READ, MAP_PRIVATE, index, 0);
    if (data == MAP_FAILED) {
        return report("read", "the image's index", bytes == 0 ? "it is empty" : strerror(errno));
    }
    struct creation creation = {.uid = geteuid(), .gid = getegid()};
    struct index_file top;
    const char *wrong = index_reader_open(&creation.reader, data, bytes);
    bool is_done = wrong == NULL || report("read", "the image's index", wrong);
    if (is_done && find_directory(&creation.reader, subtree, &top)) {
        const mode_t mask = umask(0);
        is_done = open_layers(&creation, layers_directory) &&
                  create_tree(&creation, &top, root_directory);
        umask(mask);
    }
    release(&creation);
    munmap(data, bytes);
    return is_done;
}
