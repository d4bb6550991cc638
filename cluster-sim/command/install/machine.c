#include "cluster-sim/command/install/machine.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/cluster/first_start.h"
#include "cluster-sim/command/disks/grow.h"
#include "cluster-sim/command/install/inherit.h"
#include "cluster-sim/command/install/target.h"
#include "cluster-sim/command/install/transfer.h"
#include "cluster-sim/command/network/background_process.h"
#include "cluster-sim/command/nodes/agents/agents.h"
#include "cluster-sim/command/nodes/agents/first_disk.h"
#include "cluster-sim/command/nodes/kernel.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/metal_module.h"
#include "cluster-sim/command/state/placement.h"
#include "include/release.h"

enum {
    HEARD_MS = 2000, /* a peer that heard the node this recently proves that it runs */
    POLL_MS = 250,
};

struct job {
    struct cluster *cluster;
    const struct install_options *options;
    machine_hook *before_write;
    unsigned node;
    const char *host;
    struct cluster_status status;
    struct owner_client *client;
    struct installer_machine machine;
    struct metal_module module;
    struct bundle bundle;
    struct installed_disk *image;
    char commit_path[NODE_PATH_BYTES];
    struct transfer_commit commit;
    bool is_resumed; /* an earlier run ended after step 3, and `commit` is its own */
};

static enum outcome report(const struct job *job, enum status status)
{
    if (status == STATUS_OK) {
        return OUTCOME_OK;
    }
    return outcome_fail(OUTCOME_FAILED, "the installation of node %u is incomplete: %s; %s",
                        job->node, owner_client_error(job->client),
                        status == STATUS_IO_ERROR || status == STATUS_CORRUPT
                            ? "replace the disk, then run this again"
                            : "run this again, with the code that the screen shows now");
}

/* --- Before anything changes --- */

/* Other nodes may be installed at the same time. The lock lasts until the command exits. */
static enum outcome lock_node(const struct job *job)
{
    char path[NODE_PATH_BYTES];
    const int directory = open(node_path(path, job->node, "."), O_RDONLY | O_CLOEXEC);
    if (directory >= 0 && flock(directory, LOCK_EX | LOCK_NB) == 0) {
        return OUTCOME_OK;
    }
    return errno == EWOULDBLOCK
               ? outcome_fail(OUTCOME_FAILED, "another `deploy` is installing node %u; wait for it",
                              job->node)
               : files_fail_write(job->cluster, path, errno);
}

static enum outcome load_commit(struct job *job)
{
    char content[sizeof job->commit + 2];
    size_t bytes = 0;
    const int error = file_read(job->commit_path, content, sizeof content, &bytes);
    if (error == ENOENT || !bundle_node_is_known(job->node)) {
        return OUTCOME_OK;
    }
    if (error != 0 || bytes != sizeof job->commit) {
        return outcome_fail(
            OUTCOME_FAILED, "cannot read %s/%s: %s; delete it to install the node as a new member",
            job->cluster->shown, job->commit_path, error != 0 ? strerror(error) : "it is damaged");
    }
    memcpy(&job->commit, content, sizeof job->commit);
    job->is_resumed = true;
    return OUTCOME_OK;
}

static enum outcome refuse_if_running(const struct job *job)
{
    bool runs = !job->status.nodes[job->node].host_silent;
    FOR_EACH_NODE (other, job->cluster->members) {
        const struct node_peer *peer = &job->status.nodes[other].peers[job->node];
        runs |= peer->link && peer->silent_ms < HEARD_MS;
    }
    return !runs ? OUTCOME_OK
                 : outcome_fail(OUTCOME_FAILED,
                                "node %u (%s) is installed already, and its machine is on; nothing "
                                "was changed; to replace that machine, switch it off for good",
                                job->node, job->host);
}

