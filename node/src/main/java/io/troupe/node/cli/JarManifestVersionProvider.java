package io.troupe.node.cli;

import picocli.CommandLine.IVersionProvider;

/** Reads the version from the jar's manifest. */
final class JarManifestVersionProvider implements IVersionProvider {
  @Override
  public String[] getVersion() {
    String version = JarManifestVersionProvider.class.getPackage().getImplementationVersion();
    return new String[] {
      "troupe " + (version == null ? "(not packaged)" : version),
      "Java "
          + Runtime.version()
          + ", "
          + System.getProperty("os.name")
          + " "
          + System.getProperty("os.version")
    };
  }
}
