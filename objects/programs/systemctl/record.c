#include "objects/programs/systemctl/record.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "objects/world/services/places.h"

enum { LOCK_SUPERVISOR, LOCK_START, LOCK_HANDOVER }; /* bytes of the file */

static int own_locks = -1;

void record_note_failures(void)
{
    (void)prctl(SERVICES_CONTROL, (unsigned long)SERVICES_NOTE_FAILURES, 0ul, 0ul, 0ul);
}

const char *record_path(const char *name, const char *ending)
{
    return text_of(SERVICES_STATE "/%s.%s", name, ending);
}

static int lock(int file, int how, short kind, off_t which)
{
    struct flock range = {.l_type = kind, .l_whence = SEEK_SET, .l_start = which, .l_len = 1};
    int result;
    while ((result = fcntl(file, how, &range)) != 0 && errno == EINTR) {
    }
    return result != 0 ? -1 : how == F_GETLK && range.l_type != F_UNLCK ? range.l_pid : 0;
}

/* A successor holds LOCK_HANDOVER from before its predecessor ends until it has LOCK_SUPERVISOR. */
static pid_t find_supervisor(int locks)
{
    pid_t supervisor = lock(locks, F_GETLK, F_RDLCK, LOCK_SUPERVISOR);
    supervisor = supervisor != 0 ? supervisor : lock(locks, F_GETLK, F_RDLCK, LOCK_HANDOVER);
    return supervisor != 0 ? supervisor : lock(locks, F_GETLK, F_RDLCK, LOCK_SUPERVISOR);
}

static bool is_supervisor(pid_t process)
{
    const char *name = text_of_file(text_of("/proc/%d/comm", process));
    return name != NULL && strncmp(name, SERVICES_SUPERVISOR, strlen(SERVICES_SUPERVISOR)) == 0;
}

bool record_is_boot_target(const char *name)
{
    return text_ends(name, ".target") &&
           text_is_one_of(text_of("%.*s", (int)(strlen(name) - strlen(".target")), name),
                          "default multi-user basic sysinit local-fs remote-fs network "
                          "network-online nss-lookup nss-user-lookup");
}

void record_set_target(const char *name, bool is_active)
{
    const char *path = record_path(name, "reached");
    (void)(is_active ? mknod(path, S_IFREG | 0644, 0) : unlink(path));
}

struct record record_read(const char *name)
{
    struct record record = {.phase = PHASE_DEAD};
    unsigned phase = PHASE_DEAD, failed = 0, end = END_WELL;
    long since = 0, active_since = 0;
    if (text_ends(name, ".target")) {
        if (record_is_boot_target(name) || access(record_path(name, "reached"), F_OK) == 0)
            record.phase = PHASE_EXITED;
        return record;
    }
    /* Check the supervisor first: if it has exited, its last write is then visible. */
    int locks = open(record_path(name, SERVICES_LOCK), O_RDONLY | O_CLOEXEC);
    const bool is_refused = locks < 0 && errno == EACCES;
    pid_t supervisor = locks < 0 ? 0 : find_supervisor(locks), writer = 0;
    if (locks >= 0)
        close(locks);
    const char *text = text_of_file(record_path(name, "state"));
    if (text != NULL)
        (void)sscanf(text, "%u %u %d %u %ld %d %ld %u %d", &phase, &failed, &record.main,
                     &record.restarts, &since, &writer, &active_since, &end, &record.main_status);
    else if (supervisor > 0) /* it has just begun */
        phase = PHASE_STARTS;
    if (is_refused && phase != PHASE_DEAD && is_supervisor(writer))
        supervisor = writer;
    record.supervisor = supervisor > 0 ? supervisor : 0;
    record.phase = supervisor > 0 && phase <= PHASE_PAUSES ? (enum phase)phase : PHASE_DEAD;
    record.failed = failed != 0 || record.phase != phase;
    record.main = supervisor > 0 ? record.main : 0;
    record.since = since;
    record.active_since = active_since == 0 && record_is_active(&record) ? since : active_since;
    record.end = end <= END_SKIPPED ? (enum end)end : END_CODE;
    return record;
}

const char *record_state(const struct record *record)
{
    static const char *const names[] = {"inactive", "activating",   "active",
                                        "active",   "deactivating", "activating"};
    return record->phase == PHASE_DEAD && record->failed ? "failed" : names[record->phase];
}

const char *record_substate(const struct record *record)
{
    static const char *const names[] = {"dead",   "start", "running",
                                        "exited", "stop",  "auto-restart"};
    return record->phase == PHASE_DEAD && record->failed ? "failed" : names[record->phase];
}

const char *record_result(const struct record *record)
{
    static const char *const names[] = {"success", "exit-code", "success",       "signal",
                                        "timeout", "protocol",  "exec-condition"};
    /* Supervisors of earlier releases store only that it failed. */
    return names[record->failed && record->end == END_WELL ? END_CODE : record->end];
}

bool record_is_active(const struct record *record)
{
    return record->phase == PHASE_RUNS || record->phase == PHASE_EXITED;
}

struct list record_names(void)
{
    struct list paths = list_of_paths(record_path("*", "state")), names = {0};
    for (size_t i = 0; i < paths.count; i++) {
        *strrchr(paths.items[i], '.') = 0;
        list_add(&names, path_name(paths.items[i]));
    }
    return names;
}

