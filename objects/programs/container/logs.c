#include "objects/programs/container/logs.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "include/world/container_network.h"
#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/limits.h"
#include "objects/programs/container/output.h"
#include "objects/programs/container/state.h"
#include "objects/programs/container/unit.h"
#include "objects/programs/systemctl/log_reader.h"
#include "objects/world/services/places.h"

struct source {
    char name[NAME_MAX + 1], label[NAME_MAX + sizeof "-1"];
    char since[OUTPUT_STAMP_BYTES + 1];
    struct spec spec; /* only for its paths */
    struct state state;
    bool awaits_exit; /* which is still to be reported */
    bool is_old;      /* its supervisor is of an earlier release, so the unit's log is read */
    struct log_reader *reader;
    const char *line; /* the next one, or NULL */
    size_t bytes;
};

static struct {
    struct list names;
    const char *since, *until;
    bool follows, is_attached, has_prefix, has_color, has_times, needs_times;
    int width;
    size_t count;
    struct source sources[BRIDGE_HOST_LAST];
} view;

/* --- Sources --- */

static void open_log(struct source *source, size_t lines)
{
    const char *path = spec_path(&source->spec, "log");
    if (source->is_old && unit_manager_is_systemd())
        say("%s: an earlier release started it; until it restarts, use `log --service %s`",
            source->name, source->name);
    else if (source->is_old && view.needs_times)
        say("%s: an earlier release started it; until it restarts, its lines have no times",
            source->name);
    if (source->is_old) {
        path = text_of(SERVICES_LOGS "/" CONTAINER_UNIT_PREFIX "%s.log", source->name);
        (void)log_watch(SERVICES_LOGS); /* systemd has none */
    }
    log_reader_close(source->reader);
    source->reader = log_reader_open(source->name, path, lines);
}

static void add(const char *name, bool is_one_off, size_t lines)
{
    for (size_t i = 0; i < view.count; i++) {
        if (strcmp(view.sources[i].name, name) == 0)
            return;
    }
    if (view.count == BRIDGE_HOST_LAST)
        die("at most %d logs can be shown at once; name some services", BRIDGE_HOST_LAST);
    struct source *source = &view.sources[view.count++];
    (void)snprintf(source->name, sizeof source->name, "%s", name);
    (void)snprintf(source->label, sizeof source->label, "%s%s", name, is_one_off ? "" : "-1");
    source->spec = (struct spec){.name = source->name, .is_one_off = is_one_off};
    const bool exists = file_exists(spec_path(&source->spec, "rootfs"));
    const bool has_run = exists && state_read(&source->spec).phase != CREATED;
    const char *started = text_of_file(spec_path(&source->spec, "started"));
    (void)snprintf(source->since, sizeof source->since, "%s",
                   view.is_attached && started != NULL && strcmp(started, view.since) > 0
                       ? started
                       : view.since);
    source->awaits_exit = view.is_attached && exists;
    source->is_old = has_run && started == NULL;
    open_log(source, lines);
}

static void add_all(const char *directory, bool is_one_off, size_t lines)
{
    const struct list names = directory_names(directory);
    for (size_t i = 0; i < names.count; i++) {
        if (list_has(&view.names, names.items[i]) || (view.names.count == 0 && !is_one_off))
            add(names.items[i], is_one_off, lines);
    }
}

/* Before its log is read, so that an exit is reported after the last line. */
static void refresh(struct source *source)
{
    const int width = (int)strlen(source->label) + 1;
    if (view.follows)
        (void)log_watch(spec_path(&source->spec, "")); /* it may be gone, or new */
    source->state = state_read(&source->spec);
    source->awaits_exit = source->awaits_exit || state_is_active(&source->state);
    if (width > view.width && file_exists(spec_path(&source->spec, "rootfs")))
        view.width = width;
    if (source->is_old && file_exists(spec_path(&source->spec, "started"))) {
        source->is_old = false;
        open_log(source, SIZE_MAX);
    }
}

/* --- Lines --- */

static bool is_stamped(const struct source *source)
{
    return !source->is_old && source->bytes > OUTPUT_STAMP_BYTES;
}

static int compare_time(const struct source *source, const char *stamp)
{
    return strncmp(source->line, stamp, OUTPUT_STAMP_BYTES);
}

static void advance(struct source *source)
{
    do
        source->line = log_reader_next(source->reader, !view.follows, &source->bytes);
    while (source->line != NULL && is_stamped(source) &&
           (compare_time(source, source->since) < 0 || compare_time(source, view.until) > 0));
}

