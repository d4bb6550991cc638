/* Replaces a running counter.c with one that remembers its peak. Usage: counter2 PATH */
#include <eidolon.h>

static json_t *add(struct eidolon_request *request)
{
    json_t *count = json_object_get(request->state, "count");
    json_t *peak = json_object_get(request->state, "peak");
    json_int_t amount, sum;
    if (!eidolon_params(request, "[I]", &amount))
        return NULL;
    if (__builtin_add_overflow(json_integer_value(count), amount, &sum))
        return eidolon_fail(request->error, EIDOLON_FAILED, "the count would overflow");
    json_integer_set(count, sum);
    if (sum > json_integer_value(peak))
        json_integer_set(peak, sum);
    return json_incref(count);
}

/* The state is of either version. */
static json_t *upgrade(json_t *state, struct eidolon_error *error)
{
    json_int_t count, peak = 0;
    if (json_unpack(state, "{sI s?I}", "count", &count, "peak", &peak) != 0)
        return eidolon_fail(error, EIDOLON_FAILED, "its state has no count");
    return json_pack("{sI sI}", "count", count, "peak", peak > count ? peak : count);
}

static const struct eidolon_method methods[] = {{"add", add}, {0}};
static const struct eidolon_class counter = {"Counter", methods, upgrade};

int main(int argc, char **argv)
{
    return eidolon_serve(&(struct eidolon_server){
        .path = argc > 1 ? argv[1] : "/counter",
        .type = &counter,
        .state = json_pack("{si si}", "count", 0, "peak", 0),
        .replace = true,
    });
}
