/* Incremental backups (cluster-sim/command/backup/repository/) of a generated world, in files. */

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

#include "cluster-sim/command/backup/repository/check.h"
#include "cluster-sim/command/backup/repository/packs.h"
#include "cluster-sim/command/backup/repository/prune.h"
#include "cluster-sim/command/backup/repository/retention.h"
#include "cluster-sim/command/backup/repository/save.h"
#include "cluster-sim/command/backup/repository/tree.h"
#include "cluster-sim/command/disks/backup_content.h"
#include "cluster-sim/command/state/disk.h"
#include "include/disk/hash64.h"
#include "replicate/world/image/page_check.h"
#include "tests/unit/support/test.h"

enum { PAGE = REPOSITORY_PAGE_BYTES, PAGES_MAX = 16384, BACKUPS_MAX = 32, SMALL_PACK = 80 };

/* The version of each page; 0: zeros. */
struct versions {
    uint32_t of[PAGES_MAX];
};

static struct repository repository;
static struct {
    char directory[32];
    struct versions world, saved[BACKUPS_MAX]; /* by the time of the backup */
    struct page_sums sums[PAGES_MAX];          /* the map */
    uint32_t version, pack_blobs, lost_page, failing_page;
    bool has_loss;
    struct repository_root about;
    struct result {
        uint64_t blocks, read_bytes, written_bytes, stored_pages;
        bool met_damage;
    } last;
} lab;

/* --- The disk. A kill is a fault after which no call has any effect. --- */

static struct {
    unsigned calls, fault_at;
    bool kills;
    bool is_unflushed; /* data, a new name, or the deletion of a root */
} disk;

static bool fails(void)
{
    errno = ENOSPC;
    disk.calls++;
    return disk.fault_at != 0 &&
           (disk.kills ? disk.calls >= disk.fault_at : disk.calls == disk.fault_at);
}

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names */
__typeof__(write) __wrap_write, __real_write;
__typeof__(fsync) __wrap_fsync;
__typeof__(rename) __wrap_rename, __real_rename;
__typeof__(unlink) __wrap_unlink, __real_unlink;
__typeof__(mkdir) __wrap_mkdir, __real_mkdir;
__typeof__(crypto_pwhash_argon2id) __wrap_crypto_pwhash_argon2id;

ssize_t __wrap_write(int descriptor, const void *data, size_t bytes)
{
    disk.is_unflushed = true;
    const bool is_short = disk.calls + 2 == disk.fault_at && disk.kills;
    return fails() ? -1 : __real_write(descriptor, data, is_short ? bytes / 2 : bytes);
}

int __wrap_fsync(int descriptor)
{
    (void)descriptor;
    disk.is_unflushed = fails();
    return disk.is_unflushed ? -1 : 0;
}

int __wrap_rename(const char *from, const char *to)
{
    assert_false(disk.is_unflushed);
    disk.is_unflushed = true;
    return fails() ? -1 : __real_rename(from, to);
}

int __wrap_unlink(const char *path)
{
    if (strstr(path, ".new") == NULL) {
        assert_false(disk.is_unflushed && strstr(path, "/packs/") != NULL);
        disk.is_unflushed |= strstr(path, "/backups/") != NULL;
    }
    return fails() ? -1 : __real_unlink(path);
}

int __wrap_mkdir(const char *path, mode_t mode)
{
    return access(path, F_OK) != 0 && fails() ? -1 : __real_mkdir(path, mode);
}

