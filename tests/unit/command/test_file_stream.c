/* The rules of `compose cp`, hostile streams, and tar archives. Each test has a directory of its
 * own, and uses the shell to make and to inspect files. */

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/compose/data/tar.h"
#include "objects/programs/file_stream/pack.h"
#include "objects/programs/file_stream/unpack.h"
#include "tests/unit/support/test.h"

static struct stream stream;
static char top[64];

static void shell(const char *line)
{
    if (system(line) != 0) { /* NOLINT(cert-env33-c) */
        fail_msg("failed: %s", line);
    }
}

static const char *absolute(const char *name)
{
    static char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", top, name);
    return path;
}

static void begin_stream(void)
{
    if (stream.file != NULL) {
        (void)fclose(stream.file);
    }
    stream = (struct stream){.file = tmpfile()};
}

static int set_up(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(strcpy(top, "/tmp/eidolon-stream-XXXXXX")));
    assert_int_equal(chdir(top), 0);
    shell("mkdir -p tree/sub into outside && echo new >file && echo old >old && cp file tree/sub "
          "&& cp old outside && ln -s tree link && ln -s into way");
    return 0;
}

static int tear_down(void **state)
{
    char line[128];
    (void)state;
    shell("[ \"$(ls -A outside) $(cat outside/old) $(stat -c %h outside/old)\" = 'old old 1' ] && "
          "[ -z \"$(find . -name '.eidolon-*')\" ]");
    (void)snprintf(line, sizeof line, "rm -r %s", top);
    shell(line);
    return 0;
}

static void pack(const char *name, bool follows)
{
    begin_stream();
    assert_true(stream_pack(&stream, &(struct pack_source){absolute(name), follows, NULL}));
    assert_true(stream_write_end(&stream));
}

static bool unpack(const char *destination, const char *name)
{
    rewind(stream.file);
    return stream_unpack(&stream, &(struct unpack_target){absolute(destination), name,
                                                          .needs_directory = *name == 0});
}

static void add(mode_t mode, const char *path, const char *link)
{
    stream.entry.header = (struct stream_header){.mode = mode | 0755};
    (void)snprintf(stream.entry.path, PATH_MAX, "%s", path);
    (void)snprintf(stream.entry.link, PATH_MAX, "%s", link);
    assert_true(stream_write_entry(&stream));
}

static bool read_tar(const char *line)
{
    shell(line);
    const int file = open("a.tar", O_RDONLY);
    begin_stream();
    const bool is_done = tar_to_stream(file, &stream);
    close(file);
    return is_done;
}

static bool write_tar(void)
{
    const int file = open("a.tar", O_WRONLY | O_CREAT | O_TRUNC, 0600);
    rewind(stream.file);
    const bool is_done = tar_from_stream(&stream, ".", file);
    close(file);
    return is_done;
}

TEST(test_paths_follow_the_rules_of_docker, set_up, tear_down)
{
    static const struct {
        const char *source, *name, *destination, *check; /* NULL: it fails */
    } cases[] = {
        {"file", "file", "made", "cmp file made"},
        {"file", "file", "absent/", NULL},
        {"file", "file", "absent/file", NULL},
        {"file", "file", "old/", NULL},
        {"tree", "tree", "old", NULL},
        {"file", "file", "old", "cmp file old"},
        {"file", "file", "way", "cmp file into/file"},
        {"tree", "tree", "copy/", "diff -r tree copy"},
        {"tree", "tree", "into", "diff -r tree into/tree"},
        {"tree/.", ".", "into", "diff -r tree/sub into/sub"},
        {"link", "link", "into", "[ $(readlink into/link) = tree ]"},
        {"link/", "link", "copy", "[ ! -L copy/link ] && diff -r tree copy/link"},
        {"file", "tree", "into", NULL},
        {"tree", "link", "into", NULL},
    };
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++) {
        pack(cases[at].source, false);
        if (unpack(cases[at].destination, cases[at].name) != (cases[at].check != NULL)) {
            fail_msg("case %zu: %s", at, stream.error);
        }
        shell(cases[at].check != NULL ? cases[at].check : "[ ! -e absent ]");
    }
}

