/* sendmsg(2), recvmsg(2) and control messages, such as SCM_RIGHTS and SCM_CREDENTIALS. */
#include <asm-generic/errno.h>
#include <linux/ipv6.h>
#include <linux/udp.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/pause.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/sockets/calls.h"
#include "objects/linux/sockets/cursor.h"
#include "objects/linux/sockets/socket.h"
#include "objects/linux/time/calls.h"
#include "objects/linux/time/clock.h"

enum { SCM_RIGHTS = 1, SCM_CREDENTIALS = 2 };

/* struct msghdr and struct mmsghdr. */
struct user_msghdr {
    uint64_t address;
    uint32_t address_bytes, padding;
    uint64_t iovecs, count;
    uint64_t control, control_bytes;
    int32_t flags, more_padding;
};

struct mmsghdr {
    struct user_msghdr message;
    uint32_t bytes, padding;
};

_Static_assert(sizeof(struct user_msghdr) == 56 && sizeof(struct mmsghdr) == 64, "as programs");

/* The head of a control message; its data follow. */
struct user_cmsghdr {
    uint64_t bytes;
    int32_t level, type;
};

#define ALIGNED(bytes) (((bytes) + 7) & ~(uint64_t)7)

/* --- What a program sends beside the bytes ---------------------------------------------------- */

static int64_t take_files(const int32_t *numbers, size_t count, struct ancillary *ancillary)
{
    if (ancillary->file_count + count > PASSED_MAX)
        return -EINVAL;
    for (size_t i = 0; i < count; i++) {
        struct file *file = file_or_path_of(numbers[i]);
        if (file == NULL)
            return -EBADF;
        file->references++;
        ancillary->files[ancillary->file_count++] = file;
    }
    return 0;
}

static bool is_one_of(const uint32_t ids[IDS], uint32_t id)
{
    return id == ids[REAL] || id == ids[EFFECTIVE] || id == ids[SAVED];
}

/* Only a privileged sender may pass credentials other than its own. */
static int64_t take_credentials(const void *data, size_t bytes, struct ancillary *ancillary)
{
    const struct credentials *own = credentials_current();
    struct ucred *sender = &ancillary->sender;
    if (bytes != sizeof *sender)
        return -EINVAL;
    memcpy(sender, data, sizeof *sender);
    sender->pid = pid_to_id(sender->pid);
    if (sender->uid == UINT32_MAX || sender->gid == UINT32_MAX)
        return -EINVAL;
    if ((sender->pid != process_current()->id && !credentials_capable(own, CAP_SYS_ADMIN)) ||
        (!is_one_of(own->uids, sender->uid) && !credentials_capable(own, CAP_SETUID)) ||
        (!is_one_of(own->gids, sender->gid) && !credentials_capable(own, CAP_SETGID)))
        return -EPERM;
    ancillary->has_sender = true;
    return process_of(sender->pid) != NULL ? 0 : -ESRCH;
}

/* A byte of the IP header. With IPv6, -1 means the socket's own. */
static int64_t take_byte(const struct user_cmsghdr *control, const uint8_t *data, size_t bytes,
                         int *value, bool *has_value)
{
    bool six = control->level == IPPROTO_IPV6;
    if (bytes == sizeof *value)
        memcpy(value, data, sizeof *value);
    else if (bytes == 1 && !six && control->type == IP_TOS)
        *value = *data;
    else
        return -EINVAL;
    *has_value = *value >= 0;
    int least = six ? -1 : control->type == IP_TTL ? 1 : 0;
    return *value < least || *value > UINT8_MAX ? -EINVAL : 0;
}

static int64_t take_packet_info(bool six, const uint8_t *data, size_t bytes,
                                struct ancillary *ancillary)
{
    struct address source = {.bytes = sizeof(struct sockaddr_in6), .family = AF_INET6};
    if (bytes < (six ? sizeof(struct in6_pktinfo) : sizeof(struct in_pktinfo)))
        return -EINVAL;
    memcpy(&ancillary->link, data + (six ? offsetof(struct in6_pktinfo, ipi6_ifindex) : 0),
           sizeof ancillary->link);
    if (!six) {
        memcpy(ancillary->source.address, data + offsetof(struct in_pktinfo, ipi_spec_dst),
               sizeof ancillary->source.address);
        return 0;
    }
    memcpy(source.data + offsetof(struct sockaddr_in6, sin6_addr), data, sizeof(struct in6_addr));
    return address_endpoint(&source, AF_INET6, &ancillary->source);
}

