/* epoll(7). The ready list is in event order, as on Linux. A file leaves it when found not ready,
 * or with EPOLLET as soon as it is reported. */
#include "objects/linux/events/epoll.h"

#include <asm-generic/errno.h>
#include <linux/eventpoll.h>
#include <linux/fcntl.h>
#include <linux/poll.h>
#include <stdlib.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/events/calls.h"
#include "objects/linux/events/limits.h"
#include "objects/linux/events/poll.h"
#include "objects/linux/files/file.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"
#include "objects/linux/time/clock.h"

struct watched {
    struct observer observer; /* first: of the file */
    struct epoll *epoll;
    struct watched *next, **link; /* of the same epoll */
    struct watched *next_queued, **queue_link;
    int number;
    bool queued;
    bool off; /* disabled by EPOLLONESHOT */
    struct epoll_event event;
};

struct epoll {
    struct file *file;
    struct watched *first;
    struct watched *queue, **queue_end;
    uint64_t looked; /* the last search that came here, */
    unsigned below;  /* ... and what it found: a depth of epolls, or readiness */
};

static uint64_t searches;
STATE_VARIABLE(bool, is_in_pass);
STATE_VARIABLE(uint32_t, watched_count); /* without those made by earlier releases */

static uint64_t watches_limit(void)
{
    return shortage_limit_for_user(sysctl_get(SYSCTL_EPOLL_WATCHES));
}

void epolls_begin_pass(void)
{
    searches++;
    STATE(is_in_pass) = true;
}

void epolls_end_pass(void)
{
    STATE(is_in_pass) = false;
}

static void enqueue(struct watched *watched)
{
    struct epoll *epoll = watched->epoll;
    if (watched->queued)
        return;
    watched->queued = true;
    watched->next_queued = NULL;
    watched->queue_link = epoll->queue_end;
    *epoll->queue_end = watched;
    epoll->queue_end = &watched->next_queued;
}

static void leave_queue(struct watched *watched)
{
    if (!watched->queued)
        return;
    *watched->queue_link = watched->next_queued;
    if (watched->next_queued != NULL)
        watched->next_queued->queue_link = watched->queue_link;
    else
        watched->epoll->queue_end = watched->queue_link;
    watched->queued = false;
}

struct file *epoll_note_change(struct observer *observer)
{
    struct watched *watched = (struct watched *)observer;
    searches++;
    enqueue(watched);
    return watched->epoll->file;
}

/* --- What is ready ---------------------------------------------------------------------------- */

static unsigned ready_of(const struct watched *watched)
{
    unsigned wanted = watched->event.events & ~(unsigned)(EPOLLET | EPOLLONESHOT);
    return watched->off ? 0 : file_ready(watched->observer.file) & (wanted | POLLERR | POLLHUP);
}

/* Report up to `count` events. Files that become ready by themselves stay in the queue. */
static int64_t gather(struct epoll *epoll, uint64_t events, int count, uint64_t *due_ns)
{
    int found = 0;
    struct watched *again = NULL, *next; /* the first that was put behind the others */
    for (struct watched *watched = epoll->queue;
         watched != NULL && watched != again && found < count; watched = next) {
        next = watched->next_queued;
        unsigned ready = ready_of(watched);
        uint64_t file_ns = file_due_ns(watched->observer.file);
        *due_ns = file_ns < *due_ns ? file_ns : *due_ns;
        bool comes_by_itself = file_ns != ABI_NEVER;
        if (ready == 0 && comes_by_itself)
            continue;
        const struct epoll_event event = {.events = ready, .data = watched->event.data};
        if (ready != 0 &&
            !program_give(events + (uint64_t)found * sizeof event, &event, sizeof event))
            return found > 0 ? found : -EFAULT;
        leave_queue(watched);
        if (ready == 0)
            continue;
        found++;
        if ((watched->event.events & EPOLLONESHOT) != 0)
            watched->off = true;
        else if ((watched->event.events & EPOLLET) == 0 || comes_by_itself)
            enqueue(watched); /* behind those that have not had their turn */
        if (again == NULL && watched->queued)
            again = watched;
    }
    return found;
}

