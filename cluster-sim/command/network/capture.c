#include "cluster-sim/command/network/capture.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/thread.h"

struct pcap_header {
    uint32_t magic;
    uint16_t version_major;
    uint16_t version_minor;
    int32_t zone;
    uint32_t accuracy;
    uint32_t frame_bytes_max;
    uint32_t link_type;          /* 1: Ethernet */
};

struct pcap_record {
    uint32_t seconds;
    uint32_t microseconds;
    uint32_t captured_bytes;
    uint32_t frame_bytes;
};

/* --- The thread --- */

static void close_file(struct capture *capture)
{
    if (capture->file >= 0) {
        close(capture->file);
    }
    capture->file = -1;
    atomic_store(&capture->on, false);
}

/* Returns NULL, or what is wrong; then the capture that is under way goes on. */
static const char *open_file(struct capture *capture)
{
    static const char not_a_file[] = "that is not a regular file; a capture needs one";
    const struct pcap_header header = {.magic = 0xa1b2c3d4u, .version_major = 2, .version_minor = 4, .frame_bytes_max = 65535, .link_type = 1};
    int file = open(capture->path, O_WRONLY | O_CREAT | O_NONBLOCK | O_CLOEXEC, 0600);
    if (file < 0) {
        return errno == ENXIO ? not_a_file : strerror(errno);
    }
    struct stat about;
    if (fstat(file, &about) != 0 || !S_ISREG(about.st_mode)) {
        close(file);
        return not_a_file;
    }
    int error = file_write_all(file, &header, sizeof header); /* first: a failure leaves the old content */
    error = error == 0 && ftruncate(file, sizeof header) != 0 ? errno : error;
    if (error != 0) {
        close(file);
        return strerror(error);
    }
    close_file(capture);
    capture->file = file;
    capture->bytes = sizeof header;
    atomic_store(&capture->on, true);
    return NULL;
}

static void write_piece(struct capture *capture, const uint8_t *piece, size_t bytes)
{
    if (capture->file < 0) {
        return;
    }
    capture->bytes += bytes;
    if (file_write_all(capture->file, piece, bytes) != 0) {
        fprintf(stderr, "capture: ended: the file cannot be written\n");
        close_file(capture);
    } else if (capture->bytes >= COMMAND_CAPTURE_BYTES_MAX) {
        fprintf(stderr, "capture: ended at its limit of %d bytes\n", COMMAND_CAPTURE_BYTES_MAX);
        close_file(capture);
    }
}

/* What was captured before a wish is written before it is done. The lock is held, but while something waits for the disk. */
static void *write_capture(void *context)
{
    struct capture *capture = context;
    pthread_mutex_lock(&capture->lock);
    for (;;) {
        if (capture->queue_bytes > 0) {
            const uint8_t *piece = capture->queue + capture->queue_start;
            size_t to_end = COMMAND_CAPTURE_QUEUE_BYTES - capture->queue_start;
            size_t bytes = capture->queue_bytes < to_end ? capture->queue_bytes : to_end;
            pthread_mutex_unlock(&capture->lock);
            write_piece(capture, piece, bytes);
            pthread_mutex_lock(&capture->lock);
            capture->queue_start = (capture->queue_start + bytes) % COMMAND_CAPTURE_QUEUE_BYTES;
            capture->queue_bytes -= bytes;
        } else if (capture->wish == CAPTURE_NOTHING) {
            pthread_cond_wait(&capture->changed, &capture->lock);
        } else {
            enum capture_wish wish = capture->wish;
            uint64_t left_out = capture->left_out;
            capture->left_out = 0;
            pthread_mutex_unlock(&capture->lock);
            if (left_out > 0) {
                fprintf(stderr, "capture: %llu frames were left out, as the file was not written fast enough\n", (unsigned long long)left_out);
            }
            const char *wrong = NULL;
            if (wish == CAPTURE_START) {
                wrong = open_file(capture);
            } else {
                close_file(capture);
            }
            pthread_mutex_lock(&capture->lock);
            capture->wrong = wrong;
            capture->wish = CAPTURE_NOTHING;
            thread_wake(capture->wake);
            if (wish == CAPTURE_END) {
                break;
            }
        }
    }
    pthread_mutex_unlock(&capture->lock);
    return NULL;
}

/* --- The event loop's side --- */

bool capture_begin(struct capture *capture, int wake)
{
    capture->file = -1;
    capture->wake = wake;
    capture->queue = malloc(COMMAND_CAPTURE_QUEUE_BYTES);
    pthread_mutex_init(&capture->lock, NULL);
    pthread_cond_init(&capture->changed, NULL);
    return capture->queue != NULL && thread_begin(&capture->thread, write_capture, capture);
}

static bool wish_for(struct capture *capture, enum capture_wish wish, const char *path)
{
    pthread_mutex_lock(&capture->lock);
    bool taken = capture->wish == CAPTURE_NOTHING;
    if (taken) {
        text_copy(capture->path, sizeof capture->path, path);
        capture->wish = wish;
        pthread_cond_signal(&capture->changed);
    }
    pthread_mutex_unlock(&capture->lock);
    return taken;
}

bool capture_start(struct capture *capture, const char *path)
{
    return wish_for(capture, CAPTURE_START, path);
}

bool capture_stop(struct capture *capture)
{
    return wish_for(capture, CAPTURE_STOP, "");
}

bool capture_done(struct capture *capture, const char **wrong)
{
    pthread_mutex_lock(&capture->lock);
    bool done = capture->wish == CAPTURE_NOTHING;
    *wrong = capture->wrong;
    pthread_mutex_unlock(&capture->lock);
    return done;
}

static void put(struct capture *capture, const void *bytes, size_t count)
{
    size_t at = (capture->queue_start + capture->queue_bytes) % COMMAND_CAPTURE_QUEUE_BYTES;
    size_t first = count < COMMAND_CAPTURE_QUEUE_BYTES - at ? count : COMMAND_CAPTURE_QUEUE_BYTES - at;
    memcpy(capture->queue + at, bytes, first);
    memcpy(capture->queue, (const uint8_t *)bytes + first, count - first);
    capture->queue_bytes += count;
}

void capture_frame(struct capture *capture, const uint8_t *frame, size_t bytes)
{
    if (!atomic_load(&capture->on)) {
        return;
    }
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    const struct pcap_record record = {.seconds = (uint32_t)now.tv_sec, .microseconds = (uint32_t)(now.tv_nsec / 1000),
                                       .captured_bytes = (uint32_t)bytes, .frame_bytes = (uint32_t)bytes};
    pthread_mutex_lock(&capture->lock);
    if (capture->queue_bytes + sizeof record + bytes > COMMAND_CAPTURE_QUEUE_BYTES) {
        capture->left_out++;
    } else {
        put(capture, &record, sizeof record);
        put(capture, frame, bytes);
        pthread_cond_signal(&capture->changed);
    }
    pthread_mutex_unlock(&capture->lock);
}

void capture_end(struct capture *capture)
{
    while (!wish_for(capture, CAPTURE_END, "")) {
        sleep_ms(1);
    }
    pthread_join(capture->thread, NULL);
}