/* How one datagram is to be sent. */
static int64_t take_head(const struct socket *socket, const struct user_cmsghdr *control,
                         const uint8_t *data, size_t bytes, struct ancillary *ancillary)
{
    bool six = control->level == IPPROTO_IPV6 && socket->family == AF_INET6;
    if (control->level == IPPROTO_UDP && socket->protocol == IPPROTO_UDP) {
        if (control->type != UDP_SEGMENT || bytes != sizeof ancillary->segment_bytes)
            return -EINVAL;
        memcpy(&ancillary->segment_bytes, data, bytes);
        ancillary->has_segment = true;
    }
    if (control->level != IPPROTO_IP && !six)
        return 0;
    if (control->type == (six ? IPV6_TCLASS : IP_TOS))
        return take_byte(control, data, bytes, &ancillary->service, &ancillary->has_tos);
    if (control->type == (six ? IPV6_HOPLIMIT : IP_TTL))
        return take_byte(control, data, bytes, &ancillary->hops, &ancillary->has_hops);
    if (control->type == (six ? IPV6_PKTINFO : IP_PKTINFO))
        return take_packet_info(six, data, bytes, ancillary);
    return six ? 0 : -EINVAL;
}

static int64_t take_one(const struct socket *socket, const struct user_cmsghdr *control,
                        const uint8_t *data, size_t bytes, struct ancillary *ancillary)
{
    if (socket->family != AF_UNIX)
        return socket->kind == KIND_UDP ? take_head(socket, control, data, bytes, ancillary) : 0;
    if (control->level != SOL_SOCKET)
        return 0;
    if (control->type == SCM_RIGHTS)
        return take_files((const int32_t *)(const void *)data, bytes / sizeof(int32_t), ancillary);
    return control->type == SCM_CREDENTIALS ? take_credentials(data, bytes, ancillary) : -EINVAL;
}

static int64_t take_control(const struct socket *socket, uint64_t user_at, uint64_t bytes,
                            struct ancillary *ancillary)
{
    if (bytes > CONTROL_BYTES_MAX)
        return -ENOBUFS;
    uint8_t *at = task_scratch(bytes + 1);
    if (at == NULL)
        return -ENOBUFS;
    if (!program_take(at, user_at, bytes))
        return -EFAULT;
    int64_t error = 0;
    while (bytes >= sizeof(struct user_cmsghdr) && error == 0) {
        struct user_cmsghdr control;
        memcpy(&control, at, sizeof control);
        if (control.bytes < sizeof control || control.bytes > bytes)
            return -EINVAL;
        error = take_one(socket, &control, at + sizeof control, control.bytes - sizeof control,
                         ancillary);
        uint64_t used = ALIGNED(control.bytes) < bytes ? ALIGNED(control.bytes) : bytes;
        at += used;
        bytes -= used;
    }
    return error;
}

/* --- What a program gets beside the bytes ----------------------------------------------------- */

bool socket_wants_stamps(const struct socket *socket)
{
    return option_value(socket, SOL_SOCKET, SO_TIMESTAMP) != 0 ||
           option_value(socket, SOL_SOCKET, SO_TIMESTAMPNS) != 0;
}

void ancillary_add_timestamp(const struct socket *socket, uint64_t wall_ns,
                             struct ancillary *ancillary)
{
    int64_t time[2] = {(int64_t)(wall_ns / 1000000000u), (int64_t)(wall_ns % 1000000000u)};
    if (option_value(socket, SOL_SOCKET, SO_TIMESTAMPNS) != 0) {
        ancillary_add_cmsg(ancillary, SOL_SOCKET, SO_TIMESTAMPNS, time, sizeof time);
    } else if (option_value(socket, SOL_SOCKET, SO_TIMESTAMP) != 0) {
        time[1] /= 1000;
        ancillary_add_cmsg(ancillary, SOL_SOCKET, SO_TIMESTAMP, time, sizeof time);
    }
}

struct control_room {
    uint64_t at, left;
};

