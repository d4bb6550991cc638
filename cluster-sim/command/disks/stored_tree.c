#include "cluster-sim/command/disks/stored_tree.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/disks/stored_layout.h"
#include "include/abi/paging.h"

enum {
    CACHED_PAGES = 4096,
    STEPS_PER_PAGE = 2048, /* of the world: more than a page of entries or a full table takes */
    TABLE_BITS = 9,
    TABLE_SLOTS = 1 << TABLE_BITS,
    TABLE_LEVELS_MAX = 6,
    LINKS_FOLLOWED_MAX = 40,
    MOUNTS_HERE_MAX = 4096,
    XATTRS_BYTES_MAX = 131072, /* of all names and values of a file */
};

struct cached_page {
    _Alignas(64) uint8_t content[STORED_PAGE_BYTES];
    uint32_t page;
};

struct stored_tree {
    struct stored_memory memory;
    enum status status;
    uint64_t steps_left;
    uint32_t pass;          /* counts the calls of stored_tree_pages */
    uint32_t *table_passes; /* [page]: the last one that met it as a table */
    struct cached_page *cache[CACHED_PAGES];
};

struct dentry {
    uint64_t address, inode, number;
    char *name; /* NULL: it is not valid */
    bool has_its_hash;
};

struct listing {
    uint64_t directory;
    struct dentry *entries;
    size_t count, count_max;
    void *seen;
    bool is_damaged;
};

/* --- Memory --- */

struct stored_tree *stored_tree_open(const struct stored_memory *memory)
{
    struct stored_tree *tree = calloc(1, sizeof *tree);
    uint32_t *passes = calloc((size_t)memory->pages_max + 1, sizeof *passes);
    if (tree == NULL || passes == NULL) {
        free(tree);
        free(passes);
        return NULL;
    }
    tree->memory = *memory;
    tree->steps_left = (uint64_t)memory->pages_max * STEPS_PER_PAGE;
    tree->table_passes = passes;
    return tree;
}

void stored_tree_close(struct stored_tree *tree)
{
    for (unsigned at = 0; at < CACHED_PAGES; at++) {
        if (tree->cache[at] != NULL) {
            explicit_bzero(tree->cache[at], sizeof *tree->cache[at]);
            free(tree->cache[at]);
        }
    }
    free(tree->table_passes);
    free(tree);
}

uint32_t stored_tree_pages_max(const struct stored_tree *tree)
{
    return tree->memory.pages_max;
}

enum status stored_tree_status(const struct stored_tree *tree)
{
    return tree->status;
}

void stored_tree_fail(struct stored_tree *tree, enum status status)
{
    tree->status = tree->status == STATUS_OK ? status : tree->status;
}

/* Takes one step. False: the address is outside of the world, or the work has ended. */
static bool find_page(struct stored_tree *tree, uint64_t address, uint32_t *page)
{
    const uint64_t number = abi_place_of(address) / STORED_PAGE_BYTES;
    if (tree->steps_left-- == 0) {
        stored_tree_fail(tree, STATUS_FULL);
    }
    *page = (uint32_t)number;
    return tree->status == STATUS_OK && number < tree->memory.pages_max;
}

static bool fetch(struct stored_tree *tree, uint32_t page, uint8_t *content)
{
    const struct stored_memory *memory = &tree->memory;
    if (tree->status != STATUS_OK || memory->is_lost(memory->context, page)) {
        return false;
    }
    tree->status = memory->read(memory->context, page, content);
    return tree->status == STATUS_OK && !memory->is_lost(memory->context, page);
}

/* The bytes from `address` to the end of its page, until the next call. NULL: there are none. */
static const uint8_t *map(struct stored_tree *tree, uint64_t address, size_t *bytes)
{
    uint32_t page;
    if (!find_page(tree, address, &page)) {
        return NULL;
    }
    struct cached_page **slot = &tree->cache[page % CACHED_PAGES];
    if (*slot == NULL || (*slot)->page != page) {
        *slot = *slot != NULL ? *slot : aligned_alloc(_Alignof(struct cached_page), sizeof **slot);
        if (*slot == NULL) {
            stored_tree_fail(tree, STATUS_NO_MEMORY);
            return NULL;
        }
        (*slot)->page = fetch(tree, page, (*slot)->content) ? page : UINT32_MAX;
    }
    *bytes = STORED_PAGE_BYTES - address % STORED_PAGE_BYTES;
    return (*slot)->page == page ? (*slot)->content + address % STORED_PAGE_BYTES : NULL;
}

