/* `eidolon call`. */
#include <ctype.h>
#include <errno.h>
#include <string.h>

#include "objects/programs/eidolon/command.h"
#include "objects/programs/eidolon/values.h"
#include "objects/programs/libeidolon/limits.h"

#define TIMEOUT_SECONDS_MAX 86400

struct options {
    const char *params, *timeout;
    int word_count;
};

static bool is_option(const char *word, const char *name)
{
    return strcspn(word, "=") == strlen(name) && strncmp(word, name, strlen(name)) == 0;
}

/* Moves the other words to the start of `arguments`. getopt(3) would take -5 for an option. */
static int take_options(int count, char **arguments, struct options *options)
{
    bool are_over = false;
    for (int at = 0; at < count; at++) {
        char *word = arguments[at];
        if (are_over || word[0] != '-' || word[1] == '\0' || isdigit((unsigned char)word[1])) {
            arguments[options->word_count++] = word;
        } else if (strcmp(word, "--") == 0) {
            are_over = true;
        } else if (is_option(word, "--params") || is_option(word, "--timeout")) {
            const char **value = is_option(word, "--params") ? &options->params : &options->timeout;
            if (*value != NULL)
                return command_fail(COMMAND_USAGE, "%s is given twice", word);
            *value = strchr(word, '=') != NULL ? strchr(word, '=') + 1 : arguments[++at];
            if (*value == NULL)
                return command_fail(COMMAND_USAGE, "%s needs a value", word);
        } else {
            return command_fail(COMMAND_USAGE,
                                "there is no option %s; put a value that begins with - after --",
                                word);
        }
    }
    if (options->word_count < 2)
        return command_fail(COMMAND_USAGE,
                            "an argument is missing; usage: eidolon call OBJECT METHOD [VALUE...]");
    if (options->word_count > 2 && options->params != NULL)
        return command_fail(COMMAND_USAGE, "give either values or --params, not both");
    return 0;
}

static int take_timeout(const char *text, int *timeout_ms)
{
    char *end;
    const unsigned long count = strtoul(text, &end, 10);
    const unsigned unit_s = *end == 'h' ? 3600 : *end == 'm' ? 60 : 1;
    end += unit_s > 1 || *end == 's';
    if (!isdigit((unsigned char)text[0]) || *end != '\0' || count > TIMEOUT_SECONDS_MAX / unit_s)
        return command_fail(COMMAND_USAGE,
                            "--timeout takes 0 to %d seconds, as in 90, 90s, 2m or 1h, not `%s`",
                            TIMEOUT_SECONDS_MAX, text);
    *timeout_ms = count == 0 ? EIDOLON_NO_TIMEOUT : (int)(count * unit_s) * 1000;
    return 0;
}

static int take_params(const char *text, json_t **params)
{
    static char input[MESSAGE_BYTES_MAX + 1]; /* only the pages that are written take memory */
    if (strcmp(text, "-") == 0) {
        const size_t bytes = fread(input, 1, MESSAGE_BYTES_MAX, stdin);
        if (!feof(stdin) || strlen(input) != bytes)
            return command_fail(COMMAND_USAGE, "standard input must be JSON of less than %zu MiB",
                                MESSAGE_BYTES_MAX >> 20);
        text = input;
    }
    json_error_t reason;
    *params = value_parse(text, &reason);
    if (*params == NULL && json_error_code(&reason) == json_error_stack_overflow)
        return command_fail(COMMAND_USAGE, "--params exceeds %u levels of nesting", NESTING_MAX);
    if (*params == NULL)
        return command_fail(COMMAND_USAGE, "--params is not JSON: %s", reason.text);
    if (strchr("[{", text[strspn(text, " \t\r\n")]) == NULL)
        return command_fail(COMMAND_USAGE, "--params takes a JSON object or array");
    return 0;
}

static int take_values(int count, char **words, json_t **params)
{
    *params = json_array();
    for (int at = 0; at < count; at++) {
        json_error_t reason;
        json_t *value = value_parse(words[at], &reason);
        if (value == NULL && json_error_code(&reason) == json_error_stack_overflow)
            return command_fail(COMMAND_USAGE, "value %d exceeds %u levels of nesting", at + 1,
                                NESTING_MAX);
        if (json_array_append_new(*params, value != NULL ? value : json_string(words[at])) != 0)
            return command_fail(COMMAND_USAGE,
                                "value %d is not UTF-8; send bytes as {\"$bytes\": \"BASE64\"}",
                                at + 1);
    }
    return 0;
}

struct eidolon_proxy *command_connect(const char *object, int timeout_ms,
                                      struct eidolon_error *error)
{
    if (object[0] != '{')
        return eidolon_connect(object, timeout_ms, error);
    json_t *reference = json_loads(object, 0, NULL);
    struct eidolon_proxy *proxy = eidolon_open(reference, timeout_ms, error);
    json_decref(reference);
    return proxy;
}

static int call(const char *object, const char *method, json_t *params, int timeout_ms)
{
    struct eidolon_error error;
    struct eidolon_proxy *proxy = command_connect(object, timeout_ms, &error);
    json_t *result =
        proxy == NULL ? NULL : eidolon_call(proxy, method, json_incref(params), &error);
    eidolon_close(proxy);
    if (result == NULL)
        return command_report(&error);
    const bool is_printed = value_print(result);
    json_decref(result);
    return is_printed ? 0
                      : command_fail(COMMAND_FAILED,
                                     "the method ran, but its result cannot be written: %s",
                                     strerror(errno));
}

int command_call(int count, char **arguments)
{
    struct options options = {0};
    int timeout_ms = EIDOLON_NO_TIMEOUT;
    json_t *params = NULL;
    int status = take_options(count, arguments, &options);
    if (status == 0 && options.timeout != NULL)
        status = take_timeout(options.timeout, &timeout_ms);
    if (status == 0)
        status = options.params != NULL
                     ? take_params(options.params, &params)
                     : take_values(options.word_count - 2, arguments + 2, &params);
    if (status == 0)
        status = call(arguments[0], arguments[1], params, timeout_ms);
    json_decref(params);
    return status;
}
