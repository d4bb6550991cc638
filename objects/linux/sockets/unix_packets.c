/* Receive queues of Unix domain sockets: data and passed files. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/linux/events/fasync.h"
#include "objects/linux/files/file.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/process/task.h"
#include "objects/linux/sockets/filter.h"
#include "objects/linux/sockets/unix.h"
#include "objects/linux/sockets/unix_sink.h"

static size_t all_queued;
static unsigned files_in_flight, sockets_in_flight;
static uint32_t search_steps; /* of the last search for lost sockets, less what closes have paid */
static uint64_t searched_ns;

/* --- Packets ---------------------------------------------------------------------------------- */

static unsigned count_sockets(const struct packet *packet)
{
    unsigned count = 0;
    for (unsigned i = 0; i < packet->file_count; i++) {
        const struct socket *socket = socket_of_file(packet->files[i]);
        count += socket != NULL && socket->kind == KIND_UNIX;
    }
    return count;
}

/* The files of a packet may be sockets with packets of their own, and so on: those wait here, so
 * that a long chain needs no deep stack. */
static void free_packet(struct packet *packet)
{
    static struct packet *waiting;
    static bool frees;
    packet->next = waiting;
    waiting = packet;
    if (frees)
        return;
    frees = true;
    while ((packet = waiting) != NULL) {
        waiting = packet->next;
        for (unsigned i = 0; i < packet->file_count; i++)
            file_release(packet->files[i]);
        free(packet->files);
        free(packet);
    }
    frees = false;
}

/* They belong to somebody else from now on. */
static void forget_files(struct packet *packet)
{
    files_in_flight -= packet->file_count;
    sockets_in_flight -= count_sockets(packet);
    packet->file_count = 0;
    shortage_released(SHORTAGE_FILES_IN_FLIGHT, files_in_flight, FILES_IN_FLIGHT_MAX);
}

/* The caller wakes blocked writers. */
static void drop_first(struct end *end)
{
    struct packet *packet = end->first;
    end->first = packet->next;
    if (packet == end->socket.urgent)
        end->socket.urgent = NULL;
    end->queued -= packet->bytes + PACKET_COSTS;
    end->unread -= packet->bytes - packet->taken;
    all_queued -= packet->bytes + PACKET_COSTS;
    files_in_flight -= packet->file_count;
    sockets_in_flight -= count_sockets(packet);
    shortage_released(SHORTAGE_FILES_IN_FLIGHT, files_in_flight, FILES_IN_FLIGHT_MAX);
    shortage_released(SHORTAGE_SOCKET_BUFFERS, all_queued, QUEUED_BYTES_MAX);
    free_packet(packet);
}

void drop_packets(struct end *end)
{
    while (end->first != NULL)
        drop_first(end);
    task_event(room_of(end));
}

/* One that was sent before its receiver asked for timestamps gets the present time, as on Linux. */
static uint64_t stamp_of(const struct packet *packet)
{
    uint64_t wall_ns;
    if (!packet->has_stamp)
        return (uint64_t)abi_call(ABI_CALL_WALL_CLOCK, 0, 0, 0);
    memcpy(&wall_ns, packet->data + packet->bytes, sizeof wall_ns);
    return wall_ns;
}

/* Takes ownership of the message's files. */
static struct packet *make_packet(const struct end *end, const struct end *to, const void *data,
                                  size_t bytes, struct ancillary *ancillary)
{
    struct packet *packet = malloc(sizeof *packet + bytes + sizeof(uint64_t));
    struct file **files = NULL;
    unsigned count = ancillary == NULL ? 0 : ancillary->file_count;
    if (packet != NULL && count > 0 && (files = malloc(count * sizeof(struct file *))) == NULL) {
        free(packet);
        packet = NULL;
    }
    if (packet == NULL)
        return NULL;
    *packet =
        (struct packet){.from = end->name, .files = files, .file_count = count, .bytes = bytes};
    if (ancillary != NULL && ancillary->has_sender) {
        packet->has_sender = true;
        packet->sender = ancillary->sender;
    } else if (option_value(&end->socket, SOL_SOCKET, SO_PASSCRED) != 0 ||
               option_value(&to->socket, SOL_SOCKET, SO_PASSCRED) != 0 ||
               to->socket.file == NULL) { /* somebody may ask */
        packet->has_sender = true;
        /* The real ids: a set-user-ID program may write to a socket that its caller chose. */
        packet->sender = (struct ucred){process_current()->id, credentials_current()->uids[REAL],
                                        credentials_current()->gids[REAL]};
    }
    if (count > 0) {
        memcpy(files, ancillary->files, count * sizeof(struct file *));
        ancillary->file_count = 0;
    }
    memcpy(packet->data, data, bytes);
    if (to->socket.type != SOCK_STREAM && socket_wants_stamps(&to->socket)) {
        const uint64_t wall_ns = stamp_of(packet);
        memcpy(packet->data + bytes, &wall_ns, sizeof wall_ns);
        packet->has_stamp = true;
    }
    return packet;
}