bool stored_tree_load(struct stored_tree *tree, uint64_t address, void *buffer, size_t bytes)
{
    for (size_t done = 0, part; done < bytes; done += part) {
        const uint8_t *from = map(tree, address + done, &part);
        if (from == NULL) {
            return false;
        }
        part = part < bytes - done ? part : bytes - done;
        memcpy((uint8_t *)buffer + done, from, part);
    }
    return true;
}

/* False also if it is empty or too long. */
static bool load_string(struct stored_tree *tree, uint64_t address, char *text, size_t bytes_max)
{
    for (size_t done = 0, part; done < bytes_max; done += part) {
        const uint8_t *from = map(tree, address + done, &part);
        if (from == NULL) {
            return false;
        }
        part = part < bytes_max - done ? part : bytes_max - done;
        if (memccpy(text + done, from, 0, part) != NULL) {
            return text[0] != 0;
        }
    }
    return false;
}

/* 0 if it cannot be read. */
static uint64_t load_number(struct stored_tree *tree, uint64_t address, size_t bytes)
{
    uint64_t value = 0;
    return stored_tree_load(tree, address, &value, bytes) ? value : 0;
}

static uint64_t field(const uint8_t *structure, size_t offset, size_t bytes)
{
    uint64_t value = 0;
    memcpy(&value, structure + offset, bytes);
    return value;
}

/* --- Sets of addresses, for tsearch(3) --- */

static int compare_addresses(const void *one, const void *other)
{
    return ((uintptr_t)one > (uintptr_t)other) - ((uintptr_t)one < (uintptr_t)other);
}

/* False: it was there already. */
static bool set_add(struct stored_tree *tree, void **set, uint64_t address)
{
    if (tfind((void *)address, set, compare_addresses) != NULL) {
        return false;
    }
    if (tsearch((void *)address, set, compare_addresses) == NULL) {
        stored_tree_fail(tree, STATUS_NO_MEMORY);
    }
    return tree->status == STATUS_OK;
}

static void keep_key(void *key)
{
    (void)key;
}

/* --- Inodes --- */

static bool is_valid_mode(uint32_t mode)
{
    return mode <= UINT16_MAX &&
           (S_ISREG(mode) || S_ISDIR(mode) || S_ISLNK(mode) || S_ISCHR(mode) || S_ISBLK(mode) ||
            S_ISFIFO(mode) || S_ISSOCK(mode));
}

static struct stored_inode load_inode(struct stored_tree *tree, uint64_t address, uint64_t mount)
{
    const struct stored_inode unreadable = {.address = address, .is_damaged = true, .mount = mount};
    uint8_t raw[INODE_BYTES];
    if (!stored_tree_load(tree, address, raw, sizeof raw)) {
        return unreadable;
    }
    struct stored_inode inode = {.address = address,
                                 .mode = (uint32_t)field(raw, INODE_MODE, 4),
                                 .uid = (uint32_t)field(raw, INODE_UID, 4),
                                 .gid = (uint32_t)field(raw, INODE_GID, 4),
                                 .rdev = (uint32_t)field(raw, INODE_RDEV, 4),
                                 .nlink = (uint32_t)field(raw, INODE_NLINK, 4),
                                 .bytes = field(raw, INODE_SIZE, 8),
                                 .mtime_ns = (int64_t)field(raw, INODE_MTIME, 8),
                                 .atime_ns = (int64_t)field(raw, INODE_ATIME, 8),
                                 .is_generated = field(raw, INODE_GENERATOR, 2) != 0 &&
                                                 field(raw, INODE_VOLUME, 8) != 0,
                                 .may_have_clones = raw[INODE_MAY_HAVE_CLONES] != 0,
                                 .mount = mount};
    const bool is_valid = is_valid_mode(inode.mode);
    if (is_valid && S_ISDIR(inode.mode)) {
        return inode;
    }
    /* Its entries prove a directory, so a damaged mode does not cost all files below it. */
    if (load_number(tree, field(raw, INODE_INDEX, 8) + DENTRY_DIRECTORY, 8) == address) {
        inode = unreadable;
        inode.mode = S_IFDIR | (address == STORED_ROOT ? 0755 : 0700);
        return inode;
    }
    return is_valid && inode.bytes <= INT64_MAX ? inode : unreadable;
}

