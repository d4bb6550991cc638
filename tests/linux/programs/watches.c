/* What inotify tells of files, and of folders that have them. */
#include <fcntl.h>
#include <sys/inotify.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "said.h"

static int watcher;

static void tell(const char *after)
{
    static char events[65536] __attribute__((aligned(8)));
    int ready = 0;
    SAY(ioctl(watcher, FIONREAD, &ready));
    ssize_t bytes = read(watcher, events, sizeof events);
    printf("%s: %s\n", after, bytes == ready || bytes < 0 ? "all at once" : "not all");
    for (ssize_t at = 0; at < bytes;) {
        const struct inotify_event *event = (const void *)(events + at);
        printf("  watch %d: %x%s %s\n", event->wd, event->mask, event->cookie != 0 ? ", moved" : "",
               event->len > 0 ? event->name : "-");
        at += (ssize_t)(sizeof *event + event->len);
    }
}

int main(void)
{
    const char *folder = enter_directory();
    char byte;
    watcher = inotify_init1(IN_NONBLOCK);
    mkdir("watched", 0755);
    mkdir("other", 0755);
    int file = open("watched/file", O_CREAT | O_RDWR, 0644);
    SAY(inotify_add_watch(watcher, "watched", IN_ALL_EVENTS));
    SAY(inotify_add_watch(watcher, "watched/file", IN_ALL_EVENTS));
    SAY(inotify_add_watch(watcher, "none", IN_ALL_EVENTS));
    SAY(inotify_add_watch(watcher, "watched", 0));
    SAY(inotify_add_watch(watcher, "watched/file", IN_ALL_EVENTS | IN_ONLYDIR));
    SAY(inotify_add_watch(watcher, "watched/file", IN_ALL_EVENTS | IN_MASK_CREATE));
    SAY(inotify_add_watch(watcher, nowhere, IN_ALL_EVENTS));
    SAY(inotify_add_watch(0, "watched", IN_ALL_EVENTS));
    SAY(read(watcher, &byte, 1));
    SAY(write(file, "text", 4));
    SAY(pread(file, &byte, 1, 0));
    SAY(fchmod(file, 0600));
    SAY(read(watcher, &byte, 1));
    tell("changes");
    SAY(mkdir("watched/folder", 0755));
    SAY(rename("watched/file", "watched/new"));
    SAY(rename("watched/folder", "other/folder"));
    SAY(rename("other/folder", "watched/back"));
    SAY(rmdir("watched/back"));
    tell("names");
    SAY(unlink("watched/new"));
    SAY(write(file, "text", 4));
    SAY(close(file));
    tell("an end");
    SAY(inotify_rm_watch(watcher, 1));
    SAY(inotify_rm_watch(watcher, 1));
    tell("no watch");
    SAY(inotify_add_watch(watcher, "watched", IN_DELETE_SELF | IN_ONESHOT));
    SAY(rmdir("watched"));
    tell("once");
    SAY(close(watcher));
    return leave_folder(folder);
}
