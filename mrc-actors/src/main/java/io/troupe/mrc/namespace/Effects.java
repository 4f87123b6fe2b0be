package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.notice.Notice;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;

/** What one operation has changed, for who holds it and who watches it. */
final class Effects {
  private final List<Long> subjects = new ArrayList<>();

  /** Made when the operation has ended, and all its inodes are there. */
  private final List<BiFunction<Tree, FileTime, Notice>> notices = new ArrayList<>();

  private final List<Long> looks = new ArrayList<>();

  void lookedAt(long inode) {
    looks.add(inode);
  }

  /** The inodes that were read since this was last asked. */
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

  /** What was done so far was done at that time. */
  void announce(Tree tree, FileTime at, Feed feed) {
    notices.forEach(notice -> feed.add(() -> notice.apply(tree, at)));
    notices.clear();
  }

  /** Ends the operation; returns its {@link Subjects}. */
  List<Long> end(Tree tree, FileTime now, Feed feed) {
    announce(tree, now, feed);
    List<Long> all = List.copyOf(subjects);
    subjects.clear();
    return all;
  }
}
