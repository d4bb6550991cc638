# build/page: the desktop's page as the world serves it, `index` names its files (objects/web/README.md).

page := $(build)/page/index

$(page): objects/web/bundle $(wildcard objects/web/page/*) $(addprefix $(sources_dir)/,xterm.stamp codemirror.stamp)
	$(call say,PAGE,'$(@D)')
	$(quiet)objects/web/bundle $(build)

.PHONY: page test-web
page: $(page)

# The page in a real Chromium, against tests/web/server.py and against a world with a system.
test-web: $(page) $(addprefix $(build)/,linux.elf small.tar python.tar world_run)
	@third-party/setup.sh packages-browser
	@BUILD=$(abspath $(build)) tests/web/run
