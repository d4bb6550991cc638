# picohttpparser (libhttp.a) reads the heads of browsers' requests.

http_library_files := picohttpparser/picohttpparser/picohttpparser.c
http_library_include := $(sources_dir)/picohttpparser/picohttpparser
third_party_flags_picohttpparser = -std=gnu99 -w
flags_objects/web/http.c.o := -isystem $(http_library_include)

$(foreach variant,world host asan,$(eval $(call third_party_library,$(variant),picohttpparser,libhttp.a,$(http_library_files))))

# Tested and fuzzed without a world.
web_protocol_sources := objects/core/hashes.c $(addprefix objects/web/,http.c websocket.c)
$(build)/fuzz/tests/fuzz/fuzz_web: $(call objects_of,fuzz,$(web_protocol_sources)) $(addprefix $(build)/host/,libhttp.a libhashes.a)
