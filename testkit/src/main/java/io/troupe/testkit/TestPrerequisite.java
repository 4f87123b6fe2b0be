package io.troupe.testkit;

import static java.util.stream.Collectors.joining;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Something that a test needs of the machine. A test declares it with {@link
 * RequiresTestPrerequisite}.
 */
@SuppressWarnings("ImmutableEnumChecker") // the checks have no state
public enum TestPrerequisite {
  ROOT("", () -> "root".equals(System.getProperty("user.name"))),
  FUSE_DEVICE("", () -> Files.isWritable(Path.of("/dev/fuse"))),
  FUSERMOUNT("fuse3", () -> isInstalled("fusermount3")),
  ACL("acl", () -> isInstalled("setfacl")),
  ATTR("attr", () -> isInstalled("getfattr")),
  CHROMIUM(
      "chromium chromium-driver", () -> isInstalled("chromium") && isInstalled("chromedriver")),
  DPKG("dpkg", () -> isInstalled("dpkg-deb")),
  FAKETIME("faketime", () -> isInstalled("faketime")),
  FIO("fio", () -> isInstalled("fio")),
  GCC("gcc libc6-dev", () -> isInstalled("gcc")),
  GIT("git", () -> isInstalled("git")),
  IPROUTE("iproute2", () -> isInstalled("ip")),
  MINIO_AND_AWS_CLI("", () -> isInstalled("minio") && isInstalled("aws")),
  NFTABLES("nftables", () -> isInstalled("nft")),
  POSTGRESQL("postgresql", () -> postgreSqlPrograms().isPresent()),
  PYTHON("python3", () -> isInstalled("python3")),
  PYTHON_BACKUP_LIBRARIES(
      "python3-cryptography python3-zstandard",
      () ->
          Stream.of("cryptography", "zstandard")
              .allMatch(
                  module -> Files.isDirectory(Path.of("/usr/lib/python3/dist-packages", module)))),
  RCLONE("rclone", () -> isInstalled("rclone")),
  SAMBA("samba samba-vfs-modules smbclient", () -> isInstalled("smbd") && isInstalled("smbclient")),
  SEAWEEDFS("", () -> isInstalled("weed")),
  SLAPD(
      "slapd", () -> Files.exists(Path.of("/etc/ldap/schema/nis.schema")) && isInstalled("slapd")),
  SQLITE("sqlite3", () -> isInstalled("sqlite3"));

  private final String debianPackage;
  private final BooleanSupplier check;

  TestPrerequisite(String debianPackage, BooleanSupplier check) {
    this.debianPackage = debianPackage;
    this.check = check;
  }

  public boolean isMet() {
    return check.getAsBoolean();
  }

  /** The given prerequisites that this machine lacks. */
  static List<TestPrerequisite> missing(TestPrerequisite... needed) {
    return Arrays.stream(needed).filter(p -> !p.isMet()).toList();
  }

  /** The steps that provide these prerequisites, as one phrase. */
  static String remedy(Collection<TestPrerequisite> missing) {
    List<String> steps = new ArrayList<>();
    if (missing.contains(ROOT)) {
      steps.add("run as root");
    }
    if (missing.contains(FUSE_DEVICE)) {
      steps.add("provide a writable /dev/fuse");
    }
    if (missing.contains(MINIO_AND_AWS_CLI)) {
      steps.add("put minio and aws, from conda-forge's minio-server and awscli, on the PATH");
    }
    if (missing.contains(SEAWEEDFS)) {
      steps.add("put weed, from conda-forge's seaweedfs, on the PATH");
    }
    String packages =
        missing.stream().map(p -> p.debianPackage).filter(p -> !p.isEmpty()).collect(joining(" "));
    if (!packages.isEmpty()) {
      steps.add("apt-get install " + packages);
    }
    return String.join("; ", steps);
  }

  /**
   * Returns the directory of PostgreSQL's server programs, which Debian keeps out of the search
   * path.
   */
  public static Optional<Path> postgreSqlPrograms() {
    return Stream.ofNullable(new File("/usr/lib/postgresql").listFiles())
        .flatMap(Arrays::stream)
        .map(version -> version.toPath().resolve("bin"))
        .filter(bin -> Files.isExecutable(bin.resolve("initdb")))
        .max(Comparator.naturalOrder());
  }

  private static boolean isInstalled(String program) {
    return find(program).isPresent();
  }

  /** Finds a program on the search path. */
  public static Optional<Path> find(String program) {
    String path = Objects.requireNonNullElse(System.getenv("PATH"), "");
    return Stream.concat(
            Arrays.stream(path.split(File.pathSeparator, -1)), Stream.of("/usr/sbin", "/sbin"))
        .map(directory -> Path.of(directory, program))
        .filter(Files::isExecutable)
        .findFirst();
  }
}
