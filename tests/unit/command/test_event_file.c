/* What a machine keeps of its node's past (cluster-sim/command/state/event_file.h): lines of logs
 * and of files `events`, however they were written, cut or repeated. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/state/event_file.h"
#include "cluster-sim/command/state/log_rotation.h"
#include "tests/unit/command/file_limit.h"
#include "tests/unit/support/test.h"

static char directory[] = "/tmp/eidolon-events-XXXXXX";

/* Of cluster.c, which wants the whole command. */
const char *node_path(char path[64], unsigned node, const char *file);
const char *node_path(char path[64], unsigned node, const char *file)
{
    (void)snprintf(path, 64, "node%u/%s", node, file);
    return path;
}

static int set_up(void **state)
{
    (void)state;
    (void)snprintf(directory, sizeof directory, "/tmp/eidolon-events-XXXXXX");
    return mkdtemp(directory) != NULL && chdir(directory) == 0 && mkdir("node1", 0700) == 0 ? 0
                                                                                            : -1;
}

static int tear_down(void **state)
{
    (void)state;
    unlink("node1/node.log");
    unlink("node1/node.log.1");
    unlink("node1/events");
    unlink("node1/events.1");
    rmdir("node1");
    return rmdir(directory);
}

static void write_log(const char *mode, const char *text)
{
    FILE *file = fopen("node1/node.log", mode);
    assert_non_null(file);
    assert_true(fputs(text, file) >= 0);
    assert_int_equal(fclose(file), 0);
}

static struct event_list load(uint64_t since_ms)
{
    struct event_list list = {.events = NULL};
    event_list_load(&list, 1, since_ms);
    return list;
}

TEST(test_event_file_of_a_log_takes_the_marked_lines_alone, set_up, tear_down)
{
    write_log("w", "0.001 info boot: node 1 of 3\n"
                   "0.002 info event 1700000000001 start node 1 starts\n"
                   "1.000 info world: 0.1 info event 5 start forged by a program\n"
                   "2.000 loud event 1700000000002 start no such level\n"
                   "2.000 info event soon start no such time\n"
                   "2.000 info event 17\n"
                   "2.000 info event \n"
                   "\n \n  \n"
                   "3.000 error event 1700000000003 disk it is silent\n"
                   "4.000 info event 1700000000004 start cut by a loss of po");
    struct event_list list = load(0);
    assert_int_equal(list.count, 2);
    assert_int_equal(list.events[0].time_ms, 1700000000001);
    assert_string_equal(list.events[0].kind, "start");
    assert_string_equal(list.events[0].sentence, "node 1 starts");
    assert_int_equal(list.events[1].level, EVENT_ERROR);
    event_list_free(&list);
}

TEST(test_event_file_outlives_the_log_and_tells_each_event_once, set_up, tear_down)
{
    write_log("w", "1.0 warning event 1700000000001 node node 2 is lost\n");
    event_keep(1);
    event_keep(1); /* the first time was cut short before the log was set aside */
    struct event_list list = load(0);
    assert_int_equal(list.count, 1);
    event_list_free(&list);
    write_log("w", "0.1 info event 1700000000009 start node 1 starts\n");
    event_note(1, EVENT_INFO, EVENT_STOP, "node 1 was ended");
    list = load(0);
    assert_int_equal(list.count, 3);
    assert_string_equal(list.events[0].sentence, "node 2 is lost");
    assert_string_equal(list.events[2].sentence, "node 1 was ended");
    event_list_free(&list);
    list = load(1700000000002);
    assert_int_equal(list.count, 2);
    event_list_free(&list);
}

