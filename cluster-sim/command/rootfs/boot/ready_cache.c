#include "cluster-sim/command/rootfs/boot/ready_cache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/user_cache.h"
#include "cluster-sim/command/rootfs/boot/limits.h"
#include "replicate/world/image/image.h"
#include "replicate/world/image/page_check.h"

#define PAGE_AND_NUMBER_BYTES (DISK_BLOCK_BYTES + sizeof(uint64_t))

/* --- A world in memory --- */

static void lay_out(struct ready_world *world, uint64_t page_count)
{
    world->numbers = (uint64_t *)(void *)(world->head + 1);
    world->contents = (void *)(world->numbers + page_count);
}

bool ready_world_new(struct ready_world *world, uint64_t page_count)
{
    size_t bytes = sizeof *world->head + page_count * PAGE_AND_NUMBER_BYTES;
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (at == MAP_FAILED) {
        return false;
    }
    *world = (struct ready_world){.head = at, .bytes = bytes};
    world->head->page_count = page_count;
    lay_out(world, page_count);
    return true;
}

void ready_world_free(struct ready_world *world)
{
    if (world->head != NULL) {
        (void)munmap(world->head, world->bytes);
    }
    world->head = NULL;
}

static bool is_whole(struct ready_world *world, uint64_t key)
{
    const struct ready_head *head = world->head;
    uint64_t count = (world->bytes - sizeof *head) / PAGE_AND_NUMBER_BYTES;
    uint64_t digest = world_record_hash(&head->record), checks = 0, least = 0;
    if (head->key != key || head->page_count != count) {
        return false;
    }
    lay_out(world, count);
    for (uint64_t i = 0; i < count; i++) {
        uint64_t page = world->numbers[i];
        if (page < least || page >= head->record.memory_bytes / DISK_BLOCK_BYTES) {
            return false;
        }
        digest += image_hash_content((uint32_t)page, world->contents[i]);
        checks += page_check((uint32_t)page, world->contents[i]);
        least = page + 1;
    }
    return digest == head->digest && checks == head->record.checks;
}

/* --- The directory --- */

bool ready_cache_open(struct ready_cache *cache, uint64_t key)
{
    const int directory = user_cache_open("worlds");
    *cache = (struct ready_cache){.key = key, .directory = directory};
    (void)snprintf(cache->path, sizeof cache->path, "/proc/self/fd/%d/%016" PRIx64, directory, key);
    return directory >= 0;
}

void ready_cache_close(struct ready_cache *cache)
{
    if (cache->directory >= 0) {
        close(cache->directory);
    }
    cache->directory = -1;
}

bool ready_cache_load(const struct ready_cache *cache, struct ready_world *world)
{
    struct stat facts;
    void *at = MAP_FAILED;
    int file = open(cache->path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    if (file < 0) {
        return false;
    }
    if (fstat(file, &facts) == 0 && (size_t)facts.st_size > sizeof *world->head) {
        at = mmap(NULL, (size_t)facts.st_size, PROT_READ | PROT_WRITE, MAP_PRIVATE, file, 0);
    }
    if (at != MAP_FAILED) {
        *world = (struct ready_world){.head = at, .bytes = (size_t)facts.st_size};
        if (is_whole(world, cache->key)) {
            (void)futimens(file, NULL); /* it was used last */
        } else {
            ready_world_free(world);
        }
    }
    close(file);
    return world->head != NULL;
}

bool ready_cache_lock(const struct ready_cache *cache)
{
    uint64_t deadline_ms = clock_ms() + FIRST_BOOT_OTHER_MS;
    while (flock(cache->directory, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK || interrupt_waits() || clock_ms() >= deadline_ms) {
            return false;
        }
        sleep_ms(FIRST_BOOT_LOOK_MS);
    }
    return true;
}

/* Half a file that a `create` left when it was killed counts like any. False: there is room. */
static bool drop_oldest(const struct ready_cache *cache)
{
    char oldest[NAME_MAX + 1] = "";
    time_t oldest_s = 0;
    unsigned count = 0;
    DIR *list = fdopendir(openat(cache->directory, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (list == NULL) {
        return false;
    }
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
        struct stat facts;
        if (strspn(entry->d_name, "0123456789abcdef") == 2 * sizeof cache->key &&
            fstatat(cache->directory, entry->d_name, &facts, AT_SYMLINK_NOFOLLOW) == 0 &&
            (count++ == 0 || facts.st_mtime < oldest_s)) {
            text_copy(oldest, sizeof oldest, entry->d_name);
            oldest_s = facts.st_mtime;
        }
    }
    closedir(list);
    return count > FIRST_BOOT_WORLDS_KEPT && unlinkat(cache->directory, oldest, 0) == 0;
}

void ready_cache_store(const struct ready_cache *cache, const struct ready_world *world)
{
    int error = file_write(cache->path, world->head, world->bytes);
    if (error != 0) {
        progress("the world cannot be kept in ~/.cache/eidolon for the next cluster: %s",
                 strerror(error));
    }
    while (drop_oldest(cache)) {
    }
}
