#include "cluster-sim/command/state/cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/plain.h"
#include "cluster-sim/command/state/accel.h"
#include "cluster-sim/command/state/cluster_text.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/member_lines.h"
#include "cluster-sim/command/state/node_identity.h"
#include "cluster-sim/command/state/origin.h"
#include "cluster-sim/command/state/swap.h"
#include "include/abi/cores.h"

#define CLUSTER_HEADING "eidolon-cluster"
enum { CLUSTER_VERSION = 1 };

const char *node_path(char path[NODE_PATH_BYTES], unsigned node, const char *file)
{
    snprintf(path, NODE_PATH_BYTES, "node%u/%s", node, file);
    return path;
}

const char *node_list(char text[NODE_LIST_BYTES], node_set nodes)
{
    size_t used = 0;
    text[0] = 0;
    if (node_set_count(nodes) > 1 && nodes == node_set_up_to(node_set_count(nodes))) {
        (void)snprintf(text, NODE_LIST_BYTES, "1 to %u", node_set_count(nodes));
        return text;
    }
    FOR_EACH_NODE (node, nodes & node_set_up_to(COMMAND_NODES_MAX)) {
        used += (size_t)sprintf(text + used, "%s%u", used > 0 ? ", " : "", node);
    }
    return text;
}

int cluster_write(const struct cluster *cluster, const char *path)
{
    char id[2 * CLUSTER_ID_BYTES + 1];
    format_hex(cluster->id, CLUSTER_ID_BYTES, id);
    char text[512 + MEMBER_LINES_BYTES_MAX + COMMAND_HOSTS_LINES_BYTES_MAX], nodes[24] = "";
    const bool has_roster = cluster->generation != 0;
    if (!has_roster) {
        (void)snprintf(nodes, sizeof nodes, "nodes %u\n", cluster_size(cluster));
    }
    int length = snprintf(text, 512,
                          CLUSTER_HEADING " %d\nid %s\n%smemory_mib %u\nworld_memory_mib %u\ndisk_mib %u\n",
                          CLUSTER_VERSION, id, nodes, cluster->memory_mib, cluster->world_memory_mib,
                          cluster->disk_mib);
    if (cluster->accel != ACCEL_TCG) {
        length += snprintf(text + length, 512 - (size_t)length, "accel %s\n", accel_name(cluster->accel));
    }
    if (cluster->world_program != BOOT_WORLD_PYTHON) {
        length += snprintf(text + length, 512 - (size_t)length, "world_program %u\n", cluster->world_program);
    }
    if (cluster->protection_keys != 0) {
        length += snprintf(text + length, 512 - (size_t)length, "protection_keys 1\n");
    }
    if (cluster->cpu_level == BOOT_CPU_V3) {
        length += snprintf(text + length, 512 - (size_t)length, "cpu_v3 1\n");
    }
    if (cluster->python_first != 0) {
        length += snprintf(text + length, 512 - (size_t)length, "python_first 1\n");
    }
    if (cluster->program_mib != 0) {
        length += snprintf(text + length, 512 - (size_t)length, "program_mib %u\n",
                           cluster->program_mib);
    }
    if (cluster->cores > 1) {
        length += snprintf(text + length, 512 - (size_t)length, "cores %u\n", cluster->cores);
    }
    size_t bytes = (size_t)length + member_lines_format(cluster, text + length);
    bytes += hosts_write_lines(&cluster->hosts, !has_roster, text + bytes);
    return file_write(path, text, bytes);
}

static bool parse_field(struct cluster *cluster, const char *key, const char *value, unsigned *seen)
{
    static const struct {
        const char *key;
        size_t offset;
        uint64_t most;
    } numbers[] = {
        {"memory_mib", offsetof(struct cluster, memory_mib), COMMAND_NODE_MEMORY_MIB_MAX},
        {"world_memory_mib", offsetof(struct cluster, world_memory_mib), COMMAND_SIZE_MIB_MAX},
        {"disk_mib", offsetof(struct cluster, disk_mib), COMMAND_DISK_MIB_MAX},
        {"world_program", offsetof(struct cluster, world_program), UINT8_MAX}, /* only if it is not the first */
        {"protection_keys", offsetof(struct cluster, protection_keys), 1}, /* likewise */
        {"python_first", offsetof(struct cluster, python_first), 1},
        {"cpu_v3", offsetof(struct cluster, cpu_level), BOOT_CPU_V3},
        {"program_mib", offsetof(struct cluster, program_mib), COMMAND_SIZE_MIB_MAX},
        {"cores", offsetof(struct cluster, cores), ABI_CORES_MAX},
    };
    if (strcmp(key, "id") == 0) {
        *seen |= 1u << 31;
        return parse_hex(value, cluster->id, CLUSTER_ID_BYTES);
    }
    if (strcmp(key, "nodes") == 0) {
        uint64_t count = 0;
        const bool is_valid = parse_number(value, 1, COMMAND_NODES_MAX, &count);
        cluster->members = is_valid ? node_set_up_to((unsigned)count) : 0;
        *seen |= 1;
        return is_valid && cluster->generation == 0;
    }
    if (strcmp(key, "roster") == 0) {
        *seen |= 1;
        return cluster->members == 0 && parse_number(value, 1, UINT64_MAX, &cluster->generation);
    }
    if (strcmp(key, "member") == 0) {
        return cluster->generation != 0 && member_lines_parse(cluster, value);
    }
    if (strcmp(key, "node_cores") == 0) {
        return member_lines_parse_cores(cluster, value);
    }
    for (unsigned at = 0; at < sizeof numbers / sizeof numbers[0]; at++) {
        uint64_t number;
        if (strcmp(key, numbers[at].key) == 0) {
            if (!parse_number(value, 1, numbers[at].most, &number)) {
                return false;
            }
            unsigned small = (unsigned)number;
            memcpy((char *)cluster + numbers[at].offset, &small, sizeof small);
            *seen |= 2u << at;
            return true;
        }
    }
    return (strcmp(key, "accel") == 0 && accel_parse(value, &cluster->accel)) || hosts_take_line(&cluster->hosts, key, value);
}

