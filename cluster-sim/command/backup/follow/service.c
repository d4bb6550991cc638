/* `backup --follow`: adds the committed changes of a running world to a repository, as segments.
 *
 * A stream of segments begins with the present state, and its first backup is taken beside it. From
 * then on each segment makes a state that can be restored. No failure ends the service: it gives up
 * the stream, says so in its report, and begins another. */
#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "cluster-sim/command/backup/backup.h"
#include "cluster-sim/command/backup/backup_input.h"
#include "cluster-sim/command/backup/far/old_site.h"
#include "cluster-sim/command/backup/far/rclone.h"
#include "cluster-sim/command/backup/follow/base.h"
#include "cluster-sim/command/backup/follow/source.h"
#include "cluster-sim/command/backup/repository/segments.h"
#include "cluster-sim/command/base/command.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/try.h"
#include "cluster-sim/command/base/when.h"
#include "cluster-sim/command/network/node_request.h"
#include "cluster-sim/command/nodes/node_ops.h"
#include "cluster-sim/command/state/files.h"
#include "cluster-sim/command/state/follow_report.h"
#include "cluster-sim/command/state/host_space.h"
#include "cluster-sim/command/state/monitor.h"
#include "cluster-sim/command/state/node_identity.h"

enum {
    ROUND_MS = 500,
    BUSY_ROUND_MS = 50, /* after BUSY_BYTES, so that the smallest log does not overtake it */
    BUSY_BYTES = 512 << 10,
    SEGMENT_PAGES = 4096, /* then one is written early; the last epoch may exceed it */
    RETRY_MS_MIN = 2000,
    RETRY_MS_MAX = 600000,
    FAR_POLL_MS = 25,
    FAR_WATCH_MS_MAX = 10000, /* well within the nodes' wait after a power failure */
    FAR_DRAIN_MS = 10000,     /* for the last segment, when the service ends */
};

static_assert((SEGMENT_PAGES + EPOCH_PAGES_WIDE) * 3ull * REPOSITORY_PAGE_BYTES < SEGMENT_BYTES_MAX,
              "an item has less than three times the bytes of its page");

static const struct command_option every_option = {
    "--every", "S", .help = "write a segment so often, if the world has changed", .fallback = "5"};
static const struct command_option backup_every_option = {
    "--backup-every", "S", .help = "take an incremental backup so often", .fallback = "1h"};
static const struct command_option keep_option = {
    "--keep", "DURATION", .help = "delete its own backups and segments that are older",
    .fallback = "2d"};
static const struct command_option to_option = {
    "--to", "REMOTE",
    .help = "keep a copy of the repository there, with rclone, and obey a take-over",
    .fallback = "no copy"};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): there is only one */
struct service {
    struct cluster *cluster;
    struct incremental backup;
    const char *remote; /* NULL: the repository is the far copy */
    uint64_t every_ms, backup_every_ms, keep_s;
    enum follow_state state;
    struct tail tail;
    struct changes changes; /* since the last segment */
    struct segment_head head;
    struct follow_point written, confirmed;
    bool is_urgent; /* write a segment in this round */
    uint64_t segment_due_ms, backup_due_ms, report_due_ms, retry_ms;
    pid_t child;               /* takes a backup; 0: none */
    struct follow_point begun; /* `written` when it began */
    uint64_t *child_run;       /* shared with it; not 0 once the backup is finished */
};

static volatile sig_atomic_t is_ending;

/* --- What can be restored --- */

static void confirm(struct service *service, const struct follow_point *point)
{
    service->confirmed = *point;
    service->report_due_ms = 0;
}

static void on_written(struct service *service, const struct follow_point *point)
{
    if (service->remote != NULL) {
        far_sender_offer(point);
    } else {
        confirm(service, point);
    }
}

static void give_up_stream(struct service *service, enum follow_state state)
{
    service->tail.has_stream = false;
    service->head.record.epoch = service->head.from_epoch;
    service->written = (struct follow_point){0};
    service->state = state;
    service->report_due_ms = 0;
}

/* --- Segments --- */

