"""Every bound of the desktop, with its reason."""

CLIENTS_MAX = 16  # browsers at once
WATCHED_MAX = 64  # things that one browser watches: its windows, and some that it will open
FRAME_BYTES_MAX = 32768  # each way, as UTF-8: the server refuses longer ones
ITEMS_MAX = 3000  # of one thing that are told at all; the page says how many more there are
NAME_MAX = 120  # characters of a name
NAME_BYTES_MAX = 255  # of a file's name, as in Linux
LINE_MAX = 60  # characters of a value in one line
PIECE_BYTES_MAX = 5000  # of a text: fits, also if each byte becomes six,
PIECE_PLAIN_BYTES_MAX = 24000  # ... and of one that grows little as JSON,
PIECE_JSON_BYTES_MAX = 31000  # ... to so much at most
DATA_BYTES_MAX = 21000  # of bytes, which become four letters for three
EDITORS_MAX = 1024  # whose path and last step are known: twice all windows of all browsers
UPLOAD_BYTES_MAX = 16 * 1024 * 1024  # files that come, of one browser together
DEPTH_MAX = 32  # names in a path
WINDOWS_MAX = 32
WINDOW_BYTES_MAX = 1000  # what is kept of a window
PLACES_MAX = 3000
UNDO_MAX = 30  # actions, of all pages together; what was deleted stays in memory for so long
POINTS_MAX = 600  # of a plot; then every second one goes
PLANT_TEXT_MAX = 1000  # characters of a name or an error in the window `Control`
TRENDS_KEPT_MAX = 64  # that were read for it
EVENTS_MAX = 20  # moves and deaths of nodes that are remembered
WAITED_MS_MAX = 7 * 86400000  # that a browser says it had no answer
CALLS_MAX = 16  # calls and assignments of browsers that have not ended
RESULT_MAX = 2000  # characters of a call's result
PARAMETERS_MAX = 300  # characters of a method's parameters
ARGUMENTS_MAX = 16
RUNS_MAX = 200  # characters of a program's command line
BYTES_STEP, MS_STEP = 100000, 100  # of what a program uses: a smaller change is worth no push

PAUSE_MS = 200  # between two looks at what programs changed: each push costs some 8 KB of log
PAUSE_SHARE = 10  # and ten times what the last look took, so that looking costs a tenth,
PAUSE_MS_MAX = 1000  # ... unless values would then be older than two seconds
GETTER_S = 0.1  # for which a look waits for a property or a __repr__
GETTERS_MAX = 16  # slower ones that run at once
SCREENS_MAX = 64  # users whose screens the menu offers

# Objects of other processes
SERVED_ICONS_MAX = 256  # whose classes are fetched without opening them
SERVED_NAMES_MAX = 200  # values, and methods, of each: together the rows of an inspector
SERVED_TEXT_MAX = 2048  # characters of a value
SERVED_BYTES_MAX = 128 * 1024  # roughly, of all values of an open one
SERVED_CALL_S = 60  # then a stalled server no longer counts towards CALLS_MAX
DESCRIBE_S = 3  # other objects' descriptions wait meanwhile
DESCRIBE_RETRY_S = 10  # doubles with each failure, or late answers would cause endless retries
CONFIRM_S = 2  # longer than the gaps within a burst of activity, such as typing
SETTLE_S_MIN, SETTLE_S_MAX = 0.01, 0.05  # for servers to block again after their replies