/* Returns whether all of it had room. */
static bool report_control(struct control_room *room, int level, int type, const void *data,
                           size_t bytes)
{
    struct user_cmsghdr control = {sizeof control + bytes, level, type};
    if (room->at == 0 || room->left < sizeof control)
        return false;
    bool fits = control.bytes <= room->left;
    uint64_t used = ALIGNED(control.bytes) < room->left ? ALIGNED(control.bytes) : room->left;
    control.bytes = fits ? control.bytes : room->left;
    if (!program_give(room->at, &control, sizeof control) ||
        !program_give(room->at + sizeof control, data, control.bytes - sizeof control))
        return false;
    room->at += used;
    room->left -= used;
    return fits;
}

/* Files that find no room are closed. */
static bool report_files(struct control_room *room, struct ancillary *ancillary, bool closes)
{
    int32_t numbers[PASSED_MAX];
    unsigned given = 0;
    size_t fit = room->at == 0 || room->left < sizeof(struct user_cmsghdr)
                     ? 0
                     : (room->left - sizeof(struct user_cmsghdr)) / sizeof *numbers;
    fit = fit < ancillary->file_count ? fit : ancillary->file_count;
    size_t wanted = sizeof(struct user_cmsghdr) + fit * sizeof *numbers, reached = wanted;
    if (fit > 0 && (program_write(room->at, &reached) == NULL || reached < wanted))
        fit = 0;
    while (given < fit) {
        struct file *file = ancillary->files[given];
        file->references++;
        int64_t number = file_install_fd(file, 0, closes);
        if (number < 0)
            break;
        numbers[given++] = (int32_t)number;
    }
    bool all = given == ancillary->file_count;
    ancillary_drop_files(ancillary);
    if (given > 0)
        (void)report_control(room, SOL_SOCKET, SCM_RIGHTS, numbers, given * sizeof *numbers);
    return all;
}

/* Returns whether all had room; what there was of it is left in `room`. */
static bool report_all(struct control_room *room, struct ancillary *ancillary, bool closes)
{
    bool fits = true;
    for (unsigned i = 0; i < ancillary->cmsg_count; i++) {
        const struct cmsg *cmsg = &ancillary->cmsgs[i];
        fits = report_control(room, cmsg->level, cmsg->type, cmsg->data, cmsg->bytes) && fits;
    }
    if (ancillary->has_sender) {
        struct ucred sender = ancillary->sender;
        sender.pid = pid_of(sender.pid);
        fits = report_control(room, SOL_SOCKET, SCM_CREDENTIALS, &sender, sizeof sender) && fits;
    }
    if (ancillary->file_count > 0)
        fits = report_files(room, ancillary, closes) && fits;
    return fits;
}

/* --- Calls ------------------------------------------------------------------------------------ */

static int64_t import_iovecs(struct cursor *cursor, const struct user_msghdr *message)
{
    return message->count > MESSAGE_IOVECS_MAX
               ? -EMSGSIZE
               : cursor_of_iovecs(cursor, message->iovecs, (int64_t)message->count);
}

/* *is_whole is set on success: a stream may take only a part. */
static int64_t send_message(int fd, uint64_t user_at, int flags, bool *is_whole)
{
    int64_t error;
    struct user_msghdr message;
    struct cursor cursor;
    struct socket *socket = socket_of_fd(fd, &error);
    if (error != 0)
        return error;
    if (!program_take(&message, user_at, sizeof message))
        return -EFAULT;
    struct ancillary ancillary = {.file_count = 0};
    if ((int32_t)message.address_bytes > ADDRESS_BYTES_MAX)
        message.address_bytes = ADDRESS_BYTES_MAX;
    if (message.address != 0)
        error = address_take(&ancillary.address, message.address, message.address_bytes);
    if (error == 0)
        error = import_iovecs(&cursor, &message);
    if (error == 0 && message.control_bytes != 0)
        error = take_control(socket, message.control, message.control_bytes, &ancillary);
    int64_t sent = error != 0 ? error : socket_send(socket, &cursor, flags, &ancillary);
    ancillary_drop_files(&ancillary);
    *is_whole = error == 0 && cursor.bytes == 0;
    return sent;
}

int64_t linux_sendmsg(int number, uint64_t user_at, int flags)
{
    bool is_whole;
    return send_message(number, user_at, flags, &is_whole);
}