static bool write_segment(struct service *service)
{
    struct segment_head *head = &service->head;
    struct follow_point *written = &service->written;
    if (head->record.epoch == head->from_epoch) {
        return true;
    }
    g_autoptr(GByteArray) plain = g_byte_array_new();
    g_byte_array_append(plain, (const uint8_t *)head, sizeof *head);
    changes_encode(&service->changes, plain);
    changes_reset(&service->changes, 0, INT_MAX);
    if (segments_write(&service->backup.repository, written->stream, written->end_segment,
                       plain->data, plain->len) != OUTCOME_OK) {
        give_up_stream(service, FOLLOW_FAILING);
        return false;
    }
    head->from_epoch = head->record.epoch;
    written->end_segment++;
    written->digest = head->digest;
    written->complete_ms = service->tail.complete_ms;
    if (written->backup != 0) {
        on_written(service, written);
    }
    return true;
}

/* Merge the segments from `first` on into one more. False: they are too large, or unreadable. */
static bool write_bridge(struct service *service, uint64_t stream, uint32_t first)
{
    const struct follow_point *written = &service->written;
    uint64_t from_epoch = UINT64_MAX, bytes = 0;
    if (written->stream != stream || written->backup == 0 || !write_segment(service) ||
        written->end_segment - first > BRIDGE_SEGMENTS_MAX) {
        return false;
    }
    for (uint32_t number = first; number < written->end_segment; number++) {
        struct segment segment = {.items = NULL};
        const bool is_read = segments_read(&service->backup.repository, stream, number, &segment);
        g_autofree const uint8_t *items = segment.items;
        bytes += segment.item_bytes;
        if (!is_read || bytes > SEGMENT_BYTES_MAX ||
            changes_merge(&service->changes, items, segment.item_bytes) != STATUS_OK ||
            g_tree_nnodes(service->changes.pages) > SEGMENT_PAGES) {
            changes_reset(&service->changes, 0, INT_MAX);
            return false;
        }
        from_epoch = MIN(from_epoch, segment.head.from_epoch);
    }
    service->head.from_epoch = from_epoch;
    return write_segment(service);
}

static bool take_delta(void *context, const struct delta *delta)
{
    struct service *service = context;
    if (changes_merge(&service->changes, delta->items, delta->item_bytes) != STATUS_OK) {
        give_up_stream(service, FOLLOW_FAILING);
        return false;
    }
    service->head.record = delta->record;
    service->head.digest = delta->digest;
    service->head.time_ms = (uint64_t)g_get_real_time() / 1000;
    return g_tree_nnodes(service->changes.pages) < SEGMENT_PAGES || write_segment(service);
}

static void begin_stream(void *context)
{
    struct service *service = context;
    const struct tail *tail = &service->tail;
    if (service->written.stream != 0) {
        progress("the log has a gap, as after a rewind or under heavy load; a new backup follows");
    }
    service->written =
        (struct follow_point){.digest = tail->digest, .complete_ms = tail->complete_ms};
    while (service->written.stream == 0) {
        repository_random(&service->written.stream, sizeof service->written.stream);
    }
    service->backup.link.ordinal = 0;
    service->head.from_epoch = service->head.record.epoch = tail->epoch;
    changes_reset(&service->changes, 0, INT_MAX);
}

static bool open_source(void *context, struct tail_disk *disk)
{
    return follow_source_open(((struct service *)context)->cluster, disk);
}

static uint64_t now_ms(void *context)
{
    (void)context;
    return clock_waking_ms();
}

static const struct tail_ops tail_ops = {
    now_ms, open_source, follow_source_ask, follow_source_read, begin_stream, take_delta};

/* Returns the bytes of the log that it has read. */
static uint64_t follow_log(struct service *service)
{
    const struct tail *tail = &service->tail;
    const uint64_t began_ms = clock_waking_ms(), bytes = tail_poll(&service->tail);
    if (began_ms >= service->segment_due_ms || service->is_urgent || !tail->has_stream) {
        service->segment_due_ms = began_ms + service->every_ms - BUSY_ROUND_MS;
        service->is_urgent = false;
        (void)write_segment(service);
    }
    struct follow_point *const points[] = {&service->written, &service->confirmed};
    for (size_t at = 0; at < G_N_ELEMENTS(points); at++) {
        if (points[at]->digest == tail->digest) {
            points[at]->complete_ms = tail->complete_ms;
        }
    }
    return bytes;
}

