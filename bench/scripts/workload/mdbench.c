/*
 * mdbench measures the metadata rates of a mounted file system.
 *
 *   mdbench DIR MODE THREADS MAXFILES SECONDS
 *
 * MODE dir : all threads work in one shared directory
 * MODE tree: files are spread over a tree of directories, with 20 files each;
 *            each thread has a separate tree
 *
 * Each phase covers all files before the next one starts:
 *   create   open(O_CREAT|O_EXCL|O_WRONLY) + close of an empty file; ends at
 *            MAXFILES files or after SECONDS, whichever is first
 *   stat     lstat of every file after dropping the kernel's dentries and inodes
 *            (ends after SECONDS)
 *   restat   lstat of the same files again, nothing dropped (ends after SECONDS)
 *   list     readdir + lstat of every entry (ls -l), kernel dentries dropped first
 *   rename   rename within the directory (ends after SECONDS)
 *   unlink   unlink of all files
 * Prints "phase ops seconds ops_per_s" lines.
 */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum phase { CREATE, STAT, RESTAT, LIST, RENAME, UNLINK, MKTREE, RMTREE };
static const char *dir;
static int tree, nthreads;
static long per_thread;
static double limit_s;
static enum phase cur;
static pthread_barrier_t go, done;

#define PER_DIR 20
#define FAN 10

struct worker { pthread_t t; int id; long made, renamed, ops; double secs; };

static double now(void)
{
    struct timespec ts;
    clock_gettime(CLOCK_MONOTONIC, &ts);
    return ts.tv_sec + ts.tv_nsec / 1e9;
}

static void die(const char *what, const char *path)
{
    fprintf(stderr, "mdbench: %s %s: %s\n", what, path, strerror(errno));
    exit(1);
}

static void dname(char *b, int id, long i)
{
    if (!tree)
        snprintf(b, 512, "%s", dir);
    else {
        long d = i / PER_DIR;
        snprintf(b, 512, "%s/t%d/a%ld/b%ld", dir, id, d / FAN, d % FAN);
    }
}

static void fname(char *b, int id, long i, int renamed)
{
    char d[512];
    dname(d, id, i);
    snprintf(b, 600, "%s/%c%d.%ld", d, renamed ? 'r' : 'f', id, i);
}

/* Creating and removing the directories is not timed. */
static void make_dirs(int id, int rm)
{
    char b[600];
    long dirs = (per_thread + PER_DIR - 1) / PER_DIR, as = (dirs + FAN - 1) / FAN;
    if (!tree)
        return;
    if (!rm) {
        snprintf(b, sizeof b, "%s/t%d", dir, id);
        if (mkdir(b, 0755)) die("mkdir", b);
        for (long a = 0; a < as; a++) {
            snprintf(b, sizeof b, "%s/t%d/a%ld", dir, id, a);
            if (mkdir(b, 0755)) die("mkdir", b);
        }
        for (long d = 0; d < dirs; d++) {
            snprintf(b, sizeof b, "%s/t%d/a%ld/b%ld", dir, id, d / FAN, d % FAN);
            if (mkdir(b, 0755)) die("mkdir", b);
        }
    } else {
        for (long d = 0; d < dirs; d++) {
            snprintf(b, sizeof b, "%s/t%d/a%ld/b%ld", dir, id, d / FAN, d % FAN);
            if (rmdir(b)) die("rmdir", b);
        }
        for (long a = 0; a < as; a++) {
            snprintf(b, sizeof b, "%s/t%d/a%ld", dir, id, a);
            if (rmdir(b)) die("rmdir", b);
        }
        snprintf(b, sizeof b, "%s/t%d", dir, id);
        if (rmdir(b)) die("rmdir", b);
    }
}

static long list_one(const char *d, const char *prefix)
{
    char b[900];
    struct stat st;
    struct dirent *e;
    long n = 0;
    DIR *h = opendir(d);
    if (!h) die("opendir", d);
    while ((e = readdir(h))) {
        if (e->d_name[0] == '.') continue;
        if (prefix && strncmp(e->d_name, prefix, strlen(prefix))) continue;
        snprintf(b, sizeof b, "%s/%s", d, e->d_name);
        if (lstat(b, &st)) die("lstat", b);
        n++;
    }
    closedir(h);
    return n;
}

