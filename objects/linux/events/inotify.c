/* A watch is in two lists: its inode's, for event delivery, and its inotify instance's. */
#include "objects/linux/events/inotify.h"

#include <asm-generic/errno.h>
#include <asm/ioctls.h>
#include <linux/fcntl.h>
#include <linux/inotify.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/gates.h"
#include "objects/core/state.h"
#include "objects/linux/events/calls.h"
#include "objects/linux/events/limits.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/paths.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/lib/text.h"
#include "objects/linux/mounts/volume.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/credentials.h"
#include "objects/linux/process/shortage.h"

#define NAME_ALIGNED(bytes) (((bytes) + 15) & ~(size_t)15)

/* What a program will read: a struct inotify_event, then a name with zeros behind it. */
struct queued_event {
    struct queued_event *next;
    size_t bytes;
    uint32_t event[]; /* variable length */
};

struct watch {
    struct watch *next, **link; /* of the same inode */
    struct watch *next_of_watcher, **link_of_watcher;
    struct watcher *watcher;
    struct inode *inode;
    int number;
    uint32_t mask;
};

struct watcher {
    struct watch *watches;
    int last_number;
    struct queued_event *first, *last;
    struct queued_event *overflow; /* preallocated; NULL: already queued */
    unsigned count;
    size_t bytes;
    int last_free;   /* the numbers after last_number are free up to it; 0: up to INT32_MAX */
    uint64_t census; /* the last scan that has counted it */
    uint64_t reserved[2];
};

static unsigned watcher_count, watch_count;
STATE_VARIABLE(uint64_t, inotify_census);

static uint64_t watchers_limit(void)
{
    return shortage_limit_for_user(sysctl_get(SYSCTL_INOTIFY_INSTANCES));
}

static uint64_t watches_limit(void)
{
    return shortage_limit_for_user(sysctl_get(SYSCTL_INOTIFY_WATCHES));
}

/* --- Telling ---------------------------------------------------------------------------------- */

static struct queued_event *reported_new(int number, uint32_t mask, uint32_t cookie,
                                         const char *name)
{
    size_t name_bytes = name == NULL ? 0 : NAME_ALIGNED(strlen(name) + 1);
    size_t bytes = sizeof(struct inotify_event) + name_bytes;
    struct queued_event *reported = calloc(1, sizeof *reported + bytes);
    if (reported == NULL)
        return NULL;
    struct inotify_event *event = (void *)reported->event;
    reported->bytes = bytes;
    event->wd = number;
    event->mask = mask;
    event->cookie = cookie;
    event->len = (uint32_t)name_bytes;
    if (name != NULL)
        memcpy(event->name, name, strlen(name));
    return reported;
}

/* Without room, queues IN_Q_OVERFLOW, once until it has been read. */
static void report(struct watcher *watcher, int number, uint32_t mask, uint32_t cookie,
                   const char *name)
{
    struct queued_event *reported = watcher->count >= sysctl_get(SYSCTL_INOTIFY_EVENTS)
                                        ? NULL
                                        : reported_new(number, mask, cookie, name);
    const struct queued_event *last = watcher->last;
    if (reported != NULL && last != NULL && last->bytes == reported->bytes &&
        memcmp(last->event, reported->event, reported->bytes) == 0) {
        free(reported); /* the same once more */
        return;
    }
    if (reported == NULL) {
        reported = watcher->overflow;
        watcher->overflow = NULL;
    }
    if (reported == NULL)
        return;
    *(watcher->last == NULL ? &watcher->first : &watcher->last->next) = reported;
    watcher->last = reported;
    watcher->count++;
    watcher->bytes += reported->bytes;
    task_event(watcher);
}

static void remove_watch(struct watch *watch)
{
    *watch->link = watch->next;
    if (watch->next != NULL)
        watch->next->link = watch->link;
    *watch->link_of_watcher = watch->next_of_watcher;
    if (watch->next_of_watcher != NULL)
        watch->next_of_watcher->link_of_watcher = watch->link_of_watcher;
    report(watch->watcher, watch->number, IN_IGNORED, 0, NULL);
    watch_count--;
    shortage_released(SHORTAGE_INOTIFY_WATCHES, watch_count, watches_limit());
    free(watch);
}

/* `name` is the affected entry of `inode`. */
static void notify_watches(const struct inode *inode, const char *name, const struct inode *subject,
                           uint32_t what, uint32_t cookie)
{
    bool by_file = (what & (FILE_ITSELF | IN_ATTRIB | IN_DELETE | IN_DELETE_SELF)) == 0;
    what &= ~(uint32_t)FILE_ITSELF;
    uint32_t mask = what | (S_ISDIR(subject->mode) && what != IN_DELETE_SELF ? IN_ISDIR : 0);
    for (struct watch *watch = inode->watches, *next; watch != NULL; watch = next) {
        next = watch->next;
        bool leaves_out = (watch->mask & IN_EXCL_UNLINK) != 0 && subject->nlink == 0 && by_file;
        if ((watch->mask & what) == 0 || leaves_out)
            continue;
        report(watch->watcher, watch->number, mask, cookie, name);
        if ((watch->mask & IN_ONESHOT) != 0)
            remove_watch(watch);
    }
}

