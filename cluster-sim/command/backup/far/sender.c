#include "cluster-sim/command/backup/far/sender.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cluster-sim/command/backup/far/files.h"
#include "cluster-sim/command/backup/far/rclone.h"
#include "cluster-sim/command/backup/repository/segments.h"
#include "cluster-sim/command/base/file.h"

enum {
    RETRY_MS = 1000,
    BACKLOG_SEGMENTS = 30,  /* more than these are worth a bridge */
    BACKUP_WAIT_MS = 10000, /* for so long, the backlog leaves the link to a new backup */
    BATCH_FILES = 16,
    DELETE_BATCH_FILES = 256,
    RELIST_MS = 3600 * 1000, /* of the roots and the packs */
};

/* The steps of a plan: first each enum far_kind is sent. */
enum { DELETE_ROOTS = FAR_KINDS, DELETE_REST, STEPS };

struct lane {
    struct rclone_job job;
    GHashTable *files; /* that the job moves, or has listed */
    uint64_t due_ms;
    bool has_failed; /* its last job */
};

static struct {
    const char *remote, *repository;
    unsigned every_ms;
    struct lane watch, fast, bulk;
    struct far_news news;
    struct follow_point newest, confirmed; /* `backup` 0: none, as in all points here */
    GHashTable *there;                     /* what the far end is known to have */
    bool had_keys;                         /* when the top's listing began */

    /* The far end has the changes of newest.stream from segment `begin` to before `end`. */
    uint32_t begin, end;
    struct follow_point sending, arrived;

    unsigned listed; /* how many of far_directories */
    uint64_t relist_ms;
    bool knows_segments, is_planned;
    GPtrArray *plan[STEPS];
    unsigned step;                     /* of the bulk job; STEPS: it lists */
    struct follow_point planned, base; /* base: the far end has its backup */
    char *journal_path;
    size_t journal_bytes; /* that are in the plan */
} far;

/* --- Jobs --- */

static bool is_free(const struct lane *lane)
{
    return lane->job.child == 0 && clock_ms() >= lane->due_ms;
}

static void begin_listing(struct lane *lane, unsigned directory)
{
    g_hash_table_remove_all(lane->files);
    rclone_list(&lane->job, far_directories[directory]);
}

static void begin_moving(struct lane *lane, enum rclone_verb verb, const GPtrArray *names)
{
    uint64_t total = 0;
    g_hash_table_remove_all(lane->files);
    for (unsigned at = 0; at < names->len; at++) {
        const uint64_t bytes = far_files_local_size(far.repository, names->pdata[at]);
        g_hash_table_insert(lane->files, g_strdup(names->pdata[at]), GSIZE_TO_POINTER(bytes));
        total += MAX(bytes, REPOSITORY_PAGE_BYTES);
    }
    rclone_move(&lane->job, verb, names, total);
}

/* True: its job has just succeeded. Only the first failure in a row is reported. */
static bool has_ended(struct lane *lane, bool lists)
{
    const enum rclone_state state = rclone_poll(&lane->job, lists ? lane->files : NULL);
    const bool was_failing = far.watch.has_failed || far.fast.has_failed || far.bulk.has_failed;
    if (state == RCLONE_FAILED) {
        lane->due_ms = clock_ms() + RETRY_MS;
        lane->has_failed = true;
        far.news.is_unreachable |= lane == &far.watch;
        if (!was_failing) {
            progress("warning: cannot use %s: %s; trying on", far.remote, lane->job.error);
        }
    } else if (state == RCLONE_DONE) {
        lane->has_failed = false;
        if (was_failing && !far.watch.has_failed && !far.fast.has_failed && !far.bulk.has_failed) {
            progress("%s works again", far.remote);
        }
    }
    return state == RCLONE_DONE;
}

/* Note the lane's files as present. False: one has vanished here, so rclone may have skipped it. */
static bool note_sent(const struct lane *lane)
{
    bool is_complete = true;
    GHashTableIter files;
    void *name, *bytes;
    g_hash_table_iter_init(&files, lane->files);
    while (g_hash_table_iter_next(&files, &name, &bytes)) {
        if (bytes != NULL && far_files_local_size(far.repository, name) != 0) {
            g_hash_table_insert(far.there, g_strdup(name), bytes);
        } else {
            is_complete = false;
        }
    }
    return is_complete;
}

/* --- The newest segments --- */

static char *segment_name(uint32_t number)
{
    char name[REPOSITORY_NAME_BYTES];
    return g_strdup(segments_name(far.newest.stream, number, name));
}

static void skip_to_newest_backup(void)
{
    rclone_cancel(&far.fast.job);
    far.begin = far.end = far.newest.first_segment;
    far.arrived.backup = far.fast.due_ms = 0;
}

static void skip_backlog(void)
{
    if (far.newest.end_segment - far.end > BACKLOG_SEGMENTS) {
        far.news.backlog_stream = far.newest.stream;
        far.news.backlog_first = far.end;
        far.fast.due_ms = clock_ms() + BACKUP_WAIT_MS;
    }
}