/* An inode with one name points back to it. A directory that has another one belongs there. */
static struct stored_inode load_child(struct stored_tree *tree, const struct stored_inode *parent,
                                      const struct dentry *entry)
{
    struct stored_inode inode = load_inode(tree, entry->inode, parent->mount);
    const bool has_one_name = S_ISDIR(inode.mode) || inode.nlink <= 1;
    inode.is_damaged |= !entry->has_its_hash;
    const uint64_t owner = load_number(tree, inode.address + INODE_NAMES, 8);
    if (has_one_name && owner != entry->address) {
        const bool is_taken = load_number(tree, owner + DENTRY_INODE, 8) == inode.address;
        inode.mode = is_taken && S_ISDIR(inode.mode) ? 0 : inode.mode;
        inode.is_damaged = true;
    }
    return inode;
}

bool stored_tree_cross_mount(struct stored_tree *tree, struct stored_inode *inode)
{
    bool has_crossed = false;
    uint64_t mount = inode->mode == 0 ? 0 : load_number(tree, inode->address + INODE_MOUNTS, 8);
    for (unsigned count = 0; mount != 0 && count < MOUNTS_HERE_MAX; count++) {
        if (load_number(tree, mount + MOUNT_PARENT, 8) == inode->mount &&
            load_number(tree, mount + MOUNT_POINT, 8) == inode->address) {
            *inode = load_inode(tree, load_number(tree, mount + MOUNT_ROOT, 8), mount);
            mount = load_number(tree, inode->address + INODE_MOUNTS, 8);
            has_crossed = true;
        } else {
            mount = load_number(tree, mount + MOUNT_NEXT_HERE, 8);
        }
    }
    return has_crossed;
}

/* --- Directories --- */

/* That of objects/linux/files/directory.c. */
static uint32_t hash_name(const char *name)
{
    uint32_t hash = 2166136261u;
    for (; *name != 0; name++) {
        hash = (hash ^ (uint8_t)*name) * 16777619u;
    }
    hash ^= hash >> 16;
    return hash * 0x85ebca6bu ^ hash >> 13;
}

/* False: it is no entry of that directory. */
static bool load_dentry(struct stored_tree *tree, uint64_t directory, uint64_t address,
                        char name[STORED_NAME_BYTES], struct dentry *entry)
{
    uint8_t raw[DENTRY_NAME];
    if (!stored_tree_load(tree, address, raw, sizeof raw) ||
        field(raw, DENTRY_DIRECTORY, 8) != directory) {
        return false;
    }
    const bool is_valid = load_string(tree, address + DENTRY_NAME, name, STORED_NAME_BYTES) &&
                          strchr(name, '/') == NULL && strcmp(name, ".") != 0 &&
                          strcmp(name, "..") != 0;
    *entry =
        (struct dentry){.address = address,
                        .inode = field(raw, DENTRY_INODE, 8),
                        .number = field(raw, DENTRY_NUMBER, 8),
                        .name = is_valid ? name : NULL,
                        .has_its_hash = is_valid && hash_name(name) == field(raw, DENTRY_HASH, 4)};
    return true;
}

/* `link`: the address of a pointer that may lead to a further entry. */
static void follow_link(struct stored_tree *tree, struct listing *listing, uint64_t link)
{
    char name[STORED_NAME_BYTES];
    struct dentry entry;
    const uint64_t address = load_number(tree, link, 8);
    if (address == 0 || !set_add(tree, &listing->seen, address) ||
        !load_dentry(tree, listing->directory, address, name, &entry)) {
        return;
    }
    if (listing->count == listing->count_max) {
        const size_t count_max = 2 * listing->count + 16;
        struct dentry *more = reallocarray(listing->entries, count_max, sizeof *more);
        if (more == NULL) {
            stored_tree_fail(tree, STATUS_NO_MEMORY);
            return;
        }
        listing->entries = more;
        listing->count_max = count_max;
    }
    if (entry.name != NULL) {
        entry.name = strdup(name);
        stored_tree_fail(tree, entry.name == NULL ? STATUS_NO_MEMORY : STATUS_OK);
    }
    listing->entries[listing->count++] = entry;
}

