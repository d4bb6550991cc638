#include "objects/world/boot/boot.h"

#include <asm-generic/errno.h>
#include <asm/fcntl.h>
#include <linux/capability.h>
#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/process/init.h"
#include "objects/linux/process/task.h"
#include "objects/linux/signals/numbers.h"
#include "objects/world/boot/arrival.h"
#include "objects/world/boot/limits.h"
#include "objects/world/run/run_start.h"
#include "objects/world/services/failures.h"
#include "objects/world/services/open_ports_file.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"
#include "objects/world/services/program.h"
#include "objects/world/services/syslog.h"

#define NS_PER_S 1000000000ull

enum { SYSTEMD_POWEROFF = 38, SYSTEMD_REBOOT = 39 }; /* glibc's SIGRTMIN + 4 and + 5: systemd(1) */

enum boot_stage {
    BOOT_UP,
    BOOT_DUE,
    BOOT_PREPARING,
    BOOT_STOP_DUE,
    BOOT_STOPPING,
    BOOT_TERMINATING,
    BOOT_KILLING,
    BOOT_HALTED
};

enum boot_mode { BOOT_BUILTIN, BOOT_IMAGE, BOOT_SYSTEMD };

struct boot_state {
    enum boot_stage stage;
    enum boot_mode mode;
    bool halts; /* at the end of this shutdown */
    bool has_thread, is_prepared;
    bool has_news;         /* since the last boot_poll */
    int process;           /* that prepares, or that stops the services */
    uint32_t reboots;      /* that have come as far as BOOT_DUE */
    uint32_t quick_deaths; /* of process 1, in a row */
    uint64_t booted_ns, deadline_ns;
    uint64_t reserved[4];
};

STATE_VARIABLE(struct boot_state, boot);

/* `within_s` 0: the stage has no deadline. */
static void enter(enum boot_stage stage, unsigned within_s)
{
    STATE(boot).stage = stage;
    STATE(boot).has_news = true;
    STATE(boot).deadline_ns = within_s == 0 ? 0 : abi_clock() + within_s * NS_PER_S;
}

static void halt(const char *sentence)
{
    console_log(sentence);
    own_remove(SERVICES_STARTING);
    enter(BOOT_HALTED, 0);
}

/* Only from a thread. Returns the process, or 0 with the reason in the log. */
static int run_init(const char *word)
{
    char launch_request[80],
        reason[400] = "services cannot start or stop: the world's memory is full";
    int status, bytes = snprintf(launch_request, sizeof launch_request,
                                 "a" SERVICES_INIT "%ca%s%cd/", 0, word, 0);
    struct file *const files[3] = {file_new(&file_terminal, O_RDWR, NULL)};
    struct process *process = files[0] == NULL ? NULL
                                               : run_start(launch_request, (size_t)bytes + 1, files,
                                                           reason, sizeof reason, &status);
    if (process != NULL) {
        process->watched = false;
        return process->id;
    }
    reason[strcspn(reason, "\n")] = 0;
    console_log(reason);
    return 0;
}

/* --- Booting ---------------------------------------------------------------------------------- */

static enum boot_mode choose_mode(void)
{
    const struct inode *target = own_inode(SERVICES_UNITS "/multi-user.target", true);
    if (arrival_has_main() && own_inode(SERVICES_UNITS "/" SERVICES_MAIN, false) != NULL)
        return BOOT_IMAGE;
    if ((target != NULL && S_ISCHR(target->mode)) || own_inode(SERVICES_NO_SYSTEMD, false) != NULL)
        return BOOT_BUILTIN;
    return own_inode(SYSTEMD_PROGRAM, true) != NULL ||
                   own_inode("/usr" SYSTEMD_PROGRAM, true) != NULL
               ? BOOT_SYSTEMD
               : BOOT_BUILTIN;
}

void boot_count_cold_reboot(void)
{
    STATE(boot).reboots++;
}

void boot_begin(void)
{
    open_ports_file_load();
    STATE(boot).mode = choose_mode();
    program_prepare_boot(STATE(boot).mode == BOOT_SYSTEMD);
    if (STATE(boot).mode == BOOT_SYSTEMD)
        syslog_leave();
    else
        syslog_listen();
    enter(BOOT_DUE, 0);
}

