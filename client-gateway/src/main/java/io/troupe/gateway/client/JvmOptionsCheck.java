package io.troupe.gateway.client;

/** Checks that the JVM was started with the required options. */
final class JvmOptionsCheck {
  private static final String PACKAGE = "jdk.internal.misc";

  private JvmOptionsCheck() {}

  /** Throws {@link IllegalStateException} with a line that says what is missing. */
  static void check() {
    if (!Object.class.getModule().isOpen(PACKAGE, JvmOptionsCheck.class.getModule())) {
      throw new IllegalStateException(
          "Troupe needs the JVM option --add-opens=java.base/%1$s=ALL-UNNAMED; an executable jar can have it in its manifest instead, as Add-Opens: java.base/%1$s"
              .formatted(PACKAGE));
    }
  }
}
