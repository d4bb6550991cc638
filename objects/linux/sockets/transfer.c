/* Sending and receiving for all address families: blocking, and restarted system calls. */
#include <asm-generic/errno.h>
#include <asm/signal.h>
#include <linux/poll.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/sockets/calls.h"
#include "objects/linux/sockets/cursor.h"
#include "objects/linux/sockets/ip.h"
#include "objects/linux/sockets/unix.h"

/* Returns how much of the pieces went, or an error: of a message all or nothing. */
static int64_t send_once(struct socket *socket, struct cursor *cursor, int flags,
                         struct ancillary *ancillary)
{
    const struct socket_operations *kind = kind_of(socket);
    bool is_stream = socket->type == SOCK_STREAM;
    const void *data;
    size_t bytes = cursor->bytes;
    ancillary->flags = flags;
    if ((flags & MSG_OOB) != 0 && bytes > 1) { /* the last byte is the urgent one, and goes alone */
        ancillary->flags &= ~MSG_OOB;
        bytes--;
    }
    if (is_stream && bytes > SEND_CHUNK_BYTES)
        bytes = SEND_CHUNK_BYTES;
    if (!is_stream && bytes > kind->message_max(socket))
        return socket->kind == KIND_UDP ? udp_refuse_length(socket, ancillary) : -EMSGSIZE;
    int64_t error = cursor_read(cursor, bytes, &data);
    if (error != 0)
        return error;
    int64_t sent = kind->send(socket, data, bytes, ancillary);
    cursor_wipe(cursor, data, bytes);
    if (sent > 0)
        cursor_pass(cursor, (size_t)sent);
    return sent;
}

/* A call that is made again has dealt with the first bytes already (struct call_record). */
static int64_t pass_done(struct cursor *cursor)
{
    struct call_record *record = &task_current()->record;
    uint64_t left = record->done - record->passed;
    size_t bytes = cursor->bytes < left ? cursor->bytes : left;
    cursor_pass(cursor, bytes);
    record->passed += bytes;
    return (int64_t)bytes;
}

static void note_done(int64_t bytes)
{
    struct call_record *record = &task_current()->record;
    record->done += (uint64_t)bytes;
    record->passed += (uint64_t)bytes;
}

/* A call that has a result already leaves an error to the next one. */
static bool has_failed(const struct socket *socket)
{
    return (kind_of(socket)->ready(socket) & POLLERR) != 0;
}

static int64_t end_with(int64_t done, int64_t error, int flags)
{
    return done > 0 && (flags & LATER_ONE) != 0 ? done : task_part(done, error);
}

int64_t socket_send(struct socket *socket, struct cursor *cursor, int flags,
                    struct ancillary *ancillary)
{
    struct file *file = socket->file;
    uint64_t deadline_ns = file_deadline(file->write_timeout_ns);
    if (socket->kind == KIND_TCP
            ? (flags & MSG_FASTOPEN) != 0
            : (flags & MSG_OOB) != 0 && (socket->type != SOCK_STREAM || cursor->bytes == 0))
        return -EOPNOTSUPP;
    int64_t done = pass_done(cursor);
    if (done > 0 && cursor->bytes == 0)
        return done;
    if (done > 0) /* they went with the first bytes */
        ancillary_drop_files(ancillary);
    for (int64_t paused_at = done;;) {
        if (done - paused_at >= CALL_CHUNK_BYTES) {
            paused_at = done;
            /* A wait that is over at once lets others run, and keeps the file open meanwhile. */
            if (file_wait(file, socket, abi_clock()) != 0)
                return end_with(done, -ERESTARTSYS, flags);
        }
        if (done > 0 && has_failed(socket))
            return done;
        int64_t sent = send_once(socket, cursor, flags, ancillary);
        if (sent >= 0) {
            done += sent;
            note_done(sent);
            if (cursor->bytes == 0 || socket->type != SOCK_STREAM)
                return done;
            continue;
        }
        if (sent == -EPIPE && done == 0 && !file->no_sigpipe && (flags & MSG_NOSIGNAL) == 0)
            signal_send(process_current(), NULL, SIGPIPE);
        if (sent == -EAGAIN)
            sent = socket_wait(file, file->awaited_too != NULL ? file->awaited_too : file->awaited,
                               flags, deadline_ns);
        if (sent != 0)
            return end_with(done, sent, flags);
    }
}

/* What is there now, as far as it has room. */
static int64_t receive_once(struct socket *socket, struct cursor *cursor, int flags,
                            struct ancillary *ancillary)
{
    const struct socket_operations *kind = kind_of(socket);
    bool throws_away = socket->kind == KIND_TCP && (flags & MSG_TRUNC) != 0;
    size_t bytes = socket->has_peek_offset ? end_of(socket)->unread : kind->unread(socket);
    bytes = bytes < cursor->bytes ? bytes : cursor->bytes;
    void *room;
    int64_t error = cursor_room(cursor, throws_away ? 0 : bytes, &room);
    if (error != 0 && socket->type != SOCK_STREAM) { /* the message is lost, as on Linux */
        (void)kind->receive(socket, cursor, 0, flags, ancillary);
        ancillary_drop_files(ancillary);
    }
    if (error != 0)
        return error;
    int64_t got = kind->receive(socket, room, bytes, flags, ancillary);
    if (got <= 0)
        return got;
    size_t given = (size_t)got < bytes ? (size_t)got : bytes;
    if (throws_away)
        cursor_pass(cursor, given);
    else
        cursor_give(cursor, room, given);
    return socket->type != SOCK_STREAM && (flags & MSG_TRUNC) != 0 ? got : (int64_t)given;
}