void record_await_start(const char *name)
{
    int locks = open(record_path(name, SERVICES_LOCK), O_RDONLY | O_CLOEXEC);
    if (locks < 0)
        return;
    /* The lock is briefly free when a successor takes over. */
    static const off_t order[] = {LOCK_START, LOCK_HANDOVER, LOCK_START};
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        (void)lock(locks, F_SETLKW, F_RDLCK, order[i]);
        (void)lock(locks, F_SETLK, F_UNLCK, order[i]);
    }
    close(locks);
}

void record_forget(const char *name)
{
    if (record_read(name).supervisor == 0)
        (void)unlink(record_path(name, "state"));
    record_note_failures();
}

bool record_claim(const char *name)
{
    path_make_directories(SERVICES_STATE);
    path_make_directories(SERVICES_LOGS);
    own_locks = open(record_path(name, SERVICES_LOCK), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    return own_locks >= 0 && fchmod(own_locks, 0600) == 0 && /* earlier releases made it 0644 */
           lock(own_locks, F_SETLK, F_WRLCK, LOCK_SUPERVISOR) == 0 &&
           lock(own_locks, F_SETLKW, F_WRLCK, LOCK_START) == 0;
}

bool record_take_over(const char *name, pid_t supervisor)
{
    own_locks = open(record_path(name, SERVICES_LOCK), O_RDWR | O_CLOEXEC);
    return own_locks >= 0 && lock(own_locks, F_SETLKW, F_WRLCK, LOCK_HANDOVER) == 0 &&
           kill(supervisor, SIGKILL) == 0 &&
           lock(own_locks, F_SETLKW, F_WRLCK, LOCK_SUPERVISOR) == 0 &&
           lock(own_locks, F_SETLKW, F_WRLCK, LOCK_START) == 0 &&
           lock(own_locks, F_SETLK, F_UNLCK, LOCK_HANDOVER) == 0;
}

void record_write(const char *name, struct record *record, enum phase phase)
{
    const char *next = record_path(name, "next");
    record->since = phase == record->phase ? record->since : time(NULL);
    const bool was_active = record_is_active(record);
    record->phase = phase;
    if (!was_active && record_is_active(record))
        record->active_since = record->since;
    if (phase == PHASE_STARTS)
        (void)lock(own_locks, F_SETLKW, F_WRLCK, LOCK_START);
    int file = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);
    if (file >= 0) {
        if (dprintf(file, "%u %d %d %u %ld %d %ld %u %d\n", phase, record->failed, record->main,
                    record->restarts, (long)record->since, getpid(), (long)record->active_since,
                    record->end, record->main_status) > 0)
            (void)rename(next, record_path(name, "state"));
        close(file);
    }
    record_note_failures();
    /* The start lock stays held until the processes of a failed start have exited or, if the
     * service has finished, until its supervisor has. */
    if (record_is_active(record) || phase == PHASE_PAUSES)
        (void)lock(own_locks, F_SETLK, F_UNLCK, LOCK_START);
}

/* --- The log ---------------------------------------------------------------------------------- */

static const char *log_path(const char *name, const char *ending)
{
    return text_of(SERVICES_LOGS "/%.*s.%s", (int)(strrchr(name, '.') - name), name, ending);
}

static void write_all(int descriptor, const char *text, size_t bytes)
{
    for (ssize_t done; bytes > 0 && (done = write(descriptor, text, bytes)) > 0; text += done)
        bytes -= (size_t)done;
}

/* The file is opened each time: its owner may remove it. Where memory is full, words are lost. */
void log_add(const char *name, const char *text, size_t bytes)
{
    size_t mark = pool_mark();
    const char *path = log_path(name, "log");
    struct stat facts;
    while (bytes > 0) {
        int file = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
        if (file < 0)
            break;
        size_t there = fstat(file, &facts) == 0 ? (size_t)facts.st_size : 0;
        size_t room = there < SERVICES_LOG_BYTES ? SERVICES_LOG_BYTES - there : 0,
               part = bytes < room ? bytes : room;
        write_all(file, text, part);
        close(file);
        text += part;
        bytes -= part;
        if (bytes > 0 && rename(path, log_path(name, "log.1")) != 0)
            break;
    }
    pool_back_to(mark);
}

void log_note(const char *name, const char *sentence)
{
    char when[32];
    struct tm parts;
    time_t now = time(NULL);
    (void)strftime(when, sizeof when, "%F %T", localtime_r(&now, &parts));
    const char *line = text_of("-- %s %s: %s\n", when, name, sentence);
    log_add(name, line, strlen(line));
}

static size_t read_log(const char *path, char *to)
{
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = file < 0 ? 0 : read(file, to, SERVICES_LOG_BYTES);
    if (file >= 0)
        close(file);
    return got > 0 ? (size_t)got : 0;
}

bool log_print(const char *name, size_t lines, int descriptor)
{
    static char text[2 * SERVICES_LOG_BYTES];
    size_t bytes = read_log(log_path(name, "log.1"), text);
    bytes += read_log(log_path(name, "log"), text + bytes);
    size_t from = lines == 0 ? bytes : 0;
    for (size_t at = bytes; lines > 0 && at > 1; at--) {
        if (text[at - 2] == '\n' && --lines == 0)
            from = at - 1;
    }
    (void)fflush(stdout);
    write_all(descriptor, text + from, bytes - from);
    return bytes > 0;
}