/* --- Backups --- */

static _Noreturn void run_child(struct service *service)
{
    struct incremental *backup = &service->backup;
    (void)signal(SIGTERM, SIG_DFL);
    (void)signal(SIGINT, SIG_DFL);
    (void)prctl(PR_SET_PDEATHSIG, SIGTERM);
    backup->link.stream = service->begun.stream;
    backup->link.first_segment = service->begun.first_segment;
    const enum outcome outcome = follow_base_take(service->cluster, backup, service->tail.epoch);
    if (outcome != OUTCOME_OK && outcome != OUTCOME_DEGRADED) {
        _exit((int)outcome);
    }
    *service->child_run = backup->save.entry.run;
    _exit((int)follow_base_prune(backup, service->keep_s));
}

static void on_backup_ended(struct service *service)
{
    struct follow_point *written = &service->written, *begun = &service->begun;
    begun->backup = *service->child_run;
    const bool has_failed = begun->backup == 0, is_of_stream = begun->stream == written->stream;
    service->child = 0;
    service->retry_ms = has_failed ? MIN(2 * service->retry_ms, RETRY_MS_MAX) : RETRY_MS_MIN;
    service->backup_due_ms =
        clock_waking_ms() + (has_failed ? service->retry_ms : service->backup_every_ms);
    service->state = has_failed ? FOLLOW_FAILING : FOLLOW_RUNNING;
    service->report_due_ms = 0;
    if (has_failed) {
        return;
    }
    if (is_of_stream) {
        service->backup.link.ordinal++;
        written->backup = begun->backup;
        written->first_segment = begun->first_segment;
    }
    on_written(service, is_of_stream ? written : begun);
}

static void tend_backups(struct service *service)
{
    static uint64_t began_ms;
    if (service->child != 0 && waitpid(service->child, NULL, WNOHANG) != 0) {
        on_backup_ended(service);
    }
    const uint64_t due_ms = service->written.backup == 0 && service->retry_ms == RETRY_MS_MIN
                                ? began_ms + RETRY_MS_MIN
                                : service->backup_due_ms;
    if (service->child != 0 || !service->tail.has_stream || !service->tail.view.is_current ||
        clock_waking_ms() < due_ms) {
        return;
    }
    began_ms = clock_waking_ms();
    service->begun = service->written;
    service->begun.first_segment = service->written.end_segment;
    *service->child_run = 0;
    service->child = fork();
    if (service->child == 0) {
        run_child(service);
    } else if (service->child < 0) {
        on_backup_ended(service);
    }
}

static void stop_child(struct service *service)
{
    if (service->child != 0) {
        (void)kill(service->child, SIGTERM);
        (void)waitpid(service->child, NULL, 0);
        on_backup_ended(service);
    }
}

/* --- The repository --- */

/* False: nothing may be written now. */
static bool check_repository(struct service *service)
{
    const struct repository *repository = &service->backup.repository;
    if (service->written.backup != 0 && !catalog_has(repository, service->written.backup)) {
        progress("warning: the last backup is gone from %s", repository->shown);
        service->confirmed = (struct follow_point){0};
        give_up_stream(service, FOLLOW_FAILING);
    }
    const enum follow_state fault = !repository_has_key(repository->path)    ? FOLLOW_FAILING
                                    : !host_space_may_fill(repository->path) ? FOLLOW_FULL
                                                                             : FOLLOW_RUNNING;
    if (fault != FOLLOW_RUNNING && (fault != service->state || service->tail.has_stream)) {
        progress("warning: paused, as %s %s", repository->shown,
                 fault == FOLLOW_FULL ? "lacks space; free some, or prune it" : "is gone");
        stop_child(service);
        give_up_stream(service, fault);
    }
    return fault == FOLLOW_RUNNING;
}

