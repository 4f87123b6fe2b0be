package io.troupe.lsm.tool;

import io.troupe.lsm.disk.Disk;
import java.io.IOException;

/** Creates directories for the files that a repair removes from a store. */
interface QuarantineDirectoryFactory {

  /** Durably creates an empty directory, on the store's file system if possible. */
  Disk create() throws IOException;
}