static void start_init(void)
{
    const enum boot_mode mode = STATE(boot).mode;
    const char *word = mode == BOOT_SYSTEMD ? "systemd" : mode == BOOT_IMAGE ? "image" : "builtin";
    STATE(boot).is_prepared = false;
    STATE(boot).booted_ns = abi_clock();
    STATE(boot).process = mode == BOOT_IMAGE || init_reserve(NULL) ? run_init(word) : 0;
    init_cancel_reservation();
    if (STATE(boot).process != 0)
        enter(BOOT_PREPARING, BOOT_PREPARE_S);
    else
        halt("the system is halted: process 1 cannot start");
}

static bool is_prepared(void)
{
    return STATE(boot).is_prepared &&
           (STATE(boot).mode != BOOT_SYSTEMD || own_inode(SYSTEMD_SOCKET, false) != NULL);
}

bool boot_awaits_manager(uint64_t now_ns)
{
    if (STATE(boot).stage != BOOT_UP)
        return STATE(boot).stage == BOOT_DUE || STATE(boot).stage == BOOT_PREPARING;
    return STATE(boot).mode == BOOT_SYSTEMD &&
           now_ns < STATE(boot).booted_ns + BOOT_MANAGER_S * NS_PER_S && !is_prepared();
}

/* --- Shutting down ---------------------------------------------------------------------------- */

/* Returns how many there are. `number` may be 0. */
static unsigned signal_programs(int number, bool with_init)
{
    unsigned count = 0;
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (process->is_builtin || process->ended || (!with_init && init_is_of_system(process)))
            continue;
        signals_note_group(process, number);
        signal_send(process, NULL, number);
        count++;
    }
    return count;
}

/* Interactive shells ignore SIGTERM. */
static void terminate(void)
{
    (void)signal_programs(SIGTERM, false);
    for (struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        if (!process->is_builtin && process->actions[SIGTERM].handler == HANDLER_IGNORE)
            signal_send(process, NULL, SIGHUP);
    }
    (void)signal_programs(SIGCONT, false);
    enter(BOOT_TERMINATING, BOOT_TERMINATE_S);
}

static void stop_services(void)
{
    struct process *init = init_process();
    STATE(boot).process = 0;
    if (STATE(boot).mode == BOOT_SYSTEMD && init != NULL) {
        signal_send(init, NULL, STATE(boot).halts ? SYSTEMD_POWEROFF : SYSTEMD_REBOOT);
        STATE(boot).process = INIT_ID;
    } else if (STATE(boot).mode != BOOT_SYSTEMD && arrival_has_settled()) {
        STATE(boot).process = run_init("stop");
    }
    enter(BOOT_STOPPING, BOOT_STOP_S);
}

void boot_shut_down(bool halts, bool at_once)
{
    const enum boot_stage stage = STATE(boot).stage;
    STATE(boot).halts = halts;
    STATE(boot).quick_deaths = 0;
    if (at_once || stage == BOOT_DUE || stage == BOOT_PREPARING)
        enter(BOOT_KILLING, BOOT_KILL_S);
    else if (stage == BOOT_UP || stage == BOOT_HALTED)
        enter(BOOT_STOP_DUE, 0);
}

static void note_death(uint64_t now_ns)
{
    if (STATE(boot).stage != BOOT_UP && STATE(boot).stage != BOOT_PREPARING)
        return;
    const bool is_quick = now_ns < STATE(boot).booted_ns + BOOT_STEADY_S * NS_PER_S;
    STATE(boot).quick_deaths = is_quick ? STATE(boot).quick_deaths + 1 : 0;
    STATE(boot).halts = STATE(boot).quick_deaths >= BOOT_QUICK_DEATHS_MAX;
    console_log(STATE(boot).halts ? "process 1 keeps ending" : "process 1 has ended");
    terminate();
}

static void finish_shutdown(void)
{
    if (STATE(boot).halts) {
        halt("the system is halted");
        return;
    }
    console_log("the system reboots");
    STATE(boot).reboots++;
    init_new_boot_id();
    cpus_note_reboot();
    if (arrival_has_settled())
        boot_begin();
    else
        enter(BOOT_UP, 0);
}

/* --- The stages ------------------------------------------------------------------------------- */