static int compare_names(const void *one, const void *other)
{
    const struct dentry *a = one, *b = other;
    const int order = strcmp(a->name == NULL ? "" : a->name, b->name == NULL ? "" : b->name);
    return order != 0 ? order : b->has_its_hash - a->has_its_hash;
}

static int compare_numbers(const void *one, const void *other)
{
    const struct dentry *a = one, *b = other;
    return (a->number > b->number) - (a->number < b->number);
}

/* Drops names that are not valid, repeated, or longer than `name_bytes_max`. */
static void sort_listing(struct listing *listing, size_t name_bytes_max)
{
    struct dentry *entries = listing->entries;
    const char *previous = "";
    size_t kept = 0;
    qsort(entries, listing->count, sizeof *entries, compare_names);
    for (size_t at = 0; at < listing->count; at++) {
        char *name = entries[at].name;
        if (name != NULL && strlen(name) <= name_bytes_max && strcmp(name, previous) != 0) {
            previous = name;
            entries[kept++] = entries[at];
        } else {
            free(name);
            listing->is_damaged = true;
        }
    }
    listing->count = kept;
    qsort(entries, kept, sizeof *entries, compare_numbers);
}

static struct listing list(struct stored_tree *tree, uint64_t directory, size_t name_bytes_max)
{
    struct listing listing = {.directory = directory};
    follow_link(tree, &listing, directory + INODE_FIRST);
    follow_link(tree, &listing, directory + INODE_LAST);
    follow_link(tree, &listing, directory + INODE_INDEX);
    for (size_t at = 0; at < listing.count; at++) {
        for (uint64_t link = 0; link < DENTRY_LINK_COUNT; link++) {
            follow_link(tree, &listing, listing.entries[at].address + 8 * link);
        }
    }
    tdestroy(listing.seen, keep_key);
    listing.is_damaged = listing.count != load_number(tree, directory + INODE_ENTRY_COUNT, 4);
    if (listing.count > 0) {
        sort_listing(&listing, name_bytes_max);
    }
    return listing;
}

static void free_listing(struct listing *listing)
{
    for (size_t at = 0; at < listing->count; at++) {
        free(listing->entries[at].name);
    }
    free(listing->entries);
}

/* By the index; if that fails, among all entries. */
static enum status look_up(struct stored_tree *tree, const struct stored_inode *directory,
                           const char *name, struct stored_inode *inode)
{
    char found[STORED_NAME_BYTES];
    struct dentry entry;
    const uint32_t hash = hash_name(name);
    uint64_t address = load_number(tree, directory->address + INODE_INDEX, 8);
    for (unsigned bit = 0;
         bit < 32 && load_dentry(tree, directory->address, address, found, &entry); bit++) {
        if (entry.has_its_hash && strcmp(found, name) == 0) {
            *inode = load_child(tree, directory, &entry);
            return STATUS_OK;
        }
        address = load_number(tree, address + DENTRY_BELOW + 8ull * (hash >> bit & 1), 8);
    }
    struct listing listing = list(tree, directory->address, STORED_NAME_BYTES);
    enum status status = listing.is_damaged ? STATUS_CORRUPT : STATUS_NOT_FOUND;
    for (size_t at = 0; at < listing.count && status != STATUS_OK; at++) {
        if (strcmp(listing.entries[at].name, name) == 0) {
            *inode = load_child(tree, directory, &listing.entries[at]);
            status = STATUS_OK;
        } else if (!listing.entries[at].has_its_hash) {
            status = STATUS_CORRUPT;
        }
    }
    free_listing(&listing);
    return status;
}

/* --- Paths --- */

struct search {
    struct stored_inode port[STORED_PATH_BYTES / 2]; /* from the root to where it stands */
    unsigned depth, links;
    char text[2 * STORED_PATH_BYTES];
    char *rest; /* of `text`; NULL: the last name is taken */
};

static enum status expand_link(struct stored_tree *tree, struct search *search,
                               const struct stored_inode *link)
{
    char text[sizeof search->text];
    if (!stored_tree_readlink(tree, link, text)) {
        return STATUS_CORRUPT;
    }
    const size_t bytes = strlen(text), room = sizeof text - bytes;
    if (++search->links > LINKS_FOLLOWED_MAX ||
        (search->rest != NULL &&
         (size_t)snprintf(text + bytes, room, "/%s", search->rest) >= room)) {
        return STATUS_INVALID;
    }
    search->rest = memcpy(search->text, text, strlen(text) + 1);
    search->depth = text[0] == '/' ? 0 : search->depth;
    return STATUS_OK;
}

