#include "objects/programs/systemctl/sandbox/requests.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "objects/programs/common/base.h"
#include "objects/programs/systemctl/launch.h"
#include "objects/programs/systemctl/limits.h"
#include "objects/programs/systemctl/record.h"
#include "objects/programs/systemctl/sandbox/sandbox.h"
#include "objects/world/services/places.h"

#define SERVER "(request)" /* the name of the supervisor's child */

/* One message has the arguments, each with its NUL, and the two outputs. The reply is one byte: the
 * exit code. */
struct request {
    char text[REQUEST_BYTES_MAX];
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int[2]))];
    struct iovec data;
};

static struct msghdr message_of(struct request *request, size_t bytes)
{
    request->data = (struct iovec){request->text, bytes};
    return (struct msghdr){.msg_iov = &request->data,
                           .msg_iovlen = 1,
                           .msg_control = request->control,
                           .msg_controllen = sizeof request->control};
}

static struct sockaddr_un address_of(pid_t supervisor)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    (void)snprintf(address.sun_path, sizeof address.sun_path, SERVICES_STATE "/%d.requests",
                   supervisor);
    return address;
}

/* --- The supervisor --------------------------------------------------------------------------- */

int requests_open(void)
{
    const struct sockaddr_un address = address_of(getpid());
    const int listener = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    (void)unlink(address.sun_path);
    if (bind(listener, (const struct sockaddr *)&address, sizeof address) == 0 &&
        chmod(address.sun_path, 0600) == 0 && listen(listener, SOMAXCONN) == 0)
        return listener;
    close(listener);
    return -1;
}

void requests_close(int listener)
{
    if (listener < 0)
        return;
    close(listener);
    (void)unlink((struct sockaddr_un[]) { address_of(getpid()) } -> sun_path);
}

static _Noreturn void serve(int connection)
{
    static struct request request;
    struct msghdr message = message_of(&request, sizeof request.text - 1);
    struct list words = {0};
    int outputs[2];
    (void)prctl(PR_SET_NAME, SERVER);
    const ssize_t bytes = recvmsg(connection, &message, 0);
    const struct cmsghdr *control = CMSG_FIRSTHDR(&message);
    if (bytes <= 0 || control == NULL || control->cmsg_len != CMSG_LEN(sizeof outputs) ||
        !sandbox_leave())
        _exit(1);
    memcpy(outputs, request.control + CMSG_LEN(0), sizeof outputs);
    (void)dup2(outputs[0], STDOUT_FILENO);
    (void)dup2(outputs[1], STDERR_FILENO);
    connection = dup2(connection, STDERR_FILENO + 1);
    launch_leave_caller(connection + 1);
    list_add(&words, "systemctl");
    for (ssize_t at = 0; at < bytes; at += (ssize_t)strlen(request.text + at) + 1)
        list_add(&words, request.text + at);
    const pid_t child = must(fork(), "run systemctl");
    if (child == 0) {
        close(connection);
        must(execve(SERVICES_PROGRAM, words.items, (char *[]){(char *)LAUNCH_PATH, NULL}),
             "run systemctl");
    }
    _exit(write(connection, &(uint8_t){(uint8_t)await_exit(child)}, 1) != 1);
}

void requests_take(int listener)
{
    struct ucred peer;
    const int connection = accept4(listener, NULL, NULL, SOCK_CLOEXEC);
    if (getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer}) == 0 &&
        peer.uid == 0 && fork() == 0)
        serve(connection);
    close(connection);
}

/* --- The caller ------------------------------------------------------------------------------- */

/* 0: the caller belongs to no service, or runs for a request. */
static pid_t find_supervisor(void)
{
    const char *named = getenv(REQUESTS_VARIABLE);
    pid_t process = named != NULL ? (pid_t)strtol(named, NULL, 10) : getppid();
    for (int i = 0; i < FAMILY_MAX && process > 0; i++) {
        const char *facts = text_of_file(text_of("/proc/%d/stat", process));
        if (facts == NULL || strstr(facts, " (" SERVER ") ") != NULL)
            return 0;
        if (strstr(facts, " (" SERVICES_SUPERVISOR ") ") != NULL)
            return process;
        if (sscanf(strrchr(facts, ')'), ") %*c %d", &process) != 1)
            return 0;
    }
    return 0;
}

void requests_forward(char *const *words)
{
    static struct request request;
    static const int outputs[] = {STDOUT_FILENO, STDERR_FILENO};
    const struct sockaddr_un address = address_of(find_supervisor());
    size_t bytes = 0;
    uint8_t code;
    if (access(address.sun_path, F_OK) != 0)
        return;
    const int connection =
        must(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0), "reach the service manager");
    const int result = connect(connection, (const struct sockaddr *)&address, sizeof address);
    if (result != 0 && errno == ECONNREFUSED) /* a killed supervisor had the same process id */
        return;
    must(result, "reach the service manager");
    for (words++; *words != NULL; bytes += strlen(*words++) + 1) {
        if (strlen(*words) + 1 >= sizeof request.text - bytes)
            exit(complain("the arguments have more than %d bytes", REQUEST_BYTES_MAX));
        memcpy(request.text + bytes, *words, strlen(*words) + 1);
    }
    const struct msghdr message = message_of(&request, bytes);
    *CMSG_FIRSTHDR(&message) = (struct cmsghdr){
        .cmsg_len = CMSG_LEN(sizeof outputs), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(request.control + CMSG_LEN(0), outputs, sizeof outputs);
    must(sendmsg(connection, &message, MSG_NOSIGNAL), "ask the service manager");
    exit(read(connection, &code, 1) == 1 ? code : complain("the service manager did not answer"));
}