void far_sender_take_bridge(void)
{
    far.end = far.newest.end_segment - 1;
    far.fast.due_ms = 0;
    far.is_planned = false;
}

void far_sender_offer(const struct follow_point *point)
{
    const struct follow_point before = far.newest;
    far.newest = *point;
    if (point->backup == before.backup) {
        return;
    }
    if (point->stream != before.stream || point->first_segment > far.end + BACKLOG_SEGMENTS) {
        skip_to_newest_backup();
    }
    far.is_planned = false;
}

static void send_segments(void)
{
    const bool was_out = far.fast.has_failed;
    if (has_ended(&far.fast, false)) {
        if (note_sent(&far.fast)) {
            far.end += g_hash_table_size(far.fast.files);
            far.arrived = far.end == far.sending.end_segment ? far.sending : far.arrived;
        } else {
            far.fast.due_ms = clock_ms() + RETRY_MS; /* until a later backup skips it */
        }
        if (was_out) {
            skip_backlog();
        }
    }
    if (far.end == far.newest.end_segment) {
        far.arrived = far.newest;
    } else if (is_free(&far.fast)) {
        g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
        const unsigned most = far.fast.has_failed ? 1 : BATCH_FILES;
        while (names->len < most && far.end + names->len < far.newest.end_segment) {
            g_ptr_array_add(names, segment_name(far.end + names->len));
        }
        far.sending = far.newest;
        begin_moving(&far.fast, RCLONE_SEND, names);
    }
}

/* --- All other files --- */

/* Before the repository is scanned: `prune` writes a smaller pack before it deletes the larger. */
static void plan_deletions(void)
{
    g_autofree char *journal = NULL;
    far.journal_bytes = 0;
    if (!far.knows_segments ||
        !g_file_get_contents(far.journal_path, &journal, &far.journal_bytes, NULL)) {
        return;
    }
    for (char *name = journal, *end; (end = strchr(name, '\n')) != NULL; name = end + 1) {
        *end = 0;
        if (far_files_size(far.there, name) != 0 && far_files_kind(name) != FAR_KEY &&
            far_files_local_size(far.repository, name) == 0) {
            g_ptr_array_add(far.plan[far_files_kind(name) == FAR_ROOT ? DELETE_ROOTS : DELETE_REST],
                            g_strdup(name));
        }
    }
}

/* True: it is empty, or has been dealt with. */
static bool empty_journal(void)
{
    const int journal = open(far.journal_path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);
    if (journal < 0) {
        return true;
    }
    const bool is_done =
        flock(journal, LOCK_EX) != 0 || (size_t)lseek(journal, 0, SEEK_END) == far.journal_bytes;
    if (is_done && far.journal_bytes != 0 && ftruncate(journal, 0) == 0) {
        far.journal_bytes = 0;
    }
    close(journal);
    return is_done;
}

static void make_plan(void)
{
    g_ptr_array_set_size(far.plan[DELETE_ROOTS], 0);
    g_ptr_array_set_size(far.plan[DELETE_REST], 0);
    plan_deletions();
    g_autoptr(GHashTable) here = far_files_scan(far.repository);
    for (uint32_t number = far.end; number <= far.newest.end_segment; number++) {
        g_autofree char *name = segment_name(number);
        g_hash_table_remove(here, name); /* the other lane sends it */
    }
    for (enum far_kind kind = 0; kind < FAR_KINDS; kind++) {
        g_ptr_array_unref(far.plan[kind]);
        far.plan[kind] = far_files_missing(here, far.there, kind);
    }
    far.planned = far.newest;
    far.is_planned = true;
}

/* For g_hash_table_foreach_remove: does the bulk lane's listing lack it? */
static gboolean is_lost(void *name, void *bytes, void *directory)
{
    return g_str_has_prefix(name, directory) &&
           far_files_size(far.bulk.files, name) < GPOINTER_TO_SIZE(bytes);
}

static void take_listing(void)
{
    g_autofree char *directory = g_strconcat(far_directories[far.listed], "/", NULL);
    if (far.listed != FAR_SEGMENTS &&
        g_hash_table_foreach_remove(far.there, is_lost, directory) != 0) {
        progress("warning: %s has lost files in %s; sending them again", far.remote, directory);
        far.base.backup = far.confirmed.backup = 0;
    }
    far_files_add(far.there, far.bulk.files);
    far.knows_segments |= far.listed++ == FAR_SEGMENTS;
    far.relist_ms = clock_ms() + RELIST_MS;
    far.is_planned = false;
}

static gboolean is_deleted(void *name, void *bytes, void *deleted)
{
    (void)bytes;
    return g_hash_table_contains(deleted, name);
}

static void take_batch(void)
{
    if (far.step < DELETE_ROOTS) {
        far.is_planned &= note_sent(&far.bulk);
    } else {
        g_hash_table_foreach_remove(far.there, is_deleted, far.bulk.files);
    }
    if (far.is_planned) {
        g_ptr_array_remove_range(far.plan[far.step], 0, g_hash_table_size(far.bulk.files));
    }
}