void inotify_notify_name(const struct inode *dir, const char *name, const struct inode *inode,
                         uint32_t what, uint32_t cookie)
{
    notify_watches(dir, name, inode, what, cookie);
}

void inotify_notify(const struct inode *inode, uint32_t what)
{
    if (watch_count == 0 || inode == NULL)
        return;
    const struct dentry *name = inode->aliases != NULL ? inode->aliases : inode->unlinked_dentry;
    if (name != NULL)
        notify_watches(name->dir, name->name, inode, what, 0);
    notify_watches(inode, NULL, inode, what, 0);
}

void inotify_end_inode(const struct inode *inode)
{
    for (struct watch *watch = inode->watches, *next; watch != NULL; watch = next) {
        next = watch->next;
        if ((watch->mask & IN_DELETE_SELF) != 0)
            report(watch->watcher, watch->number, IN_DELETE_SELF, 0, NULL);
        remove_watch(watch);
    }
}

/* --- As a file -------------------------------------------------------------------------------- */

static void drop_first(struct watcher *watcher)
{
    struct queued_event *reported = watcher->first;
    watcher->first = reported->next;
    if (watcher->first == NULL)
        watcher->last = NULL;
    watcher->count--;
    watcher->bytes -= reported->bytes;
    reported->next = NULL;
    if (((const struct inotify_event *)(const void *)reported->event)->mask == IN_Q_OVERFLOW)
        watcher->overflow = reported;
    else
        free(reported);
}

static int64_t watcher_read(struct file *file, void *buffer, size_t bytes)
{
    struct watcher *watcher = file->state;
    size_t done = 0;
    if (watcher->first == NULL)
        return -EAGAIN;
    while (watcher->first != NULL && watcher->first->bytes <= bytes - done) {
        memcpy((char *)buffer + done, watcher->first->event, watcher->first->bytes);
        done += watcher->first->bytes;
        drop_first(watcher);
    }
    return done > 0 ? (int64_t)done : -EINVAL;
}

static unsigned watcher_ready(struct file *file)
{
    return ((const struct watcher *)file->state)->first != NULL ? POLLIN : 0;
}

static int64_t watcher_control(struct file *file, uint64_t request, uint64_t argument)
{
    if ((uint32_t)request != FIONREAD)
        return -ENOTTY;
    return ioctl_put_int(argument, (int32_t)((const struct watcher *)file->state)->bytes);
}

static void watcher_close(struct file *file)
{
    struct watcher *watcher = file->state;
    for (struct watch *watch = watcher->watches, *next; watch != NULL; watch = next) {
        next = watch->next_of_watcher;
        remove_watch(watch);
    }
    while (watcher->first != NULL)
        drop_first(watcher);
    free(watcher->overflow);
    free(watcher);
    watcher_count--;
    shortage_released(SHORTAGE_INOTIFY_INSTANCES, watcher_count, watchers_limit());
}

static void watcher_describe(const struct file *file, struct text *text)
{
    const struct watch *watch = ((const struct watcher *)file->state)->watches;
    for (unsigned i = 0; watch != NULL && i < FDINFO_LINES_MAX; watch = watch->next_of_watcher, i++)
        text_add(text, "inotify wd:%x ino:%lx sdev:%x mask:%x ignored_mask:0\n",
                 (unsigned)watch->number, watch->inode->ino, volume_of(watch->inode)->number,
                 watch->mask);
}

KEPT(140)
static const struct file_operations watcher_kind = {.name = "inotify",
                                                    .mode = 0600,
                                                    .read = watcher_read,
                                                    .poll = watcher_ready,
                                                    .ioctl = watcher_control,
                                                    .close = watcher_close,
                                                    .show_fdinfo = watcher_describe};

/* --- Calls ------------------------------------------------------------------------------------ */

/* NULL: the file is no instance, or this scan has met it before. */
static const struct watcher *visit(const struct file *file)
{
    struct watcher *watcher = file->state;
    if (file->kind != &watcher_kind || watcher->census == STATE(inotify_census))
        return NULL;
    watcher->census = STATE(inotify_census);
    return watcher;
}

static uint64_t weigh_watcher(const struct file *file)
{
    return visit(file) != NULL;
}

static uint64_t count_watchers(uint32_t user)
{
    STATE(inotify_census)++;
    return census_sum_files(user, weigh_watcher);
}

static uint64_t weigh_watches(const struct file *file)
{
    const struct watcher *watcher = visit(file);
    uint64_t count = 0;
    for (const struct watch *at = watcher == NULL ? NULL : watcher->watches; at != NULL;
         at = at->next_of_watcher)
        count++;
    return count;
}

static uint64_t count_watches(uint32_t user)
{
    STATE(inotify_census)++;
    return census_sum_files(user, weigh_watches);
}

