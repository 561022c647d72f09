// What the keeper reads from /proc.

/// Sends a signal to all descendants of this process, whatever their groups and sessions.
void toystore_signal_descendants(int signal);

/// Closes the descriptors that `toystore_keeper_prepare` has not noted, except for one.
void toystore_close_new_descriptors(int kept);