/* With its passphrase, a host or the holder of a follow key could read that key. */
static enum outcome refuse_admin_keys(struct repository *repository)
{
    static struct backup_content content;
    const bool is_admin = node_identity_here() == 0 && !monitor_is_here();
    for (size_t at = 0; at < repository->backup_count && !is_admin; at++) {
        const struct catalog_entry *entry = &repository->backups[at];
        if (entry->is_unfinished || entry->is_unreadable) {
            continue;
        }
        TRY(backup_read_head(repository, entry, &content));
        const bool has_key = content.owner[0] != 0;
        backup_content_free(&content);
        if (has_key) {
            return outcome_fail(OUTCOME_FAILED,
                                "backup %s in %s has an administrator's key, which this service "
                                "must not get; use another repository, with another passphrase",
                                entry->id, repository->shown);
        }
    }
    return OUTCOME_OK;
}

/* --- The far end --- */

/* True: rclone is at work. */
static bool tend_far_end(struct service *service)
{
    static uint64_t digest;
    if (service->remote == NULL) {
        return false;
    }
    const struct far_news news = far_sender_round();
    const struct follow_point point =
        news.confirmed != NULL ? *news.confirmed : (struct follow_point){0};
    if (point.digest != digest) {
        digest = point.digest;
        confirm(service, &point);
    }
    if (news.backlog_stream != 0 &&
        write_bridge(service, news.backlog_stream, news.backlog_first)) {
        far_sender_take_bridge();
    } else if (news.backlog_stream != 0) {
        service->backup_due_ms = 0;
    }
    service->is_urgent |= old_site_round(service->cluster, &service->backup.repository, &news);
    return news.is_busy;
}

/* --- The report --- */

/* Only the agent that answers anyway is told; `status` takes the newest report. */
static void report(struct service *service)
{
    static struct background_call call;
    char text[AGENT_FOLLOW_BYTES];
    const uint64_t time_ms = clock_waking_ms();
    struct follow_report report = {
        .state = service->state,
        .digest = service->confirmed.digest,
        .behind_ms = service->confirmed.digest != 0 ? time_ms - service->confirmed.complete_ms : 0,
        .limit_ms = 10 * service->every_ms + 5000};
    if (time_ms < service->report_due_ms) {
        return;
    }
    service->report_due_ms = time_ms + service->every_ms;
    follow_report_store(follow_report_text(&report, text), 0);
    if (placement_of(service->cluster)->has_agents && node_identity_here() == 0) {
        report.behind_ms += COMMAND_STATUS_DEADLINE_MS; /* for its way */
        const enum status status =
            node_request(&call, follow_source_node(), COMMAND_STATUS_DEADLINE_MS, "agent follow %s",
                         follow_report_text(&report, text));
        (void)status; /* an older report shows a greater lag */
    }
}

/* --- The commands --- */

static void on_signal(int number)
{
    is_ending = number;
}

static void serve(struct service *service)
{
    (void)signal(SIGTERM, on_signal);
    (void)signal(SIGINT, on_signal);
    for (bool is_last = false; !is_last;) {
        const uint64_t began_ms = clock_waking_ms();
        uint64_t bytes = 0;
        is_last = is_ending != 0;
        service->is_urgent |= is_last;
        if (check_repository(service)) {
            bytes = follow_log(service);
            tend_backups(service);
        }
        const uint64_t next_ms = began_ms + (bytes >= BUSY_BYTES ? BUSY_ROUND_MS : ROUND_MS);
        do {
            const bool is_busy = tend_far_end(service);
            report(service);
            const uint64_t left_ms = next_ms - MIN(clock_waking_ms(), next_ms);
            sleep_ms(is_ending != 0 ? 0 : (unsigned)MIN(left_ms, is_busy ? FAR_POLL_MS : ROUND_MS));
        } while (is_ending == 0 && clock_waking_ms() < next_ms);
    }
    stop_child(service);
    for (const uint64_t end_ms = clock_ms() + FAR_DRAIN_MS;
         clock_ms() < end_ms && tend_far_end(service) &&
         service->confirmed.digest != service->written.digest;) {
        sleep_ms(FAR_POLL_MS);
    }
    give_up_stream(service, FOLLOW_ENDED);
    report(service);
}

/* Until the process ends. */
static enum outcome take_lock(const struct cluster *cluster)
{
    const int lock = open(FOLLOW_LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock < 0) {
        return files_fail_write(cluster, FOLLOW_LOCK_FILE, errno);
    }
    return lockf(lock, F_TLOCK, 0) == 0
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_FAILED, "`backup --follow` runs in %s; end that one first",
                              cluster->shown);
}