static enum status take_name(struct stored_tree *tree, struct search *search, bool follow)
{
    const struct stored_inode *directory = &search->port[search->depth];
    const char *name = strsep(&search->rest, "/");
    struct stored_inode inode = {.mode = 0};
    if (!S_ISDIR(directory->mode) || directory->is_generated) {
        return directory->is_generated ? STATUS_UNSUPPORTED : STATUS_NOT_FOLDER;
    }
    if (*name == 0 || strcmp(name, ".") == 0 || strcmp(name, "..") == 0) {
        search->depth -= strcmp(name, "..") == 0 && search->depth > 0;
        return STATUS_OK;
    }
    const enum status status = look_up(tree, directory, name, &inode);
    (void)stored_tree_cross_mount(tree, &inode);
    if (status != STATUS_OK || inode.mode == 0) {
        return status != STATUS_OK ? status : STATUS_CORRUPT;
    }
    if (S_ISLNK(inode.mode) && (follow || search->rest != NULL)) {
        return expand_link(tree, search, &inode);
    }
    if (search->depth + 1 == sizeof search->port / sizeof *search->port) {
        return STATUS_INVALID;
    }
    search->port[++search->depth] = inode;
    return STATUS_OK;
}

enum status stored_tree_find(struct stored_tree *tree, const char *path, bool follow,
                             struct stored_inode *inode)
{
    static struct search search;
    if (strlen(path) >= sizeof search.text) {
        return STATUS_INVALID;
    }
    search.port[0] = load_inode(tree, STORED_ROOT, STORED_FIRST_MOUNT);
    search.depth = search.links = 0;
    search.rest = memcpy(search.text, path, strlen(path) + 1);
    enum status status = S_ISDIR(search.port[0].mode) ? STATUS_OK : STATUS_CORRUPT;
    while (status == STATUS_OK && search.rest != NULL) {
        status = take_name(tree, &search, follow);
    }
    if (status == STATUS_OK) {
        *inode = search.port[search.depth];
    }
    return status;
}

struct walk {
    struct stored_tree *tree;
    bool crosses_mounts;
    stored_visitor *visit;
    void *context;
    char path[STORED_PATH_BYTES];
};

/* `entered`: the directories of this mount so far. It calls itself once for each name of a path. */
// NOLINTNEXTLINE(misc-no-recursion)
static void walk_below(struct walk *walk, struct stored_inode inode, void **entered)
{
    struct stored_tree *tree = walk->tree;
    struct listing listing = {.count = 0};
    const size_t bytes = strlen(walk->path), room = sizeof walk->path - bytes;
    if (S_ISDIR(inode.mode) && set_add(tree, entered, inode.address)) {
        listing = list(tree, inode.address, room < 2 ? 0 : room - 2);
        inode.is_damaged |= listing.is_damaged;
    } else if (S_ISDIR(inode.mode)) {
        inode.is_damaged = true;
    }
    const bool descends =
        tree->status == STATUS_OK && walk->visit(walk->context, walk->path, &inode);
    for (size_t at = 0; descends && at < listing.count && tree->status == STATUS_OK; at++) {
        struct stored_inode child = load_child(tree, &inode, &listing.entries[at]);
        const bool is_mounted = walk->crosses_mounts && stored_tree_cross_mount(tree, &child);
        void *entered_there = NULL;
        (void)snprintf(walk->path + bytes, room, "/%s", listing.entries[at].name);
        walk_below(walk, child, is_mounted ? &entered_there : entered);
        tdestroy(entered_there, keep_key);
    }
    free_listing(&listing);
}

void stored_tree_walk(struct stored_tree *tree, const struct stored_inode *top, bool crosses_mounts,
                      stored_visitor *visit, void *context)
{
    struct walk walk = {tree, crosses_mounts, visit, context, ""};
    void *entered = NULL;
    walk_below(&walk, *top, &entered);
    tdestroy(entered, keep_key);
}

bool stored_path_is_within(const char *path, const char *top)
{
    const size_t bytes = strlen(top);
    return strncmp(path, top, bytes) == 0 && (path[bytes] == 0 || path[bytes] == '/');
}

