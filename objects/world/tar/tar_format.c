#include "objects/world/tar/tar_format.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "include/world/tar_extensions.h"
#include "objects/linux/files/xattr.h"
#include "objects/world/tar/limits.h"

#define NS_PER_S 1000000000ull
#define ATTRIBUTE_KEY "SCHILY.xattr."
#define SECONDS_MAX (INT64_MAX / NS_PER_S - 1)

/* A stretch in a head: two numbers. */
struct stretch {
    char at[12], bytes[12];
};

struct head {
    char name[100], mode[8], user[8], group[8], size[12], changed[12], sum[8];
    uint8_t kind;
    char link[100], magic[8], names[64], major[8], minor[8];
    union {
        char prefix[155]; /* POSIX: what stands before the name */
        struct {
            char accessed[12], state[12], unused[17];
            struct stretch extents[4];
            uint8_t continues;
            char whole[12];
        } gnu;
    };
    char padding[12];
};

struct map {
    struct stretch extents[21];
    uint8_t continues;
    char padding[7];
};

static_assert(sizeof(struct head) == TAR_BLOCK_BYTES, "a head is a block");
static_assert(sizeof(struct map) == TAR_BLOCK_BYTES, "so is a part of a map");
static_assert(offsetof(struct head, gnu.continues) == 482, "as GNU's tar has it");

/* --- Numbers ---------------------------------------------------------------------------------- */

/* Octal digits between blanks, or (GNU, where they do not suffice) bits behind a first one that is
 * set. What lies below zero, as a time before 1970, becomes zero. */
static bool take_number(const char *field, size_t bytes, uint64_t *number)
{
    const uint8_t *at = (const uint8_t *)field, *end = at + bytes;
    uint64_t value = 0;
    if ((*at & 0x80) != 0) {
        bool below = (*at & 0x40) != 0;
        for (value = *at++ & 0x3f; at < end; value = value << 8 | *at++) {
            if (value >> 55 != 0 && !below)
                return false;
        }
        *number = below ? 0 : value;
        return true;
    }
    while (at < end && *at == ' ')
        at++;
    for (; at < end && *at >= '0' && *at <= '7'; at++)
        value = value << 3 | (uint64_t)(*at - '0');
    *number = value;
    return at == end || *at == ' ' || *at == 0;
}

/* Decimal digits to before `end`, which has to follow. NULL: there are none, or too many. */
static const char *take_decimal(const char *at, const char *limit, char end, uint64_t *number)
{
    uint64_t value = 0;
    const char *first = at;
    for (; at < limit && *at >= '0' && *at <= '9'; at++) {
        if (__builtin_mul_overflow(value, 10, &value) ||
            __builtin_add_overflow(value, (uint64_t)(*at - '0'), &value))
            return NULL;
    }
    *number = value;
    return at == first || at == limit || *at != end ? NULL : at + 1;
}

/* Seconds, perhaps with a fraction. */
static bool take_time(const char *at, const char *end, uint64_t *ns)
{
    uint64_t seconds = 0, unit = NS_PER_S / 10;
    *ns = 0;
    if (at < end && *at == '-')
        return true; /* before 1970 */
    for (; at < end && *at >= '0' && *at <= '9'; at++) {
        seconds = seconds * 10 + (uint64_t)(*at - '0');
        if (seconds > SECONDS_MAX)
            return false;
    }
    *ns = seconds * NS_PER_S;
    for (at += at < end && *at == '.'; at < end && *at >= '0' && *at <= '9'; at++, unit /= 10)
        *ns += (uint64_t)(*at - '0') * unit;
    return at == end;
}

/* --- Heads ------------------------------------------------------------------------------------ */

bool tar_is_empty(const uint8_t *block)
{
    return *block == 0 && memcmp(block, block + 1, TAR_BLOCK_BYTES - 1) == 0;
}

/* The sum of all bytes, with blanks in its own place. Some tools took them for signed. */
static bool has_right_sum(const struct head *head)
{
    const uint8_t *bytes = (const uint8_t *)head;
    uint64_t present;
    int64_t sum = 0, signed_sum = 0;
    for (size_t i = 0; i < sizeof *head; i++) {
        bool is_own = i >= offsetof(struct head, sum) && i < offsetof(struct head, kind);
        sum += is_own ? ' ' : bytes[i];
        signed_sum += is_own ? ' ' : (int8_t)bytes[i];
    }
    return take_number(head->sum, sizeof head->sum, &present) &&
           ((int64_t)present == sum || (int64_t)present == signed_sum);
}

/* Of a text that has a zero behind it only if there is room. */
static size_t text_bytes(const char *field, size_t bytes_max)
{
    const char *end = memchr(field, 0, bytes_max);
    return end == NULL ? bytes_max : (size_t)(end - field);
}

