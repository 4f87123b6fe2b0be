/*
 * A minimal FUSE pass-through to a local directory, which shows the cost of FUSE.
 * It uses the high-level API of libfuse 3 with several threads, without a write-back
 * cache, and with the default of one second for cached attributes and entries.
 *   passthrough -f -o ... MOUNT    with the source directory in $PASSTHROUGH_SOURCE
 */
#define _GNU_SOURCE
#define FUSE_USE_VERSION 31
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <unistd.h>

static int root;
#define P(p) ((p)[1] ? (p) + 1 : ".")
#define RET(x) do { if ((x) < 0) return -errno; return 0; } while (0)
#define FD(fi) ((int)(fi)->fh)

static void *p_init(struct fuse_conn_info *c, struct fuse_config *cfg)
{
    (void)c;
    cfg->use_ino = 1;
    cfg->nullpath_ok = 0;
    return NULL;
}
static int p_getattr(const char *p, struct stat *st, struct fuse_file_info *fi)
{ RET(fi ? fstat(FD(fi), st) : fstatat(root, P(p), st, AT_SYMLINK_NOFOLLOW)); }
static int p_readlink(const char *p, char *b, size_t n)
{ ssize_t r = readlinkat(root, P(p), b, n - 1); if (r < 0) return -errno; b[r] = 0; return 0; }
static int own(const char *p)   /* new nodes belong to the caller */
{ struct fuse_context *c = fuse_get_context(); if (c->uid || c->gid) RET(fchownat(root, P(p), c->uid, c->gid, AT_SYMLINK_NOFOLLOW)); return 0; }
static int p_mknod(const char *p, mode_t m, dev_t d) { if (mknodat(root, P(p), m, d) < 0) return -errno; return own(p); }
static int p_mkdir(const char *p, mode_t m) { if (mkdirat(root, P(p), m) < 0) return -errno; return own(p); }
static int p_symlink(const char *t, const char *p) { if (symlinkat(t, root, P(p)) < 0) return -errno; return own(p); }
static int p_unlink(const char *p) { RET(unlinkat(root, P(p), 0)); }
static int p_rmdir(const char *p) { RET(unlinkat(root, P(p), AT_REMOVEDIR)); }
static int p_rename(const char *a, const char *b, unsigned f) { RET(renameat2(root, P(a), root, P(b), f)); }
static int p_link(const char *a, const char *b) { RET(linkat(root, P(a), root, P(b), 0)); }
static int p_chmod(const char *p, mode_t m, struct fuse_file_info *fi)
{ RET(fi ? fchmod(FD(fi), m) : fchmodat(root, P(p), m, 0)); }
static int p_chown(const char *p, uid_t u, gid_t g, struct fuse_file_info *fi)
{ RET(fi ? fchown(FD(fi), u, g) : fchownat(root, P(p), u, g, AT_SYMLINK_NOFOLLOW)); }
static int p_truncate(const char *p, off_t n, struct fuse_file_info *fi)
{
    if (fi) RET(ftruncate(FD(fi), n));
    int fd = openat(root, P(p), O_WRONLY);
    if (fd < 0) return -errno;
    int r = ftruncate(fd, n) < 0 ? -errno : 0;
    close(fd);
    return r;
}
static int p_utimens(const char *p, const struct timespec t[2], struct fuse_file_info *fi)
{ RET(fi ? futimens(FD(fi), t) : utimensat(root, P(p), t, AT_SYMLINK_NOFOLLOW)); }
static int p_open(const char *p, struct fuse_file_info *fi)
{ int fd = openat(root, P(p), fi->flags & ~O_NOFOLLOW); if (fd < 0) return -errno; fi->fh = fd; return 0; }
static int p_create(const char *p, mode_t m, struct fuse_file_info *fi)
{ int fd = openat(root, P(p), fi->flags | O_CREAT, m); if (fd < 0) return -errno; fi->fh = fd; return own(p); }
static int p_read_buf(const char *p, struct fuse_bufvec **bp, size_t n, off_t o, struct fuse_file_info *fi)
{
    (void)p;
    struct fuse_bufvec *b = malloc(sizeof *b);
    if (!b) return -ENOMEM;
    *b = FUSE_BUFVEC_INIT(n);
    b->buf[0].flags = FUSE_BUF_IS_FD | FUSE_BUF_FD_SEEK;
    b->buf[0].fd = FD(fi);
    b->buf[0].pos = o;
    *bp = b;
    return 0;
}
static int p_write_buf(const char *p, struct fuse_bufvec *src, off_t o, struct fuse_file_info *fi)
{
    (void)p;
    struct fuse_bufvec d = FUSE_BUFVEC_INIT(fuse_buf_size(src));
    d.buf[0].flags = FUSE_BUF_IS_FD | FUSE_BUF_FD_SEEK;
    d.buf[0].fd = FD(fi);
    d.buf[0].pos = o;
    return fuse_buf_copy(&d, src, FUSE_BUF_SPLICE_NONBLOCK);
}
static int p_statfs(const char *p, struct statvfs *s) { (void)p; RET(fstatvfs(root, s)); }
static int p_flush(const char *p, struct fuse_file_info *fi) { (void)p; RET(close(dup(FD(fi)))); }
static int p_release(const char *p, struct fuse_file_info *fi) { (void)p; close(FD(fi)); return 0; }
static int p_fsync(const char *p, int data, struct fuse_file_info *fi)
{ (void)p; RET(data ? fdatasync(FD(fi)) : fsync(FD(fi))); }
static int p_fallocate(const char *p, int m, off_t o, off_t n, struct fuse_file_info *fi)
{ (void)p; RET(fallocate(FD(fi), m, o, n)); }
static int p_flock(const char *p, struct fuse_file_info *fi, int op) { (void)p; RET(flock(FD(fi), op)); }
static off_t p_lseek(const char *p, off_t o, int w, struct fuse_file_info *fi)
{ (void)p; off_t r = lseek(FD(fi), o, w); return r < 0 ? -errno : r; }
static int p_opendir(const char *p, struct fuse_file_info *fi)
{
    int fd = openat(root, P(p), O_RDONLY | O_DIRECTORY);
    DIR *d = fd < 0 ? NULL : fdopendir(fd);
    if (!d) return -errno;
    fi->fh = (uintptr_t)d;
    return 0;
}
static int p_readdir(const char *p, void *b, fuse_fill_dir_t fill, off_t o, struct fuse_file_info *fi, enum fuse_readdir_flags fl)
{
    (void)p; (void)fl;
    DIR *d = (DIR *)(uintptr_t)fi->fh;
    struct dirent *e;
    seekdir(d, o);
    while ((e = readdir(d))) {
        struct stat st = { .st_ino = e->d_ino, .st_mode = e->d_type << 12 };
        if (fill(b, e->d_name, &st, telldir(d), 0)) break;
    }
    return 0;
}
static int p_releasedir(const char *p, struct fuse_file_info *fi) { (void)p; closedir((DIR *)(uintptr_t)fi->fh); return 0; }
static int p_fsyncdir(const char *p, int data, struct fuse_file_info *fi)
{ (void)p; (void)data; RET(fsync(dirfd((DIR *)(uintptr_t)fi->fh))); }

static const struct fuse_operations ops = {
    .init = p_init, .getattr = p_getattr, .readlink = p_readlink, .mknod = p_mknod, .mkdir = p_mkdir,
    .symlink = p_symlink, .unlink = p_unlink, .rmdir = p_rmdir, .rename = p_rename, .link = p_link,
    .chmod = p_chmod, .chown = p_chown, .truncate = p_truncate, .utimens = p_utimens, .open = p_open,
    .create = p_create, .read_buf = p_read_buf, .write_buf = p_write_buf, .statfs = p_statfs,
    .flush = p_flush, .release = p_release, .fsync = p_fsync, .fallocate = p_fallocate, .flock = p_flock,
    .lseek = p_lseek, .opendir = p_opendir, .readdir = p_readdir, .releasedir = p_releasedir,
    .fsyncdir = p_fsyncdir,
};

int main(int c, char **v)
{
    const char *src = getenv("PASSTHROUGH_SOURCE");
    if (!src || (root = open(src, O_PATH | O_DIRECTORY)) < 0) { perror("PASSTHROUGH_SOURCE"); return 1; }
    umask(0);
    return fuse_main(c, v, &ops, NULL);
}
