#include "CEmbeddedFiles.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

// A macro cannot contain `#embed`, so these two enclose it.
#define BEGIN(name) {name, (const unsigned char[]){
#define END , 0}},

static const toystore_file dashboard[] = {
    BEGIN("index.html")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/index.html"
    END BEGIN("icon.svg")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/icon.svg"
    END BEGIN("theme.css")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/theme.css"
    END BEGIN("parts.css")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/parts.css"
    END BEGIN("pictures.css")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/pictures.css"
    END BEGIN("main.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/main.js"
    END BEGIN("api.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/api.js"
    END BEGIN("dom.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/dom.js"
    END BEGIN("format.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/format.js"
    END BEGIN("cluster.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/cluster.js"
    END BEGIN("summary.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/summary.js"
    END BEGIN("ring.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/ring.js"
    END BEGIN("charts.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/charts.js"
    END BEGIN("usage.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/usage.js"
    END BEGIN("queues.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/queues.js"
    END BEGIN("members.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/members.js"
    END BEGIN("maintenance.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/maintenance.js"
    END BEGIN("keys.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/keys.js"
    END BEGIN("bytes.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/bytes.js"
    END BEGIN("editor.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/editor.js"
    END BEGIN("listing.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/listing.js"
    END BEGIN("live.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/live.js"
    END BEGIN("explanation.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/explanation.js"
    END BEGIN("changes.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/changes.js"
    END BEGIN("tables.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/tables.js"
    END BEGIN("items.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/items.js"
    END BEGIN("records.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/records.js"
    END BEGIN("attributes.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/attributes.js"
    END BEGIN("databases.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/databases.js"
    END BEGIN("collections.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/collections.js"
    END BEGIN("elements.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/elements.js"
    END BEGIN("entries.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/entries.js"
    END BEGIN("atomic.js")
#embed "../../Interfaces/NodeHTTPAPI/Dashboard/Page/atomic.js"
    END
};
const toystore_file *const toystore_dashboard_files = dashboard;
const long toystore_dashboard_file_count = sizeof dashboard / sizeof *dashboard;

const unsigned char *const toystore_openapi_text = (const unsigned char[]){
#embed "../../Interfaces/NodeHTTPAPI/openapi.json" suffix(, 0)
};
