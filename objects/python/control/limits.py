"""Bounds of the module `control`, with their reasons."""

TASKS_MAX = 16  # of a session: each has a thread, and STATUS_REGISTERS among the registers
PERIOD_MS_MAX = 24 * 60 * 60 * 1000
ERROR_BYTES_MAX = 1000  # of a traceback that is kept: its last part

TABLE_ENTRIES = 1000  # of each table of an image; clients' addresses of what follows begin here
STATUS_REGISTERS = 8  # of a task

HANGS_MS = 1000  # longer than a takeover takes; a scan as late as that is told as overdue

OUTAGE_MS = 5000  # a longer pause is an outage; a failover on a busy machine is well below
OUTAGE_PERIODS = 10  # that a task must also be late by, if the world has not resumed

HAND_ON_US = 100  # that a task pauses which is due again at once: others that wait get their turn

# By which a cycle is begun ahead. Nothing else runs meanwhile, so it is a part of a period at most.
LEAD_US_MIN, LEAD_US_MAX = 100, 4000
LEAD_PERIOD_SHARE = 5

FIRST_SCAN_LOOK_MS = 10  # who waits for the first scans of new tasks looks so often

# A new program ends a scan that does not return: one that runs for its period, but between these.
UNRETURNED_MS_MIN, UNRETURNED_MS_MAX = 3000, 10000
# That a program waits for the first scans of its tasks, to see whether others write the same.
FIRST_SCANS_MS = UNRETURNED_MS_MAX + 1000

COMMANDS_MAX = 64  # of a block that no scan has taken yet: more are refused as busy
DROPPED_LETTERS_MAX = 90  # that are told of a dropped command and its place: a notice takes 120

CLIENTS_MAX = 64  # of a server: another one takes the place of the one idle longest
SERVERS_MAX = 8  # of a session: each has a thread
RECEIVE_BYTES_MAX = 1024  # read at once of a client; its next request waits until its answer is out

DEVICES_MAX = 32  # of a session, as of an RS-485 segment: each has a thread
FIRST_ANSWER_MS = 1000  # that a program waits for a new device, so that its first scan has inputs
READ_WORDS_MAX, WRITE_WORDS_MAX = 125, 123  # of one request, as the protocol has it
READ_BITS_MAX, WRITE_BITS_MAX = 2000, 1968
REPLY_MS = 500  # the default on a serial line: the longest frame takes 293 ms at 9600 baud
LATE_REPLIES_MAX = DEVICES_MAX  # frames read for one request: each other unit may have a late one
LATE_BYTES_MAX = 256 * LATE_REPLIES_MAX  # discarded before a request

BROKERS_MAX = 4  # of a session: each has a thread
TOPIC_BYTES_MAX, MESSAGE_BYTES_MAX = 250, 4096  # longer ones are refused, whoever sends them
PACKET_BYTES_MAX = 4 + TOPIC_BYTES_MAX + MESSAGE_BYTES_MAX  # of a message, with two lengths
TOPICS_READ_MAX, TOPICS_REPORTED_MAX = 64, 256  # of a broker
MESSAGES_MAX = 1000  # that wait for a broker, and of commands for a scan: brokers keep as many
UNANSWERED_MAX = 64  # messages that are under way at once
SEND_BYTES_MAX = 8192  # packets are put together up to this, and the last one
BROKER_RECEIVE_BYTES_MAX = 4096  # read at once
LEAVE_S = 1  # that a broker has to end a connection which is left for other settings
RECONNECT_MS = 1000  # to the next attempt, where a connection was of no use

ALARMS_MAX = 256  # of a session

SHOWN_MAX = 300  # entries of a table and rows of a trend that a window shows

TRENDS_MAX = 64  # of a session
TREND_ROWS_MAX = 10000  # of a trend: 32 bytes each; a day in stretches of 10 s has 8640
