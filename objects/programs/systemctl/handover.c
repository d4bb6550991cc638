#include "objects/programs/systemctl/handover.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "objects/programs/systemctl/launch.h"
#include "objects/world/services/places.h"

static const char *path_of(const char *name, const char *file)
{
    return text_of(SERVICES_RUNTIME_UNITS "/%s.d/%s", name, file);
}

bool handover_is_due(const char *name)
{
    return access(path_of(name, SERVICES_HANDOVER), F_OK) == 0;
}

void handover_clear(const char *name)
{
    if (unlink(path_of(name, SERVICES_HANDOVER)) == 0)
        (void)rmdir(path_of(name, ""));
}

void handover_give(void)
{
    pid_t process = fork();
    if (process == 0) {
        launch_leave_caller(STDERR_FILENO + 1);
        execl(SERVICES_PROGRAM, SERVICES_SUPERVISOR, SERVICES_HANDOVER_OPTION, (char *)NULL);
        _exit(LAUNCH_FAILED);
    }
    if (process > 0)
        (void)waitpid(process, NULL, 0);
}

/* The old supervisor's pipe is about to lose its reader. */
static bool leave_output(void)
{
    int nothing = open("/dev/null", O_RDWR);
    bool has_left =
        nothing >= 0 && dup2(nothing, STDOUT_FILENO) >= 0 && dup2(nothing, STDERR_FILENO) >= 0;
    if (nothing > STDERR_FILENO)
        close(nothing);
    return has_left;
}

const char *handover_take(struct record *record)
{
    struct list names = record_names();
    for (size_t i = 0; i < names.count; i++) {
        *record = record_read(names.items[i]);
        if (record->supervisor != 0 && record->supervisor == getppid())
            return leave_output() && record_take_over(names.items[i], record->supervisor)
                       ? names.items[i]
                       : NULL;
    }
    return NULL;
}