int64_t linux_recvmsg(int fd, uint64_t user_at, int flags)
{
    int64_t error;
    struct user_msghdr message;
    struct cursor cursor;
    struct socket *socket = socket_of_fd(fd, &error);
    if (error != 0)
        return error;
    if (!program_take(&message, user_at, sizeof message))
        return -EFAULT;
    if (message.address != 0 && (int32_t)message.address_bytes < 0)
        return -EINVAL;
    error = import_iovecs(&cursor, &message);
    if (error != 0)
        return error;
    struct ancillary ancillary = {.file_count = 0};
    int64_t got = socket_receive(socket, &cursor, flags, &ancillary);
    if (got < 0)
        return got;
    struct control_room room = {message.control, message.control_bytes};
    bool fits = report_all(&room, &ancillary, (flags & MSG_CMSG_CLOEXEC) != 0);
    if (message.address != 0) {
        error = address_give(&ancillary.address, message.address, message.address_bytes);
        message.address_bytes = ancillary.address.bytes;
    }
    message.flags = ancillary.flags | (fits ? 0 : MSG_CTRUNC) | (flags & MSG_CMSG_CLOEXEC);
    message.control_bytes -= room.left;
    if (error == 0 && !program_give(user_at, &message, sizeof message))
        error = -EFAULT;
    return error != 0 ? error : got;
}

/* Where the count of a message's bytes stands. */
static uint64_t bytes_at(uint64_t messages, unsigned i)
{
    return messages + i * sizeof(struct mmsghdr) + offsetof(struct mmsghdr, bytes);
}

/* Behind a message of `bytes`; *work counts since others last ran. False: the task is to end. */
static bool end_message(uint32_t bytes, uint64_t *work)
{
    task_drop_scratch(task_current());
    *work += bytes + CALL_CHUNK_BYTES / CALL_CHUNK_MESSAGES;
    if (*work < CALL_CHUNK_BYTES && !entry_watch.tick_is_due)
        return true;
    *work = 0;
    return pause_for_others();
}

int64_t linux_sendmmsg(int fd, uint64_t messages, unsigned count, int flags)
{
    int64_t error;
    if (socket_of_fd(fd, &error) == NULL)
        return error;
    count = count < MESSAGE_IOVECS_MAX ? count : MESSAGE_IOVECS_MAX;
    uint64_t work = 0;
    for (unsigned i = 0; i < count; i++) {
        bool is_whole = false;
        int64_t sent = send_message(fd, messages + i * sizeof(struct mmsghdr),
                                    flags | (i > 0 ? LATER_ONE : 0), &is_whole);
        const uint32_t bytes = (uint32_t)sent;
        if (sent >= 0 && !program_give(bytes_at(messages, i), &bytes, sizeof bytes))
            sent = -EFAULT;
        if (sent < 0)
            return i > 0 ? (int64_t)i : sent;
        if (!is_whole || !end_message(bytes, &work))
            return i + 1;
    }
    return count;
}

/* False: none is left. */
static bool give_time_left(uint64_t to, uint64_t deadline_ns)
{
    uint64_t now_ns = abi_clock(), ns = deadline_ns > now_ns ? deadline_ns - now_ns : 0;
    const uint64_t left[2] = {ns / 1000000000u, ns % 1000000000u};
    (void)program_give(to, left, sizeof left);
    return ns > 0;
}

/* The time is looked at behind each message only, as on Linux. */
int64_t linux_recvmmsg(int fd, uint64_t messages, unsigned count, int flags, uint64_t timeout)
{
    struct linux_time time_left;
    if (timeout != 0 && !program_take(&time_left, timeout, sizeof time_left))
        return -EFAULT;
    if (timeout != 0 && !time_is_valid(&time_left))
        return -EINVAL;
    int64_t error;
    if (socket_of_fd(fd, &error) == NULL)
        return error;
    uint64_t deadline_ns = timeout == 0 ? ABI_NEVER : deadline_after(&time_left), work = 0;
    for (unsigned i = 0; i < count; i++) {
        int64_t got = linux_recvmsg(fd, messages + i * sizeof(struct mmsghdr),
                                    (flags & ~MSG_WAITFORONE) | (i > 0 ? LATER_ONE : 0));
        const uint32_t bytes = (uint32_t)got;
        if (got >= 0 && !program_give(bytes_at(messages, i), &bytes, sizeof bytes))
            got = -EFAULT;
        if (got < 0)
            return i > 0 ? (int64_t)i : got;
        if ((flags & MSG_WAITFORONE) != 0)
            flags |= MSG_DONTWAIT;
        if ((timeout != 0 && !give_time_left(timeout, deadline_ns)) || !end_message(bytes, &work))
            return i + 1;
    }
    return count;
}
