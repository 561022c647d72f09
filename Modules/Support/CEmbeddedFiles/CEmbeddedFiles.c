#include "CEmbeddedFiles.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

// A macro cannot contain `#embed`, so these two enclose it.
#define BEGIN(name) {name, (const unsigned char[]){
#define END , 0}},

static const toystore_file dashboard[] = {
    BEGIN("index.html")
#embed "../../Interfaces/NodeDashboard/Page/index.html"
    END BEGIN("icon.svg")
#embed "../../Interfaces/NodeDashboard/Page/icon.svg"
    END BEGIN("theme.css")
#embed "../../Interfaces/NodeDashboard/Page/theme.css"
    END BEGIN("parts.css")
#embed "../../Interfaces/NodeDashboard/Page/parts.css"
    END BEGIN("pictures.css")
#embed "../../Interfaces/NodeDashboard/Page/pictures.css"
    END BEGIN("main.js")
#embed "../../Interfaces/NodeDashboard/Page/main.js"
    END BEGIN("api.js")
#embed "../../Interfaces/NodeDashboard/Page/api.js"
    END BEGIN("dom.js")
#embed "../../Interfaces/NodeDashboard/Page/dom.js"
    END BEGIN("format.js")
#embed "../../Interfaces/NodeDashboard/Page/format.js"
    END BEGIN("cluster.js")
#embed "../../Interfaces/NodeDashboard/Page/cluster.js"
    END BEGIN("summary.js")
#embed "../../Interfaces/NodeDashboard/Page/summary.js"
    END BEGIN("ring.js")
#embed "../../Interfaces/NodeDashboard/Page/ring.js"
    END BEGIN("charts.js")
#embed "../../Interfaces/NodeDashboard/Page/charts.js"
    END BEGIN("usage.js")
#embed "../../Interfaces/NodeDashboard/Page/usage.js"
    END BEGIN("queues.js")
#embed "../../Interfaces/NodeDashboard/Page/queues.js"
    END BEGIN("members.js")
#embed "../../Interfaces/NodeDashboard/Page/members.js"
    END BEGIN("maintenance.js")
#embed "../../Interfaces/NodeDashboard/Page/maintenance.js"
    END BEGIN("keys.js")
#embed "../../Interfaces/NodeDashboard/Page/keys.js"
    END BEGIN("bytes.js")
#embed "../../Interfaces/NodeDashboard/Page/bytes.js"
    END BEGIN("editor.js")
#embed "../../Interfaces/NodeDashboard/Page/editor.js"
    END BEGIN("listing.js")
#embed "../../Interfaces/NodeDashboard/Page/listing.js"
    END BEGIN("live.js")
#embed "../../Interfaces/NodeDashboard/Page/live.js"
    END BEGIN("explanation.js")
#embed "../../Interfaces/NodeDashboard/Page/explanation.js"
    END BEGIN("changes.js")
#embed "../../Interfaces/NodeDashboard/Page/changes.js"
    END BEGIN("tables.js")
#embed "../../Interfaces/NodeDashboard/Page/tables.js"
    END BEGIN("items.js")
#embed "../../Interfaces/NodeDashboard/Page/items.js"
    END BEGIN("records.js")
#embed "../../Interfaces/NodeDashboard/Page/records.js"
    END BEGIN("attributes.js")
#embed "../../Interfaces/NodeDashboard/Page/attributes.js"
    END BEGIN("databases.js")
#embed "../../Interfaces/NodeDashboard/Page/databases.js"
    END BEGIN("collections.js")
#embed "../../Interfaces/NodeDashboard/Page/collections.js"
    END BEGIN("elements.js")
#embed "../../Interfaces/NodeDashboard/Page/elements.js"
    END BEGIN("entries.js")
#embed "../../Interfaces/NodeDashboard/Page/entries.js"
    END BEGIN("atomic.js")
#embed "../../Interfaces/NodeDashboard/Page/atomic.js"
    END
};
const toystore_file *const toystore_dashboard_files = dashboard;
const long toystore_dashboard_file_count = sizeof dashboard / sizeof *dashboard;

const unsigned char *const toystore_openapi_text = (const unsigned char[]){
#embed "../../Interfaces/NodeHTTPAPI/openapi.json" suffix(, 0)
};
