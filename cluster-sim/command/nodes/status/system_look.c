#include "cluster-sim/command/nodes/status/system_look.h"

#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/state/cluster.h"
#include "include/release.h"

enum { ANSWER_BYTES = 8192, AGAIN_MS = 100 };

static void take_services_line(struct system_look *look, const char *line)
{
    unsigned boots, point;
    if (sscanf(line, "b %u %15[a-z] %15[a-z]", &boots, look->boot_state, look->manager) == 3) {
        look->boots = boots;
    } else if (sscanf(line, "k %9u", &point) == 1) {
        look->cold_point = point;
    } else if (strncmp(line, "g ", 2) == 0) {
        look->screen = line[2] == '1' ? SCREEN_AT_BOOT : SCREEN_ON_REQUEST;
    } else if (line[0] == 'F') {
        look->failures =
            sscanf(line, "F %u", &look->failed_count) == 1 ? FAILURES_REPORTED : FAILURES_CHANGE;
    } else if (look->failed_named < SYSTEM_FAILED_MAX &&
               sscanf(line, "f %127[!-~]", look->failed[look->failed_named]) == 1) {
        look->failed_named++;
    }
}

void system_look_take_line(struct system_look *look, const char *line)
{
    struct system_program program;
    unsigned is_due;
    if (strncmp(line, "h ", 2) == 0) {
        look->state = line[2] == '1' ? SYSTEM_THERE : SYSTEM_MISSING;
    } else if (strncmp(line, "y ", 2) == 0) {
        look->python = line[2] == '0'   ? PYTHON_MISSING
                       : line[2] == '1' ? PYTHON_THERE
                                        : PYTHON_RIVALLED;
    } else if (sscanf(line, "Y %3u %1u %9u %" SCNu64, &look->python_minor, &is_due,
                      &look->python_outdated, &look->python_bytes) == 4) {
        look->python_is_due = is_due != 0;
    } else if (strncmp(line, "z ", 2) == 0) {
        look->random = line[2] == '0' ? RANDOM_GOOD : RANDOM_WAS_BROKEN;
    } else if (strncmp(line, "R ", 2) == 0) {
        text_copy(look->release, sizeof look->release, line + 2);
    } else if (strcmp(line, "s 1") == 0) {
        look->offers_tables = true;
    } else if (strcmp(line, "V 1") == 0) {
        look->supports_vlan = true;
    } else if (strcmp(line, "A 1") == 0) {
        look->admits_admins = true;
    } else if (strncmp(line, "C ", 2) == 0) {
        uint64_t cpus;
        look->cpus = parse_number(line + 2, 1, UINT16_MAX, &cpus) ? (unsigned)cpus : 0;
    } else if (strcmp(line, "W 1") == 0) {
        look->waits_for_cpu = true;
    } else if (strcmp(line, "a 1") == 0) {
        look->python_starts = true;
    } else if (strncmp(line, "o ", 2) == 0) {
        look->has_services = true;
        text_copy(look->ports, sizeof look->ports, line + 2);
    } else if (sscanf(line, "m %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %u",
                      &look->files_bytes, &look->programs_bytes, &look->own_bytes,
                      &look->free_bytes, &look->processes) == 5) {
        look->memory_reported = true;
    } else if (look->count < SYSTEM_PROGRAMS_MAX &&
               sscanf(line, "q %u %" SCNu64 " %15[ -~]", &program.id, &program.bytes,
                      program.name) == 3) {
        look->programs[look->count++] = program;
    } else {
        take_services_line(look, line);
    }
}

static void take_table_line(struct system_look *look, const char *line)
{
    struct system_table table;
    if (look->table_count < SYSTEM_TABLES_MAX &&
        sscanf(line, "%31[a-z0-9_] %" SCNu64 " %" SCNu64, table.name, &table.used, &table.limit) ==
            3) {
        look->tables[look->table_count++] = table;
    }
}