/* A node without an agent is never seen, so its first disk is still here after it has run. */
static enum outcome guard_first_disk(struct job *job, const struct disk_info *disk)
{
    struct boot_first first;
    job->status.nodes[job->node].awaits_first_disk = true;
    first_disk_withhold(job->cluster, &job->status);
    if (bundle_node_is_known(job->node)) {
        return OUTCOME_OK;
    }
    if (job->status.world_answers && job->status.leader == 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "a world answers at this cluster's address, but its nodes do not; if "
                            "they run from old ISOs, boot them from new ones first; if you have "
                            "restored their backup, switch them off");
    }
    /* The first disks of `restore` and `recover` are newer than what the machine has. */
    if (target_holds_node(disk, job->cluster, 0) &&
        first_start_read(job->cluster, job->node, &first)) {
        return outcome_fail(OUTCOME_FAILED,
                            "disk %s shows that this cluster has run, so it cannot start afresh; "
                            "start its other nodes first, or create a new cluster",
                            disk->serial);
    }
    return OUTCOME_OK;
}

static enum outcome refuse_risks(const struct job *job, const struct disk_info *disk)
{
    if (disk->health == DISK_HEALTH_FAILING) {
        return outcome_fail(OUTCOME_FAILED,
                            "disk %s reports that it is failing; replace it, or add --force",
                            disk->serial);
    }
    if (job->status.leader != 0) {
        return OUTCOME_OK;
    }
    if (target_holds_node(disk, job->cluster, 0)) {
        return outcome_fail(OUTCOME_FAILED,
                            "no quorum answers, so disk %s may hold the only copy of the "
                            "world; start the other nodes first, or add --force",
                            disk->serial);
    }
    return !job->is_resumed ? OUTCOME_OK
                            : outcome_fail(OUTCOME_FAILED,
                                           "an interrupted `deploy` has put node %u on another "
                                           "disk; run this for that machine, or add --force to "
                                           "install the node here without the world",
                                           job->node);
}

/* --- What to install --- */

static enum outcome make_module(struct job *job)
{
    TRY(metal_module_make(job->cluster, job->node, &job->module));
    return job->module.has_agent
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "node %u would be unreachable: %s; a bare-metal node takes the "
                              "address by which `create --hosts` names it",
                              job->node, job->module.why_no_agent);
}

static enum outcome build_image(struct job *job, const struct disk_info *disk)
{
    const struct cluster *cluster = job->cluster;
    char kernel[NODE_PATH_BYTES], bundle[COMMAND_HOST_NAME_BYTES_MAX + 8];
    TRY(inherit_kernel(cluster, &job->status, job->node));
    node_path(kernel, job->node, "kernel.elf");
    if (access(kernel, R_OK) != 0 || kernel_is_before(kernel, RELEASE_PREVIOUS_TEXT)) {
        return outcome_fail(OUTCOME_FAILED,
                            "the kernel %s/%s is missing, or too old to boot from an installed "
                            "disk; first run: %s upgrade %s",
                            cluster->shown, kernel, command_name(), cluster->shown);
    }
    bundle_name(cluster, job->node, bundle);
    int error = grow_boot_configuration(cluster, job->node); /* it may have missed a resize */
    error = error != 0 ? error : bundle_write(cluster, job->node, kernel);
    if (error != 0) {
        return files_fail_write(cluster, bundle, error);
    }
    TRY(make_module(job));
    TRY(bundle_read(bundle, &job->bundle));
    const struct installed_disk_plan plan = {
        .bundle = &job->bundle,
        .module = job->module.data,
        .module_bytes = job->module.bytes,
        .disk_bytes = disk->bytes,
        .sector_bytes = disk->sector_bytes,
        .holds = disk->holds,
    };
    return installed_disk_build(&plan, &job->image);
}

/* --- The steps --- */

/* Steps 2 and 3. */
static enum outcome record_commit(const struct job *job)
{
    if (job->bundle.parts[BUNDLE_FIRST_DISK].bytes > 0 && bundle_node_is_known(job->node)) {
        return outcome_fail(OUTCOME_FAILED,
                            "node %u has started elsewhere meanwhile, so this disk was left "
                            "unfinished; see: %s status %s",
                            job->node, command_name(), job->cluster->shown);
    }
    const int error = file_write(job->commit_path, &job->commit, sizeof job->commit);
    if (error != 0) {
        return files_fail_write(job->cluster, job->commit_path, error);
    }
    machine_kind_remember(job->node, MACHINE_INSTALLED);
    bundle_node_was_seen(job->cluster, job->node);
    return bundle_node_is_known(job->node)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED,
                              "node %u is not installed; fix that, and run this again", job->node);
}

