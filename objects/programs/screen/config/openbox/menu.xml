<?xml version="1.0" encoding="UTF-8"?>
<!-- The panel has the menu. Debian's default would load an icon for each of its entries. -->
<openbox_menu xmlns="http://openbox.org/3.4/menu"/>
