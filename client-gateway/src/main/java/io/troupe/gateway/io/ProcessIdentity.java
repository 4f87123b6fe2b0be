package io.troupe.gateway.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The names under which an administrator sees this process. */
public final class ProcessIdentity {
  /** Empty if it is unknown. */
  public static final String HOST_NAME = hostName();

  public static final String LABEL = HOST_NAME + " pid " + ProcessHandle.current().pid();

  private ProcessIdentity() {}

  private static String hostName() {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException e) {
      return "";
    }
  }
}
