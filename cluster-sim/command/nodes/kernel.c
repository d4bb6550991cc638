#include "cluster-sim/command/nodes/kernel.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/own_files.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/status/status.h"
#include "cluster-sim/command/state/event_file.h"
#include "include/agent/agent.h"
#include "include/release.h"

/* A whole file in memory; `data` is freed with free(). */
struct content {
    char *data;
    size_t bytes;
};

/* False: errno says why. */
static bool content_read(const char *path, struct content *content)
{
    errno = file_load(path, COMMAND_KERNEL_BYTES_MAX, &content->data, &content->bytes);
    return errno == 0;
}

/* Empty if the file is no ELF file: only a trial shows what that is. False: it cannot be read.
 * Each command asks, so the file is mapped, and most of it is never touched. */
static bool read_release(const char *kernel, char release[STATUS_WORD_BYTES])
{
    struct stat about;
    const int file = open(kernel, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    const size_t bytes = fstat(file, &about) == 0 ? (size_t)about.st_size : 0;
    char *data = mmap(NULL, bytes, PROT_READ, MAP_PRIVATE, file, 0);
    close(file);
    if (data == MAP_FAILED) {
        return false;
    }
    const char *found = memmem(data, bytes, AGENT_RELEASE_PREFIX, strlen(AGENT_RELEASE_PREFIX));
    if (found != NULL) {
        found += strlen(AGENT_RELEASE_PREFIX);
        (void)snprintf(release, STATUS_WORD_BYTES, "%.*s", (int)(data + bytes - found), found);
    } else {
        const bool is_elf = bytes >= SELFMAG && memcmp(data, ELFMAG, SELFMAG) == 0;
        text_copy(release, STATUS_WORD_BYTES, is_elf ? RELEASE_TEXT_FIRST : "");
    }
    munmap(data, bytes);
    return true;
}

bool kernel_may_be_release(const char *kernel, const char *release)
{
    char own[STATUS_WORD_BYTES];
    return read_release(kernel, own) &&
           strcmp(own[0] != 0 ? own : RELEASE_TEXT_FIRST, release) == 0;
}

bool kernel_is_foreign(const char *kernel)
{
    char own[STATUS_WORD_BYTES];
    return !read_release(kernel, own) || own[0] == 0;
}

bool kernel_is_before(const char *kernel, const char *release)
{
    char own[STATUS_WORD_BYTES];
    return read_release(kernel, own) && own[0] != 0 && strverscmp(own, release) < 0;
}

bool kernel_lacks_offline(const char *kernel)
{
    return kernel_is_before(kernel, "0.18");
}

enum outcome kernel_check_named(const char *path)
{
    return !kernel_is_before(path, RELEASE_PREVIOUS_TEXT)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "%s is no kernel of release " RELEASE_PREVIOUS_TEXT
                              " or later, and older ones can no longer run; nothing was changed; "
                              "see \"Removals\" of 0.18.0 in CHANGELOG.md",
                              path);
}

void kernel_hash(const char *kernel, char hash[KERNEL_HASH_TEXT_BYTES])
{
    struct content content = {0};
    text_copy(hash, KERNEL_HASH_TEXT_BYTES, "unreadable");
    if (content_read(kernel, &content)) {
        kernel_slot_hash(content.data, content.bytes, hash);
    }
    free(content.data);
}

bool kernel_has_hash(const char *kernel, const char *hash)
{
    char actual[KERNEL_HASH_TEXT_BYTES];
    kernel_hash(kernel, actual);
    return strcmp(actual, hash) == 0;
}

const char *kernel_slot_obstacle(const char *kernel)
{
    struct content content = {0};
    const char *obstacle = NULL;
    _Static_assert(DISK_KERNEL_SLOT_BYTES == 32 << 20, "the message has the size");
    if (!content_read(kernel, &content)) {
        obstacle = "cannot be read";
    } else if (content.bytes > KERNEL_SLOT_FILE_BYTES_MAX) {
        obstacle = "is too large for its slot of 32 MiB";
    } else if (!kernel_slot_accepts(content.data, content.bytes)) {
        obstacle = "is not an ELF file";
    }
    free(content.data);
    return obstacle;
}

/* Nodes share the file of their kernel: then there is nothing to read. */
bool kernel_same(const char *one, const char *other)
{
    struct stat first, second;
    if (stat(one, &first) != 0 || stat(other, &second) != 0 || first.st_size != second.st_size) {
        return false;
    }
    if (first.st_dev == second.st_dev && first.st_ino == second.st_ino) {
        return true;
    }
    struct content content = {0}, with = {0};
    bool same = content_read(one, &content) && content_read(other, &with) &&
                content.bytes == with.bytes && memcmp(content.data, with.data, with.bytes) == 0;
    free(content.data);
    free(with.data);
    return same;
}

/* --- What the others run --- */

bool kernel_of_node(unsigned node, char path[PATH_MAX])
{
    char kept[NODE_PATH_BYTES];
    text_copy(path, PATH_MAX, node_path(kept, node, "kernel.elf"));
    return qemu_running(node, NULL) && access(path, R_OK) == 0;
}