/* STEPS: nothing is left. A receipt is awaited, and needs nothing else. */
static unsigned next_step(void)
{
    unsigned step = far.plan[FAR_TAKEN]->len != 0 ? FAR_TAKEN : 0;
    while (step < STEPS && far.plan[step]->len == 0) {
        step++;
    }
    return step;
}

static void begin_step(void)
{
    far.step = next_step();
    g_autofree char *root = g_strdup_printf("backups/%016" PRIx64, far.planned.backup);
    const bool has_backups = far.step > FAR_ROOT && far.step != FAR_TAKEN;
    const bool has_base = has_backups && far_files_size(far.there, root) != 0;
    far.base = has_base ? far.planned : far.base;
    if (has_backups && !far.knows_segments) { /* a long list, so after the newest state */
        far.step = STEPS;
        begin_listing(&far.bulk, FAR_SEGMENTS);
    } else if (far.step == STEPS) {
        far.is_planned = empty_journal();
    } else if (far.step < DELETE_ROOTS || has_base) {
        const GPtrArray *left = far.plan[far.step];
        const bool sends = far.step < DELETE_ROOTS;
        const GPtrArray batch = {left->pdata,
                                 MIN(left->len, sends ? BATCH_FILES : DELETE_BATCH_FILES)};
        begin_moving(&far.bulk, sends ? RCLONE_TRICKLE : RCLONE_DELETE, &batch);
    }
}

static void send_rest(void)
{
    if (has_ended(&far.bulk, far.step == STEPS)) {
        (far.step == STEPS ? take_listing : take_batch)();
    }
    if (!is_free(&far.bulk) || far.listed == FAR_TOP) {
        return;
    }
    if (far.listed >= FAR_SEGMENTS && clock_ms() >= far.relist_ms) {
        far.listed = FAR_BACKUPS;
    }
    if (far.listed < FAR_SEGMENTS) {
        far.step = STEPS;
        begin_listing(&far.bulk, far.listed);
        return;
    }
    if (!far.is_planned) {
        make_plan();
    }
    begin_step();
}

void far_sender_look_again(void)
{
    far.is_planned = false;
}

/* --- The top directory --- */

static void start_over(void)
{
    progress("warning: %s has lost the repository's key; sending everything again", far.remote);
    rclone_cancel(&far.bulk.job);
    g_hash_table_remove_all(far.there);
    far.listed = FAR_TOP;
    far.knows_segments = far.is_planned = false;
    far.base.backup = far.confirmed.backup = 0;
    skip_to_newest_backup();
    skip_backlog();
}

static bool lacks_keys(GHashTable *from, GHashTable *to)
{
    g_autoptr(GPtrArray) keys = far_files_missing(from, to, FAR_KEY);
    return keys->len != 0;
}

static void watch_top(void)
{
    if (has_ended(&far.watch, true)) {
        far.news.top = far.watch.files;
        if (far.had_keys && lacks_keys(far.there, far.watch.files)) {
            start_over();
        }
        far_files_add(far.there, far.watch.files);
        far.listed = MAX(far.listed, FAR_BACKUPS);
    } else if (is_free(&far.watch)) {
        far.watch.due_ms = clock_ms() + far.every_ms;
        far.had_keys = far.is_planned && far.plan[FAR_KEY]->len == 0;
        begin_listing(&far.watch, FAR_TOP);
    }
}

/* --- The service's side --- */

enum outcome far_sender_start(const char *remote, const char *repository, unsigned every_ms)
{
    far.remote = remote;
    far.repository = repository;
    far.every_ms = every_ms;
    far.there = far_files_new();
    far.watch.files = far_files_new();
    far.fast.files = far_files_new();
    far.bulk.files = far_files_new();
    for (unsigned step = 0; step < STEPS; step++) {
        far.plan[step] = g_ptr_array_new_with_free_func(g_free);
    }
    far.journal_path = g_build_filename(repository, REPOSITORY_PRUNED, NULL);
    const int journal = open(far.journal_path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (journal < 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot write %s: %s; fix that, then run it again",
                            far.journal_path, strerror(errno));
    }
    close(journal);
    return rclone_open(remote, repository);
}

struct far_news far_sender_round(void)
{
    far.news = (struct far_news){.confirmed = NULL};
    watch_top();
    send_segments();
    send_rest();
    const struct follow_point *base = &far.base, *arrived = &far.arrived;
    if (base->backup != 0 && arrived->backup != 0 && base->stream == arrived->stream &&
        far.begin <= base->first_segment && base->first_segment <= arrived->end_segment) {
        far.confirmed = *arrived;
    }
    far.news.confirmed = far.confirmed.backup != 0 ? &far.confirmed : NULL;
    far.news.is_busy = (far.watch.job.child | far.fast.job.child | far.bulk.job.child) != 0;
    return far.news;
}
