package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.notice.Notice;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** Collects what one operation reads and changes, for delegation recalls and the change feed. */
final class Effects {
  private final List<Long> subjects = new ArrayList<>();

  /** Evaluated at the end of the operation, when all its inodes exist. */
  private final List<BiFunction<Tree, FileTime, Notice>> notices = new ArrayList<>();

  private final List<Long> looks = new ArrayList<>();

  void lookedAt(long inode) {
    looks.add(inode);
  }

  /** Returns the inodes read since the previous call. */
  List<Long> takeLooks() {
    List<Long> all = List.copyOf(looks);
    looks.clear();
    return all;
  }

  void subject(long subject) {
    subjects.add(subject);
  }

  void entry(long directory, Name name, long from, long to) {
    subjects.add(Subjects.ofName(directory, name));
    notices.add(
        (tree, now) -> {
          Optional<InodeRecord> sub =
              to == 0 ? Optional.empty() : tree.inode(to).filter(InodeRecord::isDirectory);
          boolean isOld =
              sub.filter(r -> !r.attributes().btime().equals(Optional.of(now))).isPresent();
          boolean isElsewhere = to != 0 && !tree.isHere(to);
          return new Notice.Entry(
              now, directory, name, from, to, isOld || isElsewhere, sub.isPresent());
        });
  }

  void content(long inode) {
    notices.add((tree, now) -> new Notice.Content(now, inode));
  }

  void status(long inode) {
    notices.add((tree, now) -> new Notice.Status(now, inode));
  }

  /** Appends the collected notices to the feed with this timestamp. */
  void announce(Tree tree, FileTime at, Feed feed) {
    notices.forEach(notice -> feed.add(() -> notice.apply(tree, at)));
    notices.clear();
  }

  /** Ends the operation, and returns the changed cache keys (see {@link Subjects}). */
  List<Long> end(Tree tree, FileTime now, Feed feed) {
    announce(tree, now, feed);
    List<Long> all = List.copyOf(subjects);
    subjects.clear();
    return all;
  }
}
