package io.troupe.node.it;

/** Shell code for tests that run in a mount namespace of their own. */
final class PrivateMountNamespace {
  /**
   * The first command in a new namespace. The namespace starts with a copy of the mounts of all
   * concurrent tests, which would keep their processes running after their {@code umount}. Contains
   * no single quotes.
   */
  static final String DETACH_OTHER_TESTS =
      """
      findmnt -ln -t fuse.troupe,fuseblk.troupe -o TARGET | grep /junit |
        while read -r copy; do timeout 5 umount -cinl "$copy" 2>/dev/null || :; done
      """;

  private PrivateMountNamespace() {}
}