static int64_t bytes_to_wait_for(const struct socket *socket, int flags)
{
    if (socket->type != SOCK_STREAM || ((flags & MSG_PEEK) != 0 && socket->kind != KIND_TCP))
        return 1;
    if ((flags & MSG_WAITALL) != 0)
        return INT64_MAX;
    return socket->has_low_water ? option_value(socket, SOL_SOCKET, SO_RCVLOWAT) : 1;
}

/* It never waits. */
static int64_t receive_urgent(struct socket *socket, struct cursor *cursor, int flags,
                              struct ancillary *ancillary)
{
    uint8_t byte;
    void *room;
    if (socket_reads_urgent_inline(socket))
        return -EINVAL;
    int64_t got = kind_of(socket)->receive_urgent(socket, &byte, (flags & MSG_PEEK) != 0);
    if (got <= 0)
        return got;
    ancillary->flags |= MSG_OOB | (cursor->bytes == 0 ? MSG_TRUNC : 0);
    if (cursor->bytes == 0)
        return 0;
    int64_t error = cursor_room(cursor, 1, &room);
    if (error != 0)
        return error;
    memcpy(room, &byte, 1);
    cursor_give(cursor, room, 1);
    return 1;
}

int64_t socket_receive(struct socket *socket, struct cursor *cursor, int flags,
                       struct ancillary *ancillary)
{
    struct file *file = socket->file;
    uint64_t deadline_ns = file_deadline(file->read_timeout_ns);
    int64_t enough = bytes_to_wait_for(socket, flags);
    if ((flags & MSG_OOB) != 0 && (socket->kind != KIND_UDP || socket->protocol != IPPROTO_UDP))
        return socket->type == SOCK_STREAM ? receive_urgent(socket, cursor, flags, ancillary)
                                           : -EOPNOTSUPP;
    if ((flags & MSG_ERRQUEUE) != 0)
        return socket->kind == KIND_UDP ? udp_receive_error(socket, cursor, ancillary) : -EAGAIN;
    int64_t done = pass_done(cursor);
    if (done > 0 && cursor->bytes == 0)
        return done;
    const bool peeks = (flags & MSG_PEEK) != 0;
    const size_t wanted = (size_t)enough < cursor->bytes ? (size_t)enough : cursor->bytes;
    for (;;) {
        if (done > 0 && socket->type == SOCK_STREAM && kind_of(socket)->is_at_mark(socket))
            return done;
        if (done > 0 && kind_of(socket)->unread(socket) == 0 && has_failed(socket))
            return done;
        if (done == 0 && (flags & LATER_ONE) != 0 && has_failed(socket))
            return -EAGAIN;
        if (peeks && wanted > 1 && tcp_peek_waits(socket, wanted)) {
            const int64_t error = socket_wait(file, file->awaited, flags, deadline_ns);
            if (error == 0)
                continue;
            if (task_part(1, error) < 0) /* a live update restarts the call */
                return error;
        }
        int64_t got = receive_once(socket, cursor, flags, ancillary);
        if (got > 0) {
            done += got;
            note_done(got);
            if (peeks || done >= enough || cursor->bytes == 0 || ancillary->file_count > 0)
                return done;
            continue;
        }
        if (got == -EAGAIN)
            got = socket_wait(file, file->awaited, flags, deadline_ns);
        else
            return done > 0 ? done : got;
        if (got != 0)
            return end_with(done, got, flags);
    }
}

void ancillary_add_cmsg(struct ancillary *ancillary, int level, int type, const void *data,
                        uint32_t bytes)
{
    unsigned place = 0;
    while (place < ancillary->cmsg_count &&
           (ancillary->cmsgs[place].level != level || ancillary->cmsgs[place].type != type))
        place++;
    if (place == CMSGS_MAX)
        return;
    ancillary->cmsgs[place] = (struct cmsg){.level = level, .type = type, .bytes = bytes};
    memcpy(ancillary->cmsgs[place].data, data, bytes);
    if (place == ancillary->cmsg_count)
        ancillary->cmsg_count++;
}

void ancillary_drop_files(struct ancillary *ancillary)
{
    while (ancillary->file_count > 0)
        file_release(ancillary->files[--ancillary->file_count]);
}

int64_t linux_sendto(int fd, uint64_t data, size_t bytes, int flags, uint64_t to, uint32_t to_bytes)
{
    int64_t error;
    struct cursor cursor;
    struct socket *socket = socket_of_fd(fd, &error);
    struct ancillary ancillary = {.file_count = 0};
    if (!program_could_have(data, bytes))
        return -EFAULT;
    if (error == 0 && to != 0)
        error = address_take(&ancillary.address, to, to_bytes);
    if (error != 0)
        return error;
    cursor_of_buffer(&cursor, data, bytes);
    return socket_send(socket, &cursor, flags, &ancillary);
}

int64_t linux_recvfrom(int fd, uint64_t buffer, size_t bytes, int flags, uint64_t from,
                       uint64_t room_at)
{
    int64_t error;
    struct cursor cursor;
    struct socket *socket = socket_of_fd(fd, &error);
    if (!program_could_have(buffer, bytes))
        return -EFAULT;
    if (error != 0)
        return error;
    struct ancillary ancillary = {.file_count = 0};
    cursor_of_buffer(&cursor, buffer, bytes);
    int64_t got = socket_receive(socket, &cursor, flags, &ancillary);
    ancillary_drop_files(&ancillary);
    if (got < 0 || from == 0)
        return got;
    error = address_copy_out(&ancillary.address, from, room_at);
    return error != 0 ? error : got;
}
