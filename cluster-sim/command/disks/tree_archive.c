#include "cluster-sim/command/disks/tree_archive.h"

#include <inttypes.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "include/world/system_settings.h"
#include "include/world/tar_extensions.h"

/* A file with more extents than one member takes gets the others by way of this one. */
#define PART_PATH SETTINGS_DIRECTORY "/part"
#define NS_PER_S 1000000000

enum {
    EXTENTS_MAX = 4096,   /* of one member: the world needs 16 bytes of its heap for each */
    EXTENT_BYTES = 42,    /* as text */
    NAMES_MAX = 65000,    /* of one file, as in a world */
    WORLD_SIZES_MAX = 64, /* of an archive: only long paths make it larger than the world */
};

/* A file that later ones may refer to. */
struct known_file {
    uint64_t address;
    uint32_t name_count;
    char path[];
};

struct page_origin {
    const struct known_file *file; /* NULL: the page is not in the archive yet */
    uint64_t index;
};

struct file_page {
    uint64_t index;
    uint32_t page;
    bool is_clone;
};

struct packing {
    struct tree_archive *archive;
    void *known_files;           /* for tsearch(3) */
    struct page_origin *origins; /* [page]; NULL until a file has clones */
    /* The current file: */
    const struct stored_inode *inode;
    struct known_file *known;
    char path[STORED_PATH_BYTES];
    struct file_page *pages;
    size_t page_count, page_count_max;
    bool is_damaged;
};

static bool is_working(const struct packing *packing)
{
    const struct tree_archive *archive = packing->archive;
    const uint64_t world_bytes = (uint64_t)stored_tree_pages_max(archive->tree) * STORED_PAGE_BYTES;
    if (archive->writer->bytes > WORLD_SIZES_MAX * world_bytes) {
        stored_tree_fail(archive->tree, STATUS_FULL);
    }
    return stored_tree_status(archive->tree) == STATUS_OK && archive->writer->error == 0;
}

/* --- Attributes --- */

static void add_xattr(void *context, const char *name, const void *value, size_t bytes)
{
    static char text[STORED_NAME_BYTES + STORED_XATTR_BYTES_MAX];
    struct packing *packing = context;
    struct pax_writer *writer = packing->archive->writer;
    const size_t name_bytes = strlen(name) + 1;
    if (writer->record_bytes > PAX_RECORDS_BYTES_MAX - 2 * sizeof text) {
        packing->is_damaged = true; /* only names without a namespace can be that many */
    } else if (strchr(name, '=') == NULL) {
        (void)snprintf(text, sizeof text, "SCHILY.xattr.%s", name);
        pax_add_record(writer, text, value, bytes);
    } else {
        memcpy(mempcpy(text, name, name_bytes), value, bytes);
        pax_add_record(writer, TAR_KEY_XATTR, text, name_bytes + bytes);
    }
}

static void begin_inode(struct packing *packing, char type, const char *link, uint64_t bytes)
{
    const struct stored_inode *inode = packing->inode;
    struct pax_writer *writer = packing->archive->writer;
    if (inode->mtime_ns >= 0 && inode->mtime_ns / NS_PER_S < INT64_MAX / NS_PER_S) {
        pax_print_record(writer, "mtime", "%" PRId64 ".%09" PRId64, inode->mtime_ns / NS_PER_S,
                         inode->mtime_ns % NS_PER_S);
    }
    pax_print_record(writer, TAR_KEY_TIMES, "%" PRIu64 ",%" PRIu64, (uint64_t)inode->mtime_ns,
                     (uint64_t)inode->atime_ns);
    if (!stored_tree_xattrs(packing->archive->tree, inode, add_xattr, packing)) {
        packing->is_damaged = true;
    }
    const struct pax_member member = {.type = type,
                                      .path = packing->path,
                                      .link = link,
                                      .mode = inode->mode,
                                      .uid = inode->uid,
                                      .gid = inode->gid,
                                      .rdev = inode->rdev,
                                      .bytes = bytes};
    pax_begin_member(writer, &member);
}

/* --- Regular files --- */

static size_t bytes_of_page(const struct packing *packing, uint64_t index)
{
    const uint64_t left = packing->inode->bytes - index * STORED_PAGE_BYTES;
    return left < STORED_PAGE_BYTES ? left : STORED_PAGE_BYTES;
}