static bool parse_line(struct cluster *cluster, char *line, bool is_first, unsigned *seen)
{
    uint64_t version;
    char *value = strchr(line, ' ');
    if (value == NULL) {
        return false;
    }
    *value++ = 0;
    if (!is_first) {
        return parse_field(cluster, line, value, seen);
    }
    return strcmp(line, CLUSTER_HEADING) == 0 &&
           parse_number(value, CLUSTER_VERSION, CLUSTER_VERSION, &version);
}

/* `text` is normalized. False: `reason` says what is wrong. */
static bool parse_text(struct cluster *cluster, char *text, char reason[REASON_BYTES_MAX])
{
    enum { SHOWN_CHARACTERS_MAX = 32 };
    char shown[4 * SHOWN_CHARACTERS_MAX + 1];
    unsigned seen = 0;
    bool is_first = true;
    for (unsigned number = 1; text != NULL; number++) {
        char *line = strsep(&text, "\n");
        if (line[0] == 0) {
            continue;
        }
        plain_line(shown, SHOWN_CHARACTERS_MAX, line, strlen(line));
        if (!parse_line(cluster, line, is_first, &seen)) {
            (void)snprintf(reason, REASON_BYTES_MAX, "line %u, `%s`, is not %s", number, shown,
                           is_first ? "`" CLUSTER_HEADING " 1`" : "a valid setting");
            return false;
        }
        is_first = false;
    }
    text_copy(reason, REASON_BYTES_MAX, "a line is missing, or the number of nodes is wrong");
    return (seen & ~(63u << 4)) == (1u << 31 | 0xfu) && node_set_count(cluster_voters(cluster)) % 2 == 1 &&
           hosts_complete(&cluster->hosts, cluster->members);
}

bool cluster_parse(struct cluster *cluster, char *text)
{
    char reason[REASON_BYTES_MAX];
    cluster_text_normalize(text);
    return parse_text(cluster, text, reason);
}

bool cluster_read(struct cluster *cluster, const char *directory)
{
    char path[PATH_MAX], text[COMMAND_SMALL_FILE_BYTES_MAX];
    *cluster = (struct cluster){.lock = -1};
    return snprintf(path, sizeof path, "%s/cluster", directory) < (int)sizeof path &&
           cluster_text_read(path, text, sizeof text, NULL) == 0 && cluster_parse(cluster, text);
}

bool cluster_reload(struct cluster *cluster)
{
    struct cluster now;
    if (!cluster_read(&now, ".")) {
        return false;
    }
    memcpy(now.shown, cluster->shown, sizeof now.shown);
    memcpy(now.directory, cluster->directory, sizeof now.directory);
    memcpy(now.caller, cluster->caller, sizeof now.caller);
    now.lock = cluster->lock;
    now.kernel = cluster->kernel;
    *cluster = now;
    return true;
}

bool cluster_is_directory(const char *directory)
{
    char path[PATH_MAX];
    for (unsigned node = 1; node <= COMMAND_NODES_MAX; node++) {
        if (snprintf(path, sizeof path, "%s/node%u/boot.conf", directory, node) < PATH_MAX &&
            access(path, F_OK) == 0) {
            return true;
        }
    }
    return false;
}

