# build/page: the desktop's page as the world serves it, `index` names its files (objects/web/README.md).

page := $(build)/page/index

$(page): objects/web/bundle $(wildcard objects/web/page/*) $(addprefix $(sources_dir)/,xterm.stamp codemirror.stamp)
	$(call say,PAGE,'$(@D)')
	$(quiet)objects/web/bundle $(build)

# As a part of the world's program.
$(build)/page/assets.S: $(page) objects/web/embed_assets
	$(quiet)objects/web/embed_assets $(build)/page >$@.new && mv $@.new $@
$(build)/world/libpage.a: $(build)/page/assets.S
	@mkdir -p $(@D) && rm -f $@
	$(quiet)$(CC) -c $< -o $(build)/page/assets.o && ar rcs $@ $(build)/page/assets.o

.PHONY: page test-web
page: $(page)

# The page in a real Chromium, against tests/web/server.py and against a world with a system.
test-web: $(page) $(addprefix $(build)/,linux.elf python.tar world_run)
	@third-party/setup.sh packages-browser
	@BUILD=$(abspath $(build)) tests/web/run