/* A page that the end of its file cuts short is no origin: a clone may need all of it. */
static void collect_page(void *context, uint64_t index, uint32_t page)
{
    struct packing *packing = context;
    if (packing->page_count == packing->page_count_max) {
        const size_t count_max = 2 * packing->page_count + 64;
        const bool is_possible = count_max / 8 <= stored_tree_pages_max(packing->archive->tree);
        struct file_page *more =
            is_possible ? reallocarray(packing->pages, count_max, sizeof *more) : NULL;
        if (more == NULL) {
            stored_tree_fail(packing->archive->tree, is_possible ? STATUS_NO_MEMORY : STATUS_OK);
            packing->is_damaged = true;
            return;
        }
        packing->pages = more;
        packing->page_count_max = count_max;
    }
    struct page_origin *origin = packing->inode->may_have_clones && packing->origins != NULL
                                     ? &packing->origins[page]
                                     : NULL;
    const bool is_clone = origin != NULL && origin->file != NULL;
    if (origin != NULL && !is_clone && bytes_of_page(packing, index) == STORED_PAGE_BYTES) {
        *origin = (struct page_origin){packing->known, index};
    }
    packing->pages[packing->page_count++] = (struct file_page){index, page, is_clone};
}

/* Adds the map of up to EXTENTS_MAX extents from `first` on. Returns where they end. */
static size_t add_sparse_map(struct packing *packing, size_t first, uint64_t *data_bytes)
{
    static char map[EXTENTS_MAX * EXTENT_BYTES];
    const struct file_page *pages = packing->pages;
    size_t at = first, map_bytes = 0;
    *data_bytes = 0;
    for (unsigned count = 0; at < packing->page_count && count < EXTENTS_MAX;) {
        const uint64_t offset = pages[at].index * STORED_PAGE_BYTES;
        uint64_t bytes = 0;
        while (at < packing->page_count && !pages[at].is_clone &&
               pages[at].index * STORED_PAGE_BYTES == offset + bytes) {
            bytes += bytes_of_page(packing, pages[at++].index);
        }
        if (bytes == 0) {
            at++;
            continue;
        }
        map_bytes += (size_t)snprintf(map + map_bytes, EXTENT_BYTES, "%s%" PRIu64 ",%" PRIu64,
                                      count++ == 0 ? "" : ",", offset, bytes);
        *data_bytes += bytes;
    }
    if (*data_bytes != packing->inode->bytes) {
        struct pax_writer *writer = packing->archive->writer;
        pax_print_record(writer, "GNU.sparse.size", "%" PRIu64, packing->inode->bytes);
        pax_add_record(writer, "GNU.sparse.map", map, map_bytes);
    }
    return at;
}

static void write_pages(struct packing *packing, size_t first, size_t end)
{
    _Alignas(64) uint8_t content[STORED_PAGE_BYTES];
    struct tree_archive *archive = packing->archive;
    for (size_t at = first; at < end && is_working(packing); at++) {
        const struct file_page *page = &packing->pages[at];
        if (!page->is_clone) {
            packing->is_damaged |= !stored_tree_read_page(archive->tree, page->page, content);
            pax_write(archive->writer, content, bytes_of_page(packing, page->index));
            archive->page_count++;
        }
    }
}

static void write_clone(struct packing *packing, uint64_t to, const char *source, uint64_t from,
                        uint64_t count)
{
    struct pax_writer *writer = packing->archive->writer;
    pax_print_record(writer, TAR_KEY_CLONE, "%" PRIu64 ",%" PRIu64 ",%" PRIu64, to, from, count);
    pax_begin_member(writer, &(struct pax_member){
                                 .type = TAR_TYPE_CLONE, .path = packing->path, .link = source});
}

/* Further extents, from `first` on. Returns where they end. */
static size_t write_part(struct packing *packing, size_t first)
{
    struct pax_member part = {.type = '0', .path = PART_PATH};
    const size_t end = add_sparse_map(packing, first, &part.bytes);
    pax_begin_member(packing->archive->writer, &part);
    write_pages(packing, first, end);
    for (size_t at = first; at < end;) {
        const uint64_t index = packing->pages[at].index;
        while (at < end && packing->pages[at].index - index < TAR_CLONE_PAGES_MAX) {
            at++;
        }
        write_clone(packing, index, PART_PATH, index, packing->pages[at - 1].index - index + 1);
    }
    return end;
}

static void write_clones(struct packing *packing)
{
    for (size_t at = 0, count; at < packing->page_count && is_working(packing); at += count) {
        const struct file_page *run = &packing->pages[at];
        count = 1;
        if (!run->is_clone) {
            continue;
        }
        const struct page_origin *origin = &packing->origins[run->page];
        while (at + count < packing->page_count && count < TAR_CLONE_PAGES_MAX &&
               run[count].is_clone && run[count].index == run->index + count &&
               packing->origins[run[count].page].file == origin->file &&
               packing->origins[run[count].page].index == origin->index + count) {
            count++;
        }
        write_clone(packing, run->index, origin->file->path, origin->index, count);
    }
}

