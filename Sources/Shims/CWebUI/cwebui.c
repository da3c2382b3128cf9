#include "CWebUI.h"

// Older standards have no #embed; the compiler knows it in all of them.
#pragma clang diagnostic ignored "-Wc23-extensions"

static const unsigned char index_html[] = {
#embed "files/index.html"
};
static const unsigned char app_css[] = {
#embed "files/app.css"
};
static const unsigned char agents_js[] = {
#embed "files/agents.js"
};
static const unsigned char app_js[] = {
#embed "files/app.js"
};
static const unsigned char asking_js[] = {
#embed "files/asking.js"
};
static const unsigned char backups_js[] = {
#embed "files/backups.js"
};
static const unsigned char chart_js[] = {
#embed "files/chart.js"
};
static const unsigned char cluster_js[] = {
#embed "files/cluster.js"
};
static const unsigned char controls_js[] = {
#embed "files/controls.js"
};
static const unsigned char docs_js[] = {
#embed "files/docs.js"
};
static const unsigned char dom_js[] = {
#embed "files/dom.js"
};
static const unsigned char drills_js[] = {
#embed "files/drills.js"
};
static const unsigned char ending_js[] = {
#embed "files/ending.js"
};
static const unsigned char estimate_js[] = {
#embed "files/estimate.js"
};
static const unsigned char job_js[] = {
#embed "files/job.js"
};
static const unsigned char keys_js[] = {
#embed "files/keys.js"
};
static const unsigned char ledger_js[] = {
#embed "files/ledger.js"
};
static const unsigned char locks_js[] = {
#embed "files/locks.js"
};
static const unsigned char markdown_js[] = {
#embed "files/markdown.js"
};
static const unsigned char members_js[] = {
#embed "files/members.js"
};
static const unsigned char memory_js[] = {
#embed "files/memory.js"
};
static const unsigned char panels_js[] = {
#embed "files/panels.js"
};
static const unsigned char metrics_js[] = {
#embed "files/metrics.js"
};
static const unsigned char question_js[] = {
#embed "files/question.js"
};
static const unsigned char questions_js[] = {
#embed "files/questions.js"
};
static const unsigned char queue_js[] = {
#embed "files/queue.js"
};
static const unsigned char responses_js[] = {
#embed "files/responses.js"
};
static const unsigned char review_js[] = {
#embed "files/review.js"
};
static const unsigned char sign_js[] = {
#embed "files/sign.js"
};
static const unsigned char swarm_js[] = {
#embed "files/swarm.js"
};
static const unsigned char swarms_js[] = {
#embed "files/swarms.js"
};
static const unsigned char tally_js[] = {
#embed "files/tally.js"
};
static const unsigned char topology_js[] = {
#embed "files/topology.js"
};
static const unsigned char undecided_js[] = {
#embed "files/undecided.js"
};
static const unsigned char values_js[] = {
#embed "files/values.js"
};
static const unsigned char webhooks_js[] = {
#embed "files/webhooks.js"
};
static const unsigned char wire_js[] = {
#embed "files/wire.js"
};

#define FILE_OF(name, bytes) {name, bytes, sizeof(bytes)}

static const cwebui_file files[] = {
    FILE_OF("index.html", index_html),
    FILE_OF("app.css", app_css),
    FILE_OF("agents.js", agents_js),
    FILE_OF("app.js", app_js),
    FILE_OF("asking.js", asking_js),
    FILE_OF("backups.js", backups_js),
    FILE_OF("chart.js", chart_js),
    FILE_OF("cluster.js", cluster_js),
    FILE_OF("controls.js", controls_js),
    FILE_OF("docs.js", docs_js),
    FILE_OF("dom.js", dom_js),
    FILE_OF("drills.js", drills_js),
    FILE_OF("ending.js", ending_js),
    FILE_OF("estimate.js", estimate_js),
    FILE_OF("job.js", job_js),
    FILE_OF("keys.js", keys_js),
    FILE_OF("ledger.js", ledger_js),
    FILE_OF("locks.js", locks_js),
    FILE_OF("markdown.js", markdown_js),
    FILE_OF("members.js", members_js),
    FILE_OF("memory.js", memory_js),
    FILE_OF("panels.js", panels_js),
    FILE_OF("metrics.js", metrics_js),
    FILE_OF("question.js", question_js),
    FILE_OF("questions.js", questions_js),
    FILE_OF("queue.js", queue_js),
    FILE_OF("responses.js", responses_js),
    FILE_OF("review.js", review_js),
    FILE_OF("sign.js", sign_js),
    FILE_OF("swarm.js", swarm_js),
    FILE_OF("swarms.js", swarms_js),
    FILE_OF("tally.js", tally_js),
    FILE_OF("topology.js", topology_js),
    FILE_OF("undecided.js", undecided_js),
    FILE_OF("values.js", values_js),
    FILE_OF("webhooks.js", webhooks_js),
    FILE_OF("wire.js", wire_js),
};

size_t cwebui_file_count(void) { return sizeof(files) / sizeof(files[0]); }

cwebui_file cwebui_file_at(size_t place) { return files[place]; }
