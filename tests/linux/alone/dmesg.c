/* Causes two messages of the kernel log, and prints them by each action of syslog(2). */
#include <stdio.h>
#include <sys/klog.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { READ = 2, READ_ALL, READ_CLEAR, CLEAR, SIZE_UNREAD = 9 };

static char text[4096];
static int *volatile nowhere = (int *)0x10;

static void print(int action, int bytes)
{
    const int got = klogctl(action, text, bytes);
    printf("%.*s", got < 0 ? 0 : got, text);
}

int main(void)
{
    if (klogctl(CLEAR, NULL, 0) != 0 || klogctl(READ, text, sizeof text) <= 0)
        return 1;
    syscall(SYS_vserver);
    if (fork() == 0)
        *nowhere = 1;
    wait(NULL);
    print(READ_ALL, sizeof text);
    print(READ_CLEAR, sizeof text);
    print(READ_ALL, sizeof text);
    while (klogctl(SIZE_UNREAD, NULL, 0) > 0)
        print(READ, 7);
    if (setuid(1000) == 0 && klogctl(READ_ALL, text, sizeof text) < 0)
        puts("refused");
    return 0;
}