TEST(test_nothing_lands_outside_the_destination, set_up, tear_down)
{
    const struct {
        mode_t mode;
        const char *path, *link;
    } cases[] = {{S_IFREG, "../outside/new", ""},
                 {S_IFREG, "a/../../outside/old", ""},
                 {S_IFREG, "/absolute", ""},
                 {S_IFREG, "exit/new", ""},
                 {S_IFDIR, "exit", ""},
                 {S_IFDIR, "..", ""},
                 {S_IFLNK, "", "outside"},
                 {S_IFREG, "hard", "exit/old"},
                 {S_IFREG, "hard", "../outside/old"}};
    for (size_t at = 0; at < sizeof cases / sizeof *cases; at++) {
        begin_stream();
        add(S_IFLNK, "exit", "../outside");
        add(cases[at].mode, cases[at].path, cases[at].link);
        assert_true(stream_write_end(&stream));
        assert_false(unpack("into", ""));
    }
    begin_stream();
    add(S_IFLNK, "", "outside");
    add(S_IFREG, "new", "");
    assert_true(stream_write_end(&stream));
    assert_false(unpack("made", "name"));
}

TEST(test_links_are_replaced_and_privileges_are_dropped, set_up, tear_down)
{
    shell("ln -s ../outside/old into/soft && ln outside/old into/hard");
    begin_stream();
    add(S_IFREG, "soft", "");
    add(S_IFREG | S_ISUID | S_ISGID, "hard", "");
    add(S_IFCHR, "device", "");
    assert_true(stream_write_end(&stream));
    assert_true(unpack("into", ""));
    shell("[ ! -L into/soft ] && [ $(stat -c %a into/hard) = 755 ] && [ ! -e into/device ]");
}

TEST(test_a_truncated_stream_leaves_the_old_file_and_no_valid_archive, set_up, tear_down)
{
    pack("file", false);
    assert_int_equal(ftruncate(fileno(stream.file), sizeof(struct stream_header) + 2), 0);
    assert_false(unpack("outside/old", "file"));
    shell("seq 50000 >tree/large");
    pack("tree", false);
    assert_int_equal(ftruncate(fileno(stream.file), ftell(stream.file) - 1), 0);
    assert_false(write_tar());
    assert_false(read_tar("[ -s a.tar ]"));
}

TEST(test_archives_agree_with_gnu_tar, set_up, tear_down)
{
    shell("cd tree && ln sub/file $(printf '\\303\\251%0200d' 0) && ln -s $(printf %0300d 0) soft "
          "&& echo x >sparse && truncate -s 1M sparse && mkfifo pipe && chmod 1710 sub");
    assert_true(read_tar("tar -cSzf a.tar --format=posix -C tree ."));
    assert_true(unpack("into", ""));
    assert_true(read_tar("tar -df a.tar -C into && tar -cSf a.tar --format=gnu -C tree ."));
    assert_true(unpack("into", ""));
    shell("tar -df a.tar -C into");
    pack("link", true);
    assert_true(write_tar());
    shell("[ -z \"$(LC_ALL=C.UTF-8 tar -df a.tar -C tree 2>&1)\" ] && tar -tvf a.tar | grep -q ^h");
}

TEST(test_a_damaged_archive_is_refused, set_up, tear_down)
{
    assert_false(read_tar(": >a.tar"));
    assert_false(read_tar("seq 1000 >a.tar"));
    assert_false(read_tar("tar -cf a.tar -T /dev/null"));
    assert_false(read_tar("tar -cf a.tar file old && truncate -s 514 a.tar"));
    assert_false(read_tar("tar -cf a.tar file old && truncate -s 1024 a.tar"));
    assert_false(read_tar("tar -cf b file old && sed s/old/odd/ b >a.tar"));
    assert_false(read_tar("tar -b 999 -czf a.tar file && truncate -s -8 a.tar && "
                          "printf checksum >>a.tar"));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
