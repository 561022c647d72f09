// The files that a node serves. C includes them at no cost, whereas Swift would compile an expression for each byte.
#pragma once

/// A text file that is part of the program.
typedef struct {
    const char *_Nonnull name;
    /// The content, which ends with a zero.
    const unsigned char *_Nonnull text;
} toystore_file;

/// The files of the dashboard, of which the page is the first.
extern const toystore_file *_Nonnull const toystore_dashboard_files;
extern const long toystore_dashboard_file_count;

/// The description of the HTTP API, which ends with a zero.
extern const unsigned char *_Nonnull const toystore_openapi_text;
