#include "objects/programs/systemctl/notify.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/record.h"

const char *notify_access(const struct unit *unit)
{
    const char *access = unit_value(unit, "NotifyAccess", "none");
    if (text_is_one_of(access, "main exec all"))
        return access;
    return text_begins(unit_type(unit), "notify") ? "main" : NULL;
}

int notify_open(const char *name)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof address.sun_path, "%s", record_path(name, "notify"));
    (void)unlink(address.sun_path);
    const int listener = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), on = 1;
    if (listener < 0)
        return -1;
    if (setsockopt(listener, SOL_SOCKET, SO_PASSCRED, &on, sizeof on) == 0 &&
        bind(listener, (struct sockaddr *)&address, sizeof address) == 0 &&
        chmod(address.sun_path, 0666) == 0)
        return listener;
    close(listener);
    return -1;
}

bool notify_receive(int listener, struct notice *notice)
{
    char text[NOTICE_BYTES_MAX + 1] = "";
    struct ucred sender;
    union {
        struct cmsghdr header;
        char room[CMSG_SPACE(sizeof sender)]; /* none for file descriptors, so those are closed */
    } control = {0};
    struct msghdr message = {.msg_iov = &(struct iovec){text, NOTICE_BYTES_MAX},
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    if (recvmsg(listener, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) < 0 ||
        control.header.cmsg_type != SCM_CREDENTIALS)
        return false;
    memcpy(&sender, control.room + CMSG_LEN(0), sizeof sender);
    *notice = (struct notice){.sender = sender.pid, .user = sender.uid};
    for (char *rest = text; rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        if (strcmp(line, "READY=1") == 0)
            notice->is_ready = true;
        else if (text_begins(line, "MAINPID="))
            notice->main = (pid_t)strtol(line + strlen("MAINPID="), NULL, 10);
        else if (text_begins(line, "EXTEND_TIMEOUT_USEC="))
            notice->extend_ms = strtoull(line + strlen("EXTEND_TIMEOUT_USEC="), NULL, 10) / 1000;
    }
    return true;
}
