#include "objects/programs/libeidolon/state_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "include/world/object_servers.h"
#include "objects/programs/libeidolon/error.h"
#include "objects/programs/libeidolon/limits.h"
#include "objects/programs/libeidolon/server.h"

#define FNV_BASIS 0xcbf29ce484222325u
#define FNV_PRIME 0x100000001b3u

static const int signals[] = {SIGTERM,
                              SIGINT,
                              SIGHUP,
                              SIGQUIT,
                              SIGSEGV,
                              SIGBUS,
                              SIGABRT,
                              SIGFPE,
                              SIGILL,
                              SIGTRAP,
                              SIGSYS,
                              SIGPIPE,
                              SIGUSR1,
                              SIGUSR2,
                              SIGALRM,
                              SIGXCPU,
                              SERVER_SIGNAL_SAVE};

static char *name;
static int fd = -1, stop_fd = -1;
static char program[17];    /* its checksum */
static pid_t armed_process; /* 0: none; a child has only a copy of the state */
static timer_t stop_timer;
static volatile sig_atomic_t stop_signal;
static atomic_flag is_saving = ATOMIC_FLAG_INIT;

static int tell_world(unsigned long request, int argument)
{
    return prctl(SERVER_CONTROL, request, (unsigned long)argument, 0ul, 0ul);
}

/* --- Starting --- */

static uint64_t hash(uint64_t sum, const char *bytes, size_t count)
{
    for (size_t at = 0; at < count; at++)
        sum = (sum ^ (uint8_t)bytes[at]) * FNV_PRIME;
    return sum;
}

/* Without /proc, all programs are the same. */
static void identify_program(void)
{
    char piece[4096];
    uint64_t sum = FNV_BASIS;
    const int exe = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    for (ssize_t count; exe >= 0 && (count = read(exe, piece, sizeof piece)) > 0;)
        sum = hash(sum, piece, (size_t)count);
    if (exe >= 0)
        close(exe);
    (void)snprintf(program, sizeof program, "%016" PRIx64, sum);
}

static bool is_own(const char *path)
{
    struct stat file;
    return lstat(path, &file) == 0 && S_ISREG(file.st_mode) && file.st_uid == geteuid();
}

static bool write_text(const char *text)
{
    size_t done = 0;
    const size_t bytes = strlen(text);
    for (ssize_t count; done < bytes; done += (size_t)count) {
        count = pwrite(fd, text + done, bytes - done, (off_t)done);
        if (count < 0 && errno == EINTR) {
            count = 0;
        } else if (count < 0) {
            const int reason = errno;
            (void)!ftruncate(fd, 0);
            errno = reason;
            return false;
        }
    }
    return true;
}

static bool create(const char *path)
{
    fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0 || write_text("null"))
        return fd >= 0;
    unlink(path);
    close(fd);
    fd = -1;
    return false;
}