/* A thread, as loading a program may take memory of its space. It does not wait. */
static void boot_thread(void *argument)
{
    (void)argument;
    STATE(boot).has_thread = false;
    if (STATE(boot).stage == BOOT_DUE)
        start_init();
    else if (STATE(boot).stage == BOOT_STOP_DUE)
        stop_services();
}

GATE(190, boot_thread);

static bool has_waited_for_process(uint64_t now_ns)
{
    return process_of(STATE(boot).process) == NULL || now_ns >= STATE(boot).deadline_ns;
}

uint64_t boot_poll(uint64_t now_ns)
{
    struct boot_state *state = &STATE(boot);
    const enum init_request request = init_take_request();
    if (state->has_news)
        state->has_news = false;
    if ((request == INIT_NOTHING && state->stage == BOOT_UP) ||
        abi_info()->history == ABI_HISTORY_STILL)
        return ABI_NEVER;
    if (request == INIT_DIED)
        note_death(now_ns);
    else if (request != INIT_NOTHING) /* of two orderly shutdowns the later request counts */
        boot_shut_down(state->stage == BOOT_STOPPING ? state->halts : request == INIT_HALT, true);
    if (state->stage == BOOT_PREPARING && (is_prepared() || has_waited_for_process(now_ns)))
        enter(BOOT_UP, 0);
    if (state->stage == BOOT_STOPPING && has_waited_for_process(now_ns))
        terminate();
    if (state->stage == BOOT_TERMINATING &&
        (signal_programs(0, false) == 0 || now_ns >= state->deadline_ns))
        enter(BOOT_KILLING, BOOT_KILL_S);
    if (state->stage == BOOT_KILLING &&
        (signal_programs(SIGKILL, true) == 0 ||
         (now_ns >= state->deadline_ns && task_of(INIT_ID) == NULL)))
        finish_shutdown();
    if ((state->stage == BOOT_DUE || state->stage == BOOT_STOP_DUE) && !state->has_thread)
        state->has_thread = thread_create(THREAD_EXEC, gate_boot_thread, NULL, NULL) != NULL;
    return state->deadline_ns > now_ns ? state->deadline_ns : ABI_NEVER;
}

bool boot_poll_is_due(void)
{
    return STATE(boot).has_news;
}

bool boot_holds_programs(void)
{
    const enum boot_stage stage = STATE(boot).stage;
    return (stage == BOOT_TERMINATING || stage == BOOT_KILLING || stage == BOOT_DUE ||
            stage == BOOT_PREPARING) &&
           abi_info()->history != ABI_HISTORY_STILL;
}

int64_t boot_answer(uint64_t request)
{
    if (!credentials_capable(credentials_current(), CAP_SYS_BOOT))
        return -EPERM;
    switch (request) {
    case SERVICES_REBOOT:
    case SERVICES_HALT:
        boot_shut_down(request == SERVICES_HALT, false);
        return 0;
    case SERVICES_COUNT_REBOOTS:
        return STATE(boot).reboots;
    case SERVICES_PREPARED:
        STATE(boot).is_prepared = true;
        failures_notice(STATE(boot).mode == BOOT_SYSTEMD);
        return 0;
    case SERVICES_NOTE_FAILURES:
        failures_notice(STATE(boot).mode == BOOT_SYSTEMD);
        return 0;
    case SERVICES_FORK_INIT:
        return STATE(boot).mode == BOOT_IMAGE && init_reserve(process_current()) ? 0 : -EBUSY;
    default:
        return -EINVAL;
    }
}

void boot_report(struct text *text)
{
    const enum boot_stage stage = STATE(boot).stage;
    const bool has_systemd = STATE(boot).mode == BOOT_SYSTEMD;
    const char *manager = has_systemd ? "systemd" : arrival_has_settled() ? "builtin" : "none";
    const char *state = stage == BOOT_UP                               ? "up"
                        : stage == BOOT_HALTED                         ? "halted"
                        : stage == BOOT_DUE || stage == BOOT_PREPARING ? "booting"
                                                                       : "stopping";
    text_add(text, "b %u %s %s\n", (unsigned)STATE(boot).reboots + 1, state, manager);
    if (stage == BOOT_UP)
        failures_report(text, has_systemd);
}
