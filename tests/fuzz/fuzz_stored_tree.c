/* The file tree of a damaged world, on its way through a cold reboot. A sound tree is built of the
 * world's own structures; the input is a series of wild writes and lost pages (`damage`). Whatever
 * results, the world's tar reader takes every member of the archive. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/disks/stored_layout.h"
#include "cluster-sim/command/disks/tree_archive.h"
#include "include/abi/abi.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/world/tar/tar_reader.h"
#include "tests/fuzz/support/fuzz.h"
#include "tests/unit/support/small_tree.h"

enum {
    PAGE = STORED_PAGE_BYTES,
    BASE = STORED_ROOT / PAGE * PAGE,
    FIRST_PAGE = (BASE - ABI_WORLD_BASE) / PAGE,
    PAGES = 12,
    OBJECTS_MAX = 64,
    SOUND_FILES = 11,
};

static struct elf_image {
    _Alignas(PAGE) uint8_t bytes[PAGES * PAGE];
    size_t used, objects[OBJECTS_MAX], object_count;
    unsigned lost, failing; /* a bit for each page */
} image;

/* --- The sound tree --- */

static void *in_world(const void *object)
{
    return (void *)(uintptr_t)((const uint8_t *)object - image.bytes + BASE);
}

static void *in_image(const void *address)
{
    return image.bytes + ((uintptr_t)address - BASE);
}

static void *allocate(size_t bytes)
{
    image.used += -image.used % (bytes == PAGE ? PAGE : 16);
    CHECK(image.used + bytes + PAGE <= sizeof image.bytes);
    CHECK(image.object_count < OBJECTS_MAX);
    image.objects[image.object_count++] = image.used;
    image.used += bytes;
    return image.bytes + image.used - bytes;
}

static struct inode *new_inode(uint32_t mode)
{
    struct inode *inode = allocate(sizeof *inode);
    *inode = (struct inode){.mode = mode | 0750, .uid = 7, .gid = 8, .mtime_ns = 9};
    return inode;
}

static struct inode *add(struct inode *directory, const char *name, struct inode *inode)
{
    const size_t bytes = sizeof(struct dentry) + strlen(name);
    struct dentry *hashed = dentry_new(name), *entry = memcpy(allocate(bytes), hashed, bytes);
    struct dentry *last = directory->last == NULL ? NULL : in_image(directory->last);
    struct dentry **link = &directory->index;
    free(hashed);
    for (unsigned bit = 0; *link != NULL; bit++) {
        link = &((struct dentry *)in_image(*link))->children[entry->hash >> bit & 1];
    }
    entry->dir = in_world(directory);
    entry->inode = in_world(inode);
    entry->number = ++directory->entries;
    entry->previous = directory->last;
    *(last == NULL ? &directory->first : &last->next) = in_world(entry);
    *link = directory->last = inode->aliases = in_world(entry);
    inode->nlink++;
    return inode;
}

static void add_symlink(struct inode *directory, const char *name, const char *target)
{
    struct inode *link = add(directory, name, new_inode(S_IFLNK));
    link->size = strlen(target);
    link->target = in_world(memcpy(allocate(link->size + 1), target, link->size + 1));
}

static void add_xattr(struct inode *inode, const char *name)
{
    struct attribute *xattr = allocate(sizeof *xattr + strlen(name) + 4);
    *xattr = (struct attribute){inode->xattrs, 3, in_world(xattr->name + strlen(name) + 1)};
    memcpy(xattr->name, name, strlen(name) + 1);
    inode->xattrs = in_world(xattr);
}

static void build(void)
{
    memset(&image, 0, sizeof image);
    image.used = STORED_ROOT - BASE;
    struct inode *root = new_inode(S_IFDIR), *a = add(root, "a", new_inode(S_IFDIR));
    struct inode *b = add(a, "b", new_inode(S_IFDIR)), *point = add(root, "m", new_inode(S_IFDIR));
    struct inode *sparse = add(b, "sparse", new_inode(S_IFREG)), *tmpfs = new_inode(S_IFDIR);
    struct inode *clone = add(a, "clone", new_inode(S_IFREG));
    add(root, "hard", sparse);
    add(a, "c", new_inode(S_IFCHR));
    add(a, "p", new_inode(S_IFIFO));
    add(a, "s", new_inode(S_IFSOCK));
    add_symlink(a, "l", "../m/up");
    add_symlink(root, "loop", "loop/loop");
    add_symlink(tmpfs, "up", "/a/./b");
    add_xattr(sparse, "user.a");
    add_xattr(sparse, "user.b=c");
    struct mount *mount = allocate(sizeof *mount);
    mount->point = (struct path){(struct mount *)STORED_FIRST_MOUNT, in_world(point)};
    mount->root = in_world(tmpfs);
    point->mounts = in_world(mount);
    void **upper = allocate(PAGE), **lower = allocate(PAGE);
    upper[1] = in_world(lower);
    lower[0] = in_world(memset(allocate(PAGE), 'x', PAGE));
    lower[2] = in_world(memset(allocate(PAGE), 'y', PAGE));
    sparse->pages = (struct pages){.root = (uintptr_t)in_world(upper), .count = 2, .levels = 2};
    sparse->size = 514 * PAGE + 1;
    clone->pages = (struct pages){.root = (uintptr_t)lower[0], .count = 1};
    clone->size = 100;
    sparse->pages.may_have_clones = clone->pages.may_have_clones = true;
}