/* What most of the nodes that run, but for `node`, were started with. `*running`: how many run.
 * False: it is not known of any. */
static bool kernel_of_most(const struct cluster *cluster, unsigned node, char path[PATH_MAX],
                           unsigned *running)
{
    static char paths[COMMAND_NODES_MAX + 1][PATH_MAX];
    unsigned votes[COMMAND_NODES_MAX + 1] = {0};
    unsigned best = 0;
    char own[NODE_PATH_BYTES];
    node_path(own, node, "kernel.elf");
    *running = 0;
    FOR_EACH_NODE (other, cluster->members) {
        if (other == node || !qemu_running(other, NULL)) {
            continue;
        }
        (*running)++;
        if (!kernel_of_node(other, paths[other])) {
            continue;
        }
        unsigned first = 1;
        while (first < other && (votes[first] == 0 || !kernel_same(paths[first], paths[other]))) {
            first++;
        }
        votes[first]++;
        if (best == 0 || votes[first] > votes[best] ||
            (votes[first] == votes[best] && kernel_same(own, paths[other]))) {
            best = first;
        }
    }
    if (best != 0) {
        text_copy(path, PATH_MAX, paths[best]);
    }
    return best != 0;
}

/* --- The choice --- */

enum outcome kernel_choose(const struct cluster *cluster, unsigned node, char path[PATH_MAX])
{
    if (cluster->kernel != NULL) {
        text_copy(path, PATH_MAX, cluster->kernel);
        return OUTCOME_OK;
    }
    const char *named = getenv("EIDOLON_KERNEL");
    if (named != NULL && named[0] != 0) {
        return cluster_resolve(cluster, named, path)
                   ? kernel_check_named(path)
                   : outcome_fail(OUTCOME_FAILED, "EIDOLON_KERNEL is too long a path");
    }
    unsigned running;
    if (kernel_of_most(cluster, node, path, &running)) {
        return OUTCOME_OK;
    }
    if (running > 0) {
        progress("the kernel that the other nodes run is no longer there; node %u takes the one "
                 "of this command; all nodes run that one after: "
                 "%s stop %s; %s start %s",
                 node, command_name(), cluster->shown, command_name(), cluster->shown);
    }
    return own_file_find(OWN_FILE_KERNEL, path);
}

/* --- Keeping it --- */

/* Let `path` be the same file as `existing`, in one step. */
static bool share(const char *existing, const char *path)
{
    char temporary[NODE_PATH_BYTES + 4];
    snprintf(temporary, sizeof temporary, "%s.new", path);
    unlink(temporary);
    if (link(existing, temporary) != 0) {
        return false;
    }
    bool shared = rename(temporary, path) == 0;
    unlink(temporary); /* is still there if both were the same file already */
    return shared;
}

/* With a node that has the same kernel. */
static bool share_with_node(const struct cluster *cluster, const char *from, const char *to)
{
    FOR_EACH_NODE (node, cluster->members) {
        char existing[NODE_PATH_BYTES];
        if (kernel_same(from, node_path(existing, node, "kernel.elf")) && share(existing, to)) {
            return true;
        }
    }
    return false;
}

enum outcome kernel_keep(const struct cluster *cluster, const char *from, const char *to)
{
    struct content kernel;
    if (kernel_same(from, to) || share_with_node(cluster, from, to)) {
        return OUTCOME_OK;
    }
    if (!content_read(from, &kernel)) {
        if (errno == EFBIG) {
            return outcome_fail(OUTCOME_FAILED, "%s is too large for a kernel: the limit is %d MiB",
                                from, COMMAND_KERNEL_BYTES_MAX >> 20);
        }
        return outcome_fail(OUTCOME_FAILED, "cannot read the kernel %s: %s; build it with: make",
                            from, strerror(errno));
    }
    int error = file_write(to, kernel.data, kernel.bytes);
    free(kernel.data);
    if (error != 0) {
        return outcome_fail(
            OUTCOME_FAILED, "cannot keep the kernel %s as %s/%s: %s%s", from, cluster->shown, to,
            strerror(error),
            error == ENOSPC ? "; free some space on that file system, then try again" : "");
    }
    return OUTCOME_OK;
}

enum outcome kernel_for_node(const struct cluster *cluster, unsigned node,
                             char path[NODE_PATH_BYTES])
{
    static char chosen[PATH_MAX];
    enum outcome outcome = kernel_choose(cluster, node, chosen);
    node_path(path, node, "kernel.elf");
    if (outcome != OUTCOME_OK || kernel_same(chosen, path)) {
        return outcome;
    }
    bool other = access(path, F_OK) == 0;
    outcome = kernel_keep(cluster, chosen, path);
    if (outcome == OUTCOME_OK && other) {
        event_note(node, EVENT_INFO, EVENT_UPGRADE, "node %u starts with another kernel", node);
    }
    return outcome;
}