static void add_packet(struct end *to, struct packet *packet)
{
    if (to->first == NULL)
        to->first = packet;
    else
        to->last->next = packet;
    to->last = packet;
    to->queued += packet->bytes + PACKET_COSTS;
    to->unread += packet->bytes;
    all_queued += packet->bytes + PACKET_COSTS;
    files_in_flight += packet->file_count;
    sockets_in_flight += count_sockets(packet);
    if (all_queued + PACKET_BYTES_MAX > shortage_share(QUEUED_BYTES_MAX))
        shortage_set(SHORTAGE_SOCKET_BUFFERS, true);
    task_event(to);
}

/* --- Sending ---------------------------------------------------------------------------------- */

/* Whom a datagram goes to. */
static int64_t find_receiver(struct end *end, const struct ancillary *ancillary,
                             struct end **receiver)
{
    if (ancillary != NULL && ancillary->address.bytes > 0 && end->socket.type == SOCK_DGRAM) {
        int64_t error = find_end(&ancillary->address, &end->socket, receiver, NULL);
        if (error != 0)
            return error;
    } else if (end->peer == NULL) {
        return -ENOTCONN;
    } else {
        *receiver = end->peer;
    }
    if ((*receiver)->closed && end->socket.type == SOCK_DGRAM) {
        set_peer(end, NULL);
        return -ECONNREFUSED;
    }
    bool has_another = (*receiver)->peer != NULL && (*receiver)->peer != end;
    return end->socket.type == SOCK_DGRAM && has_another ? -EPERM : 0;
}

size_t unix_message_max(const struct socket *socket)
{
    return (size_t)option_value(socket, SOL_SOCKET, SO_SNDBUF) - 32;
}

/* How many more bytes the end may have waiting. */
static size_t room_in(const struct end *to, const struct socket *from)
{
    size_t buffer = (size_t)option_value(from, SOL_SOCKET, SO_SNDBUF);
    size_t all = socket_is_exempt(from) ? QUEUED_BYTES_MAX : shortage_share(QUEUED_BYTES_MAX);
    size_t left = all_queued < all ? all - all_queued : 0;
    size_t most = buffer < left ? buffer : left, used = to->queued + PACKET_COSTS;
    size_t room = used < most ? most - used : 0;
    return to->first == NULL && room < PACKET_BYTES_SURE ? PACKET_BYTES_SURE : room;
}

bool has_room(const struct end *to, const struct socket *from)
{
    size_t buffer = (size_t)option_value(from, SOL_SOCKET, SO_SNDBUF);
    return to->queued * 4 <= buffer && room_in(to, from) > 0;
}

/* Files count for the sender. Without a connection, they count for the receiver. */
static uint64_t count_files_in_flight(uint32_t user)
{
    uint64_t count = 0;
    for (const struct socket *socket = NULL; (socket = sockets_next(socket)) != NULL;) {
        const struct end *end = socket->kind == KIND_UNIX ? end_of(socket) : NULL;
        if (end == NULL || (end->peer != NULL ? end->peer : end)->socket.user != user)
            continue;
        for (const struct packet *packet = end->first; packet != NULL; packet = packet->next)
            count += packet->file_count;
    }
    return count;
}