static void check_sound_copy(const struct tree_archive *archive)
{
    struct path_lookup hard, clone;
    char last = 0;
    CHECK(archive->damage_count == 0);
    CHECK(archive->file_count == SOUND_FILES);
    CHECK(tree_find(tree_root(), "/hard", false, &hard) == 0);
    CHECK(tree_find(tree_root(), "/a/clone", false, &clone) == 0);
    const struct inode *file = hard.inode;
    CHECK(file->nlink == 2 && file->uid == 7 && file->gid == 8 && file->mtime_ns == 9);
    CHECK(inode_read(file, 514ull * PAGE, &last, 1) == 1 && last == 'y');
    CHECK(attributes_find(file->xattrs, "user.b=c") != NULL);
    CHECK(pages_find(&clone.inode->pages, 0) == pages_find(&file->pages, 512));
}

/* --- Damage --- */

static uint8_t *choose_object(struct fuzz_input *input)
{
    return image.bytes + image.objects[fuzz_byte(input) % image.object_count];
}

/* A kind, an object, an offset in it, and what the kind needs. */
static void damage(struct fuzz_input *input)
{
    const unsigned kind = fuzz_byte(input) % 16;
    uint8_t *object = choose_object(input);
    const size_t offset = fuzz_byte(input);
    if (kind < 9) {
        const uint64_t value =
            kind < 6 ? (uintptr_t)in_world(choose_object(input)) : fuzz_number(input);
        memcpy(object + offset / 8 * 8, &value, sizeof value);
    } else if (kind < 14) {
        const size_t bytes = kind == 13 ? 4 * (size_t)fuzz_byte(input) : 1;
        memset(object + offset, fuzz_byte(input), bytes);
    } else {
        *(kind == 14 ? &image.lost : &image.failing) |= 1u << offset % PAGES;
    }
}

static enum status read_page(void *context, uint32_t page, uint8_t *content)
{
    (void)context;
    CHECK(page < FIRST_PAGE + PAGES);
    if (page < FIRST_PAGE) {
        memset(content, 0, PAGE);
        return STATUS_OK;
    }
    memcpy(content, image.bytes + (size_t)(page - FIRST_PAGE) * PAGE, PAGE);
    return (image.failing >> (page - FIRST_PAGE) & 1) != 0 ? STATUS_IO_ERROR : STATUS_OK;
}

static bool is_lost(void *context, uint32_t page)
{
    (void)context;
    CHECK(page < FIRST_PAGE + PAGES);
    return page >= FIRST_PAGE && (image.lost >> (page - FIRST_PAGE) & 1) != 0;
}

/* --- Reading --- */

/* `get` writes to these paths below the user's directory. */
static bool check_path(void *context, const char *path, const struct stored_inode *inode)
{
    (void)context, (void)inode;
    for (const char *at = path; *at != 0; at += 1 + strcspn(at + 1, "/")) {
        CHECK(*at == '/');
        CHECK(strcspn(at + 1, "/") > 2 || strcspn(at + 1, "/") > strspn(at + 1, "."));
    }
    return true;
}

static void report(void *context, const char *what, const char *path)
{
    (void)context, (void)what;
    CHECK(strpbrk(stored_path_shown(path), "\n\033") == NULL);
}

static void copy(struct stored_tree *tree, const struct stored_inode *root, bool is_sound)
{
    static struct pax_writer writer;
    char *data = NULL;
    size_t bytes = 0;
    struct tree_archive archive = {
        .tree = tree, .writer = &writer, .prefix = "", .keeps_clones = true, .report = report};
    memset(&writer, 0, offsetof(struct pax_writer, records));
    writer.file = open_memstream(&data, &bytes);
    tree_archive_write(&archive, root);
    CHECK(pax_finish(&writer) == 0);
    CHECK(fclose(writer.file) == 0);
    small_tree_begin(SMALL_TREE_PAGES);
    if (stored_tree_status(tree) == STATUS_OK && archive.page_count < SMALL_TREE_PAGES / 16) {
        struct tar_reader *reader = tar_reader_new();
        CHECK(tar_reader_take(reader, data, bytes));
        CHECK(tar_reader_end(reader));
        CHECK(tar_reader_made(reader) == writer.member_count);
        tar_reader_free(reader);
    }
    if (is_sound) {
        check_sound_copy(&archive);
    }
    attributes_free(&tree_root()->xattrs);
    free(data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t bytes)
{
    const struct stored_memory memory = {NULL, FIRST_PAGE + PAGES, read_page, is_lost};
    const bool is_sound = bytes < 3;
    struct stored_inode inode;
    build();
    for (struct fuzz_input input = {data, bytes}; input.left >= 3;) {
        damage(&input);
    }
    struct stored_tree *tree = stored_tree_open(&memory);
    const enum status found = stored_tree_find(tree, "a/l/sparse", true, &inode);
    const enum status looped = stored_tree_find(tree, "loop", true, &inode);
    CHECK(!is_sound || (found == STATUS_OK && looped == STATUS_INVALID));
    if (stored_tree_find(tree, "/", true, &inode) == STATUS_OK) {
        copy(tree, &inode, is_sound);
        CHECK(stored_tree_status(tree) == STATUS_OK || image.failing != 0);
        stored_tree_walk(tree, &inode, true, check_path, NULL);
    }
    stored_tree_close(tree);
    return 0;
}
