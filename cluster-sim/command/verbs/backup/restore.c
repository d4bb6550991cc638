/* Restores a backup to a new cluster's initial disks. The nodes' own code encrypts each page with
 * the new key. If the image does not match the backup's digest, no cluster is created. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/timestamp.h"
#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/disks/encrypted_file.h"
#include "cluster-sim/command/disks/first_world.h"
#include "cluster-sim/command/nodes/create.h"
#include "cluster-sim/command/rootfs/settings.h"
#include "cluster-sim/command/state/disk.h"
#include "cluster-sim/command/state/ssh_keys.h"
#include "cluster-sim/command/verbs/backup/backup.h"
#include "cluster-sim/command/verbs/backup/passphrase.h"
#include "cluster-sim/command/verbs/backup/restore_directory.h"

struct heir {
    const struct restore_options *options;
    struct encrypted_reader *reader;
    struct backup_content content;
};

/* --- What can be wrong with a file --- */

static enum outcome refuse(const char *file, enum status status)
{
    char shown[PATH_MAX];
    text_shell_word(shown, sizeof shown, file);
    if (strcmp(file, "-") == 0) {
        text_copy(shown, sizeof shown, "standard input");
    }
    switch (status) {
    case STATUS_OK:
        return OUTCOME_OK;
    case STATUS_FOREIGN:
        return outcome_fail(OUTCOME_FAILED,
                            "%s is not a backup of a cluster: `%s backup` did not write it", shown,
                            command_name());
    case STATUS_UNKNOWN_VERSION:
        return outcome_fail(
            OUTCOME_FAILED,
            "%s was written by a newer release of eidolon; restore it with that one", shown);
    case STATUS_REFUSED:
        return outcome_fail(OUTCOME_FAILED,
                            "this passphrase does not open %s; the file is not harmed: try again",
                            shown);
    case STATUS_TRUNCATED:
        return outcome_fail(OUTCOME_FAILED,
                            "%s ends too early: it was not copied completely, or its end is "
                            "damaged; copy it again, or take another backup; nothing was restored",
                            shown);
    case STATUS_CORRUPT:
        return outcome_fail(
            OUTCOME_FAILED,
            "%s is damaged: what it has is not what was written; copy it again from "
            "where it came, or take another backup; nothing was restored",
            shown);
    case STATUS_NO_MEMORY:
        return outcome_fail(
            OUTCOME_FAILED,
            "this machine has too little free memory to open %s: end something, then "
            "try again",
            shown);
    default:
        return outcome_fail(OUTCOME_FAILED, "%s cannot be read: %s; nothing was restored", shown,
                            status_sentence(status));
    }
}

static enum status read_more(void *context, void *data, size_t bytes)
{
    return encrypted_read(context, data, bytes);
}

/* --- The new cluster's directory --- */

static int take_keys(void *context, struct cluster *cluster, struct cluster_secrets *secrets)
{
    struct heir *heir = context;
    int error = secrets_draw_history(&secrets->network);
    if (error == 0 && heir->options->clone && cluster->world_program == BOOT_WORLD_LINUX) {
        error = settings_write_rename(heir->options->directory);
    }
    if (error != 0) {
        return error;
    }
    if (heir->options->clone || heir->content.facts.ssh.magic == 0) {
        return ssh_keys_draw(cluster, &secrets->ssh);
    }
    secrets->ssh = heir->content.facts.ssh;
    return ssh_keys_take(cluster, &secrets->ssh, heir->content.owner, heir->content.public);
}

/* CORRUPT, TRUNCATED: the backup. CLOSED: interrupted. */
static enum status next_page(void *context, uint32_t *page, uint8_t content[DISK_BLOCK_BYTES])
{
    struct heir *heir = context;
    if (!backup_content_next_page(&heir->content, page)) {
        enum status status = encrypted_reader_end(heir->reader);
        return status == STATUS_OK ? STATUS_EMPTY : status;
    }
    return interrupt_waits() ? STATUS_CLOSED
                             : encrypted_read(heir->reader, content, DISK_BLOCK_BYTES);
}