/* Step 4. Syncing the node's directory makes step 3 durable, whichever run did it. */
static enum outcome finish_disk(const struct job *job)
{
    const int error = file_keep_name(job->commit_path);
    return error != 0 ? files_fail_write(job->cluster, job->commit_path, error)
                      : report(job, transfer_finish(job->client, &job->commit));
}

/* Building a large bundle can outlast the installer's idle timeout. */
static enum outcome reopen(const struct job *job, const struct disk_info *disk, bool may_erase)
{
    TRY(report(job, owner_client_connect(job->client)));
    return report(job, transfer_open(job->client, disk, may_erase));
}

static enum outcome write_new_disk(struct job *job, const struct disk_info **written)
{
    const struct install_options *options = job->options;
    const struct disk_info *disk;
    uint8_t token[TRANSFER_TOKEN_BYTES];
    TRY(target_choose_disk(&job->machine, options->disk, options->erase, &disk));
    TRY(target_check(&job->machine, disk, job->cluster, job->node));
    TRY(guard_first_disk(job, disk));
    if (!options->force) {
        TRY(refuse_risks(job, disk));
    }
    if (!node_set_has(cluster_witnesses(job->cluster), job->node)) {
        target_compare_processors(&job->machine, job->cluster, &job->status);
    }
    if (job->before_write != NULL) {
        TRY(job->before_write(job->cluster, &job->status, job->node));
    }
    TRY(build_image(job, disk));
    if (secrets_draw_bytes(token, sizeof token) != 0) {
        return outcome_fail(OUTCOME_FAILED, "the system has no random number generator");
    }
    TRY(reopen(job, disk, options->erase != NULL));
    progress("installing node %u on disk %s%s", job->node, disk->serial,
             bundle_node_is_known(job->node) ? "; it joins as a new member" : "");
    TRY(report(job, transfer_prepare(job->client, job->image, token, &job->commit)));
    TRY(record_commit(job));
    *written = disk;
    return finish_disk(job);
}

/* *finished stays NULL if the machine does not have the interrupted run's disk. */
static enum outcome resume_disk(struct job *job, const struct disk_info **finished)
{
    const char *named = job->options->erase != NULL ? job->options->erase : job->options->disk;
    for (unsigned at = 0; at < job->machine.disk_count; at++) {
        const struct disk_info *disk = &job->machine.disks[at];
        bool is_it = disk->is_installed && target_holds_node(disk, job->cluster, job->node) &&
                     !(job->options->erase != NULL && job->options->force);
        if (named != NULL && strcmp(named, disk->serial) != 0) {
            continue;
        }
        if (disk->holds == DISK_HOLDS_UNFINISHED) {
            TRY(report(job, transfer_open(job->client, disk, false)));
            const enum status status = transfer_recognize(job->client, &job->commit);
            TRY(report(job, status == STATUS_CORRUPT ? STATUS_OK : status));
            is_it = status == STATUS_OK;
        }
        if (is_it) {
            progress("continuing the interrupted installation on disk %s", disk->serial);
            *finished = disk;
            return disk->holds == DISK_HOLDS_UNFINISHED ? finish_disk(job) : OUTCOME_OK;
        }
    }
    return OUTCOME_OK;
}

static enum outcome install_and_reboot(struct job *job)
{
    const struct install_options *options = job->options;
    const struct disk_info *disk = NULL;
    TRY(refuse_if_running(job));
    if (!options->force) {
        TRY(agents_require_current(job->cluster, &job->status, "deploy", true));
    }
    const enum outcome outcome = installer_connect(
        options->address != NULL ? options->address : job->host, options->code, &job->client);
    if (outcome != OUTCOME_OK && job->is_resumed) {
        progress("if the machine is booting node %u already, run this again later", job->node);
    } else if (outcome != OUTCOME_OK && options->address == NULL) {
        progress("if its screen shows another address, add --address ADDRESS");
    }
    TRY(outcome);
    TRY(installer_describe(job->client, &job->machine));
    if (job->is_resumed) {
        TRY(resume_disk(job, &disk));
    }
    if (disk == NULL) {
        TRY(write_new_disk(job, &disk));
    }
    progress("disk %s is written and verified; the cluster's keys are now on that disk, so whoever "
             "has it can read the world (see docs/security.md)",
             disk->serial);
    return report(job,
                  owner_client_ask(job->client, "installer reboot", INSTALLER_REQUEST_MS, NULL));
}

