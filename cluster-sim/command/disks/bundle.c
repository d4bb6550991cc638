#include "cluster-sim/command/disks/bundle.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/disks/store_file.h"
#include "cluster-sim/command/state/cluster_text.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/placement.h"

enum { VERSION = 1, STEP_BYTES = 1 << 20 };

static const size_t part_bytes_max[BUNDLE_PARTS] = {
    [BUNDLE_CLUSTER] = COMMAND_SMALL_FILE_BYTES_MAX - 1,
    [BUNDLE_BOOT_CONFIGURATION] = COMMAND_SMALL_FILE_BYTES_MAX - 1,
    [BUNDLE_FIRST_DISK] = STORE_FILE_HEAD_BYTES,
    [BUNDLE_FIRST_WORLD] = (size_t)COMMAND_FIRST_WORLD_MIB_MAX << 20,
    [BUNDLE_KERNEL] = COMMAND_KERNEL_BYTES_MAX,
};

/* --- Writing --- */

/* No hash64: a file with programs may hold its constants, and then it misses what is before
 * them. */
static void checksum_of(const struct file_part *parts, unsigned count,
                        uint8_t checksum[BUNDLE_CHECKSUM_BYTES])
{
    crypto_generichash_state state;
    (void)crypto_generichash_init(&state, NULL, 0, BUNDLE_CHECKSUM_BYTES);
    for (unsigned at = 0; at < count; at++) {
        struct progress_meter meter = progress_begin("checksumming a bundle", parts[at].bytes);
        for (size_t done = 0, step; done < parts[at].bytes; done += step) {
            step = parts[at].bytes - done < STEP_BYTES ? parts[at].bytes - done : STEP_BYTES;
            (void)crypto_generichash_update(&state, (const uint8_t *)parts[at].data + done, step);
            progress_add(&meter, step);
        }
    }
    (void)crypto_generichash_final(&state, checksum, BUNDLE_CHECKSUM_BYTES);
}

/* Write a heading and the parts behind it. Returns 0 or an errno value. */
static int join(unsigned node, char *const contents[], const size_t sizes[], const char *path)
{
    char head[BUNDLE_HEADER_BYTES_MAX], digits[2 * BUNDLE_CHECKSUM_BYTES + 1];
    struct file_part parts[1 + BUNDLE_PARTS] = {{head, 0}};
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    int lines = snprintf(head, sizeof head, BUNDLE_HEADING "%d\nnode %u\n", VERSION, node);
    for (unsigned at = 0; at < BUNDLE_PARTS; at++) {
        parts[1 + at] = (struct file_part){contents[at], sizes[at]};
        if (sizes[at] > 0) {
            lines += snprintf(head + lines, sizeof head - (size_t)lines, "part %s %zu\n",
                              bundle_part_names[at], sizes[at]);
        }
    }
    parts[0].bytes = (size_t)lines;
    checksum_of(parts, 1 + BUNDLE_PARTS, checksum);
    format_hex(checksum, sizeof checksum, digits);
    lines += snprintf(head + lines, sizeof head - (size_t)lines, "checksum %s\n\n", digits);
    parts[0].bytes = (size_t)lines;
    return file_write_parts(path, parts, 1 + BUNDLE_PARTS);
}

/* A blank one joins a world that is there. */
static bool begins_with_world(const char *first_disk)
{
    return first_disk != NULL && first_disk[0] != 0;
}

static int write_parts(const struct cluster *cluster, unsigned node, const char *kernel,
                       bool first_disk)
{
    char *contents[BUNDLE_PARTS] = {NULL}, first[NODE_PATH_BYTES], boot[NODE_PATH_BYTES];
    char name[COMMAND_HOST_NAME_BYTES_MAX + 8];
    size_t sizes[BUNDLE_PARTS] = {0};
    const char *const paths[BUNDLE_PARTS] = {
        [BUNDLE_BOOT_CONFIGURATION] = node_path(boot, node, "boot.conf"),
        [BUNDLE_FIRST_DISK] = node_path(first, node, "first-disk"),
        [BUNDLE_FIRST_WORLD] = FIRST_WORLD_FILE,
        [BUNDLE_KERNEL] = kernel,
    };
    static_assert(BUNDLE_CLUSTER == 0, "all later parts are mapped");
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    contents[BUNDLE_CLUSTER] = text;
    int error = cluster_text_read("cluster", text, sizeof text, &sizes[BUNDLE_CLUSTER]);
    for (unsigned at = 1; at < BUNDLE_PARTS && error == 0; at++) {
        if ((at == BUNDLE_FIRST_DISK && !first_disk) ||
            (at == BUNDLE_FIRST_WORLD && !begins_with_world(contents[BUNDLE_FIRST_DISK]))) {
            continue;
        }
        error = file_map(paths[at], part_bytes_max[at], &contents[at], &sizes[at]);
        if (error == ENOENT && (at == BUNDLE_FIRST_DISK || at == BUNDLE_FIRST_WORLD)) {
            error = 0;
        }
    }
    if (error == 0) {
        error = join(node, contents, sizes, bundle_name(cluster, node, name));
    }
    for (unsigned at = 1; at < BUNDLE_PARTS; at++) {
        file_unmap(contents[at], sizes[at]);
    }
    return error;
}

