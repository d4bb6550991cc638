/* `compose cp`. The receiver applies Docker's rules (objects/programs/file_stream/unpack.h). */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/input_limit.h"
#include "cluster-sim/command/compose/cli/context.h"
#include "cluster-sim/command/compose/data/transfer.h"
#include "cluster-sim/command/state/files.h"
#include "include/world/container_store.h"
#include "objects/programs/file_stream/walk.h"

static const struct command_option archive_option = {"--archive", .letter = 'a',
                                                     .help = "keep the files' owners"};
static const struct command_option follow_option = {
    "--follow-link", .letter = 'L', .help = "if SOURCE is a symbolic link, copy what it leads to"};
static const struct command_option index_option = {
    "--index", "0|1", .help = "as in Docker; a service has one container", .fallback = "0"};
static const struct command_option all_option = {
    "--all", .refused = "containers of `run` are not included; leave it out"};

struct copy {
    char service[NAME_MAX + 1];
    char remote[PATH_MAX], local[PATH_MAX]; /* absolute */
    bool is_tar, keeps_owners, follows;
    struct data_transfer transfer;
};

static bool is_remote(const char *word)
{
    return strchr("./:", *word) == NULL && word[strcspn(word, "/:")] == ':';
}

/* It has the keys of the cluster, and the disks that the copy fills. */
static const char *leave_out_clusters(int directory)
{
    char path[32];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", directory);
    return faccessat(directory, "cluster", F_OK, 0) == 0 && cluster_is_directory(path)
               ? "is not copied: it is a cluster's directory"
               : NULL;
}

static bool is_free_name(int directory, const char *name)
{
    char link[32], path[PATH_MAX + NAME_MAX + 2];
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", directory);
    const ssize_t bytes = readlink(link, path, PATH_MAX);
    return bytes > 0 && snprintf(path + bytes, NAME_MAX + 2, "/%s", name) > 0 &&
           files_refuse_reserved(path) == OUTCOME_OK;
}

static enum outcome check_size(const struct cluster *cluster, const char *name, off_t bytes)
{
    const char *too_large = input_limit_check(cluster, (uint64_t)bytes);
    return too_large == NULL
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "%s was not copied: %s", name, too_large);
}

/* The copy itself reports what cannot be read. */
static enum walk_step check_entry(void *cluster, struct walk_entry *entry)
{
    if (entry->error != 0 || (S_ISDIR(entry->facts.st_mode) && cluster_is_directory(entry->path))) {
        return WALK_SKIP;
    }
    return check_size(cluster, entry->path, entry->facts.st_size) == OUTCOME_OK ? WALK_CONTINUE
                                                                                : WALK_STOP;
}

static enum outcome upload(struct cluster *cluster, const struct copy *copy)
{
    const struct pack_source source = {copy->local, copy->follows, leave_out_clusters};
    const struct walk check = {.visit = check_entry, .context = cluster};
    struct data_transfer transfer = copy->transfer;
    struct stat facts;
    char real[PATH_MAX];
    if (copy->is_tar) {
        TRY(check_size(cluster, "the archive",
                       fstat(transfer.tar, &facts) == 0 ? facts.st_size : 0));
    } else if (!walk_tree(&check, copy->follows && realpath(copy->local, real) != NULL
                                      ? real
                                      : copy->local)) {
        return OUTCOME_FAILED;
    }
    transfer.words = (const char *[]){CONTAINER_RUNTIME,
                                      "receive",
                                      copy->service,
                                      copy->remote,
                                      copy->is_tar ? "" : transfer.top,
                                      copy->keeps_owners ? "archive" : "-",
                                      NULL};
    transfer.source = copy->is_tar ? NULL : &source;
    return data_transfer_run(&transfer);
}

static enum outcome download(const struct copy *copy)
{
    struct data_transfer transfer = copy->transfer;
    const struct unpack_target target = {.path = copy->local,
                                         .name = transfer.top,
                                         .keeps_owners = copy->keeps_owners,
                                         .refuses_link = true,
                                         .may_write = is_free_name};
    transfer.words = (const char *[]){CONTAINER_RUNTIME,
                                      "send",
                                      copy->service,
                                      copy->remote,
                                      copy->follows ? "follow" : "-",
                                      NULL};
    transfer.target = copy->is_tar ? NULL : &target;
    transfer.tar = STDOUT_FILENO;
    return data_transfer_run(&transfer);
}

static enum outcome take_remote(struct copy *copy, const char *word)
{
    const char *path = strchr(word, ':') + 1;
    (void)snprintf(copy->service, sizeof copy->service, "%.*s", (int)(path - 1 - word), word);
    return *path != 0 && snprintf(copy->remote, PATH_MAX, "/%s", path + (*path == '/')) < PATH_MAX
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE, "the path after `%s:` is empty or too long",
                              copy->service);
}

static enum outcome find_container(struct compose *compose, const char *service)
{
    json_t *chosen;
    TRY(compose_open(compose, COMPOSE_RUNTIME));
    TRY(compose_choose(compose, (const char *[]){service, NULL}, &chosen));
    const bool exists = json_object_size(chosen) > 0;
    json_decref(chosen);
    return exists ? OUTCOME_OK
                  : outcome_fail(OUTCOME_FAILED, "%s has no container; run `create` or `up` first",
                                 service);
}

static enum outcome copy_files(struct compose *compose, const struct arguments *arguments)
{
    const char *from = arguments_word(arguments, 0), *to = arguments_word(arguments, 1);
    const bool is_upload = is_remote(to);
    const char *local = is_upload ? from : to;
    struct copy copy = {
        .is_tar = strcmp(local, "-") == 0,
        .keeps_owners = arguments_has(arguments, &archive_option),
        .follows = arguments_has(arguments, &follow_option),
        .transfer = {.cluster = compose->cluster, .what = compose->what, .is_upload = is_upload}};
    if (is_remote(from) == is_upload || *local == 0) {
        return outcome_fail(OUTCOME_USAGE, "give one SERVICE:PATH and one local path; write ./ "
                                           "before a local name that has a colon");
    }
    TRY(take_remote(&copy, is_upload ? to : from));
    if (copy.is_tar) {
        TRY(is_upload ? data_open_archive(local, &copy.transfer.tar) : data_check_output(local));
    }
    TRY(find_container(compose, copy.service));
    TRY(data_resolve(compose->cluster, local, copy.local));
    copy.transfer.top = data_top_name(is_upload ? copy.local : copy.remote);
    return is_upload ? upload(compose->cluster, &copy) : download(&copy);
}

const struct command compose_cp = {
    .name = "compose DIR cp",
    .form = "[OPTIONS] SOURCE DESTINATION",
    .summary = "copy files to or from a container",
    .details = "One of the two is SERVICE:PATH. The other is a local path, or - for a tar archive "
               "on standard input or output. A SOURCE that ends with /. copies a directory's "
               "contents. The container may be stopped.",
    .options = {&archive_option, &follow_option, &index_option, &all_option},
    .example = "compose shop cp web:/etc/hosts .",
    .in_project = copy_files,
};