enum outcome cluster_enter(struct cluster *cluster, const char *directory)
{
    memset(cluster, 0, sizeof *cluster);
    cluster->lock = -1;
    if (strlen(directory) == 0 || strlen(directory) >= sizeof cluster->shown) {
        return outcome_fail(OUTCOME_NOT_FOUND,
                            "the name of the cluster's directory is empty or too long");
    }
    text_shell_word(cluster->shown, sizeof cluster->shown, directory);
    if (getcwd(cluster->caller, sizeof cluster->caller) == NULL) {
        strcpy(cluster->caller, "/");
    }
    if (realpath(directory, cluster->directory) == NULL || chdir(cluster->directory) != 0) {
        if (errno == ENOTDIR) {
            return outcome_fail(OUTCOME_NOT_FOUND,
                                "no cluster in %s: that is not a directory; create one elsewhere "
                                "with: %s create DIR",
                                directory, command_name());
        }
        if (errno == ENOENT) {
            return outcome_fail(
                OUTCOME_NOT_FOUND,
                "no cluster in %s: there is no such directory; create one with: %s create %s",
                directory, command_name(), cluster->shown);
        }
        return outcome_fail(OUTCOME_FAILED, "cannot enter %s: %s", directory, strerror(errno));
    }
    char text[COMMAND_SMALL_FILE_BYTES_MAX];
    int error = swap_finish();
    if (error != 0 && swap_is_pending()) {
        return outcome_fail(OUTCOME_FAILED,
                            "cannot finish the `recover`, `migrate` or `world renew` that began "
                            "in %s: %s; "
                            "delete none of its files; fix the cause, then try again",
                            directory, strerror(error));
    }
    error = error != 0 ? error : cluster_text_read("cluster", text, sizeof text, NULL);
    if (error == ENOENT && access(BARRED_FILE, F_OK) == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "the world of %s was migrated to hosts, and must not run twice; to go "
                            "back to these disks, see docs/hosts.md",
                            directory);
    }
    if (error == ENOENT) {
        return outcome_fail(OUTCOME_NOT_FOUND,
                            "no cluster in %s: the directory has no file `cluster`; create one "
                            "elsewhere with: %s create DIR",
                            directory, command_name());
    }
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s/cluster: %s", directory, strerror(error));
    }
    char reason[REASON_BYTES_MAX];
    if (!parse_text(cluster, text, reason)) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s/cluster is damaged: %s; correct it (only `accel auto|kvm|tcg` is meant to be "
            "edited), or restore that file from a copy; keep the rest of the directory: disks and "
            "keys may be intact",
            directory, reason);
    }
    origin_record(cluster, cluster->directory);
    return origin_refuse_links(cluster);
}

enum outcome cluster_lock(struct cluster *cluster)
{
    unsigned here = node_identity_here();
    if (here != 0) {
        return node_identity_refuse(cluster, here);
    }
    int descriptor = open("lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (descriptor < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot open %s/lock: %s", cluster->shown, strerror(errno));
    }
    uint64_t deadline = clock_ms() + COMMAND_LOCK_DEADLINE_MS;
    bool said = false;
    while (flock(descriptor, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK && errno != EINTR) {
            int error = errno;
            close(descriptor);
            return outcome_fail(OUTCOME_FAILED, "cannot lock %s/lock: %s", cluster->shown, strerror(error));
        }
        if (clock_ms() > deadline) {
            close(descriptor);
            return outcome_fail(OUTCOME_TIMED_OUT,
                                "another eidolon command is using %s and has not finished in %d s; "
                                "wait for it or end it, then try again",
                                cluster->shown, COMMAND_LOCK_DEADLINE_MS / 1000);
        }
        if (!said && clock_ms() + COMMAND_LOCK_DEADLINE_MS > deadline + 2000) {
            progress("waiting for another eidolon command that is using %s", cluster->shown);
            said = true;
        }
        sleep_ms(20);
    }
    cluster->lock = descriptor;
    origin_record(cluster, cluster->directory);
    return OUTCOME_OK;
}

void cluster_unlock(struct cluster *cluster)
{
    if (cluster->lock >= 0) {
        close(cluster->lock);
        cluster->lock = -1;
    }
}

unsigned cluster_find_host(const struct cluster *cluster, const char *host)
{
    FOR_EACH_NODE (node, cluster->members) {
        const char *name = cluster->hosts.names[node - 1];
        if (name[0] != 0 && strcasecmp(hosts_address_of(name), hosts_address_of(host)) == 0) {
            return node;
        }
    }
    return 0;
}

enum outcome cluster_parse_node(const struct cluster *cluster, const char *text, unsigned *node)
{
    char list[NODE_LIST_BYTES];
    uint64_t number;
    if (!parse_number(text, 0, UINT32_MAX, &number) && (number = cluster_find_host(cluster, text)) == 0) {
        return outcome_fail(OUTCOME_USAGE, "`%s` is not a node's number, its host, or `leader`; nodes of %s are %s", text, cluster->shown, node_list(list, cluster->members));
    }
    if (!cluster_has(cluster, (unsigned)number)) {
        return outcome_fail(OUTCOME_NOT_FOUND, "there is no node %s in %s: its nodes are %s", text, cluster->shown, node_list(list, cluster->members));
    }
    *node = (unsigned)number;
    return OUTCOME_OK;
}

bool cluster_resolve(const struct cluster *cluster, const char *path, char resolved[PATH_MAX])
{
    int length = path[0] == '/' ? snprintf(resolved, PATH_MAX, "%s", path) : snprintf(resolved, PATH_MAX, "%s/%s", cluster->caller, path);
    return length > 0 && length < PATH_MAX;
}
