/* Restores a backup to a new cluster's initial disks. The nodes' own code encrypts each page with
 * the new key. If the image does not match the backup's digest, no cluster is created. */
#include <errno.h>
#include <string.h>

#include "cluster-sim/command/backup/backup.h"
#include "cluster-sim/command/backup/backup_input.h"
#include "cluster-sim/command/backup/known_repositories.h"
#include "cluster-sim/command/backup/restore_directory.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/rootfs/settings.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/offline.h"
#include "cluster-sim/command/state/sizes.h"
#include "cluster-sim/command/state/ssh_keys.h"

struct heir {
    struct backup_input input;
    const struct restore_options *options;
    bool has_passed_trial;
};

/* The backup of an offline clone is as dangerous to the original's devices as that clone. */
static unsigned reach_of(const struct heir *heir)
{
    return heir->options->clone || heir->input.content.facts.is_offline != 0 ? HOSTS_OFFLINE
                                                                             : HOSTS_NO_CLONE;
}

static bool goes_online(const struct heir *heir)
{
    return heir->options->online && reach_of(heir) == HOSTS_OFFLINE;
}

/* --- The new cluster's directory --- */

static int take_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    struct heir *heir = context;
    int error = secrets_draw_history(&secrets->network);
    if (error == 0 && cluster->world_program == BOOT_WORLD_LINUX) {
        error = file_write(RESTORED_FILE, "", 0);
    }
    if (error == 0 && heir->options->clone && cluster->world_program == BOOT_WORLD_LINUX) {
        error = settings_write_rename(heir->options->directory);
    }
    if (error == 0 && goes_online(heir)) {
        error = file_write(GOES_ONLINE_FILE, "", 0);
    }
    if (error == 0 && heir->input.entry != NULL) {
        error = known_repositories_mark_unknown();
    }
    if (error != 0) {
        return error;
    }
    if (heir->options->clone || heir->input.content.facts.ssh.magic == 0) {
        return ssh_keys_draw(cluster, &secrets->ssh);
    }
    secrets->ssh = heir->input.content.facts.ssh;
    return ssh_keys_take(cluster, &secrets->ssh, heir->input.content.owner,
                         heir->input.content.public);
}

/* CORRUPT, TRUNCATED: the backup. CLOSED: interrupted. */
static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct heir *heir = context;
    return interrupt_waits() ? STATUS_CLOSED : backup_input_next(&heir->input, page, content);
}

static int take_world(void *context, const struct cluster *cluster,
                      const struct cluster_secrets *secrets)
{
    struct heir *heir = context;
    const struct first_world world = {
        .record = &heir->input.content.record,
        .digest = &heir->input.content.facts.digest,
        .page_count = heir->input.content.facts.page_count,
        .term = 1,
        .retention = heir->input.content.facts.retention,
        .next = next_page,
        .context = heir,
    };
    int error;
    enum status status = first_world_put(cluster, secrets, &world, &error);
    if (status == STATUS_CLOSED) {
        (void)outcome_fail(OUTCOME_FAILED, "interrupted; nothing was restored");
        return ECANCELED;
    }
    if (status == STATUS_CORRUPT || status == STATUS_TRUNCATED) {
        (void)backup_input_refuse(&heir->input, status);
        return ECANCELED;
    }
    heir->has_passed_trial = status == STATUS_OK && error == 0 && heir->options->is_trial;
    if (heir->has_passed_trial) {
        return ECANCELED; /* the directory is removed */
    }
    if (status == STATUS_OK || error != 0) {
        return error;
    }
    return status == STATUS_NO_MEMORY ? ENOMEM : ENOSPC;
}

/* --- The command --- */