static void work(struct worker *w)
{
    char a[700], b[700];
    struct stat st;
    double t0 = now();
    long i;
    w->ops = 0;
    switch (cur) {
    case CREATE:
        for (i = 0; i < per_thread; i++) {
            if (now() - t0 > limit_s) break;
            fname(a, w->id, i, 0);
            int fd = open(a, O_CREAT | O_EXCL | O_WRONLY, 0644);
            if (fd < 0) die("create", a);
            close(fd);
        }
        w->made = w->ops = i;
        break;
    case STAT: case RESTAT:
        for (i = 0; i < w->made; i++) {
            if (now() - t0 > limit_s) break;
            fname(a, w->id, i, 0);
            if (lstat(a, &st)) die("lstat", a);
        }
        w->ops = i;
        break;
    case LIST:
        if (tree) {
            for (i = 0; i < w->made; i += PER_DIR) {
                dname(a, w->id, i);
                w->ops += list_one(a, NULL);
            }
            if (w->ops != w->made) { errno = EIO; die("entries missing in", a); }
        } else if (w->id == 0) { /* one thread lists the shared directory */
            w->ops = list_one(dir, NULL);
        }
        break;
    case RENAME:
        for (i = 0; i < w->made; i++) {
            if (now() - t0 > limit_s) break;
            fname(a, w->id, i, 0);
            fname(b, w->id, i, 1);
            if (rename(a, b)) die("rename", a);
        }
        w->renamed = w->ops = i;
        break;
    case UNLINK:
        for (i = 0; i < w->made; i++) {
            fname(a, w->id, i, i < w->renamed);
            if (unlink(a)) die("unlink", a);
        }
        w->ops = i;
        break;
    case MKTREE: make_dirs(w->id, 0); break;
    case RMTREE: make_dirs(w->id, 1); break;
    }
    w->secs = now() - t0;
}

static void *loop(void *p)
{
    for (;;) {
        pthread_barrier_wait(&go);
        int last = cur == RMTREE;   /* main changes cur right after the barrier "done" */
        work(p);
        pthread_barrier_wait(&done);
        if (last) return NULL;
    }
}

static void drop(const char *what)
{
    const char *keep = getenv("BENCH_KEEP_CACHES");
    if (keep && *keep) return;
    int fd = open("/proc/sys/vm/drop_caches", O_WRONLY);
    if (fd < 0) return;
    if (write(fd, what, 1) != 1) perror("drop_caches");
    close(fd);
}

int main(int c, char **v)
{
    static const struct { enum phase p; const char *n; int drop; } plan[] = {
        { MKTREE, NULL, 0 }, { CREATE, "create", 0 }, { STAT, "stat", 1 },
        { RESTAT, "restat", 0 }, { LIST, "list", 1 }, { RENAME, "rename", 0 },
        { UNLINK, "unlink", 0 }, { RMTREE, NULL, 0 },
    };
    if (c != 6) { fprintf(stderr, "usage: mdbench DIR dir|tree THREADS MAXFILES SECONDS\n"); return 2; }
    dir = v[1];
    tree = !strcmp(v[2], "tree");
    nthreads = atoi(v[3]);
    per_thread = atol(v[4]) / nthreads;
    limit_s = atof(v[5]);
    struct worker *w = calloc(nthreads, sizeof *w);
    pthread_barrier_init(&go, NULL, nthreads + 1);
    pthread_barrier_init(&done, NULL, nthreads + 1);
    for (int i = 0; i < nthreads; i++) {
        w[i].id = i;
        pthread_create(&w[i].t, NULL, loop, &w[i]);
    }
    for (unsigned k = 0; k < sizeof plan / sizeof *plan; k++) {
        if (plan[k].drop) drop("2");
        cur = plan[k].p;
        double t0 = now();
        pthread_barrier_wait(&go);
        pthread_barrier_wait(&done);
        double s = now() - t0;
        long ops = 0;
        for (int i = 0; i < nthreads; i++) ops += w[i].ops;
        if (plan[k].n)
            printf("%s %ld %.4f %.1f\n", plan[k].n, ops, s, s > 0 ? ops / s : 0);
        if (cur == LIST && !tree) {
            long made = 0;
            for (int i = 0; i < nthreads; i++) made += w[i].made;
            if (ops != made) { fprintf(stderr, "mdbench: listed %ld of %ld files\n", ops, made); return 1; }
        }
    }
    for (int i = 0; i < nthreads; i++) pthread_join(w[i].t, NULL);
    return 0;
}
