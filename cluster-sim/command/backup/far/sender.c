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
    DOUBT_MS = 60000,        /* without a loss; then an emptied far end is trusted again */
    FAST_LANES = 3,          /* on a far link an upload outlasts a second */
    FAST_BATCH_FILES = FAR_SEGMENTS_IN_FLIGHT / FAST_LANES,
};

static_assert(FAR_SEGMENTS_IN_FLIGHT < (int)BACKLOG_SEGMENTS, "a backlog is not awaited");

/* The steps of a plan: first each enum far_kind is sent. */
enum { DELETE_ROOTS = FAR_KINDS, DELETE_REST, STEPS };

enum role { WATCH = 1, FAST = 2, BULK = 4 };

struct lane {
    enum role role;
    struct rclone_job job;
    GHashTable *files;         /* that the job moves, or has listed */
    GPtrArray *expected;       /* in its listing: they were there when that began */
    struct follow_point point; /* that ends with its segments */
    uint64_t due_ms;
};

static struct {
    const char *remote, *repository;
    unsigned every_ms;
    struct lane watch, fast[FAST_LANES], bulk;
    struct far_news news;
    struct follow_point newest, confirmed; /* `backup` 0: none, as in all points here */
    GHashTable *there;                     /* what the far end is known to have */
    unsigned failing;                      /* the roles whose last job has failed */

    /* The far end has the changes of newest.stream from segment `begin` to before `end`. */
    uint32_t begin, end;
    uint64_t hold_ms;                    /* no segment is sent before */
    struct follow_point arrived, usable; /* usable: its backup has arrived too */

    uint64_t doubt_ms;            /* when the doubt may end; 0: there is none */
    struct follow_point examined; /* `usable` when these listings began */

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
    static const enum far_kind kinds[FAR_DIRECTORIES] = {FAR_KEY, FAR_ROOT, FAR_PACK, FAR_SEGMENT};
    g_hash_table_remove_all(lane->files);
    g_clear_pointer(&lane->expected, g_ptr_array_unref);
    lane->expected = far_files_missing(far.there, lane->files, kinds[directory]);
    rclone_list(&lane->job, far_directories[directory]);
}

