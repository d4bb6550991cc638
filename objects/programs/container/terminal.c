#include "objects/programs/container/terminal.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <termios.h>
#include <unistd.h>

#include "objects/programs/common/base.h"

union rights {
    struct cmsghdr header;
    char bytes[CMSG_SPACE(sizeof(struct terminal))];
};

static struct msghdr message_of(union rights *rights)
{
    static char byte;
    static struct iovec data = {&byte, 1};
    return (struct msghdr){
        .msg_iov = &data, .msg_iovlen = 1, .msg_control = rights, .msg_controllen = sizeof *rights};
}

static void send_terminal(int socket, const struct terminal *terminal)
{
    union rights rights = {.header = {.cmsg_len = CMSG_LEN(sizeof *terminal),
                                      .cmsg_level = SOL_SOCKET,
                                      .cmsg_type = SCM_RIGHTS}};
    const struct msghdr message = message_of(&rights);
    memcpy(rights.bytes + CMSG_LEN(0), terminal, sizeof *terminal);
    must(sendmsg(socket, &message, 0), "send the terminal");
}

void terminal_create(int socket)
{
    struct termios modes;
    const int master = must(posix_openpt(O_RDWR | O_NOCTTY | O_NONBLOCK), "create a terminal");
    must(unlockpt(master), "unlock the terminal");
    const int slave = must(open(ptsname(master), O_RDWR | O_NOCTTY), "open the terminal");
    must(tcgetattr(slave, &modes), "read the terminal's modes");
    modes.c_oflag &= ~(tcflag_t)ONLCR; /* the log's lines end without CR */
    must(tcsetattr(slave, TCSANOW, &modes), "set the terminal's modes");
    must(ioctl(slave, TIOCSCTTY, 0), "take the terminal");
    must(setenv("TERM", "xterm", 1), "set TERM");
    send_terminal(socket, &(struct terminal){master, slave});
    for (int file = STDIN_FILENO; file <= STDERR_FILENO; file++)
        must(dup2(slave, file), "connect the terminal");
    close(master);
    close(slave);
}

struct terminal terminal_receive(int socket)
{
    struct terminal terminal = {-1, -1};
    union rights rights = {0};
    struct msghdr message = message_of(&rights);
    if (must(recvmsg(socket, &message, MSG_CMSG_CLOEXEC), "wait for the container") == 0)
        return terminal;
    if (rights.header.cmsg_len != CMSG_LEN(sizeof terminal))
        die("the container's terminal has not arrived");
    memcpy(&terminal, rights.bytes + CMSG_LEN(0), sizeof terminal);
    return terminal;
}

void terminal_close(struct terminal *terminal)
{
    if (terminal->master < 0)
        return;
    close(terminal->master);
    close(terminal->slave);
    *terminal = (struct terminal){-1, -1};
}