static void take_names(const struct head *head, struct tar_member *member)
{
    bool is_posix = memcmp(head->magic, "ustar", 6) == 0;
    size_t bytes = is_posix ? text_bytes(head->prefix, sizeof head->prefix) : 0;
    if ((member->metadata.present & HAS_PATH) == 0) {
        memcpy(member->path, head->prefix, bytes);
        if (bytes > 0)
            member->path[bytes++] = '/';
        size_t name = text_bytes(head->name, sizeof head->name);
        memcpy(member->path + bytes, head->name, name);
        member->path[bytes + name] = 0;
    }
    if ((member->metadata.present & HAS_LINK) == 0) {
        bytes = text_bytes(head->link, sizeof head->link);
        memcpy(member->link, head->link, bytes);
        member->link[bytes] = 0;
    }
}

static enum tar_status take_stretches(const struct stretch *stretches, size_t count,
                                      struct tar_member *member)
{
    enum tar_status status = TAR_OK;
    for (size_t i = 0; i < count && stretches[i].bytes[0] != 0 && status == TAR_OK; i++) {
        uint64_t at, bytes;
        bool are_numbers = take_number(stretches[i].at, sizeof stretches[i].at, &at) &&
                           take_number(stretches[i].bytes, sizeof stretches[i].bytes, &bytes);
        status = are_numbers ? tar_add_extent(member, at, bytes) : TAR_NUMBER;
    }
    return status;
}

/* Normalize equivalent typeflags. */
static enum tar_kind kind_of(const struct head *head, const struct tar_member *member)
{
    size_t bytes = strlen(member->path);
    switch (head->kind) {
    case '0':
    case 0: /* before POSIX, a trailing slash marked a directory */
        return bytes > 0 && member->path[bytes - 1] == '/' ? TAR_DIRECTORY : TAR_FILE;
    case '7': /* in one piece on its disk */
        return TAR_FILE;
    case 'D': /* with a list of what was in it */
        return TAR_DIRECTORY;
    case 'X': /* Solaris' */
        return TAR_ITS_RECORDS;
    default:
        return (enum tar_kind)head->kind;
    }
}

enum tar_status tar_take_head(const uint8_t *block, struct tar_member *member)
{
    const struct head *head = (const void *)block;
    struct tar_metadata *metadata = &member->metadata;
    uint64_t mode, user, group, changed_s, major = 0, minor = 0;
    if (!has_right_sum(head))
        return TAR_DAMAGED;
    if (!take_number(head->mode, sizeof head->mode, &mode) ||
        !take_number(head->user, sizeof head->user, &user) ||
        !take_number(head->group, sizeof head->group, &group) ||
        !take_number(head->size, sizeof head->size, &member->bytes) ||
        !take_number(head->changed, sizeof head->changed, &changed_s))
        return TAR_NUMBER;
    take_names(head, member);
    member->kind = kind_of(head, member);
    member->mode = (uint32_t)mode & 07777;
    metadata->user = (metadata->present & HAS_UID) != 0 ? metadata->user : (uint32_t)user;
    metadata->group = (metadata->present & HAS_GID) != 0 ? metadata->group : (uint32_t)group;
    if ((metadata->present & HAS_SIZE) != 0 && !tar_kind_is_extension(member->kind))
        member->bytes = metadata->bytes;
    if (member->kind == TAR_NAME)
        member->bytes = 0; /* some tools store the file's size there */
    if ((metadata->present & HAS_MTIME) == 0)
        metadata->mtime_ns = (changed_s < SECONDS_MAX ? changed_s : SECONDS_MAX) * NS_PER_S;
    if ((metadata->present & HAS_ATIME) == 0)
        metadata->atime_ns = metadata->mtime_ns;
    if (member->kind == TAR_LETTERS || member->kind == TAR_BLOCKS) {
        if (!take_number(head->major, sizeof head->major, &major) ||
            !take_number(head->minor, sizeof head->minor, &minor))
            return TAR_NUMBER;
        member->device = /* as Linux puts them into one number */
            (uint32_t)((minor & 0xff) | (major & 0xfff) << 8 | (minor & 0xfff00) << 12);
    }
    if (member->kind != TAR_SPARSE)
        return TAR_OK;
    member->is_sparse = true;
    member->map_continues = head->gnu.continues != 0;
    if (!take_number(head->gnu.whole, sizeof head->gnu.whole, &member->whole))
        return TAR_NUMBER;
    return take_stretches(head->gnu.extents, 4, member);
}

enum tar_status tar_take_map(const uint8_t *block, struct tar_member *member)
{
    const struct map *map = (const void *)block;
    member->map_continues = map->continues != 0;
    return take_stretches(map->extents, sizeof map->extents / sizeof *map->extents, member);
}

