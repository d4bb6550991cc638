#include "cluster-sim/command/rootfs/salvage.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/client/system.h"
#include "cluster-sim/command/disks/stored_layout.h"
#include "cluster-sim/command/disks/tree_archive.h"
#include "cluster-sim/command/nodes/world_tree.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "include/agent/management.h"
#include "include/world/system_settings.h"

enum {
    FILE_OVERHEAD_BYTES = 512, /* an inode and its entry */
    ROOM_LOOK_BYTES = 4 << 20, /* of the archive, between two looks at the free space */
    MARK_DEVICE = 0xe1d0,
};

/* This and MARK_DEVICE are those of objects/python/root/nodes.py. */
#define ALL_MARKED "/usr/lib/eidolon/all-marked"
#define HANGS_NS 2000000000ull

/* The reading of one restore point. It begins again if a disk fails. */
struct pass {
    struct salvage *salvage;
    struct salvage before; /* with the results of an earlier pass */
    bool takes_kept;       /* only the kept paths, and the directories above them */
    struct stored_tree *tree;
};

static struct pax_writer writer;

static uint64_t load_number(struct stored_tree *tree, uint64_t address, size_t bytes)
{
    uint64_t value = 0;
    return stored_tree_load(tree, address, &value, bytes) ? value : 0;
}

/* --- The root file system --- */

static void report_mount(struct stored_tree *tree, const char *path,
                         const struct stored_inode *root)
{
    if (!root->is_generated && load_number(tree, root->address + INODE_VOLUME, 8) != 0 &&
        load_number(tree, root->address + INODE_ENTRY_COUNT, 4) != 0) {
        progress("left out, as it is not on the root file system: what was mounted on %s",
                 stored_path_shown(path));
    }
}

bool salvage_is_transient(const char *path)
{
    /* The last two are Python's, and name its processes and inodes by their numbers. */
    static const char *const fresh[] = {"/dev",
                                        "/proc",
                                        "/run",
                                        "/sys",
                                        SETTINGS_DIRECTORY,
                                        "/usr/lib/eidolon/loose",
                                        "/usr/lib/eidolon/shared"};
    bool is_fresh = false;
    for (size_t at = 0; at < sizeof fresh / sizeof *fresh; at++) {
        is_fresh |= stored_path_is_within(path, fresh[at]);
    }
    return is_fresh;
}

static bool admits(void *context, const char *path, const struct stored_inode *inode)
{
    const struct pass *pass = context;
    const struct kept_paths *kept = pass->salvage->kept;
    struct stored_inode mounted = *inode;
    if (kept != NULL && kept_paths_cover(kept, path) != pass->takes_kept) {
        return pass->takes_kept && kept_paths_lie_below(kept, path);
    }
    if (salvage_is_transient(path) &&
        !stored_path_is_within(path, "/run")) { /* the boot clears it */
        return false;
    }
    if (strcmp(path, "/run") != 0 && stored_tree_cross_mount(pass->tree, &mounted)) {
        report_mount(pass->tree, path, &mounted);
    }
    return true;
}

static void add_settings(const struct salvage *salvage, struct stored_tree *tree)
{
    char text[ARRIVAL_PORTS_BYTES + 1] = "";
    if (stored_tree_load(tree, STORED_ARRIVAL + ARRIVAL_PORTS, text, ARRIVAL_PORTS_BYTES)) {
        pax_add_text(&writer, SETTING_PORTS, text);
    }
    if (load_number(tree, STORED_ARRIVAL + ARRIVAL_HAS_MAIN, 1) != 0) {
        pax_add_text(&writer, SETTING_MAIN, "");
    }
    (void)snprintf(text, sizeof text, "%u", salvage->cold_point);
    pax_add_text(&writer, SETTING_COLD, text);
}

/* --- Reading --- */

/* For fopencookie(3). It leaves room on the file system, which may have the nodes' disks. */
static ssize_t write_archive(void *context, const char *data, size_t bytes)
{
    struct salvage *salvage = context;
    const uint64_t before = salvage->archive_bytes;
    salvage->archive_bytes += bytes;
    if (before / ROOM_LOOK_BYTES != salvage->archive_bytes / ROOM_LOOK_BYTES &&
        file_free_bytes(".") < (uint64_t)COMMAND_FREE_BYTES_MIN + ROOM_LOOK_BYTES) {
        errno = ENOSPC;
        return 0;
    }
    if (progress_is_due()) {
        progress("  %" PRIu64 " MiB are read", before >> 20);
    }
    errno = file_write_all(salvage->archive, data, bytes);
    return errno == 0 ? (ssize_t)bytes : 0;
}

static void report(void *context, const char *what, const char *path)
{
    (void)context;
    progress("%s: %s", what, stored_path_shown(path));
}