int64_t unix_send(struct socket *socket, const void *data, size_t bytes,
                  struct ancillary *ancillary)
{
    struct end *end = end_of(socket), *to;
    bool is_stream = socket->type == SOCK_STREAM;
    if (is_stream && ancillary != NULL && ancillary->address.bytes > 0)
        return end->peer != NULL ? -EISCONN : -EOPNOTSUPP;
    if (!is_stream && bytes > unix_message_max(socket))
        return -EMSGSIZE;
    int failure = is_stream ? 0 : unix_take_failure(socket);
    if (failure != 0)
        return -failure;
    if ((socket->shut & SEND_SHUTDOWN) != 0)
        return -EPIPE;
    int64_t error = find_receiver(end, ancillary, &to);
    if (error != 0)
        return error;
    if (to->closed || (to->socket.shut & RCV_SHUTDOWN) != 0)
        return -EPIPE;
    if (is_stream && bytes == 0)
        return 0;
    if (unix_sink_take(to, data, bytes))
        return (int64_t)bytes;
    if (ancillary != NULL && ancillary->file_count > 0 &&
        !shortage_admits(SHORTAGE_FILES_IN_FLIGHT, files_in_flight, ancillary->file_count,
                         FILES_IN_FLIGHT_MAX, count_files_in_flight))
        return -ETOOMANYREFS;
    size_t room = room_in(to, socket);
    if (room == 0 || (!is_stream && to->first != NULL && bytes > room)) {
        file_await(socket->file, socket->file->awaited, room_of(to));
        return -EAGAIN;
    }
    if (is_stream) {
        room = room < PACKET_BYTES_MAX ? room : PACKET_BYTES_MAX;
        bytes = bytes < room ? bytes : room;
    }
    size_t kept = bytes;
    if (!is_stream) {
        unix_autobind(socket);
        if (!filter_passes(&to->socket, data, &kept))
            return (int64_t)bytes;
    }
    struct packet *packet = make_packet(end, to, data, kept, ancillary);
    if (packet == NULL)
        return -ENOBUFS;
    if (ancillary != NULL && (ancillary->flags & MSG_OOB) != 0) {
        to->socket.urgent = packet;
        if (to->socket.file != NULL)
            listener_report_urgent(to->socket.file);
    }
    add_packet(to, packet);
    return (int64_t)bytes;
}

/* --- Receiving -------------------------------------------------------------------------------- */

/* Nobody said who sent it: then it is nobody. */
static void report_sender(const struct packet *packet, struct ancillary *ancillary)
{
    ancillary->has_sender = true;
    ancillary->sender = packet->has_sender ? packet->sender : (struct ucred){0, 65534, 65534};
}

static void report_files(struct packet *packet, bool leave, struct ancillary *ancillary)
{
    for (unsigned i = 0; i < packet->file_count; i++) {
        packet->files[i]->references += leave;
        ancillary->files[i] = packet->files[i];
    }
    ancillary->file_count = packet->file_count;
    if (!leave)
        forget_files(packet);
}

static void close_files(struct packet *packet)
{
    unsigned count = packet->file_count;
    forget_files(packet);
    while (count > 0)
        file_release(packet->files[--count]);
}

static bool is_same_sender(const struct packet *packet, const struct ancillary *ancillary)
{
    const struct ucred nobody = {0, 65534, 65534};
    return memcmp(packet->has_sender ? &packet->sender : &nobody, &ancillary->sender,
                  sizeof nobody) == 0;
}

static bool is_mark(const struct end *end, const struct packet *packet)
{
    return packet != NULL && end->socket.type == SOCK_STREAM &&
           (packet == end->socket.urgent || packet->taken == packet->bytes);
}

/* Whether reading passes over it. */
static bool is_hidden(const struct end *end, const struct packet *packet)
{
    return is_mark(end, packet) &&
           (packet != end->socket.urgent || !socket_reads_urgent_inline(&end->socket));
}

bool unix_is_at_mark(const struct socket *socket)
{
    return is_mark(end_of(socket), end_of(socket)->first);
}

int64_t unix_receive_urgent(struct socket *socket, uint8_t *byte, bool peeks)
{
    struct end *end = end_of(socket);
    struct packet *packet = socket->urgent;
    if (packet == NULL)
        return -EINVAL;
    *byte = packet->data[0];
    if (peeks)
        return 1;
    packet->taken++;
    end->unread--;
    socket->urgent = NULL;
    if (end->first->next == packet && is_mark(end, end->first)) { /* marks must not pile up */
        drop_first(end);
        task_event(room_of(end));
    }
    return 1;
}

