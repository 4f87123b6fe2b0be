package io.troupe.bench.faults;

import io.troupe.bench.report.DataMismatchException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeatedly changes a file in a Git repository and commits it. */
final class GitCommitWorkload extends SelfVerifyingMountWorkload {
  private static final Logger LOG = LoggerFactory.getLogger(GitCommitWorkload.class);
  private static final int FILES = 10;

  private static final List<String> GIT =
      List.of(
          "git",
          "-c",
          "user.name=faults",
          "-c",
          "user.email=faults@localhost",
          "-c",
          "core.fsync=all",
          "-c",
          "gc.auto=0",
          "-c",
          "safe.directory=*");

  /** The subjects of the successful commits, oldest first. */
  private final List<String> committed = new ArrayList<>();

  /** The subjects of commits with an unknown outcome. */
  private final List<String> indeterminate = new ArrayList<>();

  private int next = 1;

  private final Path otherRoot;

  private GitCommitWorkload(List<Path> roots, Duration thinkTime) {
    super(roots.getFirst(), thinkTime);
    this.otherRoot = roots.getLast();
  }

  /**
   * Starts the workload in a new directory.
   *
   * @param roots the directory on two mounts; it commits on the first and reads on the second
   */
  static GitCommitWorkload start(List<Path> roots, Duration thinkTime) throws IOException {
    Path root = roots.getFirst();
    Files.createDirectory(root);
    GitCommitWorkload work = new GitCommitWorkload(roots, thinkTime);
    String ignored = git(root, "init", "--quiet");
    work.begin();
    return work;
  }

  private static String git(Path directory, String... more) throws IOException {
    return ExternalToolRunner.run(directory, Stream.concat(GIT.stream(), Stream.of(more)).toList());
  }

  @Override
  boolean measuresPauses() {
    return false;
  }

  /** Removes the lock files that Git left behind when its mount died. */
  @Override
  void reopen() {
    try (Stream<Path> all = Files.walk(root.resolve(".git"))) {
      for (Path lock : all.filter(p -> p.toString().endsWith(".lock")).toList()) {
        Files.deleteIfExists(lock);
      }
    } catch (IOException e) {
      LOG.debug("removing locks of git", e); // the next commit reports any remaining lock
    }
  }

  @Override
  void step() {
    String subject = "change " + next++;
    attempt(
        subject,
        () -> {
          Path file = root.resolve("file" + next % FILES);
          Files.writeString(file, subject.repeat(100));
          String unusedAdd = git(root, "add", file.getFileName().toString());
          String unusedCommit = git(root, "commit", "--quiet", "--message", subject);
          committed.add(subject);
          String seen = git(otherRoot, "log", "-1", "--format=%s").strip();
          if (!seen.equals(subject)) {
            throw new DataMismatchException(otherRoot + " is at " + seen + ", not at " + subject);
          }
        },
        () -> {},
        () -> indeterminate.add(subject));
  }

  @Override
  void compare(Path mountedRoot) throws IOException {
    String checked = git(mountedRoot, "fsck", "--strict", "--no-dangling", "--no-progress");
    List<String> found = new ArrayList<>(git(mountedRoot, "log", "--format=%s").lines().toList());
    List<String> missing = new ArrayList<>(committed);
    missing.removeAll(found);
    found.removeAll(committed);
    found.removeAll(indeterminate);
    if (!missing.isEmpty() || !found.isEmpty()) {
      throw new DataMismatchException(
          "%s: missing %s, not expected %s; %s".formatted(mountedRoot, missing, found, checked));
    }
  }
}