static void ask(unsigned port, unsigned within_ms, const char *question,
                void (*take_line)(struct system_look *, const char *), struct system_look *out)
{
    char answer[ANSWER_BYTES] = "";
    size_t bytes = 0;
    uint64_t deadline_ms = clock_ms() + within_ms;
    int world = port == 0 ? -1 : local_connect((uint16_t)port);
    if (world < 0) {
        return;
    }
    ssize_t got = write(world, question, strlen(question));
    while (got > 0 && bytes < sizeof answer && descriptor_wait(world, POLLIN, deadline_ms)) {
        got = read(world, answer + bytes, sizeof answer - bytes);
        bytes += got > 0 ? (size_t)got : 0;
    }
    close(world);
    char *line = answer, *end;
    for (; (end = memchr(line, '\n', (size_t)(answer + bytes - line))) != NULL; line = end + 1) {
        *end = 0;
        take_line(out, line);
    }
}

static void look_once(unsigned port, unsigned within_ms, struct system_look *out)
{
    *out = (struct system_look){.state = SYSTEM_UNKNOWN};
    ask(port, within_ms, "system 0\n", system_look_take_line, out);
}

void system_look_add_tables(unsigned port, unsigned within_ms, struct system_look *look)
{
    if (look->offers_tables) { /* older code would take the request for a terminal's input */
        ask(port, within_ms, "system slabinfo\n", take_table_line, look);
    }
}

void system_look(unsigned port, unsigned within_ms, struct system_look *out)
{
    const uint64_t deadline_ms = clock_ms() + 2 * (uint64_t)within_ms;
    look_once(port, within_ms, out);
    while (out->failures == FAILURES_CHANGE && clock_ms() < deadline_ms) {
        sleep_ms(AGAIN_MS);
        look_once(port, within_ms, out);
    }
}

bool system_answers(unsigned port, unsigned within_ms)
{
    struct system_look look;
    look_once(port, within_ms, &look);
    return look.state != SYSTEM_UNKNOWN;
}

bool system_look_has_earlier_code(const struct system_look *look)
{
    return look->state != SYSTEM_UNKNOWN && strverscmp(look->release, RELEASE_TEXT) < 0;
}

#define EARLIER_CODE \
    "the world runs the code of an earlier release, %s; to update it: %s upgrade %s"

static const char *defect_of(const struct system_look *look)
{
    return look->random == RANDOM_BROKEN ? "in which /dev/urandom returns no random bytes"
                                         : "without the fixes of " RELEASE_TEXT;
}

void system_look_warn(const struct cluster *cluster, const struct system_look *look)
{
    if (system_look_has_earlier_code(look)) {
        progress("warning: " EARLIER_CODE, defect_of(look), command_name(), cluster->shown);
    }
}

void system_look_print_python_fixes(const struct cluster *cluster, const struct system_look *look)
{
    if (look->python_is_due) {
        printf("python: sessions and objects lack this release's fixes; to move them into its "
               "Python: %s object upgrade %s\n",
               command_name(), cluster->shown);
    }
    if (look->python_outdated > 0) {
        printf("python: processes that lack this release's fixes until you restart them: %u; to "
               "find them: %s shell %s -- sh -c 'ls -l /proc/*/exe | grep retired'\n",
               look->python_outdated, command_name(), cluster->shown);
    }
}

static double mib(uint64_t bytes)
{
    return (double)bytes / (1 << 20);
}

void system_look_print(const struct cluster *cluster, const struct system_look *look)
{
    if (system_look_has_earlier_code(look)) {
        printf("code: " EARLIER_CODE "\n", defect_of(look), command_name(), cluster->shown);
    }
    if (look->python_minor != 0) {
        printf("python: 3.%u\n", look->python_minor);
    }
    system_look_print_python_fixes(cluster, look);
    if (!look->memory_reported) {
        return;
    }
    printf("memory: files %.0f MiB, programs %.0f, the world's own %.0f, free %.0f\n",
           mib(look->files_bytes), mib(look->programs_bytes), mib(look->own_bytes),
           mib(look->free_bytes));
    for (unsigned i = 0; i < look->count; i++) {
        const struct system_program *program = &look->programs[i];
        printf("  %7.1f MiB  %s (%u)\n", mib(program->bytes), program->name, program->id);
    }
    if (look->processes > look->count) {
        printf("  and %u smaller ones\n", look->processes - look->count);
    }
}