static bool is_stored(void *pass, const char *path, const struct stored_inode *inode)
{
    (void)pass;
    if (inode->is_generated && *path != 0) {
        progress("left out, as only a running world generates it: %s", stored_path_shown(path + 1));
    }
    return !inode->is_generated;
}

/* Returns 0 or an errno value. */
static int pack(struct pass *pass, const struct stored_inode *top)
{
    struct salvage *salvage = pass->salvage;
    const struct salvage *before = &pass->before;
    struct stored_tree *tree = pass->tree;
    const off_t start = (off_t)before->archive_bytes;
    const bool is_root = salvage->from == NULL;
    char prefix[STORED_PATH_BYTES + 1] = "";
    struct stored_inode shm;
    struct tree_archive archive = {.tree = tree,
                                   .writer = &writer,
                                   .prefix = prefix,
                                   .keeps_clones = is_root,
                                   .crosses_mounts = !is_root,
                                   .context = pass,
                                   .admits = is_root ? admits : is_stored,
                                   .report = report};
    if (ftruncate(salvage->archive, start) != 0 ||
        lseek(salvage->archive, start, SEEK_SET) != start) {
        return errno;
    }
    memset(&writer, 0, sizeof writer);
    writer.bytes = salvage->archive_bytes = before->archive_bytes;
    writer.file = fopencookie(salvage, "w", (cookie_io_functions_t){.write = write_archive});
    if (writer.file == NULL) {
        return errno;
    }
    if (!is_root) {
        (void)snprintf(prefix, sizeof prefix, "/%s", salvage->to);
    } else if (!pass->takes_kept) {
        add_settings(salvage, tree);
        if (stored_tree_find(tree, "/dev/shm", true, &shm) == STATUS_OK) {
            report_mount(tree, "/dev/shm", &shm);
        }
    }
    tree_archive_write(&archive, top);
    const int error = pass->takes_kept ? pax_flush(&writer) : pax_finish(&writer);
    (void)fclose(writer.file);
    salvage->member_count = before->member_count + writer.member_count;
    salvage->file_count = before->file_count + archive.file_count;
    salvage->damage_count = before->damage_count + archive.damage_count;
    salvage->world_bytes = before->world_bytes + archive.page_count * STORED_PAGE_BYTES +
                           archive.file_count * FILE_OVERHEAD_BYTES;
    return error;
}

static enum outcome read_tree(void *context, struct stored_tree *tree,
                              const struct world_source *source)
{
    struct pass *pass = context;
    struct salvage *salvage = pass->salvage;
    struct stored_inode top;
    pass->tree = tree;
    if (salvage->kept != NULL) {
        TRY(kept_paths_check(salvage->kept, tree, pass->takes_kept));
    }
    const char *from = salvage->from == NULL ? "" : salvage->from;
    const enum status status = stored_tree_find(tree, from, false, &top);
    const int error = status == STATUS_OK ? pack(pass, &top) : 0;
    (void)source;
    if (stored_tree_status(tree) != STATUS_OK) {
        return OUTCOME_FAILED;
    }
    if (error != 0) {
        return outcome_fail(
            OUTCOME_FAILED,
            "%s failed: a temporary copy of the files cannot be written to the file "
            "system of %s: %s",
            salvage->what, salvage->cluster->shown, strerror(error));
    }
    if (status == STATUS_OK &&
        salvage->file_count > pass->before.file_count + (salvage->from == NULL ? 1u : 0u)) {
        return OUTCOME_OK;
    }
    const char *why = status == STATUS_NOT_FOUND || status == STATUS_NOT_FOLDER
                          ? "was not there at that restore point"
                      : status == STATUS_OK && S_ISSOCK(top.mode)
                          ? "is a socket, or an object that the Python of then cannot export"
                      : status == STATUS_UNSUPPORTED || (status == STATUS_OK && top.is_generated)
                          ? "is not stored: only a running world generates it"
                          : "cannot be read";
    return outcome_fail(OUTCOME_FAILED, "%s failed: /%s %s; other restore points: %s history %s",
                        salvage->what, from, why, command_name(), salvage->cluster->shown);
}

static enum outcome read_point(struct salvage *salvage, uint64_t point, bool takes_kept)
{
    struct pass pass = {.salvage = salvage, .before = *salvage, .takes_kept = takes_kept};
    return world_tree_read(salvage->cluster, salvage->what, point, read_tree, &pass);
}

/* The kept paths come first, so that the directories above them end up as they were. */
enum outcome salvage_read(struct salvage *salvage)
{
    struct stretch file = {.file = -1};
    scratch_choose(".");
    const char *wrong = scratch_new(&file);
    salvage->archive = file.file;
    salvage->archive_bytes = salvage->member_count = salvage->file_count = 0;
    salvage->damage_count = salvage->world_bytes = 0;
    if (wrong != NULL) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: %s", salvage->what, wrong);
    }
    if (salvage->kept != NULL) {
        TRY(read_point(salvage, salvage->kept_point, true));
    }
    return read_point(salvage, salvage->point, false);
}

