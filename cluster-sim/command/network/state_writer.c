#include "cluster-sim/command/network/state_writer.h"

#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/thread.h"

static void *keep(void *context)
{
    struct keeper *keeper = context;
    static char text[COMMAND_SMALL_FILE_BYTES_MAX];
    pthread_mutex_lock(&keeper->lock);
    while (!keeper->ending || keeper->kept != keeper->wanted) {
        if (keeper->kept == keeper->wanted) {
            pthread_cond_wait(&keeper->changed, &keeper->lock);
            continue;
        }
        uint64_t number = keeper->wanted;
        size_t bytes = keeper->bytes;
        memcpy(text, keeper->text, bytes);
        pthread_mutex_unlock(&keeper->lock);
        int error = file_write("network", text, bytes);
        if (error != 0) {
            fprintf(stderr, "switch: cannot keep forwards and cuts in `network`: %s\n",
                    strerror(error));
        }
        pthread_mutex_lock(&keeper->lock);
        keeper->kept = number;
        thread_wake(keeper->wake);
    }
    pthread_mutex_unlock(&keeper->lock);
    return NULL;
}

bool keeper_begin(struct keeper *keeper, int wake)
{
    keeper->wake = wake;
    pthread_mutex_init(&keeper->lock, NULL);
    pthread_cond_init(&keeper->changed, NULL);
    return thread_begin(&keeper->thread, keep, keeper);
}

uint64_t keeper_keep(struct keeper *keeper, const char *text, size_t bytes)
{
    pthread_mutex_lock(&keeper->lock);
    memcpy(keeper->text, text, bytes);
    keeper->bytes = bytes;
    uint64_t number = ++keeper->wanted;
    pthread_cond_signal(&keeper->changed);
    pthread_mutex_unlock(&keeper->lock);
    return number;
}

uint64_t keeper_kept(struct keeper *keeper)
{
    pthread_mutex_lock(&keeper->lock);
    uint64_t kept = keeper->kept;
    pthread_mutex_unlock(&keeper->lock);
    return kept;
}

void keeper_end(struct keeper *keeper)
{
    pthread_mutex_lock(&keeper->lock);
    keeper->ending = true;
    pthread_cond_signal(&keeper->changed);
    pthread_mutex_unlock(&keeper->lock);
    pthread_join(keeper->thread, NULL);
}
