#include "cluster-sim/command/client/tar_write.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/client/run_folder.h"

enum { BLOCK_BYTES = 512, NAME_BYTES = 100 };

struct header { /* POSIX 1003.1, ustar */
    char name[NAME_BYTES], mode[8], user[8], group[8], size[12], changed[12], sum[8], type,
        link[100];
    char magic[6], version[2], owner[64], device[16], prefix[155], unused[12];
};

_Static_assert(sizeof(struct header) == BLOCK_BYTES, "one block");

static int write_header(FILE *tar, const char *name, char type, uint64_t bytes, unsigned rights,
                        uint64_t changed_s)
{
    struct header header = {.type = type, .magic = "ustar", .version = {'0', '0'}};
    size_t name_bytes = strlen(name);
    memcpy(header.name, name, name_bytes < NAME_BYTES ? name_bytes : NAME_BYTES);
    (void)snprintf(header.mode, sizeof header.mode, "%07o", rights & 0777);
    (void)snprintf(header.user, sizeof header.user, "%07o", 0);
    (void)snprintf(header.group, sizeof header.group, "%07o", 0);
    (void)snprintf(header.size, sizeof header.size, "%011llo",
                   (unsigned long long)(bytes & 077777777777));
    (void)snprintf(header.changed, sizeof header.changed, "%011llo",
                   (unsigned long long)(changed_s & 077777777777));
    unsigned sum = 8 * ' ';
    for (size_t at = 0; at < sizeof header; at++) {
        sum += ((const uint8_t *)&header)[at];
    }
    (void)snprintf(header.sum, sizeof header.sum, "%06o", sum & 0777777);
    header.sum[7] = ' ';
    return fwrite(&header, sizeof header, 1, tar) == 1 ? 0 : errno;
}

static int fill_block(FILE *tar, uint64_t bytes)
{
    static const char zeros[BLOCK_BYTES];
    size_t missing = (size_t)((BLOCK_BYTES - bytes % BLOCK_BYTES) % BLOCK_BYTES);
    return fwrite(zeros, 1, missing, tar) == missing ? 0 : errno;
}

/* GNU's way to have a long one: it is the content of an entry before. */
static int write_entry(FILE *tar, const char *name, char type, const struct stat *facts,
                       unsigned rights)
{
    size_t name_bytes = strlen(name) + 1;
    int error = 0;
    if (name_bytes > NAME_BYTES) {
        error = write_header(tar, "././@LongLink", 'L', name_bytes, 0644, 0);
        if (error == 0 && fwrite(name, 1, name_bytes, tar) != name_bytes) {
            error = errno;
        }
        error = error == 0 ? fill_block(tar, name_bytes) : error;
    }
    return error == 0 ? write_header(tar, name, type, type == '0' ? (uint64_t)facts->st_size : 0,
                                     rights, (uint64_t)facts->st_mtim.tv_sec)
                      : error;
}

/* One that becomes shorter meanwhile has zeros at its end, so that the archive stays whole. */
static int write_file(FILE *tar, const char *path, const char *name, bool executable)
{
    static char piece[65536];
    struct stat facts;
    FILE *file = fopen(path, "re");
    if (file == NULL || fstat(fileno(file), &facts) != 0) {
        progress("%s cannot be read and stays here: %s", path, strerror(errno));
        if (file != NULL) {
            (void)fclose(file);
        }
        return 0;
    }
    int error = write_entry(tar, name, '0', &facts, facts.st_mode | (executable ? 0755 : 0));
    uint64_t left = (uint64_t)facts.st_size;
    while (error == 0 && left > 0) {
        size_t part = left < sizeof piece ? (size_t)left : sizeof piece;
        size_t got = fread(piece, 1, part, file);
        memset(piece + got, 0, part - got);
        error = ferror(file) == 0 && fwrite(piece, 1, part, tar) == part ? 0 : errno;
        left -= part;
    }
    (void)fclose(file);
    return error == 0 ? fill_block(tar, (uint64_t)facts.st_size) : error;
}

int tar_write(FILE *tar, const char *path, const char *name, transfer_filter *filter,
              unsigned depth)
{
    struct stat facts;
    const struct dirent *entry;
    if (stat(path, &facts) != 0 || depth > RUN_DEPTH_MAX) {
        return 0; /* a link to nothing, or in a circle */
    }
    if (!S_ISDIR(facts.st_mode)) {
        return S_ISREG(facts.st_mode) ? write_file(tar, path, name, false) : 0;
    }
    DIR *folder = opendir(path);
    int error = write_entry(tar, name, '5', &facts, facts.st_mode);
    while (folder != NULL && error == 0 && (entry = readdir(folder)) != NULL) {
        char inside[PATH_MAX], inside_name[PATH_MAX];
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ||
            snprintf(inside, sizeof inside, "%s/%s", path, entry->d_name) >= PATH_MAX ||
            snprintf(inside_name, sizeof inside_name, "%s/%s", name, entry->d_name) >= PATH_MAX ||
            stat(inside, &facts) != 0 || !filter(inside, entry->d_name, S_ISDIR(facts.st_mode))) {
            continue;
        }
        error = tar_write(tar, inside, inside_name, filter, depth + 1);
    }
    if (folder != NULL) {
        (void)closedir(folder);
    }
    return error;
}

int tar_write_program(FILE *tar, const char *path, const char *name)
{
    return write_file(tar, path, name, true);
}

int tar_write_end(FILE *tar)
{
    static const char zeros[2 * BLOCK_BYTES];
    return fwrite(zeros, sizeof zeros, 1, tar) == 1 && fflush(tar) == 0 ? 0 : errno;
}