/* Take the lane's listing as the truth. True: it lacks a file that was there. */
static bool note_listed(const struct lane *lane)
{
    bool has_lost = false;
    for (unsigned at = 0; at < lane->expected->len; at++) {
        const char *name = lane->expected->pdata[at];
        if (far_files_size(lane->files, name) < far_files_size(far.there, name)) {
            has_lost = g_hash_table_remove(far.there, name);
        }
    }
    far_files_add(far.there, lane->files);
    return has_lost;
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

/* Only the first failure in a row is reported. */
static enum rclone_state poll_lane(struct lane *lane, bool lists)
{
    const enum rclone_state state = rclone_poll(&lane->job, lists ? lane->files : NULL);
    if (state == RCLONE_FAILED) {
        if (far.failing == 0) {
            progress("warning: cannot use %s: %s; trying on", far.remote, lane->job.error);
        }
        lane->due_ms = clock_ms() + RETRY_MS;
        far.failing |= lane->role;
        far.news.is_unreachable |= lane->role == WATCH;
    } else if (state == RCLONE_DONE) {
        if (far.failing == lane->role) {
            progress("%s works again", far.remote);
        }
        far.failing &= ~(unsigned)lane->role;
    }
    return state;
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

/* Leave the segments before `end` to the bulk lane. */
static void skip_to(uint32_t end)
{
    for (struct lane *lane = far.fast; lane < far.fast + FAST_LANES; lane++) {
        rclone_cancel(&lane->job);
        lane->point.backup = 0;
    }
    far.end = end;
    far.hold_ms = 0;
    far.is_planned = false;
}

static void skip_to_newest_backup(void)
{
    skip_to(far.newest.first_segment);
    far.begin = far.end;
    far.arrived.backup = 0;
}

static void skip_backlog(void)
{
    if (far.newest.end_segment - far.end > BACKLOG_SEGMENTS) {
        far.news.backlog_stream = far.newest.stream;
        far.news.backlog_first = far.end;
        far.hold_ms = clock_ms() + BACKUP_WAIT_MS;
    }
}

void far_sender_take_bridge(void)
{
    skip_to(far.newest.end_segment - 1);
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

static bool has_arrived(const char *name)
{
    const uint64_t bytes = far_files_size(far.there, name);
    return bytes != 0 && bytes >= far_files_local_size(far.repository, name);
}

/* Uploads end in any order; a segment counts when all before it have arrived. */
static void count_arrivals(void)
{
    for (; far.end < far.newest.end_segment; far.end++) {
        g_autofree char *name = segment_name(far.end);
        if (!has_arrived(name)) {
            break;
        }
    }
    for (struct lane *lane = far.fast; lane < far.fast + FAST_LANES; lane++) {
        if (lane->point.backup != 0 && lane->point.end_segment <= far.end &&
            (far.arrived.backup == 0 || lane->point.end_segment > far.arrived.end_segment)) {
            far.arrived = lane->point;
        }
    }
    if (far.end == far.newest.end_segment) {
        far.arrived = far.newest;
    }
}

static bool is_under_way(const char *name)
{
    for (const struct lane *lane = far.fast; lane < far.fast + FAST_LANES; lane++) {
        if (lane->job.child != 0 && g_hash_table_contains(lane->files, name)) {
            return true;
        }
    }
    return false;
}

static void begin_segments(struct lane *lane, unsigned most)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    const uint32_t end = MIN(far.newest.end_segment, far.end + FAR_SEGMENTS_IN_FLIGHT);
    for (uint32_t number = far.end; number < end && names->len < most; number++) {
        g_autofree char *name = segment_name(number);
        if (!has_arrived(name) && !is_under_way(name)) {
            g_ptr_array_add(names, g_steal_pointer(&name));
        }
    }
    if (names->len != 0) {
        lane->point = far.newest;
        begin_moving(lane, RCLONE_SEND, names);
    }
}

static void send_segments(void)
{
    const bool was_out = (far.failing & FAST) != 0;
    for (struct lane *lane = far.fast; lane < far.fast + FAST_LANES; lane++) {
        if (poll_lane(lane, false) == RCLONE_DONE && !note_sent(lane)) {
            far.hold_ms = clock_ms() + RETRY_MS; /* until a later backup skips it */
        }
    }
    const bool is_out = (far.failing & FAST) != 0;
    count_arrivals();
    if (was_out && !is_out) {
        skip_backlog();
    }
    for (struct lane *lane = far.fast; lane < far.fast + (is_out ? 1 : FAST_LANES); lane++) {
        if (is_free(lane) && clock_ms() >= far.hold_ms) {
            begin_segments(lane, is_out ? 1 : FAST_BATCH_FILES);
        }
    }
}

static void forget_confirmed(void)
{
    far.base.backup = far.usable.backup = far.examined.backup = far.confirmed.backup = 0;
}

/* Whoever empties a far end may still be at it, and delete what is sent again. So for a while
 * only listings confirm a point. */
static void begin_doubt(void)
{
    far.doubt_ms = UINT64_MAX;
    forget_confirmed();
    skip_to_newest_backup();
    count_arrivals();
    skip_backlog();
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

/* All listings have shown no loss. */
static void lessen_doubt(void)
{
    if (far.examined.backup != 0) {
        far.confirmed = far.examined;
        far.doubt_ms = MIN(far.doubt_ms, clock_ms() + DOUBT_MS);
        far.doubt_ms = clock_ms() < far.doubt_ms ? far.doubt_ms : 0;
    }
    far.bulk.due_ms = clock_ms() + far.every_ms / 2;
}

static void take_listing(void)
{
    if (note_listed(&far.bulk)) {
        progress("warning: %s has lost files in %s; sending them again", far.remote,
                 far_directories[far.listed]);
        (far.doubt_ms != 0 || far.listed == FAR_SEGMENTS ? begin_doubt : forget_confirmed)();
    } else if (far.doubt_ms != 0 && far.listed == FAR_SEGMENTS) {
        lessen_doubt();
    }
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
    } else if (has_backups && far.doubt_ms != 0) {
        far.examined = far.usable;
        far.listed = FAR_BACKUPS;
        far.knows_segments = false;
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
    if (poll_lane(&far.bulk, far.step == STEPS) == RCLONE_DONE) {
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
    far_files_add(far.there, far.watch.files);
    far.listed = FAR_BACKUPS;
    far.knows_segments = false;
    begin_doubt();
}

static void watch_top(void)
{
    if (poll_lane(&far.watch, true) == RCLONE_DONE) {
        far.news.top = far.watch.files;
        if (note_listed(&far.watch)) {
            start_over();
        }
        far.listed = MAX(far.listed, FAR_BACKUPS);
    } else if (is_free(&far.watch)) {
        far.watch.due_ms = clock_ms() + far.every_ms;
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
    far.watch = (struct lane){.role = WATCH, .files = far_files_new()};
    far.bulk = (struct lane){.role = BULK, .files = far_files_new()};
    for (struct lane *lane = far.fast; lane < far.fast + FAST_LANES; lane++) {
        *lane = (struct lane){.role = FAST, .files = far_files_new()};
    }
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
        far.usable = *arrived;
    }
    if (far.doubt_ms == 0) {
        far.confirmed = far.usable;
    }
    far.news.confirmed = far.confirmed.backup != 0 ? &far.confirmed : NULL;
    far.news.is_busy = (far.watch.job.child | far.bulk.job.child) != 0 || far.doubt_ms != 0;
    for (const struct lane *lane = far.fast; lane < far.fast + FAST_LANES; lane++) {
        far.news.is_busy |= lane->job.child != 0;
    }
    return far.news;
}
