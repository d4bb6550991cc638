/* Puts an ssh login into a PAM session of the system's `runuser -l`, so that pam_limits and
 * pam_systemd apply to it.
 *
 * runuser's own child would be no session leader, and would lose its environment and its death by a
 * signal. So runuser runs beside the login, and its child only holds the session open until the
 * login's process ends. That process takes runuser's resource limits, nice value, umask,
 * no_new_privs and cgroup, and PAM's variables. Then it executes the shell. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_LOGIN_SESSION_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_LOGIN_SESSION_H

#define LOGIN_SESSION_HOLDER "-systemctl" /* the program's name as runuser's login shell */

/* The caller has the user's real id and groups, and root's effective id. `words` are the shell's
 * argv. Returns an exit code only if the login is refused, after printing why. */
int login_session_enter(const char *user, const char *shell, char **words);

/* As runuser's child. Returns an exit code when the login has ended. */
int login_session_hold(void);

#endif