static enum outcome run_follow(struct cluster *cluster, const struct arguments *arguments)
{
    static struct service service;
    char resolved[PATH_MAX];
    const char *passphrase_file = arguments_option(arguments, &passphrase_file_option);
    const unsigned every_s = arguments_number(arguments, &every_option, 5);
    const unsigned backup_every_s = arguments_number(arguments, &backup_every_option, 3600);
    const char *keep = arguments_option(arguments, &keep_option);
    if (every_s == 0 || backup_every_s == 0) {
        return outcome_fail(OUTCOME_USAGE, "--every and --backup-every take a time from 1s to 1d");
    }
    if (!when_parse_duration(keep != NULL ? keep : keep_option.fallback, &service.keep_s)) {
        return outcome_fail(OUTCOME_USAGE, "--keep takes a time such as 12h or 7d, not `%s`", keep);
    }
    if (passphrase_file != NULL && cluster_resolve(cluster, passphrase_file, resolved)) {
        passphrase_file = resolved;
    }
    service.cluster = cluster;
    service.remote = arguments_option(arguments, &to_option);
    TRY(service.remote != NULL ? rclone_check_remote(service.remote) : OUTCOME_OK);
    service.every_ms = 1000ull * every_s;
    service.backup_every_ms = 1000ull * backup_every_s;
    service.state = FOLLOW_RUNNING;
    service.retry_ms = RETRY_MS_MIN;
    service.tail = (struct tail){.ops = &tail_ops, .context = &service};
    void *shared =
        mmap(NULL, sizeof(uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    service.child_run = repository_need(shared != MAP_FAILED ? shared : NULL);
    TRY(take_lock(cluster));
    enum outcome outcome =
        incremental_open(&service.backup, cluster, arguments_word(arguments, 1), passphrase_file,
                         false, arguments_has(arguments, &new_repository_option));
    outcome = outcome == OUTCOME_OK ? refuse_admin_keys(&service.backup.repository) : outcome;
    if (outcome == OUTCOME_OK && service.remote != NULL) {
        outcome = far_sender_start(service.remote, service.backup.repository.path,
                                   (unsigned)MIN(service.every_ms, FAR_WATCH_MS_MAX));
    }
    if (outcome == OUTCOME_OK) {
        repository_unlock(&service.backup.repository);
        serve(&service);
    }
    incremental_close(&service.backup);
    return outcome;
}

static enum outcome run_unfollow(struct cluster *cluster, const struct arguments *arguments)
{
    static struct background_call calls[COMMAND_NODES_MAX];
    char text[AGENT_FOLLOW_BYTES];
    (void)arguments;
    TRY(take_lock(cluster));
    follow_report_store(follow_report_text(&(struct follow_report){0}, text), 0);
    if (placement_of(cluster)->has_agents && node_identity_here() == 0) {
        g_autofree char *line = g_strconcat("agent follow ", text, NULL);
        TRY(node_ops(cluster)->prepare_request(cluster, cluster_first_node(cluster)));
        node_request_all(calls, cluster->members, COMMAND_STATUS_DEADLINE_MS, line);
    }
    progress("`status` expects no far copy of %s any more", cluster->shown);
    return OUTCOME_OK;
}

const struct command cmd_backup_follow = {
    .name = "backup --follow",
    .form = "DIR REPOSITORY [OPTIONS]",
    .summary = "keep adding the world's latest changes to a repository",
    .details = "It runs until it is interrupted, and the world never waits for it. `restore --at` "
               "then gives the state of a chosen second. DIR may be a node's directory on its "
               "host, or one from `monitor-key --follow`. Its backups lack the administrator's "
               "key. `status` shows the lag.",
    .options = {&to_option, &every_option, &backup_every_option, &keep_option,
                &new_repository_option, &passphrase_file_option},
    .example = "backup --follow demo vault --every 1s",
    .follows = true,
    .with = run_follow,
};

const struct command cmd_backup_unfollow = {
    .name = "backup --unfollow",
    .form = "DIR",
    .summary = "let `status` forget a `backup --follow` that has ended for good",
    .example = "backup --unfollow demo",
    .follows = true,
    .with = run_unfollow,
};
