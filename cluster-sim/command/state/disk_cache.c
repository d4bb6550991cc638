#include "cluster-sim/command/state/disk_cache.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include "cluster-sim/command/state/cluster.h"

static int open_image(unsigned node)
{
    char path[NODE_PATH_BYTES];
    return open(node_path(path, node, "disk.img"), O_RDONLY | O_CLOEXEC);
}

/* `bytes` 0: to the end. Linux keeps dirty pages, so they are written first. That is no fsync,
 * which QEMU would have to wait for. */
static int drop(int image, off_t from, off_t bytes)
{
    const unsigned flags =
        SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    (void)sync_file_range(image, from, bytes, flags); /* QEMU's flush reports a failed write */
    const int error = posix_fadvise(image, from, bytes, POSIX_FADV_DONTNEED);
    close(image);
    return error;
}

int disk_cache_drop_piece(unsigned node, uint64_t from)
{
    const int image = open_image(node);
    return image < 0 ? errno : drop(image, (off_t)from, DISK_CACHE_PIECE_BYTES);
}

static void *drop_whole(void *image)
{
    (void)drop((int)(intptr_t)image, 0, 0);
    return NULL;
}

/* Signals stay with the event loop. A failure is tried again when it is due next. */
static void drop_in_thread(unsigned node)
{
    sigset_t all, before;
    pthread_t thread;
    const int image = open_image(node);
    if (image < 0) {
        return;
    }
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    if (pthread_create(&thread, NULL, drop_whole, (void *)(intptr_t)image) == 0) {
        pthread_detach(thread);
    } else {
        close(image);
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

void disk_cache_tend(node_set nodes, uint64_t now_ms, uint64_t *due_ms)
{
    if (now_ms < *due_ms) {
        return;
    }
    FOR_EACH_NODE (node, *due_ms != 0 ? nodes : 0) {
        drop_in_thread(node);
    }
    *due_ms = now_ms + DISK_CACHE_AGE_MS_MAX;
}
