// Runs each load of the arguments in its own session (see delays.full.test.ts), and prints what happens to it.

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

struct load {
    const char *name;
    zhandle_t *zh;
    char op[8], path[16];
    int count, size;
    atomic_int answered;
};

static void changed(zhandle_t *zh, int type, int state, const char *path, void *context) {
    if (state != ZOO_CONNECTED_STATE) printf("%s disconnected\n", ((struct load *)context)->name);
}

static void written(int code, const struct Stat *stat, const void *context) {
    struct load *load = (struct load *)context;
    if (code == ZOK) load->answered++;
    else printf("%s failed\n", load->name);
}

static void got(int code, const char *value, int length, const struct Stat *stat, const void *context) {
    struct load *load = (struct load *)context;
    written(code, stat, load);
    if (strcmp(load->op, "wait") == 0 && load->answered < load->count) zoo_aget(load->zh, load->path, 0, got, load);
}

int main(int argc, char **argv) {
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    struct load *loads = calloc(argc, sizeof *loads);
    for (int at = 4; at < argc; at++) {
        struct load *load = &loads[at];
        char login[64];
        load->name = argv[at];
        sscanf(load->name, "%7[a-z],%d,%d", load->op, &load->count, &load->size);
        snprintf(load->path, sizeof load->path, "/%d", load->size);
        snprintf(login, sizeof login, "c %s:x", load->name);
        load->zh = zookeeper_init(argv[1], changed, atoi(argv[2]), NULL, load, 0);
        while (zoo_state(load->zh) != ZOO_CONNECTED_STATE) usleep(10000);
        zoo_add_auth(load->zh, "digest", login, strlen(login), NULL, NULL);
        char *value = calloc(load->size, 1);
        for (int left = strcmp(load->op, "wait") == 0 ? 1 : load->count; left > 0; left--) {
            if (strcmp(load->op, "set") == 0) zoo_aset(load->zh, load->path, value, load->size, -1, written, load);
            else zoo_aget(load->zh, load->path, 0, got, load);
        }
    }
    sleep(atoi(argv[3]) / 1000);
    for (int at = 4; at < argc; at++) printf("%s answered %d\n", loads[at].name, loads[at].answered);
    fflush(stdout);
    _exit(0);
}