TEST(test_event_file_is_bounded_and_keeps_the_newest, set_up, tear_down)
{
    struct stat about;
    char last[32] = "";
    for (unsigned at = 0; at < 12000; at++) {
        (void)snprintf(last, sizeof last, "number %u", at);
        event_note(1, EVENT_INFO, EVENT_STOP, "a sentence of some length, as they are: %s", last);
    }
    assert_int_equal(stat("node1/events", &about), 0);
    assert_true(about.st_size <= COMMAND_EVENTS_BYTES);
    assert_int_equal(stat("node1/events.1", &about), 0);
    assert_true(about.st_size <= COMMAND_EVENTS_BYTES);
    struct event_list list = load(0);
    assert_true(list.count > 2000);
    bool found = false;
    for (size_t at = 0; at < list.count; at++) {
        found |= strstr(list.events[at].sentence, last) != NULL;
    }
    assert_true(found);
    event_list_free(&list);
}

TEST(test_event_list_that_is_full_lets_the_oldest_go, set_up, tear_down)
{
    struct event_list list = {.events = NULL};
    char line[64];
    for (unsigned at = 1; at <= 2 * COMMAND_EVENTS_MAX + 1; at++) {
        int bytes = snprintf(line, sizeof line, "%u info start something", at);
        assert_true(event_list_add(&list, 1, line, (size_t)bytes));
    }
    event_list_sort(&list);
    assert_in_range(list.count, COMMAND_EVENTS_MAX / 2, COMMAND_EVENTS_MAX);
    assert_int_equal(list.events[list.count - 1].time_ms, 2 * COMMAND_EVENTS_MAX + 1);
    event_list_free(&list);
}

static unsigned told;

static void report(void *context, const struct event *event)
{
    (void)context;
    assert_string_equal(event->kind, "start");
    told++;
}

TEST(test_event_follow_tells_each_line_once_also_of_a_log_that_begins_anew, set_up, tear_down)
{
    uint64_t from = event_log_end(1);
    told = 0;
    write_log("w", "1.0 info event 1700000000001 start one\n1.0 info event 1700000000002 sta");
    event_follow(1, &from, report, NULL);
    assert_int_equal(told, 1);
    write_log("a", "rt two\n");
    event_follow(1, &from, report, NULL);
    event_follow(1, &from, report, NULL);
    assert_int_equal(told, 2);
    write_log("w", "0.0 info event 1700000000003 start three\n");
    event_follow(1, &from, report, NULL);
    assert_int_equal(told, 3);
}

static void note_stop(void)
{
    event_note(1, EVENT_INFO, EVENT_STOP, "node 1 was ended");
}

TEST(test_event_file_on_a_full_disk_does_not_damage_the_next_event, set_up, tear_down)
{
    assert_true(file_limit_run(16, false, note_stop));
    note_stop();
    struct event_list list = load(0);
    assert_int_equal(list.count, 1);
    assert_string_equal(list.events[0].sentence, "node 1 was ended");
    event_list_free(&list);
}

static void rotate(void)
{
    log_rotate_running(1);
}

/* -1: there is no such file. */
static off_t size_of(const char *path)
{
    struct stat about;
    return stat(path, &about) == 0 ? about.st_size : -1;
}

TEST(test_log_rotation_that_fails_or_is_killed_changes_nothing, set_up, tear_down)
{
    const off_t bytes = 2 * (off_t)COMMAND_LOG_BYTES_MAX + 1; /* it grows while rotation fails */
    write_log("w", "older");
    assert_int_equal(rename("node1/node.log", "node1/node.log.1"), 0);
    write_log("w", "1.0 warning event 1700000000001 node node 2 is lost\n");
    assert_int_equal(truncate("node1/node.log", bytes), 0);
    for (unsigned kills = 0; kills < 2; kills++) {
        assert_true(file_limit_run(1 << 20, kills, rotate));
        assert_int_equal(size_of("node1/node.log"), bytes);
        assert_int_equal(size_of("node1/node.log.1"), strlen("older"));
        assert_int_equal(size_of("node1/events"), -1);
    }
    rotate();
    assert_int_equal(size_of("node1/node.log"), 0);
    assert_int_equal(size_of("node1/node.log.1"), bytes);
    struct event_list list = load(0);
    assert_int_equal(list.count, 1);
    event_list_free(&list);
}

int main(void)
{
    return tests_run(NULL, NULL);
}
