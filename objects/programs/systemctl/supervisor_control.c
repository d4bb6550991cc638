/* Starts and stops a service's supervisor (supervisor.h). */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/systemctl/handover.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/supervisor.h"
#include "objects/world/services/places.h"

/* Its unit is not among its arguments: `pkill -f nginx` shall not meet it. */
static _Noreturn void become_supervisor(const char *name, int claimed)
{
    int high = fcntl(claimed, F_DUPFD, SUPERVISOR_CLAIMED + 1), nothing = open("/dev/null", O_RDWR);
    if (high < 0 || nothing < 0 || fork() != 0)
        _exit(0);
    for (int descriptor = 0; descriptor < SUPERVISOR_CLAIMED; descriptor++)
        (void)dup2(nothing, descriptor);
    (void)dup2(high, SUPERVISOR_CLAIMED);
    launch_leave_caller(SUPERVISOR_CLAIMED + 1);
    execle(SERVICES_PROGRAM, SERVICES_SUPERVISOR, (char *)NULL,
           (char *[]){text_of("UNIT=%s", name), NULL});
    _exit(1);
}

bool keeper_begin(const char *name)
{
    int claimed[2];
    char nothing;
    if (pipe2(claimed, O_CLOEXEC) != 0)
        return false;
    record_forget(name);
    pid_t between = fork();
    if (between == 0)
        become_supervisor(name, claimed[1]);
    close(claimed[1]);
    (void)!read(claimed[0], &nothing, 1);
    close(claimed[0]);
    if (between > 0)
        (void)waitpid(between, NULL, 0);
    struct record record = record_read(name);
    return record.supervisor != 0 || record.since != 0;
}

static void end_supervisor(pid_t process)
{
    struct pollfd wait = {.fd = process == 0 ? -1 : (int)syscall(SYS_pidfd_open, process, 0),
                          .events = POLLIN};
    if (wait.fd < 0)
        return;
    if (kill(process, SIGTERM) == 0)
        (void)poll(&wait, 1, -1);
    close(wait.fd);
}

void keeper_end(const char *name)
{
    bool may_have_successor = handover_is_due(name);
    end_supervisor(record_read(name).supervisor);
    if (may_have_successor)
        end_supervisor(record_read(name).supervisor);
}