enum tar_status tar_add_extent(struct tar_member *member, uint64_t at, uint64_t bytes)
{
    const struct tar_extent *last =
        member->extent_count == 0 ? NULL : &member->extents[member->extent_count - 1];
    if (bytes == 0)
        return TAR_OK;
    if ((last != NULL && at < last->at + last->bytes) || at > INT64_MAX || bytes > INT64_MAX - at)
        return TAR_SIZES;
    if (member->extents == NULL || member->extent_count == member->extent_capacity) {
        uint32_t room = member->extent_capacity == 0 ? 16 : 2 * member->extent_capacity;
        if (room > TAR_EXTENTS_MAX)
            return TAR_TOO_LONG;
        struct tar_extent *extents = realloc(member->extents, room * sizeof *extents);
        if (extents == NULL)
            return TAR_MEMORY;
        member->extents = extents;
        member->extent_capacity = room;
    }
    member->extents[member->extent_count++] = (struct tar_extent){at, bytes};
    return TAR_OK;
}

/* --- Records ---------------------------------------------------------------------------------- */

struct record {
    const char *key, *value, *end; /* the value's; a newline stands there */
    size_t key_bytes;
};

static bool is_key(const struct record *record, const char *key)
{
    return record->key_bytes == strlen(key) && memcmp(record->key, key, record->key_bytes) == 0;
}

static bool begins_with(const struct record *record, const char *key)
{
    return record->key_bytes >= strlen(key) && memcmp(record->key, key, strlen(key)) == 0;
}

static enum tar_status take_text(const struct record *record, unsigned present, char *text,
                                 struct tar_member *member)
{
    size_t bytes = (size_t)(record->end - record->value);
    if (memchr(record->value, 0, bytes) != NULL || bytes >= PATH_BYTES_MAX)
        return bytes >= PATH_BYTES_MAX ? TAR_TOO_LONG : TAR_RECORDS;
    memcpy(text, record->value, bytes);
    text[bytes] = 0;
    member->metadata.present |= present;
    return TAR_OK;
}

/* Pairs of numbers between commas. */
static enum tar_status take_text_map(const struct record *record, struct tar_member *member)
{
    enum tar_status status = TAR_OK;
    for (const char *at = record->value; at != record->end && status == TAR_OK;) {
        uint64_t first, bytes;
        at = take_decimal(at, record->end, ',', &first);
        const char *next = at == NULL ? NULL : take_decimal(at, record->end, ',', &bytes);
        if (next == NULL && at != NULL) { /* the last one */
            next = take_decimal(at, record->end + 1, '\n', &bytes);
            next = next == NULL ? NULL : record->end;
        }
        if (next == NULL)
            return TAR_RECORDS;
        status = tar_add_extent(member, first, bytes);
        at = next;
    }
    return status;
}

/* Files with holes, in the three ways that GNU's tar has had since there are records. */
static enum tar_status take_sparse(const struct record *record, struct tar_member *member)
{
    uint64_t number = 0;
    member->is_sparse = true;
    if (is_key(record, "GNU.sparse.name"))
        return take_text(record, HAS_PATH, member->path, member);
    if (is_key(record, "GNU.sparse.map"))
        return take_text_map(record, member);
    if (take_decimal(record->value, record->end + 1, '\n', &number) == NULL)
        return TAR_RECORDS;
    if (is_key(record, "GNU.sparse.major"))
        member->map_in_bytes = number == 1;
    else if (is_key(record, "GNU.sparse.realsize") || is_key(record, "GNU.sparse.size"))
        member->whole = number;
    else if (is_key(record, "GNU.sparse.offset"))
        member->next_extent = number;
    else if (is_key(record, "GNU.sparse.numbytes"))
        return tar_add_extent(member, member->next_extent, number);
    return TAR_OK;
}

/* The key is the attribute's name, after `skipped` bytes. */
static enum tar_status take_attribute(const struct record *record, size_t skipped,
                                      struct tar_member *member)
{
    char name[NAME_BYTES_MAX + 1];
    size_t bytes = record->key_bytes - skipped;
    if (bytes > NAME_BYTES_MAX || memchr(record->key, 0, record->key_bytes) != NULL)
        return TAR_RECORDS;
    memcpy(name, record->key + skipped, bytes);
    name[bytes] = 0;
    size_t value_bytes = (size_t)(record->end - record->value);
    if (attributes_bytes(member->attributes) + bytes + 1 + value_bytes > ATTRIBUTES_BYTES_MAX)
        return TAR_TOO_LONG;
    return attributes_set(&member->attributes, name, record->value, value_bytes) ? TAR_OK
                                                                                 : TAR_MEMORY;
}

