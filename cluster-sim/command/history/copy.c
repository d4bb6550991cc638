#include "cluster-sim/command/history/copy.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/history/copy_disk.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/nodes/qemu.h"
#include "cluster-sim/command/nodes/world_take.h"
#include "cluster-sim/command/rootfs/inner_cluster.h"
#include "cluster-sim/command/rootfs/settings.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/offline.h"
#include "cluster-sim/command/state/placement.h"
#include "cluster-sim/command/state/roster_file.h"
#include "cluster-sim/command/state/ssh_keys.h"

/* Enough for any world. A node with more would read ahead what nobody asks for. */
enum { COPY_MEMORY_MIB = 256 };
/* For a copy with more memory. disk_bytes_min grows by less than DISK_PER_MEMORY. */
enum { DISK_PER_MEMORY = 4, GROW_LOOK_MS = 20 };

struct making {
    const struct cluster *from;
    struct create_options options; /* where it stands; the rest is as `from` has it */
    const char *home;              /* options.directory is relative to this */
    struct copy *copy;             /* NULL: it is a clone */
    struct world_source *source;
    bool goes_online, has_loss;
    enum status read; /* what the source said last */
};

enum outcome copy_turn_to(const struct cluster *cluster)
{
    return chdir(cluster->directory) == 0 ? OUTCOME_OK
                                          : outcome_fail(OUTCOME_FAILED, "cannot enter %s: %s",
                                                         cluster->directory, strerror(errno));
}

/* --- The new directory --- */

static void add_memory(struct cluster *cluster, unsigned extra_mib)
{
    const unsigned disk_mib = cluster->disk_mib + DISK_PER_MEMORY * extra_mib;
    if (cluster->world_memory_mib <= COMMAND_SIZE_MIB_MAX - extra_mib &&
        grow_keeps_disk((uint64_t)cluster->disk_mib << 20, (uint64_t)disk_mib << 20)) {
        cluster->disk_mib = disk_mib;
        cluster->world_memory_mib += extra_mib;
        cluster->program_mib += cluster->program_mib != 0 ? extra_mib : 0;
    }
}

/* A node gets rotated keys only from a roster. */
static int pass_rotated_keys(const struct key_ring *ring, struct cluster *cluster,
                             struct cluster_secrets *secrets)
{
    static const struct boot_config one_node = {.node_count = 1};
    static struct roster roster;
    struct roster_draft draft = {.head = {0}};
    roster_initial(&draft.head, &one_node, secrets->ssh.owner_key);
    draft.head.key_count = ring->count;
    memcpy(draft.secrets.keys, ring->keys, sizeof ring->keys);
    const enum outcome outcome = roster_file_found(cluster, secrets, &draft, &roster);
    explicit_bzero(&draft, sizeof draft);
    return outcome == OUTCOME_OK ? 0 : ECANCELED;
}

static int generate_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    const struct making *making = context;
    int error = secrets_draw_history(&secrets->network);
    if (error == 0 && making->copy != NULL) {
        memcpy(cluster->id, making->from->id, sizeof cluster->id);
        memcpy(secrets->sealing_key, making->source->boot.sealing_key, sizeof secrets->sealing_key);
        secrets->network.history = ABI_HISTORY_STILL;
        add_memory(cluster, making->copy->extra_mib);
        error = file_write("isolated", "", 0);
    } else if (error == 0 && cluster->world_program == BOOT_WORLD_LINUX) {
        error = settings_write_rename(making->options.directory);
        error = error != 0 ? error : file_write(RESTORED_FILE, "", 0);
    }
    if (error == 0 && making->goes_online) {
        error = file_write(GOES_ONLINE_FILE, "", 0);
    }
    error = error != 0 ? error : ssh_keys_draw(cluster, &secrets->ssh);
    return error == 0 && making->copy != NULL && making->source->ring.count > 1
               ? pass_rotated_keys(&making->source->ring, cluster, secrets)
               : error;
}

static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct making *making = context;
    if (interrupt_waits()) {
        return STATUS_CLOSED;
    }
    const enum status status = world_source_next(making->source, page, NULL, content);
    making->read = status == STATUS_EMPTY ? STATUS_OK : status;
    return status;
}

static int fill_disks(void *context, const struct cluster *cluster,
                      const struct cluster_secrets *secrets)
{
    struct making *making = context;
    struct first_world world = {.record = &making->source->record,
                                .digest = &making->source->digest,
                                .page_count = making->source->pages.sums.pages,
                                .term = 1,
                                .next = next_page,
                                .context = making};
    int error = 0;
    enum status status = first_world_put(cluster, secrets, &world, &error);
    if (status == STATUS_CLOSED) {
        (void)outcome_fail(OUTCOME_FAILED, "interrupted; nothing was left behind");
        return ECANCELED;
    }
    if (making->read != STATUS_OK) {
        return ECANCELED; /* another node is asked */
    }
    if (status == STATUS_OK || error != 0) {
        return error;
    }
    return status == STATUS_NO_MEMORY ? ENOMEM : status == STATUS_CORRUPT ? EIO : ENOSPC;
}