/* --- As a file -------------------------------------------------------------------------------- */

/* The paths through nested epolls multiply with each level, so a search visits each epoll once. Both
 * searches recurse at most EPOLLS_NESTED_MAX deep. */
static bool search_ready(const struct file *file)
{
    struct epoll *epoll = file->state;
    if (epoll->looked == searches)
        return epoll->below != 0;
    bool ready = false;
    for (const struct watched *watched = epoll->queue; watched != NULL && !ready;
         watched = watched->next_queued) {
        const struct file *inner = watched->observer.file;
        if (inner->kind != file->kind)
            ready = ready_of(watched) != 0;
        else if (!watched->off && (watched->event.events & (POLLIN | POLLRDNORM)) != 0)
            ready = search_ready(inner);
    }
    epoll->looked = searches;
    epoll->below = ready;
    return ready;
}

static uint64_t search_due_ns(const struct file *file)
{
    uint64_t due_ns = ABI_NEVER;
    const struct epoll *epoll = file->state;
    if (file->due_search == searches)
        return file->found_due_ns;
    for (const struct watched *watched = epoll->queue; watched != NULL;
         watched = watched->next_queued) {
        const struct file *inner = watched->observer.file;
        uint64_t file_ns = inner->kind == file->kind ? search_due_ns(inner) : file_due_ns(inner);
        due_ns = file_ns < due_ns ? file_ns : due_ns;
    }
    epoll->file->due_search = searches;
    epoll->file->found_due_ns = due_ns;
    return due_ns;
}

static unsigned epoll_ready(struct file *file)
{
    searches += !STATE(is_in_pass);
    return search_ready(file) ? POLLIN : 0;
}

static uint64_t epoll_due_ns(const struct file *file)
{
    searches += !STATE(is_in_pass);
    return search_due_ns(file);
}

static void drop(struct watched *watched)
{
    leave_queue(watched);
    observer_leave(&watched->observer);
    *watched->link = watched->next;
    if (watched->next != NULL)
        watched->next->link = watched->link;
    free(watched);
    STATE(watched_count) -= STATE(watched_count) > 0;
    shortage_released(SHORTAGE_EPOLL_WATCHES, STATE(watched_count), watches_limit());
}

static void epoll_close(struct file *file)
{
    struct epoll *epoll = file->state;
    for (struct watched *watched = epoll->first, *next; watched != NULL; watched = next) {
        next = watched->next;
        drop(watched);
    }
    free(epoll);
}

static void epoll_describe(const struct file *file, struct text *text)
{
    const struct watched *watched = ((const struct epoll *)file->state)->first;
    for (unsigned i = 0; watched != NULL && i < FDINFO_LINES_MAX; watched = watched->next, i++)
        text_add(text, "tfd: %8d events: %8x data: %16llx\n", watched->number,
                 watched->event.events | EPOLLERR | EPOLLHUP, watched->event.data);
}

KEPT(137)
static const struct file_operations epoll_kind = {.name = "[eventpoll]",
                                                  .mode = 0600,
                                                  .poll = epoll_ready,
                                                  .due_ns = epoll_due_ns,
                                                  .close = epoll_close,
                                                  .show_fdinfo = epoll_describe};

void epolls_forget(struct file *file)
{
    for (struct observer *observer = file->observers, *next; observer != NULL; observer = next) {
        next = observer->next;
        if (observer->kind == OBSERVER_EPOLL)
            drop((struct watched *)observer);
    }
}