int bundle_write(const struct cluster *cluster, unsigned node, const char *kernel)
{
    return write_parts(cluster, node, kernel, true);
}

bool bundle_node_is_known(unsigned node)
{
    char first[NODE_PATH_BYTES];
    return access(node_path(first, node, "first-disk"), F_OK) != 0;
}

bool bundle_replaces_disk(unsigned node)
{
    char path[NODE_PATH_BYTES];
    FILE *first = fopen(node_path(path, node, "first-disk"), "re");
    if (first == NULL) {
        return false;
    }
    const bool is_blank = fgetc(first) == 0;
    (void)fclose(first);
    return is_blank;
}

/* With the last first disk goes the world for it. */
static int remove_first_disk(const struct cluster *cluster, unsigned node)
{
    char first[NODE_PATH_BYTES];
    bool known = true;
    if (unlink(node_path(first, node, "first-disk")) != 0) {
        return errno;
    }
    FOR_EACH_NODE (other, cluster->members) {
        known = known && bundle_node_is_known(other);
    }
    return known && unlink(FIRST_WORLD_FILE) != 0 && errno != ENOENT ? errno : 0;
}

void bundle_node_was_seen(const struct cluster *cluster, unsigned node)
{
    char kernel[NODE_PATH_BYTES];
    if (bundle_node_is_known(node)) {
        return;
    }
    /* The bundle goes first: it must not outlive the knowledge that it is to change. */
    int error = write_parts(cluster, node, node_path(kernel, node, "kernel.elf"), false);
    if (error == 0) {
        error = remove_first_disk(cluster, node);
    }
    if (error != 0) {
        progress("cannot take the first disk of node %u out of its bundle in %s: %s", node,
                 cluster->shown, strerror(error));
    }
}

/* --- Reading --- */

/* NULL, or what is wrong with what stands in `memory`. */
static const char *parse(struct bundle *bundle)
{
    struct bundle_header header;
    const uint64_t *sizes = header.part_bytes;
    if (strncmp(bundle->memory, BUNDLE_HEADING, strlen(BUNDLE_HEADING)) != 0 ||
        memmem(bundle->memory, bundle->memory_bytes, "\n\n", 2) == NULL) {
        return "it is not a bundle that `eidolon create` made";
    }
    bool is_valid = bundle_header_parse(bundle->memory, bundle->memory_bytes, &header);
    for (unsigned at = 0; at < BUNDLE_PARTS; at++) {
        is_valid = is_valid && sizes[at] <= part_bytes_max[at];
    }
    if (!is_valid) {
        return "it is damaged, or of a later release";
    }
    bundle->node = header.node;
    memcpy(bundle->checksum, header.checksum, sizeof bundle->checksum);
    const char *parts = bundle->memory + header.bytes;
    size_t left = bundle->memory_bytes - (size_t)(parts - bundle->memory);
    size_t total = 0;
    for (unsigned at = 0; at < BUNDLE_PARTS; at++) {
        bundle->parts[at].data = parts + total;
        bundle->parts[at].bytes = sizes[at];
        total += sizes[at];
    }
    uint8_t checksum[BUNDLE_CHECKSUM_BYTES];
    const struct file_part all[] = {{bundle->memory, header.checked_bytes}, {parts, left}};
    checksum_of(all, 2, checksum);
    if (total != left || memcmp(checksum, bundle->checksum, sizeof checksum) != 0) {
        return "it is damaged or cut short; copy it again";
    }
    const struct file_part cluster = {parts, sizes[BUNDLE_CLUSTER]};
    checksum_of(&cluster, 1, bundle->cluster_checksum);
    static char text[COMMAND_SMALL_FILE_BYTES_MAX];
    memcpy(text, bundle->parts[BUNDLE_CLUSTER].data, sizes[BUNDLE_CLUSTER]);
    text[sizes[BUNDLE_CLUSTER]] = 0;
    if (!cluster_parse(&bundle->cluster, text) || !placement_of(&bundle->cluster)->has_agents ||
        !cluster_has(&bundle->cluster, bundle->node)) {
        return "it is damaged, or of a later release";
    }
    return NULL;
}

enum outcome bundle_read(const char *path, struct bundle *bundle)
{
    memset(bundle, 0, sizeof *bundle);
    int error = file_map(path, BUNDLE_BYTES_MAX, &bundle->memory, &bundle->memory_bytes);
    const char *wrong = error != 0 ? strerror(error) : parse(bundle);
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_FAILED, "cannot take %s as a node's bundle: %s", path, wrong);
    }
    return OUTCOME_OK;
}

void bundle_free(struct bundle *bundle)
{
    if (bundle->memory != NULL) {
        file_unmap(bundle->memory, bundle->memory_bytes);
        bundle->memory = NULL;
    }
}
