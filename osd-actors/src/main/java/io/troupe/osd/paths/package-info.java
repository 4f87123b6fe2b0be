/** Resolves inode numbers, which are all that an OSD knows of files, to paths for operators. */
@NullMarked
package io.troupe.osd.paths;

import org.jspecify.annotations.NullMarked;
