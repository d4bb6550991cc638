/* Buffers where no program ever has memory: refused before a call does anything, also when they are
 * empty. Missing memory below that ends a call only when it is touched. */
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "said.h"

static void *volatile beyond = (void *)~0ul;

static void both(const char *name, int file)
{
    char got[4];
    struct iovec pieces[2] = {{beyond, 0}, {got, sizeof got}};
    struct iovec missing[2] = {{nowhere, 0}, {got, sizeof got}};
    printf("-- %s\n", name);
    SAY(read(file, beyond, 0));
    SAY(read(file, beyond, 1));
    SAY(read(file, got, ~0ul));
    SAY(read(file, nowhere, 0));
    SAY(readv(file, pieces, 2));
    SAY(write(file, beyond, 0));
    SAY(write(file, got, ~0ul));
    SAY(write(file, nowhere, 0));
    SAY(writev(file, pieces, 2));
    SAY(writev(file, missing, 2));
    SAY(readv(file, missing, 2));
}

static void places(int file)
{
    char got[4];
    struct iovec pieces[2] = {{got, sizeof got}, {beyond, 0}};
    printf("-- at places\n");
    SAY(pread(file, beyond, 0, 0));
    SAY(pwrite(file, beyond, 0, 0));
    SAY(preadv(file, pieces, 2, 0));
    SAY(pwritev(file, pieces, 2, 0));
}

int main(void)
{
    const char *folder = enter_directory();
    int ends[2], file = open("file", O_CREAT | O_RDWR, 0644);
    both("a file", file);
    places(file);
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0 || write(ends[1], "abcdefgh", 8) != 8)
        return 1;
    both("a socket", ends[0]);
    SAY(recv(ends[0], beyond, 0, 0));
    SAY(send(ends[0], beyond, 0, 0));
    if (pipe(ends) != 0)
        return 1;
    both("a pipe, to write", ends[1]);
    return leave_folder(folder);
}
