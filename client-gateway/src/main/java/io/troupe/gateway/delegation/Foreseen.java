package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Subjects;
import io.troupe.actors.fs.Attributes;
import java.util.ArrayList;
import java.util.List;

/** A change that is answered before the MRC has it, and what it leaves behind. */
public final class Foreseen {
  private final Deferred change;

  /** As they are afterwards; first the one that it is about. */
  final List<Attributes> inodes;

  final List<Held.Entry> entries;
  private final List<Long> subjects = new ArrayList<>(6);

  Foreseen(Deferred change, List<Attributes> inodes, List<Held.Entry> entries) {
    this.change = change;
    this.inodes = inodes;
    this.entries = entries;
    inodes.forEach(a -> subjects.add(a.inode()));
    entries.forEach(e -> subjects.add(Subjects.ofName(e.directory(), e.name())));
  }

  public Deferred change() {
    return change;
  }

  /** Of the inode that is made, named, moved or changed. */
  public Attributes attributes() {
    return inodes.getFirst();
  }

  /** All that it changes. */
  public List<Long> subjects() {
    return subjects;
  }
}