/* Where a call begins: *skip bytes into that packet, by SO_PEEK_OFF. NULL: nothing is there. */
static struct packet *first_to_take(const struct end *end, bool peeks, size_t *skip)
{
    struct packet *packet = end->first;
    *skip = peeks ? end->socket.peek_offset : 0;
    for (; packet != NULL && *skip > 0 && *skip >= packet->bytes - packet->taken;
         packet = packet->next)
        *skip -= packet->bytes - packet->taken;
    while (is_hidden(end, packet))
        packet = packet->next;
    return packet;
}

static void move_peek_offset(struct socket *socket, bool peeks, size_t bytes)
{
    if (!socket->has_peek_offset)
        return;
    if (peeks)
        socket->peek_offset += (uint32_t)bytes;
    else
        socket->peek_offset -= bytes < socket->peek_offset ? (uint32_t)bytes : socket->peek_offset;
}

/* As many packets as there are, up to one with files or an urgent mark, or, if the program wants to
 * know them, up to one of another sender. */
static int64_t take_stream(struct end *end, uint8_t *buffer, size_t bytes, bool leave,
                           struct ancillary *ancillary)
{
    size_t done = 0, skip;
    bool asks = ancillary != NULL && option_value(&end->socket, SOL_SOCKET, SO_PASSCRED) != 0;
    for (struct packet *packet = first_to_take(end, leave, &skip), *next;
         packet != NULL && (done < bytes || bytes == 0); packet = next, skip = 0) {
        next = packet->next;
        if ((asks && ancillary->has_sender && !is_same_sender(packet, ancillary)) ||
            (done > 0 && is_mark(end, packet)))
            break;
        size_t left = packet->bytes - packet->taken - skip;
        size_t got = left < bytes - done ? left : bytes - done;
        if (buffer != NULL)
            memcpy(buffer + done, packet->data + packet->taken + skip, got);
        done += got;
        if (asks)
            report_sender(packet, ancillary);
        if (ancillary != NULL && ancillary->address.bytes == 0)
            ancillary->address = packet->from;
        bool has_files = packet->file_count > 0;
        if (has_files && ancillary != NULL)
            report_files(packet, leave, ancillary);
        if (!leave) {
            packet->taken += got;
            end->unread -= got;
            if (packet->taken == packet->bytes)
                drop_first(end);
            else if (packet->file_count > 0) /* `read` cannot deliver them */
                close_files(packet);
        }
        if (has_files || bytes == 0)
            break;
    }
    move_peek_offset(&end->socket, leave, done);
    return (int64_t)done;
}

static int64_t take_datagram(struct end *end, uint8_t *buffer, size_t bytes, int flags,
                             struct ancillary *ancillary)
{
    bool peeks = (flags & MSG_PEEK) != 0;
    size_t skip;
    struct packet *packet = first_to_take(end, peeks, &skip);
    size_t whole = packet->bytes - skip, got = whole < bytes ? whole : bytes;
    memcpy(buffer, packet->data + skip, got);
    move_peek_offset(&end->socket, peeks, peeks ? got : whole);
    if (ancillary != NULL) {
        ancillary->flags |= whole > bytes ? MSG_TRUNC : 0;
        ancillary->address = packet->from;
        if (option_value(&end->socket, SOL_SOCKET, SO_PASSCRED) != 0)
            report_sender(packet, ancillary);
        if (socket_wants_stamps(&end->socket))
            ancillary_add_timestamp(&end->socket, stamp_of(packet), ancillary);
        report_files(packet, peeks, ancillary);
    }
    if (!peeks)
        drop_first(end);
    return (int64_t)((flags & MSG_TRUNC) != 0 ? whole : got);
}

int unix_take_failure(struct socket *socket)
{
    struct end *end = end_of(socket);
    int failure = end->failure;
    end->failure = 0;
    return failure;
}

