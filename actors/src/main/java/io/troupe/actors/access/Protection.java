package io.troupe.actors.access;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.XLocSet;
import java.util.Optional;

/**
 * What decides who may do what to an inode.
 *
 * @param acl empty where the mode says all
 * @param parent the directory that has it; 0 where that is not known, or several have
 * @param target what the name that was asked for leads to; 0 for nothing
 */
public record Protection(
    Attributes attributes, byte[] acl, long parent, long target, Optional<XLocSet> xlocs) {

  /** Whether the file has one name, in a directory that its MRC has not recorded yet. */
  public boolean lacksParent() {
    return parent == 0 && attributes.nlink() == 1;
  }
}
