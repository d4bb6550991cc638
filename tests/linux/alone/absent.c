/* Makes a system call that worlds do not implement, and prints the error. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int main(void)
{
    (void)syscall(SYS_io_uring_setup, 0, NULL);
    return puts(strerrorname_np(errno)) < 0;
}