static void write_regular(struct packing *packing)
{
    struct tree_archive *archive = packing->archive;
    uint64_t bytes;
    if (packing->inode->may_have_clones && archive->keeps_clones && packing->origins == NULL) {
        packing->origins = calloc(stored_tree_pages_max(archive->tree), sizeof *packing->origins);
        stored_tree_fail(archive->tree, packing->origins == NULL ? STATUS_NO_MEMORY : STATUS_OK);
    }
    packing->page_count = 0;
    if (!stored_tree_pages(archive->tree, packing->inode, collect_page, packing)) {
        packing->is_damaged = true;
    }
    size_t end = add_sparse_map(packing, 0, &bytes);
    begin_inode(packing, '0', NULL, bytes);
    write_pages(packing, 0, end);
    while (end < packing->page_count && is_working(packing)) {
        end = write_part(packing, end);
    }
    if (packing->origins != NULL) {
        write_clones(packing);
    }
}

/* --- Files of any type --- */

static int compare_files(const void *one, const void *other)
{
    const struct known_file *a = one, *b = other;
    return (a->address > b->address) - (a->address < b->address);
}

/* NULL: there is no memory. */
static struct known_file *count_name(struct packing *packing)
{
    const size_t path_bytes = strlen(packing->path) + 1;
    struct known_file *file = malloc(sizeof *file + path_bytes), **found = NULL;
    if (file != NULL) {
        *file = (struct known_file){.address = packing->inode->address};
        memcpy(file->path, packing->path, path_bytes);
        found = tsearch(file, &packing->known_files, compare_files);
    }
    if (found == NULL || *found != file) {
        free(file);
    }
    if (found == NULL) {
        stored_tree_fail(packing->archive->tree, STATUS_NO_MEMORY);
        return NULL;
    }
    (*found)->name_count++;
    return *found;
}

/* False: it is left out. */
static bool write_inode(struct packing *packing)
{
    char target[STORED_PATH_BYTES];
    const struct stored_inode *inode = packing->inode;
    const uint32_t mode = inode->mode;
    if (mode == 0 ||
        (S_ISLNK(mode) && !stored_tree_readlink(packing->archive->tree, inode, target))) {
        return false;
    }
    const bool is_shared = !S_ISDIR(mode) && (inode->nlink != 1 || inode->may_have_clones);
    const struct known_file *known = packing->known = is_shared ? count_name(packing) : NULL;
    if (is_shared && (known == NULL || known->name_count > NAMES_MAX)) {
        return false;
    }
    if (is_shared && known->name_count > 1) {
        const struct pax_member link = {.type = '1', .path = packing->path, .link = known->path};
        pax_begin_member(packing->archive->writer, &link);
    } else if (S_ISREG(mode)) {
        write_regular(packing);
    } else if (S_ISLNK(mode)) {
        begin_inode(packing, '2', target, 0);
    } else {
        const int type = S_ISCHR(mode) ? '3' : S_ISBLK(mode) ? '4' : S_ISDIR(mode) ? '5' : '6';
        begin_inode(packing, (char)type, NULL, 0);
    }
    return true;
}

static bool visit(void *context, const char *path, const struct stored_inode *inode)
{
    struct packing *packing = context;
    struct tree_archive *archive = packing->archive;
    if (!is_working(packing) || (S_ISSOCK(inode->mode) && !inode->is_damaged) ||
        (archive->admits != NULL && !archive->admits(archive->context, path, inode))) {
        return false;
    }
    const bool is_root = *archive->prefix == 0 && *path == 0;
    const bool fits = snprintf(packing->path, sizeof packing->path, "%s%s", archive->prefix,
                               is_root ? "/" : path) < STORED_PATH_BYTES;
    packing->inode = inode;
    packing->is_damaged = inode->is_damaged;
    const bool is_written = fits && !S_ISSOCK(inode->mode) && write_inode(packing);
    archive->file_count += is_written;
    if ((!is_written || packing->is_damaged) && is_working(packing)) {
        const char *damaged = S_ISDIR(inode->mode) ? "damaged directory" : "damaged file";
        archive->damage_count++;
        archive->report(archive->context, is_written ? damaged : "lost", packing->path);
    }
    return is_written;
}

void tree_archive_write(struct tree_archive *archive, const struct stored_inode *top)
{
    struct packing packing = {.archive = archive};
    stored_tree_walk(archive->tree, top, archive->crosses_mounts, visit, &packing);
    tdestroy(packing.known_files, free);
    free(packing.origins);
    free(packing.pages);
}
