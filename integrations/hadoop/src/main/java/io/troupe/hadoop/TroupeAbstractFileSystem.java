package io.troupe.hadoop;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.DelegateToFileSystem;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.Path;

/**
 * The file system for {@code FileContext}: set {@code fs.AbstractFileSystem.troupe.impl} to this
 * class.
 */
public final class TroupeAbstractFileSystem extends DelegateToFileSystem {
  /** Hadoop calls this by reflection. */
  public TroupeAbstractFileSystem(URI uri, Configuration conf)
      throws IOException, URISyntaxException {
    super(uri, new TroupeFileSystem(), conf, TroupeFileSystem.SCHEME, false);
  }

  /** The default deletes the target first. */
  @Override
  public void renameInternal(Path source, Path target, boolean overwrites) throws IOException {
    ((TroupeFileSystem) fsImpl)
        .rename(source, target, overwrites ? Options.Rename.OVERWRITE : Options.Rename.NONE);
  }
}