static int serve_disk(void *context, const struct cluster *cluster,
                      const struct cluster_secrets *secrets)
{
    const struct making *making = context;
    const uint64_t disk_bytes =
        making->copy->extra_mib != 0 ? (uint64_t)cluster->disk_mib << 20 : 0;
    making->copy->node = making->source->boot.node_number;
    return copy_disk_start(making->source, secrets->incarnations[0], disk_bytes,
                           &making->copy->server);
}

static bool is_overlay(const struct making *making)
{
    return making->copy != NULL && !making->copy->is_whole;
}

void copy_inherit_options(struct create_options *options, const struct cluster *from,
                          const struct boot_config *boot)
{
    options->memory_mib = from->memory_mib;
    options->world_memory_mib = from->world_memory_mib;
    options->program_mib = from->program_mib;
    options->disk_mib = from->disk_mib;
    options->cores = from->cores;
    options->protection_keys = from->protection_keys;
    options->cpu_level = from->cpu_level;
    options->python_first = from->python_first;
    options->heartbeat_ms = boot->heartbeat_ms;
    options->election_timeout_ms = boot->election_timeout_ms;
    options->timers_fixed = boot->timers_fixed != 0;
    options->world_program = boot->world_program;
}

/* For struct world_taker. */
static enum status make_cluster(void *context, struct world_source *source, bool *failed)
{
    struct making *making = context;
    const struct boot_config *boot = &source->boot;
    const struct create_heritage heritage = {.keys = generate_keys,
                                             .disks = is_overlay(making) ? serve_disk : fill_disks,
                                             .context = making};
    struct create_options options = making->options;
    copy_inherit_options(&options, making->from, boot);
    options.heritage = &heritage;
    options.cores = making->copy != NULL ? 1 : options.cores; /* a temporary copy is only read */
    if (making->copy != NULL && options.memory_mib > COPY_MEMORY_MIB) {
        options.memory_mib = COPY_MEMORY_MIB;
    }
    if (options.hosts.count == 0 && making->copy == NULL) {
        options.time_server.port =
            (uint16_t)(boot->time_server_port[0] | boot->time_server_port[1] << 8);
        memcpy(options.time_server.address, boot->time_server, sizeof options.time_server.address);
    }
    making->source = source;
    making->read = STATUS_OK;
    source->may_lose = true;
    enum outcome outcome =
        chdir(making->home) == 0
            ? create_cluster(&options)
            : outcome_fail(OUTCOME_FAILED, "cannot enter %s: %s", making->home, strerror(errno));
    *failed = copy_turn_to(making->from) != OUTCOME_OK ||
              (outcome != OUTCOME_OK && making->read == STATUS_OK);
    if (outcome == OUTCOME_OK) {
        making->has_loss = source->lost_count > 0;
        world_source_print_loss(source);
    }
    return making->read;
}

static enum outcome make(struct cluster *cluster, const struct restore_point *point,
                         const char *what, struct making *making)
{
    const struct world_taker taker = {.what = what,
                                      .point = point->number,
                                      .read = make_cluster,
                                      .context = making,
                                      .after_node = is_overlay(making) ? making->copy->node : 0};
    making->from = cluster;
    return secrets_prepare() == 0
               ? world_take(cluster, &taker)
               : outcome_fail(OUTCOME_FAILED, "the cryptography library cannot be initialized");
}

/* --- A clone --- */

enum outcome copy_clone(struct cluster *cluster, const struct restore_point *point,
                        const struct restore_options *options)
{
    char which[PAST_TEXT_BYTES], shown[PATH_MAX];
    unsigned hosts = options->hosts.count;
    struct making making = {
        .options = {.directory = options->directory,
                    .nodes = hosts != 0 ? hosts : node_set_count(cluster_voters(cluster)),
                    .accel = options->accel,
                    .hosts = options->hosts},
        .home = cluster->caller,
        .goes_online = options->online};
    making.options.hosts.reach = HOSTS_OFFLINE;
    TRY(make(cluster, point, "restore", &making));
    text_shell_word(shown, sizeof shown, options->directory);
    progress("restored: a clone of %s as it was at %s", cluster->shown,
             restore_point_text(point, which));
    progress("its programs resume from that point when it starts, without their connections; it "
             "has keys of its own, so both may run");
    progress("%s", options->online ? offline_describe_ending(shown)
                                   : offline_describe(HOSTS_OFFLINE, shown));
    progress(hosts == 0 ? "start it with: %s start %s"
                        : "deploy it to its hosts, where it starts: %s deploy %s",
             command_name(), shown);
    return making.has_loss ? outcome_fail(OUTCOME_DEGRADED, "the clone is incomplete: it has zeros "
                                                            "in place of the pages named above")
                           : OUTCOME_OK;
}

/* --- A copy that is only read --- */