int64_t linux_inotify_init1(uint32_t flags)
{
    if ((flags & ~(uint32_t)(O_NONBLOCK | O_CLOEXEC)) != 0)
        return -EINVAL;
    if (!shortage_admits(SHORTAGE_INOTIFY_INSTANCES, watcher_count, 1, watchers_limit(),
                         count_watchers))
        return -EMFILE;
    struct watcher *watcher = calloc(1, sizeof *watcher);
    struct queued_event *overflow = reported_new(-1, IN_Q_OVERFLOW, 0, NULL);
    struct file *file = watcher == NULL || overflow == NULL
                            ? NULL
                            : file_new(&watcher_kind, flags & O_NONBLOCK, watcher);
    if (file == NULL) {
        free(watcher);
        free(overflow);
        return -ENOMEM;
    }
    watcher->overflow = overflow;
    watcher_count++;
    return file_install_fd(file, 0, (flags & O_CLOEXEC) != 0);
}

int64_t linux_inotify_init(void)
{
    return linux_inotify_init1(0);
}

/* -EBADF, -EINVAL: the number is no watcher's. */
static int64_t watcher_of(int fd, struct watcher **watcher)
{
    const struct file *file = file_of(fd);
    if (file == NULL || file->kind != &watcher_kind)
        return file == NULL ? -EBADF : -EINVAL;
    *watcher = file->state;
    return 0;
}

/* When the free numbers end, bisection finds another range, in 31 passes at most. */
static int new_number(struct watcher *watcher)
{
    if (watcher->last_number != (watcher->last_free == 0 ? INT32_MAX : watcher->last_free))
        return ++watcher->last_number;
    int first = 1, last = INT32_MAX;
    for (bool is_free = false; !is_free;) {
        const int middle = first + (last - first) / 2;
        unsigned used[2] = {0};
        for (const struct watch *at = watcher->watches; at != NULL; at = at->next_of_watcher)
            used[at->number > middle] += at->number >= first && at->number <= last;
        if (used[0] <= used[1])
            last = middle;
        else
            first = middle + 1;
        is_free = used[0] == 0 || used[1] == 0;
    }
    watcher->last_free = last;
    return watcher->last_number = first;
}

static int64_t add_watch(struct watcher *watcher, struct inode *inode, uint32_t mask)
{
    bool has_room =
        shortage_admits(SHORTAGE_INOTIFY_WATCHES, watch_count, 1, watches_limit(), count_watches);
    struct watch *watch = has_room ? calloc(1, sizeof *watch) : NULL;
    if (watch == NULL)
        return -ENOSPC;
    *watch = (struct watch){.next = inode->watches,
                            .link = &inode->watches,
                            .next_of_watcher = watcher->watches,
                            .link_of_watcher = &watcher->watches,
                            .watcher = watcher,
                            .inode = inode,
                            .number = new_number(watcher),
                            .mask = mask};
    if (watch->next != NULL)
        watch->next->link = &watch->next;
    if (watch->next_of_watcher != NULL)
        watch->next_of_watcher->link_of_watcher = &watch->next_of_watcher;
    inode->watches = watcher->watches = watch;
    watch_count++;
    return watch->number;
}

int64_t linux_inotify_add_watch(int number, uint64_t path, uint32_t mask)
{
    struct watcher *watcher;
    struct path_lookup lookup;
    if ((mask & (IN_ALL_EVENTS | IN_ONESHOT | IN_ONLYDIR | IN_DONT_FOLLOW | IN_MASK_ADD)) == 0 ||
        (mask & (IN_MASK_ADD | IN_MASK_CREATE)) == (IN_MASK_ADD | IN_MASK_CREATE))
        return -EINVAL;
    int64_t error = watcher_of(number, &watcher);
    if (error == 0)
        error = path_find(AT_FDCWD, path, (mask & IN_DONT_FOLLOW) == 0, &lookup);
    if (error == 0)
        error = credentials_permit(credentials_current(), lookup.inode, MAY_READ);
    if (error == 0 && (mask & IN_ONLYDIR) != 0 && !S_ISDIR(lookup.inode->mode))
        error = -ENOTDIR;
    if (error != 0)
        return error;
    uint32_t kept = mask & (IN_ALL_EVENTS | IN_ONESHOT | IN_EXCL_UNLINK);
    struct watch *watch = lookup.inode->watches;
    while (watch != NULL && watch->watcher != watcher)
        watch = watch->next;
    if (watch == NULL)
        return add_watch(watcher, lookup.inode, kept);
    if ((mask & IN_MASK_CREATE) != 0)
        return -EEXIST;
    watch->mask = (mask & IN_MASK_ADD) != 0 ? watch->mask | kept : kept;
    return watch->number;
}

int64_t linux_inotify_rm_watch(int number, int watch_number)
{
    struct watcher *watcher;
    int64_t error = watcher_of(number, &watcher);
    if (error != 0)
        return error;
    struct watch *watch = watcher->watches;
    while (watch != NULL && watch->number != watch_number)
        watch = watch->next_of_watcher;
    if (watch == NULL)
        return -EINVAL;
    remove_watch(watch);
    return 0;
}

struct table_use table_use_inotify_instances(void)
{
    return (struct table_use){watcher_count, watchers_limit()};
}

struct table_use table_use_inotify_watches(void)
{
    return (struct table_use){watch_count, watches_limit()};
}
