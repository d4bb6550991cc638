#include "cluster-sim/command/client/capture.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "cluster-sim/command/client/shell.h"
#include "include/check.h"

int open_capture(off_t bytes_max)
{
    const int file = memfd_create("report", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    const bool is_bounded =
        file >= 0 && ftruncate(file, bytes_max) == 0 && fcntl(file, F_ADD_SEALS, F_SEAL_GROW) == 0;
    CHECK(is_bounded);
    return file;
}

char *close_capture(int file)
{
    const size_t bytes = (size_t)lseek(file, 0, SEEK_CUR);
    char *text = calloc(1, bytes + 1);
    CHECK(text != NULL);
    const ssize_t got = pread(file, text, bytes, 0);
    CHECK(got == (ssize_t)bytes);
    close(file);
    return text;
}

int capture_run(const struct cluster *cluster, const char *what, const char *const *words,
                int count, char **output)
{
    enum { OUTPUT_BYTES_MAX = 1 << 20 }; /* a line for each process that a world can have */
    const struct shell_program program = {.cluster = cluster,
                                          .what = what,
                                          .words = (char **)words,
                                          .count = count,
                                          .output = open_capture(OUTPUT_BYTES_MAX),
                                          .errors = open_capture(OUTPUT_BYTES_MAX),
                                          .no_input = true};
    const int status = shell_run(&program);
    close(program.errors);
    *output = close_capture(program.output);
    return status;
}