const char *stored_path_shown(const char *path)
{
    static char shown[2 * STORED_PATH_BYTES];
    (void)snprintf(shown, sizeof shown, "%s", *path == 0 ? "/" : path);
    for (uint8_t *at = (uint8_t *)shown; *at != 0; at++) {
        if (at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0) { /* a C1 control in UTF-8 */
            at[0] = at[1] = '?';
        }
        *at = *at < ' ' || *at == 0x7f ? '?' : *at;
    }
    return shown;
}

/* --- Content --- */

struct page_walk {
    struct stored_tree *tree;
    uint64_t end, count;
    stored_page_visitor *visit;
    void *context;
};

/* `index`: of the first page below `frame`. It calls itself once a level. */
// NOLINTNEXTLINE(misc-no-recursion)
static bool walk_pages(struct page_walk *walk, uint64_t frame, uint64_t levels, uint64_t index)
{
    struct stored_tree *tree = walk->tree;
    uint64_t table[TABLE_SLOTS];
    uint32_t page;
    if (!find_page(tree, frame, &page) || frame % STORED_PAGE_BYTES != 0) {
        return false;
    }
    if (levels == 0) {
        walk->count++;
        if (index < walk->end) {
            walk->visit(walk->context, index, page);
        }
        return !tree->memory.is_lost(tree->memory.context, page);
    }
    if (tree->table_passes[page] == tree->pass ||
        !stored_tree_load(tree, frame, table, sizeof table)) {
        return false;
    }
    tree->table_passes[page] = tree->pass;
    bool is_intact = true;
    for (uint64_t at = 0; at < TABLE_SLOTS; at++) {
        const uint64_t first = index + (at << TABLE_BITS * (levels - 1));
        is_intact &= table[at] == 0 || walk_pages(walk, table[at], levels - 1, first);
    }
    return is_intact;
}

bool stored_tree_pages(struct stored_tree *tree, const struct stored_inode *file,
                       stored_page_visitor *visit, void *context)
{
    const uint64_t root = load_number(tree, file->address + INODE_PAGES_ROOT, 8);
    const uint64_t levels = load_number(tree, file->address + INODE_PAGES_LEVELS, 4);
    struct page_walk walk = {.tree = tree,
                             .end = (file->bytes + STORED_PAGE_BYTES - 1) / STORED_PAGE_BYTES,
                             .visit = visit,
                             .context = context};
    tree->pass++;
    return levels <= TABLE_LEVELS_MAX && (root == 0 || walk_pages(&walk, root, levels, 0)) &&
           walk.count == load_number(tree, file->address + INODE_PAGES_COUNT, 8);
}

bool stored_tree_read_page(struct stored_tree *tree, uint32_t page,
                           uint8_t content[STORED_PAGE_BYTES])
{
    const bool is_read = fetch(tree, page, content);
    if (!is_read) {
        memset(content, 0, STORED_PAGE_BYTES);
    }
    return is_read;
}

bool stored_tree_readlink(struct stored_tree *tree, const struct stored_inode *link,
                          char target[STORED_PATH_BYTES])
{
    const uint64_t text = load_number(tree, link->address + INODE_TARGET, 8);
    return load_string(tree, text, target, STORED_PATH_BYTES) && strlen(target) == link->bytes;
}

bool stored_tree_xattrs(struct stored_tree *tree, const struct stored_inode *inode,
                        stored_xattr_visitor *visit, void *context)
{
    static uint8_t value[STORED_XATTR_BYTES_MAX];
    char name[STORED_NAME_BYTES];
    uint8_t raw[XATTR_NAME];
    void *seen = NULL;
    uint64_t address = load_number(tree, inode->address + INODE_XATTRS, 8), total = 0;
    while (address != 0 && set_add(tree, &seen, address) &&
           stored_tree_load(tree, address, raw, sizeof raw) &&
           load_string(tree, address + XATTR_NAME, name, sizeof name)) {
        const uint64_t bytes = field(raw, XATTR_SIZE, 8), place = field(raw, XATTR_VALUE, 8);
        total += strlen(name) + 1 + bytes;
        if (bytes > sizeof value || total > XATTRS_BYTES_MAX ||
            place != address + XATTR_NAME + strlen(name) + 1 ||
            !stored_tree_load(tree, place, value, bytes)) {
            break;
        }
        visit(context, name, value, bytes);
        address = field(raw, XATTR_NEXT, 8);
    }
    tdestroy(seen, keep_key);
    return address == 0;
}