static enum outcome await_agent(struct job *job)
{
    const uint64_t began_ms = clock_ms();
    progress("waiting for node %u to boot at %s", job->node, job->host);
    for (;;) {
        agents_collect(job->cluster, &job->status);
        const unsigned waited_s = (unsigned)((clock_ms() - began_ms) / 1000);
        if (!job->status.nodes[job->node].host_silent) {
            return OUTCOME_OK;
        }
        if (waited_s >= AGENTS_BOOT_S) {
            return outcome_fail(OUTCOME_TIMED_OUT,
                                "node %u is installed, but has not answered at %s in %d s; look at "
                                "its screen and its boot order, then run this again",
                                job->node, job->host, AGENTS_BOOT_S);
        }
        if (progress_is_due()) {
            progress("still waiting, %u of at most %d s", waited_s, AGENTS_BOOT_S);
        }
        sleep_ms(POLL_MS);
    }
}

static enum outcome run_job(struct job *job)
{
    const struct node_status *about = &job->status.nodes[job->node];
    TRY(installer_check_code(job->options->code));
    TRY(make_module(job));
    TRY(installed_disk_check_tools());
    TRY(background_process_need(job->cluster));
    TRY(lock_node(job));
    TRY(load_commit(job));
    status_collect(job->cluster, &job->status);
    if (job->is_resumed && !about->host_silent && about->machine == MACHINE_INSTALLED) {
        progress("an interrupted `deploy` has installed node %u; no disk is written", job->node);
    } else {
        TRY(install_and_reboot(job));
        TRY(await_agent(job));
    }
    const enum outcome outcome = inherit_monitor_key(job->cluster, &job->status, job->node);
    (void)unlink(job->commit_path);
    if (about->pid == 0) {
        return outcome_fail(OUTCOME_DEGRADED, "node %u is installed, but does not run: %s",
                            job->node, about->absence);
    }
    return outcome;
}

static enum outcome check_target(const struct cluster *cluster, const struct cluster_status *status,
                                 unsigned node, const struct install_options *options,
                                 struct owner_client *client)
{
    static struct installer_machine machine;
    const struct disk_info *disk;
    TRY(installer_describe(client, &machine));
    TRY(target_choose_disk(&machine, options->disk, options->erase, &disk));
    TRY(target_check(&machine, disk, cluster, node));
    if (target_holds_node(disk, cluster, 0) && status->nodes[status->leader].past.lost_points > 0) {
        return outcome_fail(OUTCOME_FAILED,
                            "disk %s may hold the only copy of a restore point; use another disk",
                            disk->serial);
    }
    return disk->health != DISK_HEALTH_FAILING
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "disk %s reports that it is failing; replace it",
                              disk->serial);
}

enum outcome machine_check(const struct cluster *cluster, const struct cluster_status *status,
                           unsigned node, const char *host, const struct install_options *options)
{
    struct owner_client *client = NULL;
    uint8_t address[4];
    host = hosts_address_of(host);
    const char *why = metal_module_resolve(&cluster->hosts, host, address);
    if (why != NULL) {
        return outcome_fail(OUTCOME_FAILED,
                            "a bare-metal node takes HOST as its address, and %s %s", host, why);
    }
    TRY(installed_disk_check_tools());
    enum outcome outcome = installer_connect(options->address != NULL ? options->address : host,
                                             options->code, &client);
    if (outcome == OUTCOME_OK) {
        outcome = check_target(cluster, status, node, options, client);
    } else if (options->address == NULL) {
        progress("if its screen shows another address, add --address ADDRESS");
    }
    owner_client_free(client);
    return outcome;
}

enum outcome machine_install(struct cluster *cluster, unsigned node,
                             const struct install_options *options, machine_hook *before_write)
{
    static struct job job;
    job.cluster = cluster;
    job.before_write = before_write;
    job.options = options;
    job.node = node;
    job.host = placement_host(cluster, node);
    node_path(job.commit_path, node, INSTALLING_FILE);
    const enum outcome outcome = run_job(&job);
    installed_disk_free(job.image);
    bundle_free(&job.bundle);
    owner_client_free(job.client);
    explicit_bzero(&job, sizeof job);
    return outcome;
}
