/* The code for container images, of the command and of the runtime, as a native program.
 *
 *   image_tool name REFERENCE...                     print them as skopeo gets them
 *   image_tool fetch REFERENCE DIRECTORY POLICY CPU  print the image as a line of JSON. Then, if
 *                                                    standard input names a STORE, unpack it there
 *   image_tool create STORE ROOT SUBTREE             fill ROOT from STORE */
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/sendfile.h>
#include <unistd.h>

#include "cluster-sim/command/rootfs/image/image.h"
#include "cluster-sim/command/rootfs/image/reference.h"
#include "include/check.h"
#include "objects/programs/container/rootfs.h"

static void print_name(const char *text)
{
    struct reference reference;
    const char *wrong = reference_parse(text, ".", &reference);
    printf("%s%s\n", wrong != NULL ? "invalid" : reference.text,
           reference.is_loopback ? " loopback" : "");
}

static void print_image(const struct oci_image *image)
{
    printf("{\"id\": \"%s\", \"layers\": [", image->id);
    for (unsigned at = 0; at < image->layer_count; at++) {
        printf("%s\"%s\"", at == 0 ? "" : ", ", image->layers[at].id);
    }
    printf("], \"config\": ");
    json_dumpf(image->config, stdout, 0);
    puts("}");
    (void)fflush(stdout);
}

static void save(const char *name, struct stretch stretch)
{
    const int file = creat(name, 0600);
    const ssize_t bytes = sendfile(file, stretch.file, &(off_t){(off_t)stretch.at}, stretch.bytes);
    CHECK(bytes == (ssize_t)stretch.bytes);
    close(file);
}

static const char *unpack(struct oci_image *image, const char *store)
{
    const char *wrong = chdir(store) == 0 ? oci_image_unpack(image) : "there is no such store";
    if (wrong == NULL) {
        save("index", image->index);
        for (unsigned at = 0; at < image->layer_count; at++) {
            save(image->layers[at].id, image->layers[at].file);
        }
    }
    return wrong;
}

static bool fetch(char **words)
{
    char store[PATH_MAX];
    struct oci_image image;
    const enum image_pull policy = strcmp(words[2], "always") == 0  ? IMAGE_PULL_ALWAYS
                                   : strcmp(words[2], "never") == 0 ? IMAGE_PULL_NEVER
                                                                    : IMAGE_PULL_DEFAULT;
    const char *wrong =
        oci_image_fetch(words[0], words[1], policy, strcmp(words[3], "v3") == 0, &image);
    if (wrong == NULL) {
        print_image(&image);
        wrong = fgets(store, sizeof store, stdin) == NULL ? NULL : unpack(&image, store);
    }
    if (wrong != NULL) {
        (void)fprintf(stderr, "%s\n", wrong);
    }
    oci_image_free(&image);
    return wrong == NULL;
}

int main(int count, char **words)
{
    if (count == 6 && strcmp(words[1], "fetch") == 0) {
        return !fetch(words + 2);
    }
    if (count == 5 && strcmp(words[1], "create") == 0) {
        const int store = open(words[2], O_RDONLY), root = open(words[3], O_RDONLY);
        return !rootfs_create(openat(store, "index", O_RDONLY), store, root, words[4]);
    }
    for (int at = 2; at < count; at++) {
        print_name(words[at]);
    }
    return 0;
}
