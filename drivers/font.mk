# Letters for the screen: the rows of Spleen's letters from ' ' to '~', as the numbers of a table.

font_header := $(generated_include)/font_8x16.h
$(font_header): $(sources_dir)/spleen.stamp drivers/font.mk
	@mkdir -p $(@D)
	@awk '/^ENCODING/ { wanted = $$2 >= 32 && $$2 <= 126 } /^ENDCHAR/ { rows = 0 } \
		rows { print "0x" $$1 "," } /^BITMAP/ { rows = wanted }' \
		$(sources_dir)/spleen/spleen-8x16.bdf >$@

$(build)/guest/drivers/display.c.o: $(font_header)
