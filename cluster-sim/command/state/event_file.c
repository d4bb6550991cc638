#include "cluster-sim/command/state/event_file.h"

#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/state/cluster.h"

enum { READ_BYTES = 1 << 16, LINE_BYTES_MAX = 512 };

static const uint64_t time_ms_max = 253402300799999; /* the year 9999 */

static const char *const level_words[] = {
    [EVENT_INFO] = "info",
    [EVENT_WARNING] = "warning",
    [EVENT_ERROR] = "error",
};

const char *event_level_word(enum event_level level)
{
    return level_words[level];
}

/* --- Lines --- */

/* The next word of `*at`, which ends with a zero then. */
static char *take_word(char **at)
{
    char *word = *at;
    char *end = strchr(word, ' ');
    if (end == NULL || end == word) {
        return NULL;
    }
    *end = 0;
    *at = end + 1;
    return word;
}

static bool take_level(const char *word, enum event_level *level)
{
    for (unsigned at = 0; at < sizeof level_words / sizeof level_words[0]; at++) {
        if (strcmp(word, level_words[at]) == 0) {
            *level = (enum event_level)at;
            return true;
        }
    }
    return false;
}

/* `TIME LEVEL KIND sentence`, which is changed. */
static bool parse(char *line, struct event *event)
{
    char *at = line;
    const char *time = take_word(&at);
    const char *level = time != NULL ? take_word(&at) : NULL;
    event->kind = level != NULL ? take_word(&at) : NULL;
    event->sentence = at;
    for (const char *byte = at; *byte != 0; byte++) {
        if (*byte < ' ' || *byte > '~') {
            return false;
        }
    }
    return event->kind != NULL && *at != 0 && parse_number(time, 0, time_ms_max, &event->time_ms) &&
           take_level(level, &event->level);
}

/* A line of the log, `SECONDS.MILLIS LEVEL event TIME KIND sentence`, as one of ours. False: it is no
 * event. */
static bool convert(const char *line, size_t bytes, char to[LINE_BYTES_MAX])
{
    const char *end = line + bytes;
    const char *level = memchr(line, ' ', bytes);
    const char *mark = level != NULL ? memchr(level + 1, ' ', (size_t)(end - level - 1)) : NULL;
    size_t mark_bytes = strlen(EVENT_MARK);
    if (mark == NULL || (size_t)(end - mark) <= 1 + mark_bytes ||
        memcmp(mark + 1, EVENT_MARK, mark_bytes) != 0) {
        return false;
    }
    const char *time = mark + 1 + mark_bytes;
    const char *rest = memchr(time, ' ', (size_t)(end - time));
    if (rest == NULL || bytes >= LINE_BYTES_MAX) {
        return false;
    }
    (void)snprintf(to, LINE_BYTES_MAX, "%.*s%.*s%.*s", (int)(rest - time), time,
                   (int)(mark - level), level, (int)(end - rest), rest);
    return true;
}

/* --- Lists --- */

/* Half of them go at once, so that a list that is full costs little. */
static void make_room(struct event_list *list)
{
    event_list_sort(list);
    size_t gone = list->count / 2;
    for (size_t at = 0; at < gone; at++) {
        free(list->events[at].line);
    }
    list->count -= gone;
    memmove(list->events, list->events + gone, list->count * sizeof *list->events);
}

bool event_list_add(struct event_list *list, unsigned node, const char *line, size_t bytes)
{
    if (list->events == NULL) {
        list->events = calloc(COMMAND_EVENTS_MAX, sizeof *list->events);
    }
    struct event event = {.node = node, .line = strndup(line, bytes)};
    if (list->events == NULL || event.line == NULL || !parse(event.line, &event)) {
        free(event.line);
        return false;
    }
    if (list->count == COMMAND_EVENTS_MAX) {
        make_room(list);
    }
    list->events[list->count++] = event;
    return true;
}

static int compare(const void *a, const void *b)
{
    const struct event *one = a, *other = b;
    if (one->time_ms != other->time_ms) {
        return one->time_ms < other->time_ms ? -1 : 1;
    }
    if (one->node != other->node) {
        return one->node < other->node ? -1 : 1;
    }
    return strcmp(one->sentence, other->sentence);
}

void event_list_sort(struct event_list *list)
{
    size_t kept = 0;
    if (list->count == 0) {
        return;
    }
    qsort(list->events, list->count, sizeof *list->events, compare);
    for (size_t at = 1; at < list->count; at++) {
        if (compare(&list->events[kept], &list->events[at]) == 0) {
            free(list->events[at].line);
        } else {
            list->events[++kept] = list->events[at];
        }
    }
    list->count = kept + 1;
}

void event_list_free(struct event_list *list)
{
    for (size_t at = 0; at < list->count; at++) {
        free(list->events[at].line);
    }
    free(list->events);
    *list = (struct event_list){.events = NULL};
}

/* --- Reading --- */

typedef void take_line(void *context, const char *line, size_t bytes);