static int take_world(void *context, const struct cluster *cluster,
                      const struct cluster_secrets *secrets)
{
    struct heir *heir = context;
    const struct first_world world = {
        .record = &heir->content.record,
        .digest = &heir->content.facts.digest,
        .page_count = heir->content.facts.page_count,
        .term = 1,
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
        (void)refuse(heir->options->file, status);
        return ECANCELED;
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
    unsigned nodes = hosts != 0 ? hosts : heir->content.facts.nodes;
    progress("restored: the cluster `%s` as it was on %s; %u node%s, a world of %u MiB",
             heir->content.facts.name, timestamp_text(heir->content.facts.made_s, when), nodes,
             nodes == 1 ? "" : "s", heir->content.facts.world_memory_mib);
    if (heir->content.facts.lost_pages > 0) {
        progress(
            "warning: the backup has zeros in place of pages that were lost (%u); check your files",
            heir->content.facts.lost_pages);
    }
    const char *lines = heir->content.lines;
    if (lines != NULL && strstr(lines, "\nvlan ") != NULL && heir->options->hosts.vlan.id == 0) {
        progress(
            "the original world had a VLAN, and this one has none; on hosts, `%s vlan` adds it",
            command_name());
    }
    progress("its programs resume from that point when it starts; their connections to others have "
             "ended, and what happened since is not in it");
    progress(heir->options->clone
                 ? "it has keys of its own for ssh, so the first cluster may run beside it"
                 : "it has the first cluster's keys for ssh; if that one still runs, restore with "
                   "--clone instead");
    progress(hosts == 0 ? "start it with: %s start %s"
                        : "deploy it to its hosts, where it starts: %s deploy %s",
             command_name(), shown);
    if (hosts != 0) {
        progress("for machines without Linux, see docs/bare-metal.md");
    }
}

static enum outcome create_heir(struct heir *heir)
{
    const struct backup_facts *facts = &heir->content.facts;
    const struct hosts *hosts = &heir->options->hosts;
    const struct create_heritage heritage = {
        .keys = take_keys, .disks = take_world, .context = heir};
    struct create_options options = {
        .directory = heir->options->directory,
        .nodes = hosts->count != 0 ? hosts->count : facts->nodes,
        .memory_mib = facts->memory_mib,
        .world_memory_mib = facts->world_memory_mib,
        .program_mib = facts->program_mib,
        .disk_mib = facts->disk_mib,
        .heartbeat_ms = facts->heartbeat_ms,
        .election_timeout_ms = facts->election_timeout_ms,
        .timers_fixed = facts->timers_fixed != 0,
        .accel = heir->options->accel,
        .world_program = facts->world_program,
        .protection_keys = facts->protection_keys,
        .cores = facts->extra_cores + 1,
        .cpu_level = facts->cpu_level,
        .profile = facts->profile,
        .hosts = *hosts,
        .heritage = &heritage,
    };
    struct time_server server = {.port = (uint16_t)facts->time_server_port};
    memcpy(server.address, facts->time_server, sizeof server.address);
    if (hosts->count == 0 || !time_server_is_loopback(&server)) {
        options.time_server = server;
    }
    return create_cluster(&options);
}

static enum outcome restore_from(int descriptor, const struct restore_options *options)
{
    static struct heir heir;
    char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX] = "";
    struct encrypted_header header;
    enum outcome outcome = refuse(options->file, encrypted_read_header(descriptor, &header));
    if (outcome == OUTCOME_OK) {
        outcome = passphrase_get(options->passphrase_file, false, passphrase);
    }
    if (outcome == OUTCOME_OK && secrets_prepare() != 0) {
        outcome = outcome_fail(OUTCOME_FAILED, "the cryptography library cannot be initialized");
    }
    heir.options = options;
    if (outcome == OUTCOME_OK) {
        outcome =
            refuse(options->file, passphrase_open(&heir.reader, descriptor, &header, passphrase));
    }
    explicit_bzero(passphrase, sizeof passphrase);
    if (outcome == OUTCOME_OK) {
        outcome = refuse(options->file, backup_content_read(&heir.content, read_more, heir.reader));
    }
    if (outcome == OUTCOME_OK && options->directory_only) {
        outcome = restore_directory(options->file, options->directory, &heir.content);
    } else if (outcome == OUTCOME_OK) {
        outcome = create_heir(&heir);
        if (outcome == OUTCOME_OK) {
            report(&heir);
        }
    }
    encrypted_reader_free(heir.reader);
    backup_content_free(&heir.content);
    explicit_bzero(&heir, sizeof heir);
    return outcome;
}

enum outcome restore_cluster(const struct restore_options *options)
{
    const bool is_stdin = strcmp(options->file, "-") == 0;
    if (is_stdin && isatty(STDIN_FILENO)) {
        return outcome_fail(OUTCOME_USAGE, "`-` means standard input, which is a terminal; "
                                           "redirect it, or name the backup's file");
    }
    int descriptor = is_stdin ? fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
                              : open(options->file, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read %s: %s", options->file, strerror(errno));
    }
    struct stat about;
    enum outcome outcome =
        fstat(descriptor, &about) == 0 && S_ISDIR(about.st_mode)
            ? outcome_fail(OUTCOME_FAILED,
                           "%s is a directory, not a backup; to clone a cluster, add --at MOMENT",
                           options->file)
            : restore_from(descriptor, options);
    close(descriptor);
    return outcome;
}
