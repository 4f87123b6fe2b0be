/**
 * The protocol of the File entity, which owns the layout, migrations, truncates and shared locks of
 * one file. Start with {@link io.troupe.actors.file.FileCommand}.
 */
@NullMarked
package io.troupe.actors.file;

import org.jspecify.annotations.NullMarked;
