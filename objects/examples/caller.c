/* Adds 1 to a counter in any language. Usage: caller PATH|TOKEN */
#include <eidolon.h>

int main(int argc, char **argv)
{
    struct eidolon_error error;
    struct eidolon_proxy *counter =
        eidolon_connect(argc > 1 ? argv[1] : "/counter", EIDOLON_NO_TIMEOUT, &error);
    json_t *count =
        counter == NULL ? NULL : eidolon_call(counter, "add", json_pack("[i]", 1), &error);
    eidolon_close(counter);
    if (count == NULL) {
        fprintf(stderr, "caller: %s\n", error.message);
        return 1;
    }
    printf("%lld\n", json_integer_value(count));
    json_decref(count);
    return 0;
}