int64_t unix_receive(struct socket *socket, void *buffer, size_t bytes, int flags,
                     struct ancillary *ancillary)
{
    struct end *end = end_of(socket);
    if (socket->type != SOCK_DGRAM && end->peer == NULL)
        return socket->type == SOCK_STREAM ? -EINVAL : -ENOTCONN;
    if ((flags & MSG_PEEK) == 0 && is_hidden(end, end->first)) {
        while (is_hidden(end, end->first))
            drop_first(end);
        task_event(room_of(end));
    }
    size_t skip;
    if (first_to_take(end, (flags & MSG_PEEK) != 0, &skip) == NULL) {
        bool ends = (socket->shut & RCV_SHUTDOWN) != 0 &&
                    (socket->type != SOCK_DGRAM ||
                     ((flags & MSG_DONTWAIT) == 0 && (socket->file->flags & O_NONBLOCK) == 0));
        int failure = unix_take_failure(socket);
        return failure != 0 ? -failure : ends ? 0 : -EAGAIN;
    }
    size_t queued = end->queued;
    int64_t got = socket->type == SOCK_STREAM
                      ? take_stream(end, buffer, bytes, (flags & MSG_PEEK) != 0, ancillary)
                      : take_datagram(end, buffer, bytes, flags, ancillary);
    if (end->queued != queued)
        task_event(room_of(end));
    return got;
}

/* --- Lost sockets ----------------------------------------------------------------------------- */

/* A socket can be sent through itself, or two through each other. When nobody has them any more but
 * such packets, nobody can take those. */

static struct end *next_end(const struct end *previous)
{
    const struct socket *socket = sockets_next(previous == NULL ? NULL : &previous->socket);
    while (socket != NULL && socket->kind != KIND_UNIX)
        socket = sockets_next(socket);
    return socket == NULL ? NULL : end_of(socket);
}

static struct end *end_of_file(const struct file *file)
{
    const struct socket *socket = socket_of_file(file);
    return socket != NULL && socket->kind == KIND_UNIX ? end_of(socket) : NULL;
}

static void reach(struct end *end, struct end **reached)
{
    if (end->is_reached)
        return;
    end->is_reached = true;
    end->next_reached = *reached;
    *reached = end;
}

static void reach_packets(const struct end *end, struct end **reached)
{
    for (const struct packet *packet = end->first; packet != NULL; packet = packet->next) {
        for (unsigned i = 0; i < packet->file_count; i++) {
            struct end *other = end_of_file(packet->files[i]);
            if (other != NULL)
                reach(other, reached);
        }
    }
    for (struct end *other = end->waiting; other != NULL; other = other->next)
        reach(other, reached);
}

static void count_in_flight(void)
{
    search_steps = files_in_flight;
    for (const struct socket *any = sockets_next(NULL); any != NULL; any = sockets_next(any))
        search_steps++;
    for (struct end *end = next_end(NULL); end != NULL; end = next_end(end)) {
        end->in_flight = 0;
        end->is_reached = false;
    }
    for (const struct end *end = next_end(NULL); end != NULL; end = next_end(end)) {
        for (const struct packet *packet = end->first; packet != NULL; packet = packet->next) {
            search_steps++;
            for (unsigned i = 0; i < packet->file_count; i++) {
                struct end *other = end_of_file(packet->files[i]);
                if (other != NULL)
                    other->in_flight++;
            }
        }
    }
}

static void search_lost_sockets(void)
{
    static bool looks; /* what it ends closes sockets, which ask for it again */
    if (sockets_in_flight == 0 || looks)
        return;
    looks = true;
    searched_ns = abi_clock();
    struct end *reached = NULL;
    count_in_flight();
    for (struct end *end = next_end(NULL); end != NULL; end = next_end(end)) {
        if (end->socket.file != NULL && end->socket.file->references > end->in_flight)
            reach(end, &reached);
    }
    while (reached != NULL) {
        const struct end *end = reached;
        reached = end->next_reached;
        reach_packets(end, &reached);
    }
    struct end *lost = NULL;
    for (struct end *end = next_end(NULL); end != NULL; end = next_end(end)) {
        if (!end->is_reached && end->first != NULL) {
            end->references++; /* it may stand in its own packets, or in another one's */
            reach(end, &lost);
        }
    }
    while (lost != NULL) {
        struct end *end = lost;
        lost = end->next_reached;
        drop_packets(end);
        end_release(end);
    }
    looks = false;
}

void end_lost_sockets(void)
{
    if (search_steps > LOST_STEPS_A_CLOSE)
        search_steps -= LOST_STEPS_A_CLOSE;
    else
        search_lost_sockets();
}

void end_lost_sockets_in_time(void)
{
    if (sockets_in_flight > 0 && abi_clock() - searched_ns >= LOST_INTERVAL_NS)
        search_lost_sockets();
}
