package io.troupe.actors.volume;

import io.troupe.actors.fs.FileTime;

/**
 * How many names of a file a walk has found in a subtree.
 *
 * @param ctime of the file during the walk; every link, unlink and rename changes it
 */
public record SubtreeHardLinkCount(long inode, FileTime ctime, int names) {}