int64_t linux_epoll_create1(uint32_t flags)
{
    if ((flags & ~(uint32_t)O_CLOEXEC) != 0)
        return -EINVAL;
    struct epoll *epoll = calloc(1, sizeof *epoll);
    if (epoll == NULL)
        return -ENOMEM;
    epoll->queue_end = &epoll->queue;
    struct file *file = epoll->file = file_new(&epoll_kind, O_RDWR, epoll);
    if (file == NULL)
        free(epoll);
    return file_install_fd(file, 0, (flags & O_CLOEXEC) != 0);
}

int64_t linux_epoll_create(int size)
{
    return size <= 0 ? -EINVAL : linux_epoll_create1(0);
}

/* --- What is watched -------------------------------------------------------------------------- */

/* How many epolls stand below, one in another. There is no circle yet, and none is too deep, so this
 * comes to its end after EPOLLS_NESTED_MAX steps. `sought` stands below: more than EPOLLS_NESTED_MAX. */
static unsigned count_below(struct epoll *epoll, const struct epoll *sought)
{
    if (epoll == sought)
        return EPOLLS_NESTED_MAX + 1;
    if (epoll->looked == searches)
        return epoll->below;
    unsigned most = 0;
    for (const struct watched *watched = epoll->first; watched != NULL; watched = watched->next) {
        const struct file *file = watched->observer.file;
        unsigned below = file->kind == &epoll_kind ? 1 + count_below(file->state, sought) : 0;
        most = below > most ? below : most;
    }
    epoll->looked = searches;
    return epoll->below = most;
}

static unsigned count_above(struct epoll *epoll)
{
    if (epoll->looked == searches)
        return epoll->below;
    unsigned most = 0;
    for (struct observer *observer = epoll->file->observers; observer != NULL;
         observer = observer->next) {
        unsigned above = observer->kind == OBSERVER_EPOLL
                             ? 1 + count_above(((struct watched *)observer)->epoll)
                             : 0;
        most = above > most ? above : most;
    }
    epoll->looked = searches;
    return epoll->below = most;
}

static bool is_too_deep(struct epoll *epoll, struct epoll *inner)
{
    searches++;
    unsigned below = count_below(inner, epoll);
    searches++;
    return below > EPOLLS_NESTED_MAX || below + 1 + count_above(epoll) > EPOLLS_NESTED_MAX;
}

/* The same file may be watched by several numbers. */
static struct watched *find(const struct epoll *epoll, const struct file *file, int number)
{
    for (struct observer *observer = file->observers; observer != NULL; observer = observer->next) {
        struct watched *watched = (struct watched *)observer;
        if (observer->kind == OBSERVER_EPOLL && watched->epoll == epoll &&
            watched->number == number)
            return watched;
    }
    return NULL;
}

static uint64_t weigh_watches(const struct file *file)
{
    struct epoll *epoll = file->state;
    if (file->kind != &epoll_kind || epoll->looked == searches)
        return 0;
    epoll->looked = searches;
    uint64_t count = 0;
    for (const struct watched *watched = epoll->first; watched != NULL; watched = watched->next)
        count++;
    return count;
}

static uint64_t count_watches(uint32_t user)
{
    searches++;
    return census_sum_files(user, weigh_watches);
}

static int64_t add(struct epoll *epoll, struct file *file, int number, struct watched **added)
{
    if (file->kind == &epoll_kind && is_too_deep(epoll, file->state))
        return -ELOOP;
    if (!shortage_admits(SHORTAGE_EPOLL_WATCHES, STATE(watched_count), 1, watches_limit(),
                         count_watches))
        return -ENOSPC;
    struct watched *watched = calloc(1, sizeof *watched);
    if (watched == NULL)
        return -ENOMEM;
    STATE(watched_count)++;
    *watched = (struct watched){.observer = {.kind = OBSERVER_EPOLL},
                                .epoll = epoll,
                                .next = epoll->first,
                                .link = &epoll->first,
                                .number = number};
    if (watched->next != NULL)
        watched->next->link = &watched->next;
    epoll->first = watched;
    observer_join(&watched->observer, file);
    *added = watched;
    return 0;
}