int __wrap_crypto_pwhash_argon2id(unsigned char *out, unsigned long long bytes, const char *text,
                                  unsigned long long length, const unsigned char *salt,
                                  unsigned long long passes, size_t memory, int algorithm)
{
    (void)passes, (void)memory, (void)algorithm;
    return crypto_generichash(out, bytes, (const uint8_t *)text, length, salt, 16);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

int secrets_draw_bytes(void *buffer, size_t bytes)
{
    return getrandom(buffer, bytes, 0) == (ssize_t)bytes ? 0 : EIO;
}

enum outcome outcome_fail(enum outcome code, const char *format, ...)
{
    (void)format;
    return code;
}

void progress(const char *format, ...)
{
    (void)format;
}

const char *command_name(void)
{
    return "eidolon";
}

/* --- The world --- */

/* It compresses to an eighth. High versions end with words that erase the hash. */
static void generate(uint32_t version, uint8_t *content)
{
    uint64_t words[PAGE / 8] = {0};
    for (uint32_t at = 0; at < 56 && version != 0; at++) {
        words[at] = hash64(at, &version, sizeof version);
    }
    if (version > INT32_MAX) {
        words[508] = HASH64_K1;
        words[510] = HASH64_K3;
    }
    memcpy(content, words, PAGE);
}

static void set_page(uint32_t page, uint32_t version)
{
    uint8_t content[PAGE];
    generate(version, content);
    lab.world.of[page] = version;
    lab.sums[page] = version != 0 ? page_sums_of(page, content) : (struct page_sums){0};
}

static void change(uint32_t from, uint32_t end, uint32_t step)
{
    for (uint32_t page = from; page < end; page += step) {
        set_page(page, ++lab.version);
    }
}

static uint32_t random_below(uint32_t end)
{
    return (uint32_t)(hash64(++lab.version, "page", 4) % end);
}

static enum status read_outline(void *context, uint32_t level, uint32_t index,
                                struct store_outline *out)
{
    static const struct versions none;
    const size_t span = (size_t)1 << 6 * (level - 1), count = span < PAGES_MAX ? span : PAGES_MAX;
    (void)context;
    lab.last.blocks++;
    *out = (struct store_outline){.level = level, .index = index};
    for (size_t at = 0, page = span * 64 * index; at < 64 && page < PAGES_MAX; at++, page += span) {
        if (memcmp(&lab.world.of[page], &none, count * sizeof(uint32_t)) == 0) {
            continue;
        }
        out->present |= 1ull << at;
        if (level == 1) {
            out->pages[at] = lab.sums[page];
        } else if (level <= 3) {
            const uint64_t hash = hash64(0, &lab.sums[page], count * sizeof *lab.sums);
            memcpy(out->summaries[at], (uint64_t[]){hash, ~hash}, TREE_SUMMARY_BYTES);
        }
    }
    return STATUS_OK;
}

static enum status read_page(void *context, uint32_t page, uint32_t ahead, uint8_t *content)
{
    (void)context, (void)ahead;
    lab.last.blocks++;
    lab.has_loss |= page == lab.lost_page;
    generate(page == lab.lost_page ? 0 : lab.world.of[page], content);
    return page == lab.failing_page ? STATUS_IO_ERROR : STATUS_OK;
}

static bool has_loss(void *context)
{
    (void)context;
    return lab.has_loss;
}

static void keep(void *context)
{
    (void)context;
}

/* --- Commands. Each leaves the repository open. --- */

static bool reopen(enum repository_use use)
{
    repository_close(&repository);
    return repository_locate(&repository, lab.directory, "vault", use) == OUTCOME_OK &&
           repository_open(&repository, "words") == OUTCOME_OK;
}

static bool back_up(void)
{
    static const struct save_source source = {NULL, 0, read_outline, read_page, has_loss, keep};
    static const struct catalog_head head = {4, "head"};
    struct save save = {.writer = NULL};
    bool failed = false;
    lab.last.blocks = 0;
    lab.has_loss = false;
    lab.saved[++lab.about.made_s] = lab.world;
    bool is_done =
        reopen(REPOSITORY_ADD) && save_begin(&save, &repository, &lab.about) == OUTCOME_OK;
    save.pack_blobs = lab.pack_blobs;
    while (is_done && save_pages(&save, &source, &failed) != STATUS_OK) {
        lab.failing_page = PAGES_MAX; /* another node's turn */
        is_done = !failed;
    }
    is_done = is_done && save_finish(&save, &head) == OUTCOME_OK;
    lab.last = (struct result){lab.last.blocks, lab.last.blocks * PAGE + repository.read_bytes,
                               repository.written_bytes, save.stored_pages, save.met_damage};
    save_free(&save);
    return is_done;
}

static enum outcome prune(unsigned last)
{
    uint64_t freed;
    assert_true(reopen(REPOSITORY_PRUNE));
    retention_apply(repository.backups, repository.backup_count, (unsigned[RETENTION_RULES]){last});
    return prune_repository(&repository, &(struct prune_options){0}, &freed);
}

static void assert_restores(const struct catalog_entry *entry)
{
    uint8_t content[PAGE], expected[PAGE];
    struct tree_walk walk;
    uint32_t found;
    tree_walk_begin(&walk, &repository, entry->root.top);
    for (uint32_t page = 0; page < PAGES_MAX; page++) {
        if (lab.saved[entry->root.made_s].of[page] != 0) {
            generate(lab.saved[entry->root.made_s].of[page], expected);
            assert_int_equal(tree_walk_page(&walk, &found, content), STATUS_OK);
            assert_int_equal(found, page);
            assert_int_equal(memcmp(content, expected, PAGE), 0);
        }
    }
    assert_int_equal(tree_walk_page(&walk, &found, content), STATUS_EMPTY);
}

/* Verifies, and restores each intact backup. A letter for each finished one: `i` or `d`. */
static const char *verify(void)
{
    static char states[BACKUPS_MAX];
    size_t count = 0;
    assert_true(reopen(REPOSITORY_READ));
    for (size_t at = 0; at < repository.backup_count; at++) {
        struct catalog_entry *entry = &repository.backups[at];
        if (!entry->is_unfinished) {
            check_backup(&repository, entry, CHECK_PAGES);
            states[count++] = entry->is_damaged ? 'd' : 'i';
        }
        if (!entry->is_unfinished && !entry->is_damaged) {
            assert_restores(entry);
        }
    }
    check_rest(&repository);
    packs_report(&repository);
    states[count] = 0;
    return states;
}

/* --- Files --- */

static size_t count_files(const char *pattern)
{
    char path[PATH_MAX];
    glob_t found = {0};
    (void)glob(repository_path(&repository, pattern, path), 0, NULL, &found);
    const size_t count = found.gl_pathc;
    globfree(&found);
    return count;
}

static uint32_t count_stored_pages(void)
{
    uint8_t stored[BLOB_BYTES_MAX];
    uint32_t count = 0;
    assert_true(reopen(REPOSITORY_ADD));
    for (size_t at = 0, bytes; at < repository.packs->count; at++) {
        for (uint32_t blob = 0; blob < SMALL_PACK; blob++) {
            count += packs_read_stored(&repository, pack_address(repository.packs->all[at], blob),
                                       stored, &bytes) != 0 &&
                     bytes == PAGE;
        }
    }
    return count;
}

static off_t find_pack(size_t at, char path[PATH_MAX])
{
    char name[REPOSITORY_NAME_BYTES];
    const struct pack *pack = repository.packs->all[at];
    repository_path(&repository, packs_name(pack_address(pack, 0), pack->bytes, name), path);
    return pack->bytes;
}

static void flip(const char *path, off_t offset)
{
    uint8_t byte;
    const int file = open(path, O_RDWR | O_CLOEXEC);
    assert_int_equal(pread(file, &byte, 1, offset), 1);
    byte ^= 1;
    assert_int_equal(pwrite(file, &byte, 1, offset), 1);
    close(file);
}

static int remove_entry(const char *path, const struct stat *about, int kind, struct FTW *walk)
{
    (void)about, (void)kind, (void)walk;
    return remove(path);
}

static int clean_up(void **state)
{
    (void)state;
    if (lab.directory[0] == 0) {
        return 0;
    }
    repository_close(&repository);
    return nftw(lab.directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

/* No repository, and a world of 32 pages in four leaves, below two nodes. It fills three packs. */
static void begin(void)
{
    assert_int_equal(clean_up(NULL), 0);
    memset(&lab, 0, sizeof lab);
    memset(&disk, 0, sizeof disk);
    repository.lock = -1;
    (void)snprintf(lab.directory, sizeof lab.directory, "/tmp/eidolon-vault-XXXXXX");
    assert_non_null(mkdtemp(lab.directory));
    lab.pack_blobs = SMALL_PACK;
    lab.lost_page = lab.failing_page = PAGES_MAX;
    change(3968, 4224, 8);
}

/* --- Tests --- */

TEST(test_repository_scattered_percent_costs_three_percent_each_night)
{
    begin();
    lab.pack_blobs = PACK_BLOBS_MAX;
    change(0, PAGES_MAX, 1);
    assert_true(back_up());
    const struct result full = lab.last;
    for (unsigned night = 1; night < BACKUPS_MAX - 1; night++) {
        for (unsigned at = 0; at <= PAGES_MAX / 100; at++) {
            const uint32_t page = random_below(PAGES_MAX);
            change(page, page + 1, 1);
        }
        assert_true(back_up());
        assert_in_range(lab.last.read_bytes * 10000 / full.read_bytes, 100, 300);
        assert_in_range(lab.last.written_bytes * 10000 / full.written_bytes, 90, 300);
        assert_int_equal(night % 10 == 0 ? prune(1) : OUTCOME_OK, OUTCOME_OK);
    }
    assert_string_equal(verify(), "i");
}

TEST(test_repository_unchanged_world_reads_no_leaf_and_adds_no_pack)
{
    begin();
    assert_true(back_up() && back_up());
    assert_int_equal(lab.last.blocks, 3);
    assert_int_equal(count_files("packs/*/*"), 3);
    assert_int_equal(count_files("backups/*"), 2);
    assert_string_equal(verify(), "ii");
}

TEST(test_repository_random_changes_rewinds_and_prunes_restore_exactly)
{
    begin();
    change(4000, 4200, 1);
    for (uint32_t round = 0; round < BACKUPS_MAX - 1; round++) {
        const uint32_t from = 3900 + random_below(300), end = from + random_below(130);
        const struct versions *earlier = &lab.saved[random_below(round + 1)];
        for (uint32_t page = from; page < end && round % 3 == 0; page++) {
            set_page(page, round % 2 == 0 ? 0 : earlier->of[page]);
        }
        change(3900, 4300, 5 + random_below(100));
        assert_true(back_up());
        assert_int_equal(prune(1 + random_below(4)), OUTCOME_OK);
        assert_null(strchr(verify(), 'd'));
    }
    assert_int_equal(prune(1), OUTCOME_OK);
    const uint32_t stored = count_stored_pages();
    assert_int_equal(stored, repository.backups[0].root.pages);
}

static void arm(unsigned fault)
{
    disk.calls = 0;
    disk.fault_at = fault / 2 + 1;
    disk.kills = fault % 2 == 0;
}

/* False: the command ended before the fault. */
static bool disarm(bool has_succeeded)
{
    assert_int_equal(has_succeeded, disk.calls < disk.fault_at);
    assert_true(!has_succeeded || disk.calls > 10);
    disk.fault_at = 0;
    return !has_succeeded;
}

TEST(test_repository_fault_at_each_write_of_first_backup_resumes)
{
    for (unsigned fault = 0, is_hit = true; is_hit; fault++) {
        begin();
        arm(fault);
        is_hit = disarm(back_up());
        assert_true(back_up());
        assert_false(lab.last.met_damage);
        assert_null(strchr(verify(), 'd'));
        assert_int_equal(count_stored_pages(), 32);
    }
}

TEST(test_repository_fault_at_each_write_of_backup_harms_no_earlier_one)
{
    for (unsigned fault = 0, is_hit = true; is_hit; fault++) {
        begin();
        assert_true(back_up());
        change(3968, 4224, 8);
        arm(fault);
        is_hit = disarm(back_up());
        assert_int_equal(verify()[0], 'i');
        const uint32_t stored = count_stored_pages();
        assert_int_equal(prune(9), OUTCOME_OK);
        change(3969, 3970, 1);
        assert_true(back_up());
        assert_int_equal(lab.last.stored_pages, 65 - stored);
        assert_null(strchr(verify(), 'd'));
    }
}

TEST(test_repository_fault_at_each_write_of_prune_harms_no_backup)
{
    for (unsigned fault = 0, is_hit = true; is_hit; fault++) {
        begin();
        assert_true(back_up());
        change(3968, 4224, 16);
        assert_true(back_up());
        arm(fault);
        is_hit = disarm(prune(1) == OUTCOME_OK);
        assert_null(strchr(verify(), 'd'));
        assert_int_equal(prune(1), OUTCOME_OK);
        assert_string_equal(verify(), "i");
        assert_int_equal(count_stored_pages(), 32);
        assert_int_equal(count_files("packs/*/*"), repository.packs->count);
    }
}

TEST(test_repository_flipped_byte_is_found_and_a_good_copy_clears_it)
{
    char path[PATH_MAX];
    begin();
    assert_true(back_up());
    const off_t bytes = find_pack(0, path);
    for (off_t offset = 0; offset < bytes; offset += 97) {
        flip(path, offset);
        verify();
        assert_non_null(repository.packs->all[0]->fault);
        flip(path, offset);
    }
    assert_int_equal(count_files("damaged/*"), 1);
    assert_string_equal(verify(), "i");
    assert_int_equal(count_files("damaged/*"), 0);
}

TEST(test_repository_backup_does_without_a_missing_or_damaged_pack)
{
    enum { MISSING, TRUNCATED, VERIFIED, COMPARED, KINDS };
    char path[PATH_MAX];
    for (unsigned turn = 0; turn < 3 * KINDS; turn++) {
        const unsigned kind = turn % KINDS;
        begin();
        assert_true(back_up());
        const off_t last = find_pack(turn / KINDS, path) - 1;
        flip(path, last);
        assert_int_equal(kind == MISSING ? remove(path) : 0, 0);
        assert_int_equal(kind == TRUNCATED ? truncate(path, last) : 0, 0);
        assert_string_equal(kind == VERIFIED ? verify() : "d", "d");
        lab.about.flags = kind == COMPARED ? ROOT_READS_ALL : 0;
        assert_true(back_up() && lab.last.met_damage);
        assert_true(back_up() && !lab.last.met_damage);
        (void)remove(path);
        assert_string_equal(verify(), "dii");
        assert_int_equal(prune(2), OUTCOME_OK);
        assert_int_equal(count_files("damaged/*"), 0);
    }
}

TEST(test_repository_policy_keeps_the_old_backup_if_the_new_is_damaged)
{
    char path[PATH_MAX];
    begin();
    assert_true(back_up());
    change(3968, 4224, 8);
    assert_true(back_up());
    find_pack(repository.packs->all[0]->run == repository.backups[0].run ? 3 : 0, path);
    assert_int_equal(remove(path), 0);
    assert_int_equal(prune(1), OUTCOME_FAILED);
    assert_string_equal(verify(), "id");
}

TEST(test_repository_page_that_was_lost_is_read_again)
{
    begin();
    lab.lost_page = 4000;
    assert_true(back_up());
    lab.saved[1].of[4000] = 0;
    lab.lost_page = PAGES_MAX;
    assert_true(back_up());
    assert_int_equal(lab.last.stored_pages, 1);
    assert_string_equal(verify(), "ii");
}

TEST(test_repository_another_node_continues_after_the_last_pack)
{
    begin();
    lab.failing_page = 4200;
    assert_true(back_up());
    assert_string_equal(verify(), "i");
    assert_int_equal(count_stored_pages(), 32);
}

TEST(test_repository_equal_sums_fool_neither_read_all_nor_another_cluster)
{
    static const uint32_t twins[] = {0x80017ea2u, 0x80038154u};
    struct catalog_entry *newest;
    begin();
    set_page(0, twins[0]);
    const struct page_sums sums = lab.sums[0];
    assert_true(back_up());
    set_page(0, twins[1]);
    assert_memory_equal(&sums, &lab.sums[0], sizeof sums);
    lab.about.flags = ROOT_READS_ALL;
    assert_true(back_up());
    assert_int_equal(lab.last.stored_pages, 1);
    set_page(0, twins[0]);
    lab.about.flags = 0;
    lab.about.cluster_id[0] = 1;
    assert_true(back_up());
    assert_int_equal(lab.last.stored_pages, 1);
    assert_int_equal(prune(1), OUTCOME_OK);
    assert_string_equal(verify(), "ii");
    assert_int_equal(catalog_find(&repository, NULL, &newest), OUTCOME_USAGE);
}

TEST(test_repository_only_prune_excludes_other_commands)
{
    char path[PATH_MAX];
    begin();
    assert_true(back_up());
    const int other = open(repository_path(&repository, "lock", path), O_RDONLY | O_CLOEXEC);
    for (enum repository_use use = REPOSITORY_READ; use <= REPOSITORY_PRUNE; use++) {
        assert_true(reopen(use));
        assert_int_equal(flock(other, LOCK_EX | LOCK_NB), -1);
        assert_int_equal(flock(other, LOCK_SH | LOCK_NB), use == REPOSITORY_PRUNE ? -1 : 0);
        assert_int_equal(flock(other, LOCK_UN), 0);
    }
    close(other);
}

TEST(test_repository_links_are_not_followed)
{
    char path[PATH_MAX], pack[PATH_MAX];
    begin();
    assert_true(back_up());
    find_pack(0, pack);
    assert_int_equal(symlink(pack, repository_path(&repository, "file.new", path)), 0);
    assert_int_equal(repository_write(&repository, "file", "", 0), OUTCOME_OK);
    assert_string_equal(verify(), "i");
    assert_int_equal(symlink("00", repository_path(&repository, "packs/07", path)), 0);
    assert_false(reopen(REPOSITORY_PRUNE));
}

TEST(test_repository_two_in_one_directory_are_read_continued_and_pruned)
{
    char pattern[PATH_MAX], aside[PATH_MAX];
    glob_t key;
    for (unsigned is_first = 0; is_first < 2; is_first++) {
        begin();
        assert_true(back_up());
        assert_int_equal(glob(repository_path(&repository, "key-*", pattern), 0, NULL, &key), 0);
        assert_int_equal(__real_rename(key.gl_pathv[0], repository_path(&repository, "x", aside)),
                         0);
        globfree(&key);
        assert_false(reopen(REPOSITORY_ADD));
        repository.is_new = true;
        assert_int_equal(repository_open(&repository, "words"), OUTCOME_OK);
        assert_true(back_up());
        repository_path(&repository, is_first ? "key" : "key-ffffffffffffffff", pattern);
        assert_int_equal(__real_rename(aside, pattern), 0);
        change(3968, 4224, 16);
        assert_true(back_up());
        assert_string_equal(verify(), "iii");
        assert_int_equal(prune(1), OUTCOME_OK);
        assert_string_equal(verify(), "i");
    }
}

static void add_root(char name, uint64_t instance, uint64_t day, uint64_t epoch)
{
    static struct catalog_head head = {.bytes = BACKUP_EPOCH_OFFSET + sizeof epoch};
    assert_true(reopen(REPOSITORY_ADD));
    struct catalog_entry entry = catalog_new_entry(&repository);
    entry.is_unfinished = false;
    entry.root.name[0] = name;
    entry.root.instance = instance;
    entry.root.made_s = day * 86400;
    memcpy(head.data + BACKUP_EPOCH_OFFSET, &epoch, sizeof epoch);
    assert_int_equal(catalog_write(&repository, &entry, &head), OUTCOME_OK);
}

/* The epochs of the backups that stay, oldest first. */
static void assert_kept_epochs(unsigned last, unsigned daily, const char *expected)
{
    char kept[BACKUPS_MAX] = "";
    assert_true(reopen(REPOSITORY_READ));
    retention_apply(repository.backups, repository.backup_count,
                    (unsigned[RETENTION_RULES]){last, daily});
    for (size_t at = 0; at < repository.backup_count; at++) {
        if (!repository.backups[at].is_unwanted) {
            kept[strlen(kept)] = (char)('0' + repository.backups[at].epoch);
        }
    }
    assert_string_equal(kept, expected);
}

TEST(test_repository_wrong_dates_displace_no_newer_backup)
{
    static const uint64_t days[] = {100, 101, 467, 103, 104, 1};
    begin();
    for (unsigned at = 0; at < sizeof days / sizeof days[0]; at++) {
        add_root('c', 2, days[at], at + 1);
    }
    assert_kept_epochs(9, 0, "123456");
    assert_kept_epochs(2, 0, "56");
    assert_kept_epochs(0, 3, "23456");
}

TEST(test_repository_roots_without_an_instance_belong_to_the_original)
{
    begin();
    add_root('c', 0, 1, 1);
    add_root('d', 0, 2, 2);
    add_root('c', 2 * 86400000000000, 3, 3); /* a copy of day 2 */
    assert_kept_epochs(1, 0, "123");
    add_root('c', 2, 4, 4);
    assert_kept_epochs(1, 0, "234");
    add_root('c', 6, 5, 5);
    assert_kept_epochs(1, 0, "12345");
}

enum { DATES = 7 };

static void assert_keeps(struct catalog_entry entries[DATES], const unsigned rules[RETENTION_RULES],
                         const char *expected)
{
    retention_apply(entries, DATES, rules);
    for (unsigned at = 0; at < DATES; at++) {
        assert_int_equal(entries[at].is_unwanted ? '-' : 'k', expected[at]);
    }
}

TEST(test_repository_retention_keeps_the_newest_of_each_period)
{
    /* From Friday, 2027-01-01, which is in the last week of 2026. */
    static const int hours[DATES] = {-40 * 24, -5 * 24, -1, 1, 71, 72, 73};
    struct catalog_entry entries[DATES];
    assert_int_equal(setenv("TZ", "UTC", 1), 0);
    for (unsigned at = 0; at < DATES; at++) {
        entries[at] = (struct catalog_entry){
            .id = {(char)('a' + at)},
            .root = {.sequence = at, .made_s = (uint64_t)(1798761600L + hours[at] * 3600L)}};
    }
    assert_keeps(entries, (unsigned[]){2, 0, 0, 0}, "-----kk");
    assert_keeps(entries, (unsigned[]){0, 3, 0, 0}, "---kk-k");
    assert_keeps(entries, (unsigned[]){0, 0, 3, 0}, "-k--k-k");
    assert_keeps(entries, (unsigned[]){2, 0, 0, 9}, "k-k--kk");
    entries[0].root.sequence = 9; /* a clock that was wrong */
    entries[2].root.cluster_id[0] = 1;
    entries[5].is_unfinished = true;
    entries[6].root.flags = ROOT_INCOMPLETE;
    assert_keeps(entries, (unsigned[]){1, 0, 0, 0}, "k-k-k-k");
    assert_keeps(entries, (unsigned[]){0, 2, 0, 0}, "k-kkk-k");
}

int main(void)
{
    return tests_run(NULL, clean_up);
}