static enum tar_status take_own_attribute(const struct record *record, struct tar_member *member)
{
    const char *zero = memchr(record->value, 0, (size_t)(record->end - record->value));
    if (zero == NULL)
        return TAR_RECORDS;
    const struct record inner = {record->value, zero + 1, record->end,
                                 (size_t)(zero - record->value)};
    return take_attribute(&inner, 0, member);
}

/* Exactly `count`, between commas. */
static bool take_numbers(const struct record *record, uint64_t *numbers, unsigned count)
{
    const char *at = record->value;
    for (unsigned i = 0; i < count && at != NULL; i++)
        at = take_decimal(at, record->end + 1, i + 1 < count ? ',' : '\n', &numbers[i]);
    return at == record->end + 1;
}

static enum tar_status take_times(const struct record *record, struct tar_metadata *metadata)
{
    uint64_t numbers[2] = {0};
    if (!take_numbers(record, numbers, 2))
        return TAR_RECORDS;
    metadata->present |= HAS_MTIME | HAS_ATIME;
    metadata->mtime_ns = numbers[0];
    metadata->atime_ns = numbers[1];
    return TAR_OK;
}

static enum tar_status take_clone(const struct record *record, struct tar_member *member)
{
    uint64_t numbers[3] = {0};
    if (!take_numbers(record, numbers, 3))
        return TAR_RECORDS;
    member->next_extent = numbers[1];
    return tar_add_extent(member, numbers[0], numbers[2]);
}

static enum tar_status take_fact(const struct record *record, struct tar_metadata *metadata)
{
    static const struct {
        const char *key;
        unsigned present;
    } numbers[] = {{"size", HAS_SIZE}, {"uid", HAS_UID}, {"gid", HAS_GID}};
    bool is_time = is_key(record, "mtime"), is_access = is_key(record, "atime");
    if (is_time || is_access) {
        metadata->present |= is_time ? HAS_MTIME : HAS_ATIME;
        return take_time(record->value, record->end,
                         is_time ? &metadata->mtime_ns : &metadata->atime_ns)
                   ? TAR_OK
                   : TAR_RECORDS;
    }
    for (unsigned i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        uint64_t number;
        if (!is_key(record, numbers[i].key))
            continue;
        if (take_decimal(record->value, record->end + 1, '\n', &number) == NULL)
            return TAR_RECORDS;
        metadata->present |= numbers[i].present;
        metadata->bytes = numbers[i].present == HAS_SIZE ? number : metadata->bytes;
        metadata->user = numbers[i].present == HAS_UID ? (uint32_t)number : metadata->user;
        metadata->group = numbers[i].present == HAS_GID ? (uint32_t)number : metadata->group;
    }
    metadata->attributes += begins_with(record, "SCHILY.acl.");
    return TAR_OK;
}

/* `27 path=a/long/name` and a newline: the number counts all of it. NULL: it is none. */
static const char *take_record(const char *at, const char *end, struct record *record)
{
    uint64_t bytes;
    const char *key = take_decimal(at, end, ' ', &bytes);
    if (key == NULL || bytes > (uint64_t)(end - at) || at + bytes <= key || at[bytes - 1] != '\n')
        return NULL;
    const char *value = memchr(key, '=', (size_t)(at + bytes - key));
    if (value == NULL)
        return NULL;
    *record = (struct record){
        .key = key, .key_bytes = (size_t)(value - key), .value = value + 1, .end = at + bytes - 1};
    return at + bytes;
}

enum tar_status tar_take_records(const char *text, size_t bytes, struct tar_member *member)
{
    enum tar_status status = TAR_OK;
    struct record record;
    for (const char *at = text, *end = text + bytes; at < end && status == TAR_OK;) {
        at = take_record(at, end, &record);
        if (at == NULL)
            return TAR_RECORDS;
        if (is_key(&record, "path"))
            status = (member->metadata.present & HAS_PATH) != 0 && member->is_sparse
                         ? TAR_OK /* GNU.sparse.name is the real one */
                         : take_text(&record, HAS_PATH, member->path, member);
        else if (is_key(&record, "linkpath"))
            status = take_text(&record, HAS_LINK, member->link, member);
        else if (begins_with(&record, ATTRIBUTE_KEY))
            status = take_attribute(&record, strlen(ATTRIBUTE_KEY), member);
        else if (is_key(&record, TAR_KEY_XATTR))
            status = take_own_attribute(&record, member);
        else if (is_key(&record, TAR_KEY_TIMES))
            status = take_times(&record, &member->metadata);
        else if (is_key(&record, TAR_KEY_CLONE))
            status = take_clone(&record, member);
        else if (begins_with(&record, "GNU.sparse."))
            status = take_sparse(&record, member);
        else
            status = take_fact(&record, &member->metadata);
    }
    return status;
}
