/* A counter that can end in many ways. Usage: saving_server PATH [VARIANT] */
#include <eidolon.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static const struct eidolon_class part;

static json_t *add(struct eidolon_request *request)
{
    json_t *count = json_object_get(request->state, "count");
    json_integer_set(count, json_integer_value(count) + 1);
    return json_incref(count);
}

static json_t *spawn(struct eidolon_request *request)
{
    return eidolon_reference_new(request, &part, json_pack("{si}", "count", 100));
}

/* Until the stack overflows. */
static int recurse(volatile const char *outer) /* NOLINT(misc-no-recursion) */
{
    volatile char frame[1024] = {outer[0]};
    return frame[0] == 0 ? 0 : recurse(frame) + frame[1];
}

static json_t *misbehave(struct eidolon_request *request)
{
    const char *how;
    if (!eidolon_params(request, "[s]", &how))
        return NULL;
    json_decref(add(request));
    if (strcmp(how, "overflow") == 0)
        return json_integer(recurse(how));
    if (strcmp(how, "abort") == 0)
        abort();
    if (strcmp(how, "exit") == 0 || (strcmp(how, "fork") == 0 && fork() == 0))
        exit(3);
    if (strcmp(how, "_exit") == 0)
        _exit(3);
    if (strcmp(how, "stop") == 0)
        eidolon_stop();
    if (strcmp(how, "hang") == 0 && raise(SIGTERM) == 0)
        for (;;)
            pause();
    wait(NULL);
    return json_null();
}

static json_t *upgrade(json_t *state, struct eidolon_error *error)
{
    (void)error;
    return json_pack("{sI}", "count", 100 * json_integer_value(json_object_get(state, "count")));
}

static void stop(int number)
{
    (void)number;
    eidolon_stop(); /* NOLINT(bugprone-signal-handler,cert-sig30-c) */
}

static const struct eidolon_method methods[] = {
    {"add", add}, {"spawn", spawn}, {"misbehave", misbehave}, {0}};
static const struct eidolon_class counter = {"Counter", methods, upgrade};
static const struct eidolon_class part = {"Part", methods, NULL};

int main(int argc, char **argv)
{
    const char *variant = argc > 2 ? argv[2] : "";
    struct eidolon_error error;
    if (strcmp(variant, "handler") == 0)
        (void)signal(SIGTERM, stop);
    if (strcmp(variant, "user") == 0 && setuid(1000) != 0)
        return 1;
    const struct eidolon_server server = {
        .path = argv[1],
        .type = strcmp(variant, "other") == 0 ? &part : &counter,
        .state = json_pack("{si}", "count", 0),
        .replace = strcmp(variant, "replace") == 0,
        .other_types = (const struct eidolon_class *const[]){&part, NULL},
        .transient = strcmp(variant, "transient") == 0,
    };
    if (eidolon_listen(&server, &error) && dprintf(1, "%d ready\n", getpid()) > 0 &&
        eidolon_run(&error))
        return 0;
    (void)fprintf(stderr, "%s\n", error.message);
    return 1;
}