/* Each whole line of `path` from its byte `from` on. Returns where the last one ended. */
static uint64_t read_lines(const char *path, uint64_t from, take_line *take, void *context)
{
    static char buffer[READ_BYTES];
    size_t filled = 0;
    ssize_t got = 0;
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    while (descriptor >= 0 && (got = pread(descriptor, buffer + filled, sizeof buffer - filled,
                                           (off_t)(from + filled))) > 0) {
        const char *at = buffer, *end;
        filled += (size_t)got;
        while ((end = memchr(at, '\n', filled - (size_t)(at - buffer))) != NULL) {
            take(context, at, (size_t)(end - at));
            at = end + 1;
        }
        if (at == buffer && filled == sizeof buffer) {
            at += filled; /* no line is so long */
        }
        filled -= (size_t)(at - buffer);
        from += (uint64_t)(at - buffer);
        memmove(buffer, at, filled);
    }
    if (descriptor >= 0) {
        close(descriptor);
    }
    return from;
}

struct loading {
    struct event_list *list;
    unsigned node;
    uint64_t since_ms;
};

static void load_line(void *context, const char *line, size_t bytes)
{
    const struct loading *loading = context;
    struct event_list *list = loading->list;
    if (strtoull(line, NULL, 10) >= loading->since_ms) {
        (void)event_list_add(list, loading->node, line, bytes);
    }
}

static void load_log_line(void *context, const char *line, size_t bytes)
{
    char own[LINE_BYTES_MAX];
    if (convert(line, bytes, own)) {
        load_line(context, own, strlen(own));
    }
}

void event_list_load(struct event_list *list, unsigned node, uint64_t since_ms)
{
    struct loading loading = {list, node, since_ms};
    char path[NODE_PATH_BYTES];
    (void)read_lines(node_path(path, node, "events.1"), 0, load_line, &loading);
    (void)read_lines(node_path(path, node, "events"), 0, load_line, &loading);
    (void)read_lines(node_path(path, node, "node.log"), 0, load_log_line, &loading);
    event_list_sort(list);
}

/* --- Following --- */

struct following {
    void (*report)(void *context, const struct event *event);
    void *context;
    unsigned node;
};

static void follow_line(void *context, const char *line, size_t bytes)
{
    const struct following *following = context;
    char own[LINE_BYTES_MAX];
    struct event event = {.node = following->node};
    if (convert(line, bytes, own) && parse(own, &event)) {
        following->report(following->context, &event);
    }
}

uint64_t event_log_end(unsigned node)
{
    char path[NODE_PATH_BYTES];
    struct stat about;
    return stat(node_path(path, node, "node.log"), &about) == 0 ? (uint64_t)about.st_size : 0;
}

void event_follow(unsigned node, uint64_t *from,
                  void (*report)(void *context, const struct event *event), void *context)
{
    struct following following = {report, context, node};
    char path[NODE_PATH_BYTES];
    *from = event_log_end(node) < *from ? 0 : *from;
    *from = read_lines(node_path(path, node, "node.log"), *from, follow_line, &following);
}

/* --- Writing --- */

static bool append(unsigned node, const char *line)
{
    char path[NODE_PATH_BYTES], older[NODE_PATH_BYTES], whole[LINE_BYTES_MAX + 1];
    struct stat about;
    int bytes = snprintf(whole, sizeof whole, "%s\n", line);
    node_path(path, node, "events");
    if (stat(path, &about) == 0 && about.st_size + bytes > COMMAND_EVENTS_BYTES) {
        (void)rename(path, node_path(older, node, "events.1"));
    }
    int descriptor = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (descriptor < 0) {
        return false;
    }
    ssize_t put = write(descriptor, whole, (size_t)bytes); /* at once, as two may write */
    if (put > 0 && put < bytes) {
        /* The disk is full. Half a line would swallow the next event. */
        (void)!ftruncate(descriptor, lseek(descriptor, 0, SEEK_CUR) - put);
    }
    close(descriptor);
    return put == bytes;
}

bool event_note(unsigned node, enum event_level level, const char *kind, const char *format, ...)
{
    char sentence[LINE_BYTES_MAX - 64], line[LINE_BYTES_MAX];
    struct timespec now;
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    (void)clock_gettime(CLOCK_REALTIME, &now);
    (void)snprintf(line, sizeof line, "%llu %s %s %s",
                   (unsigned long long)now.tv_sec * 1000 +
                       (unsigned long long)now.tv_nsec / 1000000,
                   level_words[level], kind, sentence);
    return append(node, line);
}

static void keep_line(void *context, const char *line, size_t bytes)
{
    char own[LINE_BYTES_MAX];
    if (convert(line, bytes, own)) {
        append(*(const unsigned *)context, own);
    }
}

void event_keep(unsigned node)
{
    char path[NODE_PATH_BYTES];
    (void)read_lines(node_path(path, node, "node.log"), 0, keep_line, &node);
}