static void print_line(const struct source *source)
{
    static const int colors[] = {36, 33, 32, 35, 34};
    const size_t skipped = is_stamped(source) && !view.has_times ? OUTPUT_STAMP_BYTES : 0;
    if (view.has_prefix && view.has_color)
        printf("\033[%dm", colors[(size_t)(source - view.sources) % 5]);
    if (view.has_prefix)
        printf("%-*s | %s", view.width, source->label, view.has_color ? "\033[0m" : "");
    (void)fwrite(source->line + skipped, 1, source->bytes - skipped, stdout);
    if (source->line[source->bytes - 1] != '\n')
        putchar('\n');
}

static struct source *find_earliest(void)
{
    struct source *first = NULL;
    for (struct source *source = view.sources; source < view.sources + view.count; source++) {
        if (source->line != NULL && !is_stamped(source))
            return source;
        if (source->line != NULL && (first == NULL || compare_time(source, first->line) < 0))
            first = source;
    }
    return first;
}

/* Bounded, so that a busy log does not hide the others. True: all are at their ends. */
static bool print_turn(void)
{
    for (struct source *source = view.sources; source < view.sources + view.count; source++) {
        if (source->line == NULL) {
            refresh(source);
            advance(source);
        }
    }
    for (unsigned count = 0; count < LOGS_TURN_LINES; count++) {
        struct source *first = find_earliest();
        if (first == NULL)
            return true;
        print_line(first);
        advance(first);
    }
    return false;
}

/* --- Following --- */

/* Returns how many containers have not ended. */
static size_t report_exits(void)
{
    size_t left = 0;
    for (struct source *source = view.sources; source < view.sources + view.count; source++) {
        if (source->awaits_exit && source->line == NULL && !state_is_active(&source->state)) {
            if (source->state.phase != CREATED)
                printf("%s exited with code %d\n", source->label, source->state.exit_code);
            source->awaits_exit = false;
        }
        left += source->awaits_exit;
    }
    return left;
}

/* As poll(2) takes it. */
static int time_left(int64_t until_ms)
{
    const int64_t left_ms = until_ms - time(NULL) * 1000;
    return until_ms == 0 ? -1 : left_ms < 0 ? 0 : left_ms > INT_MAX ? INT_MAX : (int)left_ms;
}

/* While a change such as `restart` is under way, containers may come back. */
static void follow(int64_t until_ms)
{
    must(log_watch("services") ? 0 : -1, "watch the services");
    for (size_t mark = pool_mark();; pool_back_to(mark)) {
        const bool was_changing = file_lock_holder("lock") != 0;
        const int left_ms = time_left(until_ms);
        add_all("services", false, SIZE_MAX);
        const bool is_through = print_turn(), is_idle = report_exits() == 0;
        const bool is_over = is_idle && !was_changing && file_lock_holder("lock") == 0;
        if ((is_through && (is_over || left_ms == 0)) ||
            !log_await(!is_through || is_idle ? 0 : left_ms))
            return;
        if (is_through)
            (void)usleep(LOGS_BATCH_MS * 1000);
    }
}

static const char *stamp_of(int64_t ms)
{
    return output_stamp((struct timespec){ms / 1000, ms % 1000 * 1000000});
}

int logs_print(const struct spec *options)
{
    static char buffer[LOG_LINE_BYTES_MAX];
    const int64_t since_ms = spec_number(options, "since_ms", 0);
    const int64_t until_ms = spec_number(options, "until_ms", 0);
    const size_t lines = (size_t)spec_number(options, "tail", -1);
    (void)setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
    view.names = spec_list(options, "service");
    view.since = stamp_of(since_ms);
    view.until = until_ms == 0 ? "9999" : stamp_of(until_ms);
    view.follows = spec_has(options, "follow");
    view.is_attached = spec_has(options, "attached");
    view.has_prefix = spec_has(options, "prefix");
    view.has_color = spec_has(options, "color");
    view.has_times = spec_has(options, "times");
    view.needs_times = view.has_times || since_ms != 0 || until_ms != 0;
    add_all("services", false, lines);
    add_all("runs", true, lines);
    if (view.follows)
        follow(until_ms);
    for (size_t mark = pool_mark(); !view.follows && !print_turn() && log_await(0);)
        pool_back_to(mark);
    return 0;
}
