/* A persistent counter. Usage: counter PATH */
#include <eidolon.h>

static json_t *add(struct eidolon_request *request)
{
    json_t *count = json_object_get(request->state, "count");
    json_int_t amount, sum;
    if (!eidolon_params(request, "[I]", &amount))
        return NULL;
    if (__builtin_add_overflow(json_integer_value(count), amount, &sum))
        return eidolon_fail(request->error, EIDOLON_FAILED, "the count would overflow");
    json_integer_set(count, sum);
    return json_incref(count);
}

static const struct eidolon_method methods[] = {{"add", add}, {0}};
static const struct eidolon_class counter = {.name = "Counter", .methods = methods};

int main(int argc, char **argv)
{
    return eidolon_serve(&(struct eidolon_server){
        .path = argc > 1 ? argv[1] : "/counter",
        .type = &counter,
        .state = json_pack("{si}", "count", 0),
    });
}