static void report(const struct heir *heir)
{
    unsigned hosts = heir->options->hosts.count;
    char when[TIMESTAMP_BYTES], shown[PATH_MAX];
    text_shell_word(shown, sizeof shown, heir->options->directory);
    unsigned nodes = hosts != 0 ? hosts : heir->input.content.facts.nodes;
    progress("restored: the cluster `%s` as it was on %s; %u node%s, a world of %u MiB",
             heir->input.content.facts.name, timestamp_text(heir->input.content.facts.made_s, when),
             nodes, nodes == 1 ? "" : "s", heir->input.content.facts.world_memory_mib);
    if (heir->input.content.facts.lost_pages > 0) {
        progress(
            "warning: the backup has zeros in place of pages that were lost (%u); check your files",
            heir->input.content.facts.lost_pages);
    }
    const char *lines = heir->input.content.lines;
    if (lines != NULL && strstr(lines, "\nvlan ") != NULL && heir->options->hosts.vlan.id == 0) {
        progress(
            "the original world had a VLAN, and this one has none; on hosts, `%s vlan` adds it",
            command_name());
    }
    progress("its programs resume from that point when it starts; their connections to others have "
             "ended, and what happened since is not in it");
    if (heir->options->clone) {
        progress("it has keys of its own for ssh, so the first cluster may run beside it");
    } else if (heir->input.content.facts.ssh.magic == 0) {
        progress("warning: the backup has no keys for ssh, so it has new ones");
    } else {
        progress("it has the first cluster's keys for ssh%s; if that one still runs, restore with "
                 "--clone instead",
                 heir->input.content.owner[0] == 0 ? ", except the owner's, which the backup lacks"
                                                   : "");
    }
    if (goes_online(heir)) {
        progress("%s", offline_describe_ending(shown));
    } else {
        offline_report(reach_of(heir), shown);
        progress("`start` names the services that use TLS, and so repeat their random numbers");
    }
    progress(hosts == 0 ? "start it with: %s start %s"
                        : "deploy it to its hosts, where it starts: %s deploy %s",
             command_name(), shown);
    if (hosts != 0) {
        progress("for machines without Linux, see docs/bare-metal.md");
    }
}

static enum outcome create_heir(struct heir *heir)
{
    const struct backup_facts *facts = &heir->input.content.facts;
    const struct hosts *hosts = &heir->options->hosts;
    const struct create_heritage heritage = {
        .keys = take_keys, .disks = take_world, .context = heir};
    struct cluster sizes = {.memory_mib = facts->memory_mib,
                            .world_memory_mib = heir->input.content.stated_mib,
                            .program_mib = facts->program_mib,
                            .disk_mib = facts->disk_mib};
    if (sizes.world_memory_mib < facts->world_memory_mib) {
        TRY(sizes_fit_size(&sizes, facts->world_memory_mib));
        progress("the backup was taken during a resize; the nodes get sizes that fit its world");
    }
    struct create_options options = {
        .directory = heir->options->directory,
        .nodes = hosts->count != 0 ? hosts->count : facts->nodes,
        .memory_mib = sizes.memory_mib,
        .world_memory_mib = sizes.world_memory_mib,
        .program_mib = sizes.program_mib,
        .disk_mib = sizes.disk_mib,
        .heartbeat_ms = facts->heartbeat_ms,
        .election_timeout_ms = facts->election_timeout_ms,
        .timers_fixed = facts->timers_fixed != 0,
        .accel = heir->options->accel,
        .world_program = facts->world_program,
        .protection_keys = facts->protection_keys,
        .cores = facts->extra_cores + 1,
        .cpu_level = facts->cpu_level,
        .python_first = facts->python_first,
        .hosts = *hosts,
        .heritage = &heritage,
    };
    options.hosts.reach = reach_of(heir);
    struct time_server server = {.port = (uint16_t)facts->time_server_port};
    memcpy(server.address, facts->time_server, sizeof server.address);
    if (hosts->count == 0 || !time_server_is_loopback(&server)) {
        options.time_server = server;
    }
    return create_cluster(&options);
}

enum outcome restore_cluster(const struct restore_options *options)
{
    static struct heir heir;
    heir = (struct heir){.options = options,
                         .input = {.file = options->file,
                                   .passphrase_file = options->passphrase_file,
                                   .id = options->id,
                                   .at = options->at,
                                   .await_file = options->await_file,
                                   .is_newest = options->inspect != NULL,
                                   .consequence = "; nothing was restored"}};
    enum outcome outcome = backup_input_open(&heir.input);
    if (outcome == OUTCOME_OK && options->inspect != NULL) {
        outcome = options->inspect(&heir.input);
    }
    if (outcome == OUTCOME_OK && options->directory_only) {
        outcome = restore_directory(options->file, options->directory, options->current_host,
                                    &heir.input.content, heir.input.entry != NULL);
    } else if (outcome == OUTCOME_OK) {
        outcome = create_heir(&heir);
        if (outcome == OUTCOME_OK) {
            report(&heir);
            outcome = replay_conclude(&heir.input.replay);
        }
    }
    backup_input_close(&heir.input);
    return heir.has_passed_trial ? OUTCOME_OK : outcome;
}
