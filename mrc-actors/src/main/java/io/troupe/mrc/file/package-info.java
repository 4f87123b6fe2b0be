/**
 * The File entity, which owns the layout, migrations, truncates and shared locks of one file. Start
 * with {@link io.troupe.mrc.file.FileEntity}.
 */
@NullMarked
package io.troupe.mrc.file;

import org.jspecify.annotations.NullMarked;
