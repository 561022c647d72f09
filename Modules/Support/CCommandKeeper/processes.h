// What the keeper reads from /proc.

/// Sends a signal to all descendants of this process, whatever their groups and sessions.
void toystore_signal_descendants(int signal);

/// Appends the name and the ID of each of them to a text, as far as its size allows.
void toystore_name_descendants(char *text, int size);

/// Closes the descriptors that `toystore_keeper_prepare` has not noted, except for one.
void toystore_close_new_descriptors(int kept);
