#include "cluster-sim/command/network/switch_log.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/thread.h"

static pthread_t thread;
static int file = -1; /* the log */
static int said = -1; /* the pipe's end from which it is filled */

static void *write_log(void *context)
{
    char text[4096];
    ssize_t got;
    (void)context;
    while ((got = read(said, text, sizeof text)) > 0) {
        if (file_write_all(file, text, (size_t)got) != 0) {
            continue; /* there is nowhere to report it */
        }
    }
    return NULL;
}

/* The process dies when this returns, so give the thread time to write the last messages. */
static void on_abort(int signal_number)
{
    struct pollfd left = {.fd = said, .events = POLLIN};
    (void)signal_number;
    for (unsigned attempt = 0; attempt < 100 && poll(&left, 1, 0) > 0; attempt++) {
        poll(NULL, 0, 10);
    }
    poll(NULL, 0, 10);
}

bool switch_log_begin(void)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return false;
    }
    file = dup(STDERR_FILENO);
    said = ends[0];
    if (file < 0 || !thread_begin(&thread, write_log, NULL)) {
        close(ends[0]);
        close(ends[1]);
        return false;
    }
    fcntl(ends[1], F_SETFL, O_NONBLOCK);
    dup2(ends[1], STDERR_FILENO);
    close(ends[1]);
    signal(SIGABRT, on_abort);
    return true;
}

void switch_log_end(void)
{
    dup2(file, STDERR_FILENO); /* the pipe's last end to write into is closed by it */
    pthread_join(thread, NULL);
}