/* All who wait are woken all the same, which Linux allows. */
static bool fits_exclusive(int operation, uint32_t events, const struct file *file,
                           const struct watched *watched)
{
    const uint32_t allowed = EPOLLIN | EPOLLOUT | EPOLLERR | EPOLLHUP | EPOLLWAKEUP | EPOLLET;
    if (operation == EPOLL_CTL_MOD)
        return ((events | (watched == NULL ? 0 : watched->event.events)) & EPOLLEXCLUSIVE) == 0;
    return (events & EPOLLEXCLUSIVE) == 0 ||
           (file->kind != &epoll_kind && (events & ~(allowed | EPOLLEXCLUSIVE)) == 0);
}

int64_t linux_epoll_ctl(int fd, int operation, int watched_number, uint64_t event_at)
{
    struct epoll_event event = {0};
    if (operation != EPOLL_CTL_DEL && !program_take(&event, event_at, sizeof event))
        return -EFAULT;
    struct file *file = file_of(fd), *other = file_of(watched_number);
    if (file == NULL || other == NULL)
        return -EBADF;
    if (other->kind->poll == NULL)
        return -EPERM;
    if (file->kind != &epoll_kind || file == other || operation < EPOLL_CTL_ADD ||
        operation > EPOLL_CTL_MOD)
        return -EINVAL;
    struct epoll *epoll = file->state;
    struct watched *watched = find(epoll, other, watched_number);
    if (!fits_exclusive(operation, event.events, other, watched))
        return -EINVAL;
    if ((watched != NULL) != (operation != EPOLL_CTL_ADD))
        return watched != NULL ? -EEXIST : -ENOENT;
    if (operation == EPOLL_CTL_DEL) {
        drop(watched);
        return 0;
    }
    int64_t error = watched == NULL ? add(epoll, other, watched_number, &watched) : 0;
    if (error != 0)
        return error;
    watched->event = event;
    watched->off = false;
    if (ready_of(watched) != 0 || file_due_ns(other) != ABI_NEVER) {
        enqueue(watched);
        observers_note_change(file);
    }
    return 0;
}

/* --- Waiting ---------------------------------------------------------------------------------- */

static int64_t wait_for_events(int fd, uint64_t events, int count, uint64_t deadline_ns)
{
    struct file *file = file_of(fd);
    if (file == NULL || file->kind != &epoll_kind || count <= 0)
        return file == NULL ? -EBADF : -EINVAL;
    for (int64_t error = 0;;) {
        uint64_t due_ns = deadline_ns;
        epolls_begin_pass();
        int64_t found = gather(file->state, events, count, &due_ns);
        epolls_end_pass();
        if (found != 0 || error != 0)
            return found != 0 ? found : error;
        if (deadline_ns == 0 || (deadline_ns != ABI_NEVER && abi_clock() >= deadline_ns))
            return 0;
        error = file_wait_for_change(file, due_ns);
    }
}

int64_t linux_epoll_pwait(int number, uint64_t events, int count, int timeout_ms, uint64_t mask,
                          size_t mask_bytes)
{
    int64_t error = poll_block(mask, mask_bytes);
    return error != 0 ? error : wait_for_events(number, events, count, deadline_ms(timeout_ms));
}

int64_t linux_epoll_pwait2(int number, uint64_t events, int count, uint64_t timeout, uint64_t mask,
                           size_t mask_bytes)
{
    uint64_t deadline_ns;
    int64_t error = poll_deadline(timeout, &deadline_ns);
    if (error == 0)
        error = poll_block(mask, mask_bytes);
    return error != 0 ? error : wait_for_events(number, events, count, deadline_ns);
}

int64_t linux_epoll_wait(int number, uint64_t events, int count, int timeout_ms)
{
    return wait_for_events(number, events, count, deadline_ms(timeout_ms));
}

struct table_use table_use_epoll_watches(void)
{
    return (struct table_use){STATE(watched_count), watches_limit()};
}