/* Wait until no other command has a copy. Returns a descriptor that holds the lock, or -1. */
static int copy_lock(const struct cluster *cluster)
{
    int lock = open(COPY_DIRECTORY ".lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0) {
        return lock;
    }
    if (lock >= 0) {
        progress("another command reads a restore point of %s; waiting for it", cluster->shown);
    }
    if (lock < 0 || flock(lock, LOCK_EX) != 0) {
        (void)outcome_fail(OUTCOME_FAILED, "cannot lock %s/" COPY_DIRECTORY ".lock: %s",
                           cluster->shown, strerror(errno));
        return -1;
    }
    return lock;
}

/* In a session of its own, so that no key of the terminal ends it with the command. */
static _Noreturn void remove_afterwards(const struct cluster *cluster, int alive)
{
    char byte;
    (void)signal(SIGTERM, SIG_IGN);
    while (read(alive, &byte, 1) < 0 && errno == EINTR) {
    }
    (void)signal(SIGTERM, SIG_DFL);
    enum outcome outcome = inner_cluster_remove(cluster, COPY_DIRECTORY);
    unlink(INNER_CLUSTER_LOG);
    _exit((int)outcome);
}

static enum outcome start_remover(struct copy *copy, const struct cluster *cluster)
{
    int ends[2], lock = copy_lock(cluster); /* the remover inherits it */
    if (lock < 0) {
        return OUTCOME_FAILED;
    }
    enum outcome outcome =
        inner_cluster_remove(cluster, COPY_DIRECTORY); /* left by a loss of power */
    if (outcome == OUTCOME_OK && pipe2(ends, O_CLOEXEC) == 0) {
        copy->alive = ends[1];
        copy->remover = child_fork(&(struct child_setup){.has_own_session = true});
        if (copy->remover == 0) {
            close(ends[1]);
            remove_afterwards(cluster, ends[0]);
        }
        close(ends[0]);
    }
    if (outcome == OUTCOME_OK && copy->remover < 0) {
        outcome = outcome_fail(OUTCOME_FAILED, "cannot start a process: %s", strerror(errno));
    }
    close(lock);
    return outcome;
}

/* If this fails, the world works with the memory that it had. */
static void grow_world(void)
{
    static struct background_call call;
    const uint64_t deadline_ms = clock_ms() + COMMAND_RESIZE_MS;
    while (node_request(&call, 1, COMMAND_MANAGEMENT_DEADLINE_MS, "grow") != STATUS_OK &&
           call.status == STATUS_BUSY && clock_ms() < deadline_ms) {
        sleep_ms(GROW_LOOK_MS);
    }
}

enum outcome copy_open(struct copy *copy, struct cluster *cluster,
                       const struct restore_point *point)
{
    struct making making = {.options = {.directory = COPY_DIRECTORY,
                                        .nodes = 1,
                                        .accel = placement_local_accel(cluster)},
                            .home = cluster->directory,
                            .copy = copy};
    copy->remover = copy->server = -1;
    copy->alive = -1;
    if (!qemu_is_there()) {
        return outcome_fail(OUTCOME_FAILED, "get failed: a restore point is read by a node on this "
                                            "machine, which has no QEMU; install qemu-system-x86");
    }
    enum outcome outcome = start_remover(copy, cluster);
    outcome = outcome == OUTCOME_OK ? make(cluster, point, "get", &making) : outcome;
    copy->has_loss = making.has_loss;
    outcome = outcome == OUTCOME_OK ? inner_cluster_run(cluster, "start", COPY_DIRECTORY) : outcome;
    outcome = outcome == OUTCOME_OK ? cluster_enter(&copy->cluster, COPY_DIRECTORY) : outcome;
    if (outcome == OUTCOME_OK && copy->extra_mib != 0) {
        grow_world();
    }
    text_copy(copy->cluster.caller, sizeof copy->cluster.caller, cluster->caller);
    text_copy(copy->cluster.shown, sizeof copy->cluster.shown, cluster->shown);
    return outcome;
}

bool copy_met_damage(const struct copy *copy, const struct cluster *cluster)
{
    struct event_list list = {.count = 0};
    bool met = false;
    if (copy->server > 0 && chdir(cluster->directory) == 0 && chdir(COPY_DIRECTORY) == 0) {
        event_list_load(&list, 1, 0);
    }
    for (size_t at = 0; at < list.count; at++) {
        met = met || (list.events[at].level == EVENT_ERROR &&
                      strcmp(list.events[at].kind, EVENT_DISK) == 0);
    }
    event_list_free(&list);
    return copy_turn_to(cluster) == OUTCOME_OK && met;
}

bool copy_has_next_disk(const struct copy *copy, const struct cluster *cluster,
                        const struct restore_point *point)
{
    char reason[REASON_BYTES_MAX];
    struct world_source source;
    FOR_EACH_NODE (node, cluster->members & ~node_set_up_to(copy->node)) {
        if (world_source_of_restore_point(&source, cluster, node, (uint32_t)point->number,
                                          reason) == STATUS_OK) {
            world_source_close(&source);
            return true;
        }
    }
    return false;
}

void copy_close(struct copy *copy)
{
    child_kill(copy->server); /* first, as it holds `alive` too */
    if (copy->alive >= 0) {
        close(copy->alive);
    }
    (void)child_wait(copy->remover);
}