/* --- Sending --- */

enum outcome salvage_send(struct salvage *salvage)
{
    static struct remote remote;
    char line[REMOTE_LINE_BYTES_MAX], first[64];
    uint64_t taken = 0;
    if (lseek(salvage->archive, 0, SEEK_SET) != 0) {
        return outcome_fail(OUTCOME_FAILED, "%s failed: %s", salvage->what, strerror(errno));
    }
    (void)snprintf(first, sizeof first, "%s %" PRIu64 "\n",
                   salvage->from == NULL ? "system" : "files", salvage->archive_bytes);
    enum outcome outcome =
        remote_greet(&remote, salvage->cluster, salvage->what, first, "p 1", "p ", line);
    if (outcome == OUTCOME_OK && salvage->from == NULL) {
        outcome = remote_read_line(&remote, line);
    }
    if (outcome == OUTCOME_OK && strcmp(line, "h 1") == 0) {
        outcome = outcome_fail(OUTCOME_FAILED, "%s failed: the world has got other files meanwhile",
                               salvage->what);
    }
    if (outcome == OUTCOME_OK) {
        outcome = system_send(&remote, salvage->archive, salvage->archive_bytes, &taken);
    }
    remote_close(&remote);
    if (outcome == OUTCOME_OK && taken < salvage->member_count) {
        salvage->damage_count += salvage->member_count - taken;
        progress("the world has refused %" PRIu64
                 " files; the leader's log names them: %s log %s NODE",
                 salvage->member_count - taken, command_name(), salvage->cluster->shown);
    }
    return outcome;
}

void salvage_close(struct salvage *salvage)
{
    if (salvage->archive >= 0) {
        close(salvage->archive);
    }
}

enum outcome salvage_copy(struct salvage *salvage, const char *from, const char *to)
{
    salvage->from = from;
    salvage->to = to;
    enum outcome outcome = salvage_read(salvage);
    salvage->was_sent = outcome == OUTCOME_OK;
    outcome = outcome == OUTCOME_OK ? salvage_send(salvage) : outcome;
    salvage_close(salvage);
    return outcome;
}

/* --- A survey --- */

/* Before release 0.12, a mark was a socket without permissions. */
static bool seek_mark(void *context, const char *path, const struct stored_inode *inode)
{
    bool *has_marks = context;
    (void)path;
    *has_marks |= inode->mode == S_IFSOCK || (S_ISSOCK(inode->mode) && inode->rdev == MARK_DEVICE);
    return !*has_marks && !inode->is_generated;
}

bool salvage_has_objects(struct stored_tree *tree, const struct stored_inode *top)
{
    bool has_marks = false;
    stored_tree_walk(tree, top, true, seek_mark, &has_marks);
    return has_marks;
}

static void survey_path(struct salvage_survey *survey, struct stored_tree *tree)
{
    struct stored_inode inode;
    uint64_t python;
    const bool has_python =
        !stored_tree_load(tree, STORED_PYTHON, &python, sizeof python) || python != 0;
    survey->may_hide_objects =
        has_python && stored_tree_find(tree, ALL_MARKED, false, &inode) != STATUS_OK;
    const enum status status = stored_tree_find(tree, survey->path, false, &inode);
    survey->mode = status == STATUS_OK ? inode.mode : 0;
    survey->has_marks = has_python && status == STATUS_NOT_FOLDER;
    if (has_python && status == STATUS_OK) {
        survey->has_marks = salvage_has_objects(tree, &inode);
    }
}

static enum outcome read_survey(void *context, struct stored_tree *tree,
                                const struct world_source *source)
{
    struct salvage_survey *survey = context;
    const struct world_record *record = &source->record;
    survey->has_system = load_number(tree, STORED_SYSTEM_STATE, 4) == SYSTEM_STATE_THERE ||
                         load_number(tree, STORED_ARRIVAL + ARRIVAL_STAGE, 4) != 0;
    survey->can_run =
        world_record_is_suspended(record)
            ? strncmp(record->stop_reason, MANAGEMENT_SUSPENDED, WORLD_REASON_BYTES) == 0
            : record->life == WORLD_LIFE_RUNNING &&
                  world_register(record->registers, WORLD_REGISTERS_STALLED_OFFSET) < HANGS_NS;
    if (survey->path != NULL) {
        survey_path(survey, tree);
    }
    return OUTCOME_OK;
}

enum outcome salvage_survey(struct cluster *cluster, const char *what, uint64_t point,
                            struct salvage_survey *survey)
{
    return world_tree_read(cluster, what, point, read_survey, survey);
}
