/* File leases. */
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>

#include "said.h"

static sigset_t notices;

static void await_notice(int file)
{
    siginfo_t info;
    SAY(sigwaitinfo(&notices, &info));
    printf("code %d, band %ld, ours %d\n", info.si_code, info.si_band, info.si_fd == file);
    SAY(fcntl(file, F_GETLEASE));
}

int main(void)
{
    const char *folder = enter_directory();
    const int writer = creat("file", 0600), file = open("file", O_RDONLY);
    (void)sigaddset(&notices, SIGUSR1);
    (void)sigprocmask(SIG_BLOCK, &notices, NULL);
    for (int type = 0; type < 4; type++)
        SAY(fcntl(file, F_SETLEASE, type));
    SAY(close(writer));
    SAY(fcntl(file, F_SETSIG, SIGUSR1));
    SAY(fcntl(file, F_SETLEASE, F_WRLCK));
    SAY(fcntl(file, F_GETLEASE));
    SAY(open("file", O_RDONLY | O_NONBLOCK));
    await_notice(file);
    SAY(fcntl(file, F_SETLEASE, F_RDLCK));
    SAY(close(open("file", O_RDONLY)));

    if (fork() == 0)
        _exit(truncate("file", 5));
    await_notice(file);
    SAY(lseek(file, 0, SEEK_END));
    SAY(fcntl(file, F_SETLEASE, F_UNLCK));
    (void)wait(NULL);
    SAY(lseek(file, 0, SEEK_END));
    SAY(fcntl(file, F_GETSIG));

    SAY(fcntl(file, F_SETLEASE, F_RDLCK));
    SAY(close(file));
    SAY(close(open("file", O_RDWR | O_NONBLOCK)));
    return leave_folder(folder);
}