bool state_file_open(const char *path, struct eidolon_error *error)
{
    char *shared, *beside;
    const char *base = strrchr(path, '/') + 1;
    const uint64_t sum = hash(FNV_BASIS, path, strlen(path));
    if (tell_world(SERVER_PREPARE, 0) != 0)
        return true;
    identify_program();
    if (asprintf(&shared, SERVER_STATE_DIRECTORY "/%.100s-%u-%" PRIx64, base, geteuid(), sum) < 0)
        return FAIL_MEMORY(error);
    if (asprintf(&beside, "%.*s.%.200s.state", (int)(base - path), path, base) < 0) {
        free(shared);
        return FAIL_MEMORY(error);
    }
    /* A container or a sandbox may lack the directory, and another user may have taken the name. */
    const bool is_shared = !is_own(beside) && (is_own(shared) || create(shared));
    name = is_shared ? shared : beside;
    free(is_shared ? beside : shared);
    if (fd < 0 && is_own(name))
        fd = open(name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    else if (fd < 0)
        (void)create(name);
    return fd >= 0 || FAIL_ERRNO(error, "keep the state in", name);
}

bool state_file_reject(struct eidolon_error *error)
{
    return FAIL(error, EIDOLON_FAILED,
                "cannot use the saved state: %s. To start with the initial one, remove %s",
                error->message, name);
}

static bool accept_loss(struct eidolon_error *error)
{
    if (tell_world(SERVER_FINDS_LOSS, 0) == 1)
        return write_text("null") || FAIL_ERRNO(error, "write", name);
    return FAIL(error, EIDOLON_FAILED,
                "the last server has ended without saving its objects. For a restore point that "
                "has them: eidolon events DIR. To start with the initial state: eidolon world "
                "acknowledge DIR, or remove %s",
                name);
}

bool state_file_read(json_t **saved, bool *is_of_this_program, struct eidolon_error *error)
{
    struct stat file;
    json_error_t damage;
    *saved = NULL;
    if (fd < 0)
        return true;
    if (flock(fd, LOCK_EX | LOCK_NB) != 0)
        return FAIL(error, EIDOLON_DENIED,
                    "the path is in use; stop or replace its server, or choose another path");
    if (fstat(fd, &file) != 0)
        return FAIL_ERRNO(error, "read", name);
    if (file.st_size == 0)
        return accept_loss(error);
    const size_t bytes = (size_t)file.st_size;
    char *text = malloc(bytes);
    const bool is_read = text != NULL && pread(fd, text, bytes, 0) == file.st_size;
    json_t *all =
        is_read ? json_loadb(text, bytes, JSON_DECODE_ANY | JSON_ALLOW_NUL, &damage) : NULL;
    free(text);
    if (!is_read)
        return FAIL_ERRNO(error, "read", name);
    if (all == NULL) {
        eidolon_fail(error, EIDOLON_FAILED, "it is damaged (%s)", damage.text);
        return state_file_reject(error);
    }
    const char *writer = json_string_value(json_object_get(all, "program"));
    *is_of_this_program = writer != NULL && strcmp(writer, program) == 0;
    *saved = json_is_null(all) ? NULL : all;
    return true;
}

/* --- Saving --- */

void state_file_disarm(int crash_signal)
{
    if (armed_process == 0)
        return;
    armed_process = 0;
    (void)tell_world(SERVER_HAS_SAVED, crash_signal);
    (void)flock(fd, LOCK_UN);
}

/* False: see errno, which is EINVAL if the state is no JSON. */
static bool save(int crash_signal)
{
    struct stat file;
    if (fstat(fd, &file) == 0 && file.st_nlink == 0) { /* somebody has removed it */
        const int created = open(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (created < 0)
            return false;
        close(fd);
        fd = created;
    }
    json_t *all = server_export();
    char *text = json_object_set_new(all, "program", json_string(program)) == 0
                     ? json_dumps(all, JSON_COMPACT)
                     : NULL;
    errno = EINVAL;
    const bool ok = text != NULL && write_text(text);
    const int reason = errno;
    if (ok)
        state_file_disarm(crash_signal);
    json_free_t release;
    json_get_alloc_funcs(NULL, &release);
    if (crash_signal == 0) { /* else the heap may be damaged */
        release(text);
        json_decref(all);
    }
    errno = reason;
    return ok;
}

static void restore_default(int number)
{
    sigset_t only;
    (void)signal(number, SIG_DFL);
    sigemptyset(&only);
    sigaddset(&only, number);
    sigprocmask(SIG_UNBLOCK, &only, NULL);
}

static void end_by(int number)
{
    restore_default(number);
    (void)raise(number);
    _exit(128 + number); /* process 1 of a container ignores its own signals */
}

static bool is_request_to_stop(int number)
{
    return number == SIGTERM || number == SIGINT || number == SIGHUP;
}

/* The process is ending anyway, so this uses functions that a handler may not. If they crash or
 * hang, it ends unsaved, and the world takes a crash point. */
static void on_signal(int number)
{
    const int reason = errno;
    const bool is_overdue = number == SERVER_SIGNAL_SAVE, is_stop = is_request_to_stop(number);
    const int ending = !is_overdue ? number : stop_signal != 0 ? stop_signal : SIGKILL;
    if (armed_process != getpid())
        end_by(ending);
    if (is_stop && stop_signal == 0) {
        stop_signal = number;
        (void)!write(stop_fd, &(uint64_t){1}, sizeof(uint64_t));
        timer_settime(stop_timer, 0, &(struct itimerspec){.it_value.tv_sec = STOP_SECONDS}, NULL);
    } else if (!is_stop && !atomic_flag_test_and_set(&is_saving)) {
        restore_default(SIGALRM);
        alarm(SAVE_SECONDS_MAX);
        (void)save(is_overdue ? 0 : number);
        end_by(ending);
    } else if (!is_stop && !is_overdue) {
        end_by(ending);
    }
    errno = reason;
}

static void on_exit_of_process(void)
{
    struct eidolon_error error;
    if (!state_file_save(&error))
        (void)fprintf(stderr, "%s: %s\n", program_invocation_short_name, error.message);
}

/* Only signals that have the action `from` are changed. */
static void change_actions(void (*from)(int), void (*to)(int))
{
    struct sigaction old, action = {.sa_handler = to, .sa_flags = SA_ONSTACK | SA_RESTART};
    sigfillset(&action.sa_mask);
    for (size_t at = 0; at < sizeof signals / sizeof *signals; at++) {
        if (sigaction(signals[at], NULL, &old) == 0 && old.sa_handler == from)
            sigaction(signals[at], &action, NULL);
    }
}

bool state_file_arm(int wake_fd, struct eidolon_error *error)
{
    static char stack[SIGNAL_STACK_BYTES];
    static bool saves_at_exit;
    struct sigevent expiry = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SERVER_SIGNAL_SAVE};
    stack_t old;
    if (fd < 0)
        return true;
    saves_at_exit = saves_at_exit || atexit(on_exit_of_process) == 0;
    if (!saves_at_exit || flock(fd, LOCK_SH) != 0 ||
        timer_create(CLOCK_MONOTONIC, &expiry, &stop_timer) != 0)
        return FAIL_ERRNO(error, "prepare to save the state in", name);
    if (sigaltstack(NULL, &old) == 0 && (old.ss_flags & SS_DISABLE) != 0)
        sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    stop_fd = wake_fd;
    armed_process = getpid();
    change_actions(SIG_DFL, on_signal);
    (void)tell_world(SERVER_HAS_STATE, 0);
    return ftruncate(fd, 0) == 0 || FAIL_ERRNO(error, "empty", name);
}

bool state_file_save(struct eidolon_error *error)
{
    bool ok = true;
    for (bool is_told = false; armed_process == getpid(); is_told = true) {
        while (atomic_flag_test_and_set(&is_saving)) /* another thread is ending the process */
            pause();
        ok = save(0) || FAIL_ERRNO(error, "save the state in", name);
        const bool is_full = !ok && (errno == ENOSPC || errno == EDQUOT);
        atomic_flag_clear(&is_saving);
        if (!is_full)
            break;
        if (!is_told)
            (void)fprintf(stderr, "%s: %s; waiting for space\n", program_invocation_short_name,
                          error->message);
        (void)timer_settime(stop_timer, 0, &(struct itimerspec){0}, NULL);
        sleep(1);
    }
    return ok;
}

void state_file_close(void)
{
    if (armed_process != 0)
        (void)tell_world(SERVER_FINDS_LOSS, 0);
    armed_process = 0;
    change_actions(on_signal, SIG_DFL);
    if (stop_fd >= 0)
        timer_delete(stop_timer);
    if (fd >= 0)
        close(fd);
    free(name);
    name = NULL;
    fd = stop_fd = -1;
    if (stop_signal != 0)
        end_by(stop_signal);
}
